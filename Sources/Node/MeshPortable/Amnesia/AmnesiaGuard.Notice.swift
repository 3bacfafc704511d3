package import MeshCore

extension AmnesiaGuard {
    /// A sign that the node has lost data.
    package enum Evidence: Equatable, Sendable {
        case ownHistory
        case missingStart(NodeID)
        /// The peer has seen the node in this term, and with this entry unless the index is 0.
        case missingProgress(NodeID, term: UInt64, index: UInt64)
        case runningGroup(leader: NodeID)

        /// The peer that remembers what is lost.
        var witness: NodeID? {
            switch self {
            case .missingStart(let peer), .missingProgress(let peer, _, _): peer
            case .ownHistory, .runningGroup: nil
            }
        }
    }

    /// Why no leader has repaired a lost log.
    package enum Impasse: Equatable, Sendable {
        case noLeader
        /// All voters are present, a majority has lost data, and a log is empty.
        case lostMajority
        case noIntactVoter
        case differentVoters
        /// A leader may exist, but this peer has another history.
        case otherHistory(NodeID)
    }

    /// What the operator must learn.
    package enum Notice: Equatable, Sendable {
        case logLost(Evidence?, Impasse?)
        /// A log that is reported as lost has turned out to have diverged.
        case unrepairable
        case repaired
        case peerLogLost(NodeID)

        /// The log is empty, and the node is not a voter.
        case awaitsLeader
        /// The log is empty, and the node is the only voter of a cluster that exists already.
        case refusesSecondFounding
        case awaitsConfirmation(from: [NodeID])
        case firstStartSettled
        /// A new, empty cluster begins, although this node is not marked as new.
        case newCluster

        /// The only voter has begun to wait for members that may have joined since its folder was saved.
        case awaitsMembers
        case forgottenPeer(PublicKey)
        case unmetPeers([NodeID])
        case membersSettled

        /// The folder is a copy, and these nodes may know a later state of it.
        case awaitsVoters([NodeID])
        case votersSettled

        /// The node has taken part in Raft between a loss and its detection.
        case lateDetection
        case majorityRolledBack
        /// The current value of ``AmnesiaGuard/recoveredMember``.
        case memberRecovered(NodeID?)

        case diverged(from: NodeID)
        case peerDiverged(NodeID)
        case peerConverged(NodeID)
        /// An untrusted node remembers this one with a log that is lost; more than its word supports a grave claim.
        case stranger(PublicKey, isGrave: Bool)
        case strangerGone
    }
}
