package import MeshCore

/// What ``ChannelHosting`` keeps of one channel, beside its machine; it outlasts a replacement of that machine.
package struct ChannelHostState: Sendable {
    /// The nodes with which a channel syncs, or must not.
    package struct Audience {
        let reachable: [NodeID]
        let revoked: [NodeID]
        let otherKeys: [Channel.Identity]

        /// - Parameter otherKeys: The keys of authors that are not among ``ChannelHosting/identities``.
        package init(reachable: [NodeID], revoked: [NodeID] = [], otherKeys: [Channel.Identity] = []) {
            (self.reachable, self.revoked, self.otherKeys) = (reachable, revoked, otherKeys)
        }
    }

    /// `nil` if the channel is open.
    package let closed: ClosedChannelName?
    /// The application's latest announcement of its presence.
    package internal(set) var presence: Channel.Command?
    /// The hash of a closed channel's roster at the last commit.
    package internal(set) var rosterHash: Channel.BatchHash?
    var gate: ReconciliationGate = ReconciliationGate()

    package init(_ name: Bytes) { closed = ClosedChannelName(qualified: name) }

    /// When ``ChannelHosting/releaseDelayedMessages(dueAt:at:)`` must be called; `nil` if no message is delayed.
    package var delayDeadline: Instant? { gate.deadline }

    /// Returns a machine that knows only what is stored.
    package func makeMachine(
        restoring stable: Channel.Stable?, on id: NodeID, key: [UInt8]?, settings: Channel.Settings, random: Random
    ) -> Channel.Node {
        var machine = Channel.Node(
            hostingChannelOf: closed.map { Channel.Identity($0.creator) }, on: id, key: key, settings: settings,
            random: random)
        if let stable { machine.restore(stable) }
        return machine
    }
}
