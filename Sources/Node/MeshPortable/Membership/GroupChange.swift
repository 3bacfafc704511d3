import MeshCore

/// What the trackers of changes to the Raft group have in common.
enum GroupChange {
    /// Numbers the requests to Raft, from a random start in the half that the store's proposals do not use.
    struct Requests: Sendable {
        private var last: UInt64

        init(seed: UInt64) { last = seed }

        /// Appends the command for a change, and returns the id of its request.
        @discardableResult
        mutating func request(_ changes: [Raft.Change], _ commands: inout [Raft.Command]) -> UInt64 {
            last &+= 1
            let id = last | 1 << 63
            commands.append(.changeConfiguration(changes, id: id, transition: .automatic))
            return id
        }
    }
}
