import AsyncSimulation
import CNodeThread
import MeshCore
import MeshRuntime

/// The operating system of one simulated node from boot to crash: files, sockets and at most one process.
///
/// The node's tasks and the process's thread take turns using it, and never run concurrently.
final class SimulatedHost: @unchecked Sendable {
    let node: RealNode.Node
    /// The index of the host among the nodes.
    let number: Int
    let files: FileSystem
    var generator: SeededGenerator
    var process: SimulatedProcess?
    /// The nanoseconds since boot, and the node's wall clock in nanoseconds.
    private(set) var now: Int64 = 0, wall: Int64 = 0

    /// The percentage of reads and writes that are short.
    let shortIOPercent: Int
    /// The maximum number of bytes in flight on a connection.
    let socketBufferBytes: Int

    weak var listener: Listener?
    weak var datagrams: DatagramSocket?
    /// The connection endpoints, including closed ones that still have data to deliver.
    var connections: [Connection] = []

    /// The actions that the process has queued for one of the node's tasks to perform.
    private var deferredActions: [(RealNode.Node) -> Void] = []
    /// The times at which sleeping tasks will wake the process.
    private var wakeupTimes: [Int64] = []

    init(_ node: RealNode.Node) {
        self.node = node
        number = node.nodes.prefix { $0 != node.id }.count
        files = FileSystem(node.disk.records)
        generator = SeededGenerator(seed: .random(in: 0 ... .max))
        shortIOPercent = generator.pick([0, 10, 50, 90])
        socketBufferBytes = generator.pick([8_000, 32_000, 200_000])
    }

    // MARK: Turns

    /// Applies a change from one of the node's tasks, then runs the process until it blocks again.
    func act(_ body: () -> Void) {
        guard !Task.isCancelled else { return }
        (now, wall) = unsafe (node_thread().pointee.elapsed, node_thread().pointee.wall)
        body()
        process?.runIfDue()
        for connection in connections { connection.transmit() }
        connections.removeAll { $0.isOver }
        for action in deferredActions { action(node) }
        deferredActions = []
        guard let time = process?.deadline, !wakeupTimes.contains(where: { $0 <= time }) else { return }
        wakeupTimes.append(time)
        Task {
            try await node.clock.sleep(for: .nanoseconds(time - now))
            act { wakeupTimes.removeAll { $0 == time } }
        }
    }

    /// Defers an action on the node to the end of the turn, or drops it if the process has been killed.
    func enqueue(_ action: @escaping (RealNode.Node) -> Void) {
        if process?.isDead != true { deferredActions.append(action) }
    }

    func output(_ output: RealNode.Output) { enqueue { $0.output(output) } }

    func reportViolation(_ text: String) { output(.violation(Bytes(text))) }

    /// Returns `count` or, at random, a smaller number, to simulate short reads and writes.
    func shortened(_ count: Int, rarity: Int = 1) -> Int {
        count > 1 && generator.number(below: 100 * rarity) < shortIOPercent ? 1 + generator.number(below: count) : count
    }

    /// Writes changes to the node's disk, and blocks the process until they are durable.
    func store(_ changes: [FileChange], for process: SimulatedProcess) {
        enqueue { [self] node in
            for change in changes { node.disk.append(change) }
            Task {
                try await node.disk.sync()
                act { process.isStoring = false }
            }
        }
        process.isStoring = true
        process.wait(until: nil) { !process.isStoring }
    }

    // MARK: The network

    static func address(of number: Int) -> Address { Address(host: "10.0.0.\(number + 1)", port: 7_000) }

    /// The address of a node, encoded as in `CSystemCalls.h`.
    func encodedAddress(of peer: NodeID) -> Int {
        (10 << 24 | (node.nodes.prefix { $0 != peer }.count + 1)) << 16 | 7_000
    }

    func peer(at encodedAddress: Int) -> NodeID? { node.nodes.first { self.encodedAddress(of: $0) == encodedAddress } }

    func send(_ packet: Packet, to peer: NodeID) { enqueue { $0.send(packet, to: peer) } }

    func receive(_ packet: Packet, from peer: NodeID) {
        switch packet {
        case .datagram(let bytes): datagrams?.arrive(bytes, from: encodedAddress(of: peer))
        case .open(let caller):
            if let known = connections.first(where: { $0.endpoints.remote == caller }) { return known.needsAck = true }
            guard let listener else { return send(.reset(Packet.Endpoints(local: 0, remote: caller)), to: peer) }
            listener.waiting.append(Connection(self, to: peer, initiatedBy: caller))
        case .reset(let endpoints): connections.first { $0.isAddressed(by: endpoints) }?.abort()
        case .data(let endpoints, _, _), .ack(let endpoints, _):
            guard let connection = connections.first(where: { $0.isAddressed(by: endpoints) }) else {
                return send(.reset(Packet.Endpoints(local: endpoints.remote, remote: endpoints.local)), to: peer)
            }
            connection.receive(packet)
        }
    }

    /// Resets a random connection, so that both ends lose the data in flight.
    func breakConnection() { if !connections.isEmpty { generator.pick(connections).reset() } }
}
