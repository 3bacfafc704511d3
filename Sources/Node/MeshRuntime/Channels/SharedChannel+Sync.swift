public import MeshCore

extension SharedChannel {
    /// Exchanges edits with other members at once, and waits until each side has those that the other had.
    ///
    /// - Parameter peer: A connected peer, or `nil` for all of them.
    /// - Returns: The peers that match, in ascending order; a peer that is not a member of the channel is left out.
    /// - Throws: ``MeshError/outcomeUnknown`` if a member does not match in time, ``MeshError/storage(_:)`` if the
    ///   channel is not healthy, or ``MeshError/configuration(_:)`` if it is paused, the peer is not connected, or
    ///   this node rejects the data of a member.
    @discardableResult
    public func sync(with peer: NodeID? = nil) async throws(MeshError) -> [NodeID] {
        try await Mesh.awaitReply { [name, host] reply in host.post(.sync(name, with: peer, reply)) }
    }
}

extension Mesh {
    /// The result of ``Mesh/syncChannels(with:)``.
    public struct ChannelSyncReport: Hashable, Sendable {
        /// The number of channels that this node has joined.
        public package(set) var channelCount: Int = 0
        /// The number of those that another member has confirmed to match.
        public package(set) var matchedCount: Int = 0
        /// The peers with which at least one channel matches, in ascending order.
        public package(set) var peers: [NodeID] = []
        /// A sentence for each channel that is not healthy or did not match in time; empty on success.
        ///
        /// Damage that the node has repaired is listed once, by the next call.
        public package(set) var problems: [String] = []

        package init() {}
    }

    /// Checks the files of all channels, and syncs those that are not paused; see ``SharedChannel/sync(with:)``.
    ///
    /// - Parameter peer: A connected peer, or `nil` for all of them.
    public func syncChannels(with peer: NodeID? = nil) async throws(MeshError) -> ChannelSyncReport {
        try await Self.awaitReply { [channels] reply in channels.post(.syncAll(with: peer, reply)) }
    }
}
