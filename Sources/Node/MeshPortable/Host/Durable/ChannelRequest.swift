package import MeshCore

/// What an application or another part of the node asks of a ``DurableChannelHost``.
package enum ChannelRequest: Sendable {
    package enum Edits: Sendable {
        /// Edits that are known in advance, which may share a batch with those of other requests.
        case fixed([Channel.EditRequest])
        /// Computes the edits from the channel's state at the time they are applied.
        case computed(@Sendable (Channel.Node) -> [Channel.EditRequest])
        /// Changes a role in a closed channel; the result is the number of changes, 0 or 1.
        case assignment(Channel.Role, to: Channel.Identity)
        /// Does so on any member, for a change that was signed elsewhere with the creator's key.
        case signedAssignment(Channel.MembershipChange)
        case checkpoint
    }

    /// A change of a channel's state on this node; see the method of `SharedChannel` with the same name.
    package enum Action: Sendable {
        case pause, resume, catchUp, poll, join, leave, delete, acceptLoss
        /// Makes a closed channel with no other member, unless the node has it.
        case create
        /// Removes from the files what compaction has discarded.
        case erase
    }

    /// Is answered with the number of other members that have acknowledged the edits, at least `others`.
    case append(Bytes, Edits, others: Int, deadline: Instant)
    /// Reads a channel between two steps of its state machine.
    case inspect(Bytes)
    /// Gets no answer unless it fails.
    case command(Bytes, Channel.Command)
    /// Is answered with whether the node was a member of the channel before the action.
    case perform(Bytes, Action)
    /// Deletes a channel on all nodes, and is answered with the members that have yet to confirm that.
    case deleteEverywhere(Bytes)
    case health(Bytes)
    /// Syncs a channel with one peer or with all, and is answered with the peers that match.
    case sync(Bytes, with: NodeID?)
    case list
    /// Checks the files of all channels, and is answered with those.
    case healthOfAll
    case syncAll(with: NodeID?)
    /// Asks why a read of a channel may lack edits that other nodes have.
    case readWarning(Bytes)
    /// Asks for a channel, or with `nil` for all, once their edits are durable and without joining any.
    ///
    /// With `publishes`, the peers are also told how far this node has got.
    case stored(Bytes?, publishes: Bool)
    /// Refuses further edits, and is answered with the channels that no other member has confirmed to have in full.
    ///
    /// The keepers are the nodes of this cluster, which alone count as any member; `nil` means all.
    case depart(keepers: SortedSet<NodeID>?)
    case cancelDeparture
    case holdings
    case confirm([Holding], of: NodeID)
    /// Asks which of a peer's open channels this node has joined, or will join by itself.
    case expects([Bytes], from: NodeID)
    /// Exchanges batches with a peer without waiting for the next round; gets no answer.
    case reconcile([Bytes], with: NodeID)

    package var isAppend: Bool { if case .append = self { true } else { false } }

    var isSignedAssignment: Bool { if case .append(_, .signedAssignment, _, _) = self { true } else { false } }
}

/// The answer to a ``ChannelRequest``.
package enum ChannelAnswer<Platform: ChannelPlatform> {
    case flags([Bool])
    case count(Int)
    case machine(Channel.Node)
    /// Copies, which must not be kept.
    case channels([DurableChannel<Platform>])
    case names([Bytes])
    case peers([NodeID])
    case warning(String?)
    case summary(ChannelSyncSummary)
    case unconfirmed([UnconfirmedChannel])
    case holdings([Holding])
}

/// The result of syncing all channels.
package struct ChannelSyncSummary: Sendable {
    package var channelCount: Int = 0
    /// The number of those that another member has confirmed to match.
    package var matchedCount: Int = 0
    package var peers: SortedSet<NodeID> = []
    package var problems: [String] = []
}

/// A channel that keeps a node from leaving its cluster.
package struct UnconfirmedChannel: Sendable {
    package typealias Obstacle = ChannelDepartureObstacle

    package let name: Bytes
    package let obstacle: Obstacle

    package init(name: Bytes, obstacle: Obstacle) { (self.name, self.obstacle) = (name, obstacle) }
}
