extension Channel {
    /// An append-only log CRDT, whose entries are in the same causally consistent order on all nodes.
    public struct Log: Sendable {
        /// An entry of a log.
        public struct Entry: Sendable {
            let dot: Dot
            let version: TotalOrderKey
            /// When the entry was made: its ``time``, or its author's if another clock has moved that by over a minute.
            public let date: Stamp
            public internal(set) var value: Bytes
            /// The number of entries that had arrived on this node before this one; 0 if it was loaded with them.
            var arrival: Int = 0

            public var author: NodeID { version.author }
            /// The effective timestamp: the author's time, or later if the entry depends on a later batch.
            public var time: Stamp { version.stamp }
        }

        /// A reader's cursor in a log, based on the order in which entries arrived at the reader's node.
        public struct Position: Hashable, Sendable {
            var entries = 0

            /// Creates the position before the first entry.
            public init() {}
        }

        /// The entries, in the same order on all nodes.
        public internal(set) var entries: [Entry] = []
        /// The number of entries that arrived on this node and were withdrawn with their author's right to write.
        var withdrawnCount: Int = 0

        var arrivalCount: Int { entries.count + withdrawnCount }

        /// - Complexity: O(1) for an entry that is later than all others.
        mutating func append(_ value: Bytes, _ context: OperationContext) {
            let entry = Entry(
                dot: context.dot, version: context.version, date: context.date, value: value, arrival: arrivalCount)
            if let last = entries.last, context.version < last.version {
                entries.insert(entry, at: entries.lowerBound { $0.version < context.version })
            } else {
                entries.append(entry)
            }
            #if MUTANTS
            if Mutant.logTruncated.isEnabled, entries.count > 100 { entries.removeFirst() }
            #endif
        }
    }
}
