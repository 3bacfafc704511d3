import MeshCore
import MeshRuntime
import SimulationCommands

/// Generates unique ids from the node's id and hybrid logical clock timestamps, which never repeat on a node.
struct UniqueIDsWorkload: MaelstromWorkload {
    private let node: NodeID
    private var clock = HybridLogicalClock()

    init(_ node: NodeID) { self.node = node }

    mutating func handle(_ request: MaelstromRequest, _ outbox: inout MaelstromOutbox) {
        guard request.kind == "generate" else { return outbox.rejectUnsupported(request) }
        outbox.answer(request, ["id": "\(clock.now(wall: outbox.now.wall).rawValue)-\(node)"])
    }
}
