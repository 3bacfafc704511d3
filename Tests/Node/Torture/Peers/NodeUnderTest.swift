import Dispatch
import MeshCore
import MeshRuntime
import Synchronization

/// The node under test, which echoes every message from its own thread.
final class NodeUnderTest: Sendable {
    let contact: Contact
    private let state: Mutex<State>
    private let wakeup: Wakeup
    private let ended = DispatchSemaphore(value: 0)

    private struct State {
        var counters = TransportCounters()
        var isOver = false
    }

    init(_ identity: Identity, trusting peers: [Contact], revoking revoked: PublicKey) throws {
        var configuration = TCPTransport.Configuration(
            identity: identity, listen: Address(host: "127.0.0.1", port: 0), peers: peers)
        // Disable rate limiting: all test connections share one address, and must be refused for their content.
        configuration.limits.connectionsPerSecond = 1_000_000
        configuration.limits.connectionBurst = 1_000_000
        var transport = try TCPTransport(configuration)
        transport.revoke(revoked)
        contact = Contact(key: identity.publicKey, address: transport.address)
        wakeup = transport.alarm
        state = Mutex(State())
        let box = TransportBox(transport)
        DispatchQueue(label: "victim").async { [self] in
            if let transport = box.transport.take() { serve(transport) }
        }
    }

    /// A box that moves a transport to another thread.
    private final class TransportBox: @unchecked Sendable {
        var transport: TCPTransport?

        init(_ transport: consuming TCPTransport) { self.transport = consume transport }
    }

    private func serve(_ given: consuming TCPTransport) {
        var transport = given
        var events: [TransportEvent] = []
        while true {
            transport.wait(until: SystemClock.now.elapsed + .milliseconds(20), into: &events)
            for event in events {
                if case .received(let message, from: let peer) = event { transport.send(message, to: peer) }
            }
            events.removeAll(keepingCapacity: true)
            let counters = transport.counters
            let isOver = state.withLock { state in
                state.counters = counters
                return state.isOver
            }
            if isOver { break }
        }
        ended.signal()
    }

    /// The latest copy of the transport's counters.
    var counters: TransportCounters { state.withLock { $0.counters } }

    func stop() {
        state.withLock { $0.isOver = true }
        wakeup.signal()
        ended.wait()
    }
}
