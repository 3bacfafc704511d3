import MeshCore
import MeshRuntime

/// A few nodes on one kind of transport, numbered from 0, as the conformance suite sees them.
protocol TestNetwork: AnyObject {
    /// The id of a node, which stays the same when it comes back.
    func id(of node: Int) -> NodeID
    /// Gives a node's transport a message.
    func send(_ message: MeshNode.Message, from sender: Int, to receiver: Int)
    /// Lets every node wait once, for some milliseconds at most.
    func move()
    /// The events that a node has received so far, in order.
    func events(of node: Int) -> [TransportEvent]
    /// Stops a node, and restarts it at the same address.
    func stop(_ node: Int)
    func restart(_ node: Int) throws
}

extension TestNetwork {
    /// Runs the network until a condition holds, for 10 s at most.
    func move(until isDone: () -> Bool) -> Bool {
        let end = SystemClock.now.elapsed + .seconds(10)
        while !isDone() {
            guard SystemClock.now.elapsed < end else { return false }
            move()
        }
        return true
    }

    /// Whether two nodes are linked, as the first one sees it.
    func isLinked(_ node: Int, with other: Int) -> Bool {
        var isLinked = false
        for event in events(of: node) {
            if case .connected(id(of: other)) = event { isLinked = true }
            if case .disconnected(id(of: other), _) = event { isLinked = false }
        }
        return isLinked
    }

    /// The numbers of the messages that a node got from another, in order.
    func numbers(at receiver: Int, from sender: Int) -> [UInt64] {
        events(of: receiver).compactMap { event in
            guard case .received(let message, from: id(of: sender)) = event else { return nil }
            return message.number
        }
    }
}

extension MeshNode.Message {
    /// A message with a number and a payload.
    static func numbered(_ number: UInt64, byteCount: Int = 0) -> MeshNode.Message {
        let load = Bytes([UInt8](repeating: UInt8(truncatingIfNeeded: number), count: byteCount))
        return .raft(.forward(Raft.Forward(term: Raft.Term(1), id: number, sequence: number, commands: [load])))
    }

    /// The message's number, if its payload is intact.
    var number: UInt64? {
        guard case .raft(.forward(let body)) = self, let load = body.commands.first else { return nil }
        let expected = [UInt8](repeating: UInt8(truncatingIfNeeded: body.id), count: load.count)
        return load.storage == expected ? body.id : nil
    }
}

/// Nodes of this process, each with its transport.
final class LocalNetwork<TransportType: Transport & ~Copyable>: TestNetwork {
    /// A node: its transport, unless it is stopped, and the events that it received.
    private final class Slot {
        var carrier: TransportType?
        var events: [TransportEvent] = []
    }

    private let ids: [NodeID]
    private let slots: [Slot]
    private let make: (Int) throws -> TransportType

    /// Starts nodes with these ids.
    init(_ ids: [NodeID], _ make: @escaping (Int) throws -> TransportType) throws {
        self.ids = ids
        self.make = make
        self.slots = ids.map { _ in Slot() }
        for node in ids.indices { try restart(node) }
    }

    func id(of node: Int) -> NodeID { ids[node] }

    func send(_ message: MeshNode.Message, from sender: Int, to receiver: Int) {
        slots[sender].carrier?.send(message, to: ids[receiver])
    }

    func move() {
        for slot in slots {
            slot.carrier?.wait(until: SystemClock.now.elapsed + .milliseconds(1), into: &slot.events)
        }
    }

    func events(of node: Int) -> [TransportEvent] { slots[node].events }

    func stop(_ node: Int) { slots[node].carrier = nil }

    func restart(_ node: Int) throws { slots[node].carrier = try make(node) }

    /// Calls a closure with a node's transport.
    func with<Result>(_ node: Int, _ body: (inout TransportType) -> Result) -> Result? {
        guard var carrier = slots[node].carrier.take() else { return nil }
        let result = body(&carrier)
        slots[node].carrier = consume carrier
        return result
    }
}
