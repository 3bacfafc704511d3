extension KeyValueStore {
    /// The keys and values in key order; every operation on a key costs O(log ``count``).
    struct Entries: Sendable {
        private(set) var all: BTreeMap<Key, Bytes> = BTreeMap()
        /// How many manifests have each key prefix; there are few, because each stands for over a megabyte.
        private(set) var referenceCounts: SortedMap<Bytes, Int> = SortedMap()

        var count: Int { all.count }

        subscript(key: Bytes) -> Bytes? { all[Key(key)] }

        /// The index of a key, or the index at which it would be inserted.
        func lowerBound(of key: Bytes) -> Int { all.rank(of: Key(key)) }

        /// - Complexity: O(log ``count`` + matches).
        func keys(withPrefix prefix: Bytes) -> [Bytes] {
            var keys: [Bytes] = []
            for (key, _) in all.elements(from: lowerBound(of: prefix)) {
                guard key.bytes.hasPrefix(prefix) else { break }
                keys.append(key.bytes)
            }
            return keys
        }

        /// Sets or removes the value of a key, and returns the previous value.
        @discardableResult
        mutating func set(_ value: Bytes?, for key: Bytes) -> Bytes? {
            let old: Bytes? = all.set(value, for: Key(key))
            if let value, let manifest = Manifest(value) { countReference(of: manifest, 1) }
            if let old, let manifest = Manifest(old) { countReference(of: manifest, -1) }
            return old
        }

        private mutating func countReference(of manifest: Manifest, _ change: Int) {
            let count: Int = (referenceCounts[manifest.keyPrefix] ?? 0) + change
            referenceCounts[manifest.keyPrefix] = count > 0 ? count : nil
        }

        mutating func reserveCapacity(_ count: Int) { all.reserveCapacity(count) }
    }
}

extension KeyValueStore.Entries: Hashable {
    static func == (left: Self, right: Self) -> Bool {
        left.count == right.count && left.all.elementsEqual(right.all) { $0 == $1 }
    }

    func hash(into hasher: inout Hasher) {
        for (key, value) in all {
            hasher.combine(key.bytes)
            hasher.combine(value)
        }
    }
}
