import MeshCore
import Simulator
import VirtualHosts

/// When nodes sent data to clients, which suggests the node of an operation whose history names none.
struct ReplyLog: Sendable {
    private var replies: [(time: Instant, node: NodeID, client: Int)] = []

    mutating func add(_ output: ProcessNode.Output, _ context: EventContext) {
        guard case .packet(let message) = output, !message.packet.payload.isEmpty else { return }
        replies.append((context.time, context.node, message.packet.destination.address))
    }

    func lastSender(to client: String, during period: ClosedRange<Instant>) -> NodeID? {
        replies.last { period.contains($0.time) && HostAddress.name(of: $0.client) == client }?.node
    }
}
