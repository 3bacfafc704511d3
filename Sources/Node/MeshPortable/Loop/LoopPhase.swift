/// One part of an iteration of the event loop, which is the same for Raft, channels, services and custom machines.
///
/// A host does nothing in a phase for which it has no work.
package enum LoopPhase: Sendable {
    /// Looks for signs that the log was lost, and acts on them.
    case checkLog
    /// Takes the changes of links and the machine's own messages.
    case receive
    /// Decides from the log, the voters and the clocks which writes the node accepts.
    case checkStanding
    /// Passes messages on to the guests and to the other loops.
    case forward
    case takeRequests
    /// Sends the messages and delivers the outputs that wait for no record.
    case release
    /// Makes all records durable with one sync.
    case commit
    /// Measures the disk, compacts, and reports problems.
    case maintain

    /// The order of an iteration.
    ///
    /// - A node that has lost its log must know that before it votes, or accepts a write.
    /// - The other loops must know the node's standing before they answer a peer.
    /// - Messages leave before the commit, so that the peers write in parallel with this node.
    /// - Maintenance needs all records durable.
    package static let order: [LoopPhase] = [
        .checkLog, .receive, .checkStanding, .forward, .takeRequests, .release, .commit, .release, .maintain,
    ]
}
