/// A list of sequences of words, stored contiguously.
struct WordLists: Sendable {
    private(set) var words: [UInt32] = []
    /// The start of each sequence, followed by the end of the last.
    private var bounds: [Int] = [0]

    var count: Int { bounds.count &- 1 }

    func range(_ index: Int) -> Range<Int> { bounds[index]..<bounds[index &+ 1] }

    subscript(index: Int) -> ArraySlice<UInt32> { words[range(index)] }

    mutating func append(_ sequence: Span<UInt32>) {
        unsafe sequence.withUnsafeBufferPointer { unsafe words.append(contentsOf: $0) }
        bounds.append(words.count)
    }

    mutating func removeLast(_ number: Int) {
        bounds.removeLast(number)
        words.removeLast(words.count - bounds[count])
    }

    /// The bytes that growing will need besides those in use, if the storage is nearly full.
    var growthBytes: Int { words.count > words.capacity / 8 * 7 ? words.count * 4 : 0 }
}

/// A set of sequences of words that numbers them in the order of insertion.
///
/// Sequences are compared in full, so a hash collision costs time but never merges two of them.
struct WordTable: Sendable {
    private(set) var lists = WordLists()
    /// Open addressing with linear probing: the hash in the upper half and the number plus one in the lower.
    private var slots = [UInt64](repeating: 0, count: 64)

    var count: Int { lists.count }

    /// The bytes that growing will need besides those in use, if the storage is nearly full.
    var growthBytes: Int { lists.growthBytes + (count > slots.count / 8 * 5 ? slots.count * 16 : 0) }

    static func hash(_ key: Span<UInt32>) -> UInt32 {
        var hash = UInt64(truncatingIfNeeded: key.count)
        for index in key.indices {
            hash = (hash ^ UInt64(key[index])) &* 0x9fb2_1c65_1e98_df25
            hash ^= hash >> 32
        }
        return UInt32(truncatingIfNeeded: (hash &* 0x9e37_79b9_7f4a_7c15) >> 32)
    }

    func number(of key: Span<UInt32>) -> Int? {
        let slot = slots[position(of: key, hash: Self.hash(key))]
        return slot == 0 ? nil : Int(slot & 0xffff_ffff) &- 1
    }

    @discardableResult
    mutating func insert(_ key: Span<UInt32>) -> (number: Int, isNew: Bool) {
        let hash = Self.hash(key)
        let position = position(of: key, hash: hash)
        guard slots[position] == 0 else { return (Int(slots[position] & 0xffff_ffff) &- 1, false) }
        lists.append(key)
        slots[position] = UInt64(hash) << 32 | UInt64(count)
        if count > slots.count / 4 * 3 { grow() }
        return (count - 1, true)
    }

    /// The slot that has the key, or the empty one where it belongs.
    private func position(of key: Span<UInt32>, hash: UInt32) -> Int {
        let mask = slots.count &- 1
        var position = Int(hash) & mask
        while slots[position] != 0 {
            let slot = slots[position]
            if slot >> 32 == UInt64(hash), isEqual(Int(slot & 0xffff_ffff) &- 1, to: key) { break }
            position = (position &+ 1) & mask
        }
        return position
    }

    private func isEqual(_ number: Int, to key: Span<UInt32>) -> Bool {
        let range = lists.range(number)
        guard range.count == key.count else { return false }
        for index in key.indices where lists.words[range.lowerBound &+ index] != key[index] { return false }
        return true
    }

    private mutating func grow() {
        var larger = [UInt64](repeating: 0, count: slots.count * 2)
        let mask = larger.count - 1
        for slot in slots where slot != 0 {
            var position = Int(slot >> 32) & mask
            while larger[position] != 0 { position = (position &+ 1) & mask }
            larger[position] = slot
        }
        slots = larger
    }
}
