/// A hash table that finds the indices of elements in an array, by 32 uniformly distributed bits of their hashes.
///
/// It uses open addressing. Each cell contains those bits, so neither probing nor growing reads the array. The table is
/// never iterated, so its history-dependent order does not affect determinism.
package struct IndexTable: Sendable {
    private struct Cell: Sendable {
        var tag: UInt32 = 0
        /// The index of the element, or -1 if the cell is free.
        var index: Int32 = -1
    }

    private var cells: [Cell] = []
    /// The number of used cells.
    private var count: Int = 0
    /// The latest insertions into a large table, which are placed together so that their cache misses overlap.
    private var deferred: [Cell] = []

    package init() {}

    /// Returns the index with this hash that satisfies a predicate.
    ///
    /// - Complexity: O(1) on average.
    @inline(__always)
    package func index(of hash: UInt64, where matches: (Int) -> Bool) -> Int? {
        guard count > 0 else { return nil }
        let tag = UInt32(truncatingIfNeeded: hash)
        for cell in deferred where cell.tag == tag && matches(Int(cell.index)) { return Int(cell.index) }
        let index = cells[position(of: tag, where: matches)].index
        return index < 0 ? nil : Int(index)
    }

    /// Adds an index that is not in the table.
    ///
    /// - Complexity: O(1) on average, amortised over resizing.
    package mutating func insert(_ index: Int, hash: UInt64) {
        let cell = Cell(tag: UInt32(truncatingIfNeeded: hash), index: Int32(index))
        guard count >= 4_096 else { return place(cell) }
        deferred.append(cell)
        if deferred.count == 16 { placeDeferred() }
    }

    /// Removes an index that is in the table.
    ///
    /// - Complexity: O(1) on average.
    package mutating func remove(_ index: Int, hash: UInt64) {
        if !deferred.isEmpty { placeDeferred() }
        var hole = position(of: UInt32(truncatingIfNeeded: hash)) { $0 == index }
        count -= 1
        let mask = cells.count - 1
        // Shift displaced cells back, so that no probe sequence ends early.
        var next = (hole + 1) & mask
        while cells[next].index >= 0 {
            let home = Int(truncatingIfNeeded: cells[next].tag) & mask
            if (next - home) & mask >= (next - hole) & mask {
                cells[hole] = cells[next]
                hole = next
            }
            next = (next + 1) & mask
        }
        cells[hole] = Cell()
    }

    private mutating func placeDeferred() {
        for index in deferred.indices { place(deferred[index]) }
        deferred.removeAll(keepingCapacity: true)
    }

    private mutating func place(_ cell: Cell) {
        count += 1
        if 4 * count > 3 * cells.count {
            let old = cells
            cells = [Cell](repeating: Cell(), count: max(8, 2 * old.count))
            for cell in old where cell.index >= 0 { cells[position(of: cell.tag) { _ in false }] = cell }
        }
        cells[position(of: cell.tag) { _ in false }] = cell
    }

    /// Returns the position of the matching cell, or of the free cell where it belongs.
    @inline(__always)
    private func position(of tag: UInt32, where matches: (Int) -> Bool) -> Int {
        let mask = cells.count - 1
        var position = Int(truncatingIfNeeded: tag) & mask
        while cells[position].index >= 0, cells[position].tag != tag || !matches(Int(cells[position].index)) {
            position = (position + 1) & mask
        }
        return position
    }
}
