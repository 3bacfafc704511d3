import MeshCore

/// A set of state signatures with bounded memory.
///
/// This is an open-addressing hash table. Its contents do not depend on the insertion order unless the limit is
/// reached.
public struct StateSet: Sendable, Equatable {
    /// The maximum number of signatures; further ones are ignored.
    public static var limit: Int { 1 << 20 }

    /// The slots, in which 0 means empty.
    private var table: [UInt64] = []
    /// The number of signatures.
    public private(set) var count = 0

    public init() {}

    /// Builds a state signature from a coarse class (upper 32 bits) and details (lower 32 bits).
    static func signature(coarseClass: UInt64, details: UInt64) -> UInt64 {
        coarseClass & ~0xffff_ffff | details & 0xffff_ffff
    }

    /// Returns the coarse class of a state signature.
    static func coarseClass(of signature: UInt64) -> UInt64 { signature >> 32 }

    /// Whether the limit was reached, so that signatures may have been dropped.
    package var isFull: Bool { count >= Self.limit }

    /// Adds a signature.
    ///
    /// - Returns: Whether it is new; `false` if the set is full.
    /// - Complexity: O(1) on average.
    @discardableResult
    public mutating func insert(_ signature: UInt64) -> Bool {
        if count * 2 >= table.count { grow() }
        let word = signature == 0 ? 1 : signature
        let slot = slot(of: word)
        guard table[slot] == 0, !isFull else { return false }
        table[slot] = word
        count += 1
        return true
    }

    /// - Complexity: O(1) on average.
    public func contains(_ signature: UInt64) -> Bool {
        guard !table.isEmpty else { return false }
        return table[slot(of: signature == 0 ? 1 : signature)] != 0
    }

    /// Adds all signatures of another set.
    ///
    /// - Complexity: O(size of the other).
    public mutating func formUnion(_ other: StateSet) {
        for word in other.table where word != 0 { insert(word) }
    }

    /// The signatures in ascending order.
    ///
    /// - Complexity: O(n log n).
    public var sorted: [UInt64] { table.filter { $0 != 0 }.sorted() }

    /// - Complexity: O(n) on average.
    public static func == (left: StateSet, right: StateSet) -> Bool {
        guard left.count == right.count else { return false }
        for word in left.table where word != 0 && !right.contains(word) { return false }
        return true
    }

    /// Returns the slot that contains a word, or the empty slot where it belongs.
    private func slot(of word: UInt64) -> Int {
        let mask = table.count - 1
        var slot = Int(truncatingIfNeeded: word ^ (word >> 32)) & mask
        while table[slot] != 0 && table[slot] != word { slot = (slot + 1) & mask }
        return slot
    }

    private mutating func grow() {
        var old: [UInt64] = []
        swap(&old, &table)
        table = [UInt64](repeating: 0, count: max(64, old.count * 2))
        for word in old where word != 0 { table[slot(of: word)] = word }
    }
}
