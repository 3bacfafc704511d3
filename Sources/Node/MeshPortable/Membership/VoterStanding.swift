package import MeshCore

/// Tells a node with Byzantine consensus that it has been removed, although no single peer can be believed.
package struct VoterStanding: Sendable {
    /// What the node may still do.
    package enum Verdict: Sendable {
        /// It is a voter, or may become one.
        case member
        /// It accepts no writes, and runs only so that its successors can fetch the state.
        case removed
        /// Its key is revoked, and it must stop.
        case shutOut
    }

    /// The peers that refuse this node's key as revoked.
    private var refusers: SortedSet<NodeID> = []
    private var voters: [NodeID] = []
    private var quorum: Int = 0
    private var isRemoved: Bool = false

    package init() {}

    /// Notes the latest voters that the node knows, and whether it was one only of earlier ones.
    package mutating func note(voters: [NodeID], quorum: Int, isRemoved: Bool) {
        (self.voters, self.quorum, self.isRemoved) = (voters, quorum, isRemoved)
    }

    package mutating func noteRevocation(by peer: NodeID) { refusers.insert(peer) }

    package mutating func noteLink(with peer: NodeID) { refusers.remove(peer) }

    /// A node that was down during its removal learns of it only from refusals, one of which must be honest.
    package var verdict: Verdict {
        #if MUTANTS
        if RuntimeMutant.removedVoterAcknowledges.isEnabled { return .member }
        #endif
        let count = refusers.count { voters.contains($0) }
        return count > voters.count - quorum ? .shutOut : isRemoved ? .removed : .member
    }
}
