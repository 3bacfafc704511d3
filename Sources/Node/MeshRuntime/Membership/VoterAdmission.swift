import MeshCore

/// Adds new members to the Raft group.
///
/// The leader proposes each member that advertises the voter capability, and Raft promotes it to a voter once it has
/// caught up. It adds those with the learner capability as learners, which stay without a vote.
///
/// Every node tracks the candidates, so that a new leader can continue.
struct VoterAdmission: Sendable {
    /// The time between attempts to add a candidate, 1 s.
    private static let interval = Interval.seconds(1)

    private var candidates: Set<NodeID> = []
    private var learners: Set<NodeID> = []
    private(set) var nextDeadline: Instant?

    /// Updates the candidates from the members' metadata.
    mutating func handle(_ output: Swim.Output, at now: Instant) {
        switch output {
        case .described(let node, let metadata) where metadata.capabilities.contains(Mesh.voterCapability):
            candidates.insert(node)
            learners.remove(node)
            nextDeadline = now
        case .described(let node, let metadata) where metadata.capabilities.contains(Mesh.learnerCapability):
            candidates.remove(node)
            learners.insert(node)
            nextDeadline = now
        case .left(let node):
            candidates.remove(node)
            learners.remove(node)
        case .alive, .dead, .suspect, .refuted, .ignored, .described: break
        }
    }

    /// Proposes the next candidate if this node is the leader, one at a time like all configuration changes.
    ///
    /// - Parameter isRevoked: Whether a node's key is revoked; other members may still gossip its metadata.
    mutating func advance(
        _ raft: Raft.Node?, at now: Instant, isRevoked: (NodeID) -> Bool
    ) -> [MeshNode.Command] {
        guard let status = raft?.status else { return [] }
        candidates.subtract(status.configuration.members.map { $0.id })
        candidates = candidates.filter { !isRevoked($0) }
        learners = learners.subtracting(status.configuration.members.map { $0.id }).filter { !isRevoked($0) }
        nextDeadline = candidates.isEmpty && learners.isEmpty ? nil : now + Self.interval
        // Learners affect no quorum, so one change can add many.
        let room = min(64, max(0, Raft.Settings.memberLimit - status.configuration.members.count))
        let changes: [Raft.Change] =
            candidates.min().map { [.addPromotable($0)] } ?? learners.sorted().prefix(room).map { .addLearner($0) }
        guard status.role == .leader, !changes.isEmpty else { return [] }
        let request = UInt64.random(in: 1 << 63 ... .max)
        return [.raft(.changeConfiguration(changes, id: request, transition: .automatic))]
    }
}
