public import MeshCore

extension SharedChannel {
    /// Announces this node's status and capabilities to the other members.
    ///
    /// The announcement is sent immediately and repeated every 3 s. A member is considered offline after 15 s without
    /// one.
    public func setPresence(status: Bytes, capabilities: [Bytes] = []) {
        host.post(.command(name, .appear(status: status, capabilities: capabilities)))
    }

    /// The online members, including this node, in ascending order.
    public var onlineMembers: [Channel.Presence] {
        get async throws(MeshError) { try await inspect { $0.onlineMembers } }
    }

    /// The online members, now and after every change.
    public var presence: Observations<[Channel.Presence]> {
        Observations(channel: self, stream: ChannelHost.presenceStream) { $0.onlineMembers }
    }
}
