import MeshCore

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
