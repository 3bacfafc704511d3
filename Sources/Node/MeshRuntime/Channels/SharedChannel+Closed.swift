public import MeshCore

extension Mesh {
    /// Creates a closed channel, of which this node is the only member and the only node that can add others.
    ///
    /// ```swift
    /// let plans = try await mesh.createClosedChannel("plans")
    /// try await plans.add(colleague, as: .writer)
    /// // On the colleague's node:
    /// let plans = mesh.channel("plans", createdBy: creator)
    /// ```
    ///
    /// If this node has the channel already, the call returns it unchanged. If it has left or deleted the channel, all
    /// former members are removed; ``SharedChannel/join()`` returns to them instead.
    ///
    /// - Throws: ``MeshError/configuration(_:)`` if the node has no key, because it does not use a ``TCPTransport``.
    @discardableResult
    public func createClosedChannel(_ name: Bytes) async throws(MeshError) -> SharedChannel {
        guard let key = channels.identity?.publicKey else { throw .noKeyForClosedChannels }
        let channel = channel(name, createdBy: key)
        try await channel.create()
        return channel
    }

    /// Returns a closed channel, which is unrelated to the open channel and to other creators' channels of that name.
    ///
    /// A node joins it automatically when the creator adds its key. On any other node, reads and edits throw
    /// ``MeshError/configuration(_:)``, and sequences end.
    public func channel(_ name: Bytes, createdBy creator: PublicKey) -> SharedChannel {
        channel(ClosedChannelName(name, creator: creator).qualified)
    }

    /// The closed channels that this node stores, including those from which it was removed; see
    /// ``SharedChannel/role``.
    ///
    /// Any trusted node can add this node to a channel of any name, so check ``SharedChannel/creator`` before editing.
    public var closedChannels: [SharedChannel] {
        get async throws(MeshError) { try await channelNames.map { channel($0) }.filter { $0.creator != nil } }
    }
}

extension SharedChannel {
    /// A reader or a writer of a closed channel.
    public struct Member: Hashable, Sendable {
        /// The member's key, which also gives its node ID.
        public let key: PublicKey
        /// Whether the member may also edit.
        public let role: Channel.Role
        /// Whether this node has recently heard from the member.
        public let isOnline: Bool
    }

    /// The key of the node that manages a closed channel; `nil` if the channel is open.
    public var creator: PublicKey? { ClosedChannelName(qualified: name)?.creator }

    /// The ``name`` without the creator's key, with which that of a closed channel starts.
    public var shortName: Bytes { ClosedChannelName(qualified: name)?.shortName ?? name }

    /// What this node may do, as far as it knows; in an open channel, every node is a writer.
    public var role: Channel.Role {
        get async throws(MeshError) {
            do { return try await health.role } catch {
                guard case .accessDenied = error else { throw error }
                return .outsider
            }
        }
    }

    /// The creator of a closed channel, followed by the other members in the order of their IDs.
    ///
    /// - Throws: ``MeshError/configuration(_:)`` if the channel is open, or this node is not a member.
    public var members: [Member] {
        get async throws(MeshError) {
            let creator = try closedName().creator
            return try await inspect { node in
                let online = Set(node.onlineMembers.map(\.node))
                let others = (node.roster?.entries ?? []).filter { $0.role != .outsider }.compactMap { entry in
                    PublicKey(entry.member.key.storage).map { (key: $0, role: entry.role) }
                }
                return ([(creator, .writer)] + others).map {
                    Member(key: $0.key, role: $0.role, isOnline: online.contains($0.key.id))
                }
            }
        }
    }

    /// Gives a node a role in a closed channel that this node has created, or changes its role.
    ///
    /// The call returns when the change is durable on this node; ``sync(with:)`` waits for the connected members. A
    /// writer that becomes a reader loses the edits that this node cannot fetch first and that no remaining writer had
    /// built on, until it is a writer again; the members that had them report that in ``Health/warnings``.
    ///
    /// If the channel is a ``VaultDocument``, its keys follow the change.
    ///
    /// - Returns: Whether the role has changed.
    /// - Throws: ``MeshError/configuration(_:)`` unless this node is the creator, or if the key is the creator's.
    @discardableResult
    public func add(_ member: PublicKey, as role: Channel.Role) async throws(MeshError) -> Bool {
        let closed = try closedName()
        guard closed.creator == host.identity?.publicKey else { throw .notCreator(of: closed) }
        guard let document = host.backups.node?.vault.document(closed.shortName, owner: closed.creator),
            try await document.isKnownToOwner
        else { return try await changeRoster(role, of: member) }
        do { return try await document.assign(role, to: member) } catch { throw .configuration(error.description) }
    }

    func changeRoster(_ role: Channel.Role, of member: PublicKey) async throws(MeshError) -> Bool {
        let identity: Channel.Identity = Channel.Identity(member)
        if role != .writer, (try? await inspect { $0.roster?.role(of: identity) }) == .writer {
            // The writer keeps the edits that have reached this node. One that is down must remain removable.
            _ = try? await sync()
        }
        return try await submit(.assignment(role, to: identity), until: .here).count > 0
    }

    /// Adds a member on behalf of the creator, whose key has signed that elsewhere.
    package func add(_ member: PublicKey, as role: Channel.Role, number: UInt64, signature: Bytes)
        async throws(MeshError)
        -> Bool
    {
        var change = Channel.MembershipChange(Channel.Identity(member), role, number: number)
        change.signature = ChannelSignature.encoded(signature.storage, key: try closedName().creator.bytes)
        return try await submit(.signedAssignment(change), until: .here).count > 0
    }

    /// Removes a member from a closed channel that this node has created; see ``add(_:as:)``.
    ///
    /// The member is sent no edit that is made in knowledge of its removal, but its disk keeps what it had.
    ///
    /// - Returns: Whether the node was a member.
    @discardableResult
    public func remove(_ member: PublicKey) async throws(MeshError) -> Bool { try await add(member, as: .outsider) }

    /// Creates a closed channel unless this node has it, and returns whether it is new.
    @discardableResult
    package func create() async throws(MeshError) -> Bool {
        let closed = try closedName()
        guard closed.creator == host.identity?.publicKey else { throw .notCreator(of: closed) }
        return try await !perform(.create)
    }

    private func closedName() throws(MeshError) -> ClosedChannelName {
        if let closed = ClosedChannelName(qualified: name) { return closed }
        guard ClosedChannelName.isOpenOrQualified(name) else { throw .invalidChannelName }
        throw .configuration(
            "channel \(name) is open to every node and has no roles; \"mesh channel create\" makes a closed one")
    }
}
