extension Channel {
    /// Different values; a value that one node adds while another removes it stays.
    ///
    /// A removal names the additions that its author had seen, and takes back no other.
    public struct ValueSet: Sendable {
        var additions = SortedMap<Bytes, [Dot]>()

        /// Ascending.
        public var values: [Bytes] { additions.keys }

        /// - Complexity: O(log number of values).
        public func contains(_ value: Bytes) -> Bool { additions.contains(value) }

        mutating func insert(_ value: Bytes, over old: [Dot], _ site: Site) {
            additions[value, default: []].removeAll { old.contains($0) }
            additions[value, default: []].append(site.dot)
        }

        mutating func remove(_ value: Bytes, _ old: [Dot]) {
            guard var left = additions[value] else { return }
            #if MUTANTS
            if Mutant.unseenAdditionRemoved.isPlanted { left = [] }
            #endif
            left.removeAll { old.contains($0) }
            additions[value] = left.isEmpty ? nil : left
        }
    }

    /// Entries that stay, each behind everything that its author had seen.
    public struct Log: Sendable {
        /// An entry of a log.
        public struct Entry: Sendable {
            let dot: Dot
            let version: Version
            public internal(set) var value: Bytes

            public var author: NodeID { version.author }
            /// The author's time, or a later one if it had seen something later.
            public var time: Stamp { version.stamp }
        }

        /// How much of a log a reader has seen, in the order of arrival at its node.
        public struct Position: Hashable, Sendable {
            var batches = 0
            var entries = 0

            /// Before the first entry.
            public init() {}
        }

        /// In an order that is the same on all nodes.
        public internal(set) var entries: [Entry] = []

        /// - Complexity: O(1) for an entry that is later than all others.
        mutating func append(_ value: Bytes, _ site: Site) {
            let entry = Entry(dot: site.dot, version: site.version, value: value)
            if let last = entries.last, site.version < last.version {
                entries.insert(entry, at: entries.lowerBound { $0.version < site.version })
            } else {
                entries.append(entry)
            }
            #if MUTANTS
            if Mutant.logTruncated.isPlanted, entries.count > 100 { entries.removeFirst() }
            #endif
        }
    }
}
