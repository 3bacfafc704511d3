public import MeshCore

/// A named group of CRDTs in a channel, with one of each type: log, text, counter and so on.
public struct SharedStream: Sendable {
    public let channel: SharedChannel
    public let name: Bytes

    /// Appends an entry to the stream's log.
    ///
    /// - Returns: The number of other nodes that have acknowledged the entry.
    @discardableResult
    public func append(_ entry: Bytes, until durability: SharedChannel.Durability = .here) async throws(MeshError)
        -> Int
    {
        try await edit(.append(entry), until: durability)
    }

    /// Edits one of the stream's CRDTs.
    @discardableResult
    public func edit(
        _ edit: Channel.Edit, until durability: SharedChannel.Durability = .here
    ) async throws(MeshError) -> Int {
        try await channel.edit([Channel.EditRequest(name, edit)], until: durability)
    }

    /// The current state of all of the stream's CRDTs on this node.
    public var content: Channel.Content {
        get async throws(MeshError) { try await channel.inspect { [name] in $0.content(of: name) ?? .empty } }
    }

    /// The log's existing entries in log order, followed by new entries as they arrive.
    ///
    /// An entry from a node that was offline is delivered when it arrives, even if it sorts before earlier ones. The
    /// sequence ends when the node stops or may not read the channel, or when the reading task is cancelled.
    ///
    /// It does not report entries that a closed channel withdraws after their delivery; ``updates(_:)`` does.
    public var entries: Entries { Entries(stream: self) }

    /// An asynchronous sequence of a log's entries, starting with the first.
    public struct Entries: AsyncSequence, Sendable {
        let stream: SharedStream

        /// Starts reading.
        public func makeAsyncIterator() -> Iterator {
            // Subscribe before the first read, so that no change is missed.
            let changes = stream.channel.host.watchers.changes(of: stream.channel.name, stream.name)
            return Iterator(stream: stream, changes: changes)
        }

        /// The position of one reader.
        public struct Iterator: AsyncIteratorProtocol {
            let stream: SharedStream
            let changes: AsyncStream<Void>
            var follower: LogFollower = LogFollower()
            var fetched = Ring<Channel.Log.Entry>()

            /// Returns the next entry, or `nil` when the sequence has ended.
            public mutating func next() async -> Channel.Log.Entry? {
                while true {
                    if let next = fetched.popFirst() { return next }
                    do {
                        let page = try await stream.page(after: follower.cursor)
                        for index in follower.advance(past: page).new { fetched.append(page.entries[index]) }
                        guard fetched.isEmpty, !page.hasMore else { continue }
                    } catch {
                        if follower.recover(from: error) { continue }
                        // A channel that has failed reports a change once it works again.
                        guard case .storage = error else { return nil }
                    }
                    var next = changes.makeAsyncIterator()
                    if await next.next() == nil { return nil }
                }
            }
        }
    }
}
