extension Reconciliation {
    /// A hash table from item hashes to item names.
    struct HashIndex: Sendable {
        private var entries: [(hash: UInt64, name: Bytes)] = []
        private var table: IndexTable = IndexTable()

        /// The name of the item with this hash.
        ///
        /// - Complexity: O(1) on average.
        func name(of hash: UInt64) -> Bytes? {
            table.index(of: hash) { entries[$0].hash == hash }.map { entries[$0].name }
        }

        /// Adds an item's hash and name; if two items have the same hash, only one of them can be found.
        ///
        /// - Complexity: O(1) on average, amortised over resizing.
        mutating func insert(_ hash: UInt64, _ name: Bytes) {
            table.insert(entries.count, hash: hash)
            entries.append((hash, name))
        }

        /// Removes an item.
        ///
        /// - Complexity: O(1) on average.
        mutating func remove(_ hash: UInt64, _ name: Bytes) {
            let index = table.index(of: hash) { entries[$0].hash == hash && entries[$0].name == name }
            guard let index else { return }
            table.remove(index, hash: hash)
            let last = entries.removeLast()
            guard index < entries.count else { return }
            table.remove(entries.count, hash: last.hash)
            table.insert(index, hash: last.hash)
            entries[index] = last
        }
    }
}
