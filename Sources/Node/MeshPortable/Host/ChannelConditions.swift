import MeshCore

/// A node's relation to a channel, as far as it knows.
package enum ChannelStanding: Sendable {
    case member
    /// No member has told the node of a role, or the node is the creator and has not created the channel.
    case unknown
    case removed
    /// The node has a copy from a backup, in which it never had a role.
    case restored
}

/// The nodes with which a channel syncs, or must not.
struct ChannelAudience {
    var reachable: [NodeID]
    var revoked: [NodeID] = []
    /// The keys of authors that are not among ``ChannelConditions/identities``.
    var otherKeys: [Channel.Identity] = []
}

/// What a host knows about a channel beyond its machine, and what that allows it to do with its peers.
struct ChannelConditions: Sendable {
    /// `nil` until the node joins the channel.
    var phase: ChannelMembership.Phase?
    /// Whether the channel is neither paused nor failing.
    var isSyncing: Bool = true
    /// Whether the node is leaving the channel or its cluster.
    var isDeparting: Bool = false
    /// The keys of this node and of the peers that may have a role, which links authenticate.
    var identities: [Channel.Identity] = []

    func standing(of machine: Channel.Node) -> ChannelStanding {
        guard machine.roster != nil else { return .member }
        if machine.role != .outsider { return phase == nil ? .unknown : .member }
        if machine.hasRemoved(machine.id) { return .removed }
        // A node without a role can have edits only from a backup.
        return phase == .stored && !machine.editedStreams.isEmpty ? .restored : .unknown
    }

    /// Whether a peer may learn that this node has the channel, and which batches.
    func mayInform(_ peer: NodeID, of machine: Channel.Node) -> Bool {
        guard let roster = machine.roster else { return true }
        guard standing(of: machine) == .member, let identity = identities.first(where: { $0.id == peer }) else {
            return false
        }
        return roster.role(of: identity) != .outsider
    }

    /// Unwraps a peer's message of a closed channel.
    ///
    /// - Returns: The message inside, or `nil` if the machine will not accept it; and whether to send the peer the
    ///   machine's `rosterRequest`.
    func unwrap(_ message: Channel.Message, from peer: NodeID, for machine: Channel.Node)
        -> (content: Channel.Message?, needsRoster: Bool)
    {
        guard case .closed(let hash, let content) = message else { return (nil, false) }
        // The sender takes this node for a member, so it need not wait to be greeted.
        guard hash == machine.roster?.hash else { return (nil, standing(of: machine) == .unknown || phase == .empty) }
        return (mayInform(peer, of: machine) ? content : nil, false)
    }

    /// Returns the answer to a question, which must not be sent before all received batches are durable.
    func answer(_ question: ChannelProbe, of peer: NodeID, from machine: Channel.Node) -> ChannelProbe {
        // An outsider gets the same answer as from a node that does not have the channel.
        guard mayInform(peer, of: machine) else { return question.answer(.absent) }
        // Two members that leave at the same time must not rely on each other.
        guard isSyncing, !isDeparting else { return question.answer(.unavailable) }
        return question.answer(from: machine, roster: machine.roster?.hash)
    }
}
