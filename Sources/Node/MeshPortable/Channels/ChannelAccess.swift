package import MeshCore

/// What the roster of a closed channel allows a host to do with its peers, beyond what the state machine enforces.
package struct ChannelAccess {
    /// A node's relation to a closed channel, as far as it knows.
    package enum Standing: Sendable {
        case member
        /// No member has told the node of a role, or the node is the creator and has not created the channel.
        case unknown
        case removed
        /// The node has a copy from a backup, in which it never had a role.
        case restored

        /// - Parameters:
        ///   - hasJoined: Whether the node has recorded a membership.
        ///   - hasEdits: Whether it has stored edits, which a node without a role can only have from a backup.
        package init(of machine: Channel.Node, hasJoined: Bool, hasEdits: @autoclosure () -> Bool) {
            if machine.role != .outsider {
                self = hasJoined ? .member : .unknown
            } else if machine.hasRemoved(machine.id) {
                self = .removed
            } else {
                self = hasEdits() ? .restored : .unknown
            }
        }
    }

    private let roster: Channel.Roster
    private let standing: Standing
    private let identities: [Channel.Identity]

    /// - Parameter identities: The keys that the node's links authenticate.
    package init(_ roster: Channel.Roster, standing: Standing, identities: [Channel.Identity]) {
        (self.roster, self.standing, self.identities) = (roster, standing, identities)
    }

    /// Whether a peer may learn that this node has the channel, and which batches.
    package func mayInform(_ peer: NodeID) -> Bool {
        guard standing == .member, let identity = identities.first(where: { $0.id == peer }) else { return false }
        return roster.role(of: identity) != .outsider
    }

    /// Unwraps a peer's message.
    ///
    /// - Parameters:
    ///   - rosterHash: The hash of the stored roster.
    ///   - isEmpty: Whether the node has joined and has stored nothing yet.
    /// - Returns: The message inside, or `nil` if the machine will not accept it; and whether to send the peer the
    ///   machine's `rosterRequest`.
    package func unwrap(_ message: Channel.Message, from peer: NodeID, rosterHash: Channel.BatchHash?, isEmpty: Bool)
        -> (content: Channel.Message?, needsRoster: Bool)
    {
        guard case .closed(let hash, let content) = message else { return (nil, false) }
        // The sender takes this node for a member, so it need not wait to be greeted.
        guard hash == rosterHash else { return (nil, standing == .unknown || isEmpty) }
        return (mayInform(peer) ? content : nil, false)
    }
}
