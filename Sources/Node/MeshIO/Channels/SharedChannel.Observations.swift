import MeshCore

extension SharedChannel {
    /// A sequence of the current and all later states of part of a channel; a slow reader skips intermediate states.
    ///
    /// The sequence ends when the node stops or leaves the channel, or the reading task is cancelled.
    public struct Observations<State: Sendable>: AsyncSequence, Sendable {
        let channel: SharedChannel
        let stream: Bytes
        let read: @Sendable (Channel.Node) -> State

        /// Starts reading.
        public func makeAsyncIterator() -> Iterator {
            let changes = channel.host.watchers.changes(of: channel.name, stream)
            return Iterator(channel: channel, changes: changes, read: read)
        }

        /// The position of one reader.
        public struct Iterator: AsyncIteratorProtocol {
            let channel: SharedChannel
            let changes: AsyncStream<Void>
            let read: @Sendable (Channel.Node) -> State
            var hasStarted = false

            /// Returns the next state, or `nil` when the sequence has ended.
            public mutating func next() async -> State? {
                while true {
                    if hasStarted {
                        var changes = changes.makeAsyncIterator()
                        guard await changes.next() != nil else { return nil }
                    }
                    hasStarted = true
                    do { return try await channel.inspect(read) } catch {
                        // A channel that has failed reports a change once it works again.
                        guard case .storage = error else { return nil }
                    }
                }
            }
        }
    }
}
