import MeshCore
import MeshRuntime
import SimulationCommands

/// A transport that maps scenario node ids, which count from 1, to the key-derived ids of a TCP transport.
struct NumberedTransport: Transport, ~Copyable {
    private var links: TCPTransport
    /// The key-derived ids, in scenario order.
    private let ids: [NodeID]

    init(_ links: consuming TCPTransport, _ ids: [NodeID]) {
        self.links = links
        self.ids = ids
    }

    var alarm: Wakeup { links.alarm }

    mutating func send(_ message: MeshNode.Message, to peer: NodeID) {
        let index = Int(truncatingIfNeeded: peer.rawValue) - 1
        if ids.indices.contains(index) { links.send(message, to: ids[index]) }
    }

    mutating func wait(until deadline: Instant?, into events: inout [TransportEvent]) {
        var received: [TransportEvent] = []
        links.wait(until: deadline, into: &received)
        for event in received {
            switch event {
            case .received(let message, from: let peer):
                if let node = number(peer) { events.append(.received(message, from: node)) }
            case .connected(let peer): if let node = number(peer) { events.append(.connected(node)) }
            case .disconnected(let peer, let reason):
                if let node = number(peer) { events.append(.disconnected(node, reason: reason)) }
            case .refused, .shutOut, .neighbour: break
            }
        }
    }

    private func number(_ peer: NodeID) -> NodeID? { ids.firstIndex(of: peer).map { NodeID(UInt64($0) + 1) } }
}
