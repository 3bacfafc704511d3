extension Channel {
    /// A value that is written whole.
    ///
    /// A write replaces the values that its author had seen. Concurrent ones stay side by side until the next write.
    public struct Register: Sendable {
        struct Entry: Sendable {
            let dot: Dot
            let version: Version
            var value: Bytes
        }

        /// In the order of their versions.
        var entries: [Entry] = []

        /// The last written value; `nil` if there is none.
        public var value: Bytes? { entries.last?.value }

        /// Every value that no later write has seen, the oldest first.
        public var values: [Bytes] { entries.map { $0.value } }

        /// The value that a resolver of yours makes of several concurrent ones.
        ///
        /// All nodes give it the same values in the same order. It must look at nothing else, so that they agree.
        public func value(resolving resolve: ([Bytes]) -> Bytes) -> Bytes? {
            entries.count > 1 ? resolve(values) : value
        }

        mutating func write(_ value: Bytes?, over old: [Dot], _ site: Site) {
            entries.removeAll { old.contains($0.dot) }
            guard let value else { return }
            let entry = Entry(dot: site.dot, version: site.version, value: value)
            #if MUTANTS
            if Mutant.lastArrivalWins.isPlanted { return entries.append(entry) }
            #endif
            entries.insert(entry, at: entries.lowerBound { $0.version < site.version })
        }
    }

    /// Which operation is being applied.
    struct Site: Sendable {
        /// The batch in the graph; the number of batches stands for one that is not there yet.
        var place: Int
        var dot: Dot
        var version: Version
    }
}
