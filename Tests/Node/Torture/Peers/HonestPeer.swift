import Dispatch
import MeshCore
import MeshRuntime
import Synchronization

/// An honest peer that continuously sends requests to the node under test and records their latencies.
final class HonestPeer: Sendable {
    private let isOver = Mutex(false)
    private let latencies = Mutex<[Interval]>([])
    private let ended = DispatchSemaphore(value: 0)

    init(_ identity: Identity, of target: Contact) {
        DispatchQueue(label: "customer").async { [self] in
            do throws(TransportError) {
                try sendRequests(identity, target)
            } catch {
                print("the honest peer cannot start: \(error)")
            }
            ended.signal()
        }
    }

    private func sendRequests(_ identity: Identity, _ target: Contact) throws(TransportError) {
        var configuration = TCPTransport.Configuration(identity: identity, peers: [target])
        configuration.limits.dialDelay = .zero
        var transport = try TCPTransport(configuration)
        var events: [TransportEvent] = []
        var requestTime: Instant?
        var count: UInt64 = 0
        while !isOver.withLock({ $0 }) {
            let now = SystemClock.now.elapsed
            if requestTime == nil {
                count += 1
                requestTime = now
                let request = Raft.Forward(term: Raft.Term(1), id: count, sequence: count, commands: ["question"])
                transport.send(.raft(.forward(request)), to: target.key.id)
            }
            transport.wait(until: now + .milliseconds(100), into: &events)
            for event in events {
                switch event {
                case .received(.raft(.forward(let response)), _) where response.id == count:
                    let latency = SystemClock.now.elapsed - (requestTime ?? now)
                    latencies.withLock { $0.append(latency) }
                    requestTime = nil
                // A request sent before the link existed is lost.
                case .connected: requestTime = nil
                case .disconnected(_, let reason): print("the honest peer lost its link: \(reason)")
                case .received, .refused, .shutOut, .neighbour: break
                }
            }
            events.removeAll(keepingCapacity: true)
            // One request per millisecond is enough.
            transport.wait(until: SystemClock.now.elapsed + .milliseconds(1), into: &events)
        }
    }

    /// Waits until `count` responses have arrived.
    func wait(for count: Int) {
        while latencies.withLock({ $0.count }) < count { DispatchSemaphore(value: 0).pause() }
    }

    /// Stops the peer and returns the latencies in ascending order.
    func stop() -> [Interval] {
        isOver.withLock { $0 = true }
        ended.wait()
        return latencies.withLock { $0.sorted() }
    }
}

extension DispatchSemaphore {
    /// Sleeps for one millisecond.
    func pause() { _ = wait(timeout: .now() + .milliseconds(1)) }
}
