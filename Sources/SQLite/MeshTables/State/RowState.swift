import MeshCore

/// The replicated state of a row: a state-based CRDT that does not depend on the application's schema.
///
/// Joining keeps the latest entry of each slot and drops what a deletion has seen. It is commutative, associative and
/// idempotent, so batches, snapshots and repairs are all merged in the same way, and may overlap.
///
/// Source: Almeida, Shoker, Baquero, "Delta State Replicated Data Types", JPDC 2018.
struct RowState: Equatable {
    /// The entries in slot order.
    private(set) var entries: [Entry] = []

    init() {}

    /// Wraps entries that are already in slot order.
    init(stored entries: [Entry]) { self.entries = entries }

    /// Creates a state from entries in any order.
    init(joining entries: [Entry]) { join(entries) }

    /// The winning insertion; `nil` if the row is deleted.
    var insertion: Entry? { winner(.insertion, Entry.wholeRow) }

    var isAlive: Bool { entries.contains { $0.kind == .insertion && $0.isLive } }

    var liveInsertions: [Entry] { entries(.insertion).filter { $0.isLive } }

    /// Whether the row was deleted, although it may have been inserted again.
    var hasDeletion: Bool { has(.deletion, Entry.wholeRow) }

    /// Returns the entries of a kind that concerns the whole row.
    func entries(_ kind: Entry.Kind) -> [Entry] { self[Entry.wholeRow].filter { $0.kind == kind } }

    /// Returns the entries with which an author marks the others' values of a cell as seen.
    func overwriting(_ column: Int, by author: NodeID) -> [Entry] {
        self[column].filter { $0.kind == .value && $0.isLive && $0.version.author != author }.map { $0.overwritten }
    }

    /// The entries of a column.
    subscript(column: Int) -> ArraySlice<Entry> {
        var (start, end) = (0, entries.count)
        while start < end {
            let middle = (start + end) / 2
            if entries[middle].column < column { start = middle + 1 } else { end = middle }
        }
        while end < entries.count, entries[end].column == column { end += 1 }
        return entries[start..<end]
    }

    /// Returns the live entry of a kind that beats the others, apart from outdated backfills.
    func winner(_ kind: Entry.Kind, _ column: Int) -> Entry? {
        var best: Entry?
        for entry in self[column] where entry.kind == kind && entry.isLive {
            if entry.provenance.seen > .zero, entry.rank < .write, entry.provenance.isOutdated(by: source(of: column)) {
                continue
            }
            if best.map({ beats(entry, $0) }) ?? true { best = entry }
        }
        return best
    }

    /// Of two concurrent writes, an update beats an insertion, and otherwise the later one wins.
    private func beats(_ entry: Entry, _ other: Entry) -> Bool {
        guard entry.kind == .value, entry.rank == .write, other.rank == .write else { return entry.beats(other) }
        let (own, theirs) = (intent(of: entry), intent(of: other))
        return own == theirs ? entry.beats(other) : own > theirs
    }

    /// An update that is older than all live insertions was made to a deleted row, and has no precedence.
    ///
    /// Other databases may have freed it together with that row, and must still agree on the winner.
    private func intent(of entry: Entry) -> Entry.Intent {
        let isOfLiveRow = self[Entry.wholeRow].contains {
            $0.kind == .insertion && $0.isLive && $0.version.stamp <= entry.version.stamp
        }
        return isOfLiveRow ? entry.intent : .insertion
    }

    /// Returns the latest write to a dropped column from which a value of a cell was computed, or zero.
    func source(of column: Int) -> HybridLogicalClock.Stamp {
        self[column].reduce(.zero) { $1.isLive ? max($0, $1.provenance.source) : $0 }
    }

    func has(_ kind: Entry.Kind, _ column: Int) -> Bool { self[column].contains { $0.kind == kind } }

    func hasSlot(of entry: Entry) -> Bool {
        self[entry.column].contains { !$0.slotPrecedes(entry) && !entry.slotPrecedes($0) }
    }

    /// Returns the sum of all increments of a counter.
    func sum(_ column: Int) -> Int64 {
        self[column].reduce(0) { $1.kind == .count ? $0 &+ ($1.value.integer ?? 0) : $0 }
    }

    /// Whether a deletion has seen an entry.
    func isDeleted(_ entry: Entry) -> Bool {
        self[Entry.wholeRow].contains {
            $0.kind == .deletion && $0.version.author == entry.version.author && $0.version >= entry.version
        }
    }

    /// Returns the entries that delete the row, as far as it was seen.
    func deletion(where isSeen: (Entry) -> Bool = { _ in true }) -> [Entry] {
        var seen = SyncProgress()
        for entry in entries where entry.version.author != .implicitWriter && isSeen(entry) {
            seen.include(entry.version)
        }
        let isPreexisting = entries.contains {
            $0.kind == .insertion && ($0.rank < .write || $0.version.author == .legacyWriter)
        }
        return seen.stamps.map {
            Entry(
                kind: .deletion, version: WriteVersion(stamp: $0.value, author: $0.key), tag: isPreexisting ? 1 : 0)
        }
    }

    /// Merges entries, which may be in any order.
    mutating func join(_ others: [Entry]) {
        var all = entries.isEmpty ? others : entries + others
        if !all.indices.dropFirst().allSatisfy({ all[$0 - 1].slotPrecedes(all[$0]) }) {
            all.sort { $0.slotPrecedes($1) }
            var kept = 0
            for index in all.indices.dropFirst() {
                if all[kept].slotPrecedes(all[index]) {
                    kept += 1
                    all.swapAt(kept, index)
                } else if all[index].replaces(all[kept]) {
                    all.swapAt(kept, index)
                }
            }
            all.removeLast(all.count - kept - 1)
        }
        entries = all
        removeDeletedEntries()
    }

    private mutating func removeDeletedEntries() {
        if hasDeletion {
            // Any deletion wins against a row from before the sharing, which may come from an old copy.
            entries = entries.filter {
                $0.kind == .deletion || $0.kind == .number
                    || !isDeleted($0) && ($0.kind != .insertion || $0.rank == .write)
            }
        }
        if !isAlive {
            entries.removeAll { $0.belongsToInsertion || $0.rank < .write || $0.version.author == .implicitWriter }
        } else if entries.contains(where: { $0.belongsToInsertion }) {
            let tags = liveInsertions.map { $0.tag }
            entries.removeAll { $0.belongsToInsertion && !tags.contains($0.tag) }
        }
    }

    /// Whether concurrent updates have written the same number, so that one change of it may be missing.
    private func isRepeatedNumber(_ entry: Entry, _ winner: Entry) -> Bool {
        guard entry.version != winner.version, entry.value.isNumber, !has(.count, entry.column) else { return false }
        return [entry, winner].allSatisfy { $0.rank == .write && $0.intent == .update }
    }

    /// The values that lost to a concurrent one of their cell, unless that is equal and loses nothing.
    var losers: [Entry] {
        var losers: [Entry] = []
        var column = Entry.wholeRow
        for index in entries.indices.dropFirst() {
            guard entries[index].column > column, entries[index].column == entries[index - 1].column else { continue }
            column = entries[index].column
            guard let winner = winner(.value, column) else { continue }
            let (isCounter, isSet) = (has(.count, column), has(.element, column))
            losers += self[column].filter { entry in
                guard entry.kind == .value, entry.isLive else { return false }
                if entry.rank == .declaredDefault, !entry.mayBeEdit(unknownTo: winner) { return false }
                if isCounter, entry.rank < .write, entry.value == 0 { return false }
                if isSet, entry.rank == .write, entry.value.startsArray, winner.value.startsArray { return false }
                return entry.value != winner.value || isRepeatedNumber(entry, winner)
            }
        }
        return losers
    }
}
