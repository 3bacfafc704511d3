package import MeshCore

extension BFT {
    /// The parameters of a node.
    ///
    /// Nodes that differ in `checkpointBytes`, `sessionLimit` or `storeBytes` would differ in state, so they reject
    /// each other's signatures.
    package struct Settings: CustomSettings, Sendable {
        /// How long a view may take while commands wait; 500 ms.
        ///
        /// It doubles with each view since the last finalized one, up to 32 times this value, or more while
        /// large submissions wait.
        package var viewTimeout: Interval = .milliseconds(500)
        /// How long a command waits for others to share its signature; 1 µs, which joins those that arrive at once.
        package var batchDelay: Interval = .microseconds(1)
        /// The size at which a submission or a block takes no more; 1 MiB.
        package var batchBytes: Int = 1 << 20
        /// The most bytes of the node's own commands that wait for a submission; 16 MiB.
        package var queueBytes: Int = 16 << 20
        /// The bytes of blocks between two checkpoints, or the size of the last snapshot if that is more; 16 MiB.
        package var checkpointBytes: Int = 16 << 20
        /// The size of the chunks in which the node asks for a snapshot; 1 MiB.
        package var chunkBytes: Int = 1 << 20
        /// The most sessions of the store.
        package var sessionLimit: Int = Sessions.defaultLimit
        /// The size above which the store refuses puts and swaps, so that its snapshot fits in one record; 256 MiB.
        package var storeBytes: Int = 256 << 20

        package init() {}

        package mutating func list(into list: inout SettingList) {
            list.add("view-timeout", &viewTimeout)
            list.add("batch-delay", &batchDelay)
            list.add("batch", &batchBytes)
            list.add("queue", &queueBytes)
            list.add("checkpoint", &checkpointBytes)
            list.add("chunk", &chunkBytes)
            list.add("session-limit", &sessionLimit)
            list.add("store", &storeBytes)
            if let problem { list.reject(problem.description) }
        }

        /// Why no node can be made with these settings; `nil` if one can.
        package var problem: StaticString? {
            if viewTimeout < .milliseconds(10) || viewTimeout > .seconds(60) {
                return "view-timeout must be 10ms to 60s"
            }
            if batchDelay < .zero || batchDelay > viewTimeout { return "batch-delay must be 0 to view-timeout" }
            if min(batchBytes, chunkBytes) < 1 || max(batchBytes, chunkBytes) > 1 << 20 {
                return "batch and chunk must be 1 to 1048576 bytes"
            }
            if min(queueBytes, checkpointBytes) < 1 << 10 || max(queueBytes, checkpointBytes) > 1 << 30 {
                return "queue and checkpoint must be 1024 to 1073741824 bytes"
            }
            if storeBytes < 1 << 10 || storeBytes > 1 << 29 { return "store must be 1024 to 536870912 bytes" }
            return sessionLimit < 1 || sessionLimit > 1 << 16 ? "session-limit must be 1 to 65536" : nil
        }
    }
}
