package import MeshCore

/// A copy of a node's state and counters, taken between two steps.
package struct NodeInspection: Sendable {
    package let node: MeshNode
    package let linked: [NodeID]
    /// The time since the node started in this process.
    package let uptime: Interval
    /// The number of running timers.
    package let timerCount: Int
    package let problems: [Mesh.Problem]
    package let problemCounts: [Mesh.Problem.Kind: UInt64]
    /// Counters since the start.
    package let counters: LoopCounters
    package let transport: TransportCounters
    package let duplicateCommands: DuplicateCommandIndices
    package let metrics: NodeMetrics
    package let peers: PeerTable
    package let revoked: Set<NodeID>
    package let overview: TransportOverview
    let lastSyncs: SortedMap<NodeID, Instant>
    let applyTimes: ApplyTimes
    let runsBFT: Bool
    package let bft: Mesh.BFTStatus?
    /// See ``Keeper/passesProbe``.
    package let isCaughtUp: Bool
    let peersWithSameLog: [NodeID]

    package var leader: NodeID? { node.raft?.leader ?? bft?.leader }

    package var storeKeyCount: Int? { node.store?.count ?? bft?.keyCount }

    package var isPaused: Bool { peers.suspension.isTotal }

    /// The running members that belong to another replicated log than this node, sorted; `nil` if it cannot tell.
    package var liveSeparateLogMembers: [NodeID]? {
        node.liveSeparateLogMembers(revoked: revoked)?.filter { !peersWithSameLog.contains($0) }
    }

    /// Whether the node can do all of its job.
    package var isHealthy: Bool { isInCluster && isCaughtUp && !hasError }

    package var hasError: Bool { problems.contains { $0.severity == .error } }

    /// Whether the node is not paused, and knows a leader of Raft or has a quorum of Byzantine consensus.
    package var isInCluster: Bool {
        !isPaused && (node.raft == nil || node.raft?.leader != nil) && (!runsBFT || hasBFTQuorum)
    }

    /// Whether the node is linked with a quorum of the voters of its Byzantine consensus, counting itself.
    package var hasBFTQuorum: Bool {
        guard let bft else { return false }
        return bft.voters.count { $0 == node.id || linked.contains($0) } >= bft.quorum
    }
}

extension MeshNode {
    /// The members of this node's Raft group; `nil` if it knows of none.
    package var groupMembers: Set<NodeID>? {
        guard let group = raft?.configuration.members, !group.isEmpty else { return nil }
        return Set(group.map(\.id))
    }
}

/// The counters of a node's loop.
package struct LoopCounters: Hashable, Sendable {
    /// Iterations of the loop.
    package var iterations: UInt64 = 0
    /// Messages from and to peers.
    package var received: UInt64 = 0
    package var sent: UInt64 = 0
    /// Requested and failed operations.
    package var operations: UInt64 = 0
    package var failures: UInt64 = 0
    /// Commands that were proposed again after a rejection or a timeout.
    package var retries: UInt64 = 0
}
