package import Simulator

/// The properties of Byzantine consensus, which are about honest nodes only.
///
/// Source: Chan and Pass, "Simplex Consensus", TCC 2023, for agreement, finality and progress.
package enum BFTProperties {
    package static let agreement = Property(
        "bft-agreement", "all nodes execute the same block at each height, with the same results and checkpoints")
    package static let finality = Property(
        "bft-finality", "no view has two notarized blocks, and none is both finalized and nullified")
    package static let certificates = Property(
        "bft-certificates", "a certificate that a node accepts has valid signatures of n - f distinct voters")
    package static let votes = Property(
        "bft-votes", "a node's votes are durable before they are sent, and never conflict")
    package static let resumption = Property(
        "bft-resumption", "a restarted node is in the epoch and the view of its last vote, or later")
    package static let authentic = Property(
        "bft-authentic", "an entry is applied no more often than its origin submitted it")
    package static let accusations = Property("bft-accusations", "only Byzantine nodes are accused of anything")
    package static let memory = Property("bft-memory", "what a node keeps of its peers' messages is bounded")

    package static let progress = Property("bft-progress", "every voter answers a new command")
    package static let silence = Property("bft-silence", "without commands, messages and timers come to an end")
}
