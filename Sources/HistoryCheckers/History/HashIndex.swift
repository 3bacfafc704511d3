/// An open-addressing hash table of the numbers 0, 1, 2 and so on, whose owner stores and compares the entries.
struct HashIndex: Sendable {
    /// The upper half of a hash above one plus the number; 0 is a free slot.
    private var slots: [UInt64] = [UInt64](repeating: 0, count: 16)
    private(set) var count: Int = 0

    /// Adds a word to a hash.
    static func mix(_ hash: UInt64, _ word: UInt64) -> UInt64 {
        let product = (hash ^ word ^ 0x2545_f491_4f6c_dd1d) &* 0x9e37_79b9_7f4a_7c15
        return (product ^ product >> 32) &* 0xd6e8_feb8_6659_fd93
    }

    static func mix(_ hash: UInt64, _ value: Value) -> UInt64 { mix(hash, UInt64(bitPattern: value.bits)) }

    /// The number of the entry with this hash that `matches` accepts.
    @inline(__always)
    func find(_ hash: UInt64, where matches: (Int) -> Bool) -> Int? {
        let mask = slots.count - 1
        var slot = Int(truncatingIfNeeded: hash >> 32) & mask
        while slots[slot] != 0 {
            let number = Int(truncatingIfNeeded: slots[slot] & 0xffff_ffff) - 1
            if slots[slot] >> 32 == hash >> 32, matches(number) { return number }
            slot = (slot + 1) & mask
        }
        return nil
    }

    /// Adds an entry that `find` did not find, and returns its number.
    @discardableResult
    mutating func add(_ hash: UInt64) -> Int {
        if count * 3 >= slots.count * 2 {
            let old = slots
            slots = [UInt64](repeating: 0, count: old.count * 2)
            for entry in old where entry != 0 { place(entry) }
        }
        count += 1
        place((hash >> 32) << 32 | UInt64(count))
        return count - 1
    }

    private mutating func place(_ entry: UInt64) {
        let mask = slots.count - 1
        var slot = Int(truncatingIfNeeded: entry >> 32) & mask
        while slots[slot] != 0 { slot = (slot + 1) & mask }
        slots[slot] = entry
    }
}

/// Numbers values, or pairs of values, from zero in the order of their first appearance.
///
/// It replaces a dictionary.
struct Numbering: Sendable {
    private var index: HashIndex = HashIndex()
    /// The entries, by number.
    private(set) var entries: [(first: Value, second: Value)] = []

    var count: Int { entries.count }

    /// The number of an entry; `nil` if it was never added.
    func find(_ first: Value, _ second: Value = .null) -> Int? {
        index.find(HashIndex.mix(HashIndex.mix(0, first), second)) {
            entries[$0].first == first && entries[$0].second == second
        }
    }

    /// The number of an entry, which is the previous `count` if the entry is new.
    @discardableResult
    mutating func add(_ first: Value, _ second: Value = .null) -> Int {
        if let number = find(first, second) { return number }
        entries.append((first, second))
        return index.add(HashIndex.mix(HashIndex.mix(0, first), second))
    }
}
