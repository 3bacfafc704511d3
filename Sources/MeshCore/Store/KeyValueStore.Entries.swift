extension KeyValueStore {
    /// A sorted map from keys to values.
    ///
    /// A binary search incurs a cache miss at every key that it visits, so a large store first consults a hash table of
    /// hints. Hints may be wrong or overwritten, which bounds the cost of hash collisions.
    struct Entries: Sendable {
        /// The entries, in no particular order.
        private var slots: [(key: Bytes, value: Bytes)] = []
        /// The slots in the order of their keys.
        private var order: [Int32] = []
        /// The slot of the last key written with each hash; the count is zero or a power of two.
        private var hints: [Int32] = []

        /// The number of keys below which lookups are as fast without hints.
        private static var hintThreshold: Int { 64 }

        var count: Int { order.count }

        /// The entry at an index in key order.
        subscript(at index: Int) -> (key: Bytes, value: Bytes) { slots[Int(order[index])] }

        /// - Complexity: O(1) for most present keys, otherwise O(log ``count``).
        subscript(key: Bytes) -> Bytes? {
            if let slot = hintedSlot(of: key) { return slots[slot].value }
            let index = lowerBound(of: key)
            return holds(key, at: index) ? self[at: index].value : nil
        }

        /// The index of a key, or the index at which it would be inserted.
        func lowerBound(of key: Bytes) -> Int { order.lowerBound { slots[Int($0)].key < key } }

        /// Sets or removes the value of a key, and returns the previous value.
        ///
        /// - Complexity: That of a lookup; O(``count``) for moving memory if the key is added or removed.
        @discardableResult
        mutating func set(_ value: Bytes?, for key: Bytes) -> Bytes? {
            if let value, let slot = hintedSlot(of: key) { return replace(at: slot, by: value) }
            let index = lowerBound(of: key)
            guard holds(key, at: index) else {
                if let value { insert(value, for: key, at: index) }
                return nil
            }
            guard let value else { return remove(at: index) }
            updateHint(for: Int(order[index]))
            return replace(at: Int(order[index]), by: value)
        }

        mutating func reserveCapacity(_ count: Int) {
            slots.reserveCapacity(count)
            order.reserveCapacity(count)
        }

        /// Adds a key that follows all others.
        mutating func append(_ value: Bytes, for key: Bytes) { insert(value, for: key, at: count) }

        /// Removes the entry at an index, and returns its value.
        @discardableResult
        mutating func remove(at index: Int) -> Bytes {
            let slot = Int(order.remove(at: index))
            let last = slots.count - 1
            if slot < last {
                order[self.lowerBound(of: slots[last].key)] = Int32(slot)
                slots.swapAt(slot, last)
                updateHint(for: slot)
            }
            return slots.removeLast().value
        }

        private func holds(_ key: Bytes, at index: Int) -> Bool { index < count && self[at: index].key == key }

        private mutating func replace(at slot: Int, by value: Bytes) -> Bytes {
            defer { slots[slot].value = value }
            return slots[slot].value
        }

        private mutating func insert(_ value: Bytes, for key: Bytes, at index: Int) {
            if index == count { order.append(Int32(count)) } else { order.insert(Int32(count), at: index) }
            slots.append((key, value))
            guard count >= Self.hintThreshold, 4 * count > hints.count else { return updateHint(for: count - 1) }
            hints = [Int32](repeating: 0, count: max(2 * hints.count, 8 * Self.hintThreshold))
            for slot in slots.indices { updateHint(for: slot) }
        }

        private func hintedSlot(of key: Bytes) -> Int? {
            guard !hints.isEmpty else { return nil }
            let slot = Int(hints[bucket(of: key)])
            return slot < slots.count && slots[slot].key == key ? slot : nil
        }

        private mutating func updateHint(for slot: Int) {
            if !hints.isEmpty { hints[bucket(of: slots[slot].key)] = Int32(slot) }
        }

        /// Hashes a key with FNV-1a, folding in the high bits because they are better distributed.
        private func bucket(of key: Bytes) -> Int {
            var hash: UInt32 = 0x811c_9dc5
            for index in 0..<key.count { hash = (hash ^ UInt32(key[index])) &* 0x0100_0193 }
            return Int(truncatingIfNeeded: hash ^ hash >> 15) & (hints.count - 1)
        }
    }
}

extension KeyValueStore.Entries: Hashable {
    static func == (left: Self, right: Self) -> Bool {
        left.count == right.count && (0..<left.count).allSatisfy { left[at: $0] == right[at: $0] }
    }

    func hash(into hasher: inout Hasher) {
        for index in 0..<count {
            hasher.combine(self[at: index].key)
            hasher.combine(self[at: index].value)
        }
    }
}
