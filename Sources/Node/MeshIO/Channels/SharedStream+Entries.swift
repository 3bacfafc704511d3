public import MeshCore

/// Entry IDs, clocks, paging and sync state.
extension SharedStream {
    /// A log entry, and what this node knows about its origin and its replication.
    public struct EntryDetails: Sendable {
        /// The entry, with its ID and its hybrid logical timestamp.
        public let entry: Channel.Log.Entry
        /// The key that signed the entry; `nil` for in-process nodes, and possibly for an entry of a legacy snapshot.
        public let authorKey: PublicKey?
        /// The last sequence number of each author that the entry's author had seen, including the entry's own.
        public let vectorClock: [Channel.OperationReference]
        /// The number of other members that have acknowledged the entry, and have not left since.
        public let acknowledgementCount: Int
    }

    /// Appends an entry to the stream's log, like ``append(_:until:)``, and returns its ID.
    @discardableResult
    public func appendEntry(_ entry: Bytes, until durability: SharedChannel.Durability = .here) async throws(MeshError)
        -> Channel.EntryID
    {
        let (id, _) = try await channel.submit(.fixed([Channel.EditRequest(name, .append(entry))]), until: durability)
        guard let id else { throw .outcomeUnknown }
        return id
    }

    /// Returns an entry of the log, or `nil` if this node has none with that ID.
    public func entry(_ id: Channel.EntryID) async throws(MeshError) -> EntryDetails? {
        try await channel.poll()
        return try await entry(id, at: [])
    }

    /// Returns the next entries of the log: at most `limit`, and no more once their values total 1 MiB.
    ///
    /// - Throws: ``MeshError/configuration(_:)`` if the cursor refers to entries that this node does not have.
    public func page(
        after cursor: Channel.Log.Cursor = Channel.Log.Cursor(), limit: Int = 1_000
    ) async throws(MeshError) -> Channel.Log.Page {
        let page = try await channel.inspect { [name] in
            $0.page(of: $0.storedContent(of: name).log, after: cursor, limit: max(limit, 1))
        }
        guard let page else { throw .unknownCursor }
        return page
    }

    /// What the other members have acknowledged of the log's entries; see ``SharedChannel/syncState``.
    public var syncState: Channel.SyncState {
        get async throws(MeshError) {
            try await channel.poll()
            return try await channel.inspect { [name] in $0.syncStateInput(of: name) }.state
        }
    }

    package func entry(_ id: Channel.EntryID, at keys: [Bytes]) async throws(MeshError) -> EntryDetails? {
        try await channel.inspect { [name, channel] node in
            guard let entry = node.entry(id, in: node.storedContent(of: name, at: keys).log) else { return nil }
            let holderCount = channel.host.memberships.withTable { $0 }
                .acknowledgedCounts(of: id.author, in: channel.name, node).count { $0 >= Int(id.sequence) }
            return EntryDetails(
                entry: entry, authorKey: channel.key(of: entry, signature: node.authorKeys(of: [entry])[0]),
                vectorClock: node.vectorClock(of: id),
                acknowledgementCount: min(node.acknowledgementCount(of: id), holderCount))
        }
    }
}

extension SharedChannel {
    /// Returns whether one edit happened before another or concurrently with it; `nil` if this node lacks either.
    ///
    /// The edits may be in different streams.
    public func order(
        of first: Channel.EntryID, _ second: Channel.EntryID
    ) async throws(MeshError) -> Channel.CausalOrder? {
        try await inspect { $0.order(of: first, second) }
    }

    /// What the other members have acknowledged of the operations in all streams.
    ///
    /// The node first asks the connected members that may be behind, and waits up to a second for their answers.
    public var syncState: Channel.SyncState {
        get async throws(MeshError) {
            try await poll()
            return try await inspect { $0.syncStateInput(of: nil) }.state
        }
    }

    /// Returns the key in an entry's signature; this node's own key if it has not signed its entry yet.
    package func key(of entry: Channel.Log.Entry, signature: Bytes?) -> PublicKey? {
        let key = signature.map { PublicKey(Array($0.slice.prefix(PublicKey.byteCount))) }
        return (key ?? host.identity?.publicKey).flatMap { $0.id == entry.author ? $0 : nil }
    }
}

extension MeshError {
    package static var unknownCursor: MeshError {
        .configuration(
            "the cursor refers to edits that this node does not have there, or that were withdrawn; "
                + "check the channel and the stream, wait until the node has synced, or start again without a cursor")
    }
}
