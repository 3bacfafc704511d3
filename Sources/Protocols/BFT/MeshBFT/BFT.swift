/// Byzantine fault-tolerant consensus over a key-value store, by the Simplex protocol.
///
/// Of n voters, up to (n - 1) / 3 may behave arbitrarily. Honest nodes always agree on one chain of blocks, and extend
/// it while the network is timely. Leaders take turns, one view each:
///
/// 1. The leader proposes a block. A voter signs `notarize` if the parent is notarized and all views between are
///    nullified.
/// 2. On a quorum of `notarize`, a voter enters the next view, and signs `finalize` unless it has signed `nullify`.
/// 3. On a timeout, it signs `nullify`. A quorum of those also opens the next view.
/// 4. A quorum of `finalize` decides the block and its ancestors.
///
/// Source: Chan and Pass, "Simplex Consensus: A Simple and Fast Consensus Protocol", TCC 2023.
package enum BFT {
    /// The most voters of an epoch.
    package static var voterLimit: Int { 64 }
    /// For how many views before and after its own a node keeps votes and proposals.
    package static var viewWindow: UInt64 { 8 }
    /// The most submissions of one origin that a node keeps for blocks.
    package static var poolLimit: Int { 8 }
    /// The most messages of one peer that wait for their signatures to be verified.
    package static var verificationLimit: Int { 64 }
    /// The most bytes of those messages.
    static var verificationByteLimit: Int { 8 << 20 }
    /// The most submissions of a node that are not yet decided.
    static var pipelineLimit: Int { 4 }
    /// The most bytes of a submission, which fits a compare-and-swap of the longest values.
    static var submissionByteLimit: Int { 9 << 18 }
    /// The most bytes of a block, which leaves room for its certificates in a frame.
    static var blockByteLimit: Int { 10 << 18 }
    /// The most submissions in a block, and the most blocks in a message.
    static var listLimit: Int { 256 }
    /// For how many views a proposal or the answer to a status carries certificates.
    static var certificateLimit: Int { 16 }
    /// The highest view in a valid message, so that arithmetic on views cannot overflow.
    static var viewLimit: UInt64 { 1 << 62 }
}
