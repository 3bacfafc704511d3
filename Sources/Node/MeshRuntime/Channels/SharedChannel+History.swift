public import MeshCore

// Reading the past decodes all edits, so it works on a copy instead of on the thread of the channels.
extension SharedChannel {
    /// Returns who has changed what and when since the last checkpoint, oldest first.
    ///
    /// - Parameters:
    ///   - stream: `nil` for all streams.
    ///   - last: The last edit of the previous page.
    /// - Throws: ``MeshError/configuration(_:)`` if this node does not know that edit.
    public func history(of stream: Bytes? = nil, after last: Channel.EntryID? = nil, limit: Int = .max)
        async throws(MeshError) -> [Channel.Revision]
    {
        guard let found = try await inspect({ $0 }).history(of: stream, after: last, limit: limit) else {
            throw .unknownCursor
        }
        return found
    }
}

extension SharedStream {
    /// Returns the stream's CRDTs as of an earlier time; `nil` if a value that was visible then has been erased.
    public func content(at time: Instant) async throws(MeshError) -> Channel.Content? {
        try await channel.inspect { $0 }.content(of: name, at: time, now: channel.host.configuration.standing.now.wall)
    }
}
