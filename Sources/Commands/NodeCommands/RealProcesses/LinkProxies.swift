import Foundation
import MeshCore
import MeshRuntime
import SimulationCommands
import Simulator
import Synchronization

/// TCP proxies between all pairs of nodes, which inject the faults of the scenario's links.
///
/// A connection is a byte stream: data can be delayed, throttled or held back, but not partly lost or duplicated. A cut
/// therefore holds everything back and closes the connection when it ends, so that data sent during the cut is lost, as
/// after a long outage of a real network. One thread serves all links.
final class LinkProxies: Sendable {
    /// The current conditions of a directed link.
    struct Link: Equatable, Sendable {
        var isCut = false
        var isClogged = false
        var latency = Latency.constant(.zero)
        var addedLatency = Interval.zero
        var bytesPerSecond: Int64 = 0
    }

    /// The proxies' listening ports, indexed by the connecting node and then the accepting node.
    let ports: [[UInt16]]
    private let listeners: [(socket: Int32, from: Int, to: Int)]
    private let state: Mutex<State>
    private let random: Random

    private struct State {
        var links: [[Link]]
        /// The port on which each node listens; 0 while it is down.
        var targets: [UInt16]
        var isOver = false
    }

    /// Listens for every pair and starts the thread.
    init(nodeCount: Int, seed: UInt64) throws {
        var ports = [[UInt16]](repeating: [UInt16](repeating: 0, count: nodeCount), count: nodeCount)
        var listeners: [(socket: Int32, from: Int, to: Int)] = []
        for from in 0..<nodeCount {
            // In each pair, the node with the larger id connects to the other.
            for to in 0..<from {
                let (socket, address) = try Sockets.listen(on: Address(host: "127.0.0.1", port: 0))
                ports[from][to] = address.port
                listeners.append((socket, from, to))
            }
        }
        self.ports = ports
        self.listeners = listeners
        self.random = Random(seed: seed)
        let row = [Link](repeating: Link(), count: nodeCount)
        self.state = Mutex(
            State(links: [[Link]](repeating: row, count: nodeCount), targets: [UInt16](repeating: 0, count: nodeCount)))
        Thread.detachNewThread { [self] in serve() }
    }

    /// Sets the port of a node; 0 when it is down.
    func setPort(_ node: Int, at port: UInt16) { state.withLock { $0.targets[node] = port } }

    /// Copies the conditions of all links from a simulated network.
    func follow(_ network: Network) {
        let count = network.nodeCount
        state.withLock { state in
            for from in 0..<count {
                for to in 0..<count where to != from {
                    let conditions = network.conditions(from: from, to: to)
                    state.links[from][to] = Link(
                        isCut: network.isCut(from: from, to: to), isClogged: network.isClogged(from: from, to: to),
                        latency: conditions.latency, addedLatency: conditions.addedLatency,
                        bytesPerSecond: conditions.bytesPerSecond)
                }
            }
        }
    }

    /// Stops the thread and closes every connection.
    func stop() { state.withLock { $0.isOver = true } }

    private func serve() {
        var connections: [Connection] = []
        while true {
            let (links, targets, isOver) = state.withLock { ($0.links, $0.targets, $0.isOver) }
            guard !isOver else { break }
            wait(connections)
            for listener in listeners {
                while let caller = Sockets.acceptClient(listener.socket) {
                    let target = Address(host: "127.0.0.1", port: targets[listener.to])
                    guard target.port != 0, let called = Sockets.connect(to: target) else {
                        _ = close(caller)
                        continue
                    }
                    connections.append(Connection(caller, called, listener.from, listener.to))
                }
            }
            let now = SystemClock.now.elapsed
            for index in connections.indices { connections[index].move(links, now, random) }
            for connection in connections where connection.isOver { connection.close() }
            connections.removeAll { $0.isOver }
        }
        for connection in connections { connection.close() }
        for listener in listeners { _ = close(listener.socket) }
    }

    /// Waits for input, but for 1 ms at most while data is held back.
    private func wait(_ connections: [Connection]) {
        var watched = listeners.map { pollfd(fd: $0.socket, events: Int16(POLLIN), revents: 0) }
        var isHolding = false
        for connection in connections {
            isHolding = isHolding || connection.isHolding
            for socket in connection.readable {
                watched.append(pollfd(fd: socket, events: Int16(POLLIN), revents: 0))
            }
        }
        _ = unsafe poll(&watched, nfds_t(watched.count), isHolding ? 1 : 10)
    }
}

/// A proxied connection between two nodes.
private struct Connection {
    fileprivate var directions: [HalfConnection]
    private(set) var isOver = false

    /// One direction of a connection.
    fileprivate struct HalfConnection {
        let source: Int32
        let sink: Int32
        let from: Int
        let to: Int
        /// The data that is still being delayed, and the data that is due but not yet written to the sink.
        var waiting: [(time: Instant, bytes: [UInt8])] = []
        var outgoing: [UInt8] = []
        var last = Instant.zero
        var count: UInt64 = 0
        /// Whether the link was cut; data sent since then is lost.
        var wasCut = false
        /// Whether so much data is queued that reading must pause.
        var isFull: Bool { waiting.count >= 4_096 }
    }

    init(_ caller: Int32, _ called: Int32, _ from: Int, _ to: Int) {
        directions = [
            HalfConnection(source: caller, sink: called, from: from, to: to),
            HalfConnection(source: called, sink: caller, from: to, to: from),
        ]
    }

    var isHolding: Bool { directions.contains { !$0.waiting.isEmpty || !$0.outgoing.isEmpty } }

    var readable: [Int32] { directions.filter { !$0.isFull && !$0.wasCut }.map(\.source) }

    func close() { for direction in directions { _ = Foundation.close(direction.source) } }

    mutating func move(_ links: [[LinkProxies.Link]], _ now: Instant, _ random: Random) {
        for index in directions.indices {
            let link = links[directions[index].from][directions[index].to]
            if !directions[index].move(link, now, random) { isOver = true }
        }
    }
}

extension Connection.HalfConnection {
    /// Reads new data, and forwards the data that is due.
    ///
    /// - Returns: Whether the connection stays open.
    fileprivate mutating func move(_ link: LinkProxies.Link, _ now: Instant, _ random: Random) -> Bool {
        if link.isCut {
            wasCut = true
            return true
        }
        // Data sent during the cut is lost, so the stream cannot continue.
        if wasCut { return false }
        if !isFull {
            var bytes: [UInt8] = []
            let isOpen = Sockets.read(source, into: &bytes) == .open
            if !bytes.isEmpty { hold(bytes, link, now, random) }
            if !isOpen && waiting.isEmpty { return false }
        }
        guard !link.isClogged else { return true }
        while let first = waiting.first, first.time <= now {
            outgoing += first.bytes
            waiting.removeFirst()
        }
        var count = 0
        let state = Sockets.write(outgoing, from: &count, to: sink)
        outgoing.removeFirst(count)
        return state == .open
    }

    private mutating func hold(_ bytes: [UInt8], _ link: LinkProxies.Link, _ now: Instant, _ random: Random) {
        count += 1
        var start = max(now, .zero)
        if link.bytesPerSecond > 0 {
            let length = Int64(bytes.count) * 1_000_000_000 / link.bytesPerSecond
            start = max(start, last) + Interval(nanoseconds: length)
        }
        let bits = random.bits(.proxy, UInt64(from) << 32 | UInt64(to), count)
        last = max(last, start + link.addedLatency + link.latency.sample(bits))
        waiting.append((last, bytes))
    }
}

extension Random.Purpose {
    /// The random stream for proxy latencies.
    fileprivate static var proxy: Random.Purpose { Random.Purpose(0x3001) }
}
