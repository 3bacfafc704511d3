package import MeshCore

/// What a member can say about a version of a channel that a node expects it to have.
package enum ChannelCopyAnswer: Sendable {
    case stored
    case missing
    /// One of the two nodes is no member any more, so nothing is owed, and this node is no copy for the other.
    case released

    /// - Parameters:
    ///   - machine: The replica, all of whose batches must be durable.
    ///   - mayInform: Whether the asker may learn which batches this node has.
    package init(
        about version: ProgressMark, of asker: NodeID, in machine: Channel.Node, standing: ChannelStanding,
        mayInform: Bool
    ) {
        if standing == .removed || machine.hasRemoved(asker) {
            // The creator may have added the asker again.
            self = version.hasLaterRoster(than: machine) ? .missing : .released
        } else if asker == machine.id || mayInform, machine.batchCount > 0, version.isReached(by: machine) {
            self = .stored
        } else {
            self = .missing
        }
    }
}
