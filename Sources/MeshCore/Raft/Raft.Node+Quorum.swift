/// Quorum calculations over the current configuration.
extension Raft.Node {
    /// The result of the current campaign so far.
    ///
    /// - Complexity: O(members).
    var voteResult: Raft.VoteResult {
        configuration.voteResult(at: { position in
            switch peers[position].vote {
            case .missing: nil
            case .granted: true
            case .refused: false
            }
        })
    }

    /// The highest index that a quorum holds durably.
    ///
    /// - Complexity: O(n log n) for n members without an allocation.
    mutating func quorumMatch() -> Raft.LogIndex {
        for position in peers.indices { scratch[position] = peers[position].match.rawValue }
        #if MUTANTS
        if Mutant.leaderCountsUnsynced.isEnabled, let ownPosition { scratch[ownPosition] = log.lastIndex.rawValue }
        #endif
        // In two steps: the receiver of a call is evaluated before its arguments, and a copy of the node would also
        // copy the scratch space.
        let reached = configuration.quorumValue(&scratch)
        return limitToFullReplicas(Raft.LogIndex(reached))
    }

    /// The latest heartbeat round that a quorum has answered; the node itself answers immediately.
    ///
    /// - Complexity: as ``quorumMatch()``.
    mutating func quorumRound() -> UInt64 {
        quorumValue(by: round) { $0.ackedRound }
    }

    /// The latest heartbeat round that a quorum has actually acknowledged in this term, with no grace period for new
    /// members.
    ///
    /// - Complexity: as ``quorumMatch()``.
    mutating func quorumLeaseRound() -> UInt64 {
        quorumValue(by: round) { $0.leaseRound }
    }

    /// The latest read confirmation round that a quorum has acknowledged; the node counts itself immediately.
    ///
    /// - Complexity: as ``quorumMatch()``.
    mutating func quorumRead() -> UInt64 {
        quorumValue(by: readRound) { $0.ackedRead }
    }

    /// The largest value that a quorum has acknowledged, using `own` for this node.
    @inline(__always)
    mutating func quorumValue(by own: UInt64, _ answered: (Raft.Peer) -> UInt64) -> UInt64 {
        for position in peers.indices { scratch[position] = position == ownPosition ? own : answered(peers[position]) }
        return configuration.quorumValue(&scratch)
    }
}
