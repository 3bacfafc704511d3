public import MeshCore

extension SharedChannel {
    /// Makes this node a member, even if the channel is empty or the node has left it.
    ///
    /// It waits up to two seconds for the contents of a peer.
    public func join() async throws(MeshError) {
        try await perform(.join)
        try await catchUp()
    }

    /// Waits until another member has everything that this node has, and then removes this node's copy.
    ///
    /// The node stays out, even after a restart: its sequences of the channel end, and reads fail until an edit or
    /// ``join()`` makes it a member again.
    ///
    /// - Returns: Whether the node was a member.
    /// - Throws: ``MeshError/configuration(_:)`` if no other member confirms that in time; nothing is removed then.
    @discardableResult
    public func leave() async throws(MeshError) -> Bool { try await removeCopy(by: .leave) }

    /// Leaves the channel at once, discarding even the edits that no other member has.
    ///
    /// The other members keep their copies. Otherwise it is like ``leave()``.
    ///
    /// - Returns: Whether the node was a member.
    @discardableResult
    public func delete() async throws(MeshError) -> Bool { try await removeCopy(by: .delete) }

    /// Deletes the channel on all nodes of the cluster; for a closed one, only its creator can.
    ///
    /// A member that is not connected discards its copy and its offline edits when it returns, and passes nothing on
    /// to a later channel of that name.
    ///
    /// - Returns: The members that have not confirmed the deletion yet.
    /// - Throws: ``MeshError/channelLeft(_:)`` if no node is known to have the channel.
    @discardableResult
    public func deleteEverywhere() async throws(MeshError) -> [NodeID] {
        let remaining: [NodeID] = try await Mesh.awaitReply { [name, host] reply in
            host.post(
                ChannelHost.Request(.deleteEverywhere(name), reply) {
                    if case .peers(let all) = $0 { all } else { nil }
                })
        }
        host.configuration.restoredChannels?.remove(name)
        return remaining
    }

    /// Throws if joining would create an open channel with the name of another node's closed one.
    package func checkIsNoOthersClosedChannel() throws(MeshError) {
        if host.memberships.isOnlyClosedChannel(name) { throw .closedElsewhere(name) }
    }

    /// The other nodes that have reported data in the channel.
    package var otherHolders: [NodeID] {
        host.memberships.marks(in: name).keys.sorted().filter { $0 != host.configuration.node.id }
    }

    /// Whether no other node is known to have the channel, or some of this node's edits.
    package var hasOnlyCopy: Bool {
        get async {
            guard host.memberships.marks(in: name)[host.configuration.node.id] != nil else { return false }
            _ = try? await sync()
            guard !otherHolders.isEmpty else { return true }
            try? await poll()
            return (try? await syncState.pendingCount) ?? 0 > 0
        }
    }

    private func removeCopy(by action: ChannelHost.Action) async throws(MeshError) -> Bool {
        let wasMember: Bool = try await perform(action)
        host.configuration.restoredChannels?.remove(name)
        return wasMember
    }

    /// Continues with what is left of a channel that is ``Health/Condition/recovering``, if no peer has the rest.
    ///
    /// It also gives up the edits that a change of roles has withdrawn, and ends the warning about them.
    /// If this node's lost edits turn up later, they are kept, and the node is reported as an equivocator.
    public func acceptLoss() async throws(MeshError) { try await perform(.acceptLoss) }
}
