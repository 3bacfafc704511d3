import MeshCore

extension BFT {
    /// The timers of a node, none of which runs while the node is idle.
    package enum Timer: String, Hashable, Traceable {
        /// The view has taken too long.
        case view
        /// The leader stops waiting for commands, and proposes an empty block to finalize the earlier ones.
        case proposal
        /// The waiting commands may be signed.
        case batch
        /// The node stops waiting for its recent clients to add commands to its submission.
        case commands
        /// The leader stops waiting for the recent origins to add submissions to its block.
        case submissions
        /// The node verifies the votes on which it has executed its last block.
        case proof
        /// A peer has not answered a request for blocks or for a snapshot.
        case catchUp = "catch-up"
    }
}
