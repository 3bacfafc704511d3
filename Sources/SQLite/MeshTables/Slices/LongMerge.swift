import MeshCore

/// Merges the rows of a first exchange in slices, which applications see one after the other.
///
/// Those are the rows that a batch has from before the sharing, and the rows of a database's first snapshot. The batch
/// or snapshot is stored first, and no process does other work on the file until it has finished the merge.
///
/// The long batch of a migration goes the same way, for the values that change nothing in the application's tables.
final class LongMerge: DatabasePart, UsesClock, UsesLongValues, UsesBatchLog, UsesStore, UsesMatcher, UsesMerger,
    UsesSnapshots, UsesRunner
{
    private enum Source {
        case batch(Batch)
        case snapshot(Snapshot)
    }

    /// Stores a batch, or without a version a snapshot, whose bytes may be in the parts of a long value already.
    func storeForMerge(_ bytes: Bytes, _ long: LongValue?, version: WriteVersion? = nil) throws(TablesError) {
        let content: SQLValue = if let long, try longValues.isWhole(long) { long.name } else { .blob(bytes) }
        try connection.run(Bookkeeping.logBatch, (version?.values ?? [.null, .null]) + [content])
        try connection.set(
            DatabaseFile.mergeSetting, to: .integer(try connection.integer("SELECT max(n) FROM mesh_log")))
    }

    /// Announces the merge of what was just stored.
    func begin(context: SyncProgress) throws(TablesError) {
        // The writes between the slices may concern these rows, but have not seen all of them. An empty batch makes
        // peers wait for the rows, and the writes themselves then count as concurrent with them.
        try batchLog.publish()
        transaction.latest = max(transaction.latest, context.latest)
        let seen = transaction.progress.union(with: context).without(clock.author)
        try batchLog.append(
            Batch(clock.version(), previous: transaction.progress[clock.author], seen: seen, ChangeWriter()))
        clock.endBatch()
    }

    /// Merges what is stored; after an interruption, the rows that were merged before change nothing.
    func finishMerge() throws(TablesError) {
        let (position, source) = try runner.reading(readMerge)
        /// Returns false if another process has finished the merge.
        func slice(_ body: () throws(TablesError) -> Void) throws(TablesError) -> Bool {
            try runner.withSlice { () throws(TablesError) in
                guard try connection.setting(DatabaseFile.mergeSetting) == position else { return false }
                try body()
                return true
            }
        }
        let (changes, context): (Changes, SyncProgress)
        switch source {
        case .batch(let batch)?:
            guard let rows = try batch.changes() else { throw .malformed(.invalid("the format of a long batch")) }
            (changes, context) = (rows, try batch.context())
        case .snapshot(let snapshot)?: (changes, context) = (snapshot.changes, snapshot.progress)
        case nil: return _ = try slice { () throws(TablesError) in try connection.remove(DatabaseFile.mergeSetting) }
        }
        var localIDs: [Int64: Int64] = [:]
        let isBegun = try slice { () throws(TablesError) in
            localIDs = try matcher.mappings(for: changes).mapValues { $0.table.id }
        }
        guard isBegun, let source else { return }
        var (isSnapshot, freed): (Bool, [FreedRow]) = (false, [])
        if case .snapshot(let snapshot) = source {
            freed = try runner.reading { () throws(TablesError) in
                try snapshots.freedRows(of: snapshot, localIDs: localIDs)
            }
            isSnapshot = true
        }
        var (pace, rows, weight, isOpen): (Pace, [Changes.Change], Int, Bool) = (file.pace, [], 0, true)
        var postponed: [Changes.Change] = []
        func visit(_ row: Changes.Change) throws(TablesError) {
            guard isOpen else { return }
            rows.append(row)
            // An update is tried before it is merged.
            weight += row.isUpdate ? 2 * row.weight : row.weight
            guard weight >= pace.rowCount else { return }
            isOpen = try pace.run { () throws(TablesError) in
                try slice { () throws(TablesError) in
                    postponed += try mergeSlice(changes.with(rows), context: context, isSnapshot: isSnapshot)
                }
            }
            (rows, weight) = ([], 0)
        }
        var rest: [Changes.Change] = []
        try changes.forEachRow { row throws(TablesError) in
            if isSnapshot ? row.isAlive : row.isPreexisting || row.isUpdate { try visit(row) } else { rest.append(row) }
        }
        _ = try slice { () throws(TablesError) in
            try connection.remove(DatabaseFile.mergeSetting)
            try complete(source, with: changes.with(postponed + rows + rest), freed: freed, at: position)
        }
        if isSnapshot { try longValues.removeUnusedParts() }
        try runner.showUnshownRows()
    }

    /// Returns the rows that must wait for the last slice, because they are visible updates.
    private func mergeSlice(_ changes: Changes, context: SyncProgress, isSnapshot: Bool) throws(TablesError)
        -> [Changes.Change]
    {
        let mappings = try matcher.mappings(for: changes)
        let views = mappings.compactMapValues { mapping in
            mapping.table.writableLayout.map { store.view(of: mapping.table, $0) }
        }
        func waits(_ change: Changes.Change) throws(TablesError) -> Bool {
            guard change.isUpdate, let mapping = mappings[change.table] else { return false }
            let row = try store.row(change.id, of: mapping.table)
            guard row.state.isAlive, store.changedRow(row.id, of: row.table) == nil else { return true }
            guard let view = views[change.table] else { return false }
            row.state.join(mapping.local(change.entries))
            return try !view.isCurrent(row)
        }
        var (early, late): ([Changes.Change], [Changes.Change]) = ([], [])
        for change in changes.rows { if try waits(change) { late.append(change) } else { early.append(change) } }
        try merger.merge(changes.with(early), context: context, isSnapshot: isSnapshot)
        return late
    }

    private func readMerge() throws(TablesError) -> (position: SQLValue, source: Source?) {
        let position = try connection.setting(DatabaseFile.mergeSetting)
        guard let found = try connection.all("SELECT author, batch FROM mesh_log WHERE n = ?", [position]).first else {
            return (position, nil)
        }
        let bytes = try connection.loggedBytes(found[1])
        guard found[0] == .null else { return (position, .batch(try Batch(stored: bytes))) }
        return (position, .snapshot(try bytes.decoding(Snapshot.init)))
    }

    private func complete(_ source: Source, with rest: Changes, freed: [FreedRow], at position: SQLValue)
        throws(TablesError)
    {
        switch source {
        case .batch(let batch):
            let context = try batch.context()
            try merger.listForgottenWrites(replacedBy: rest, of: batch, context: context)
            try merger.merge(rest, context: context)
            try batchLog.advanceProgress(to: batch.version)
            try batchLog.publish()
            try merger.applyBuffered()
        case .snapshot(var snapshot):
            try connection.run("DELETE FROM mesh_log WHERE n = ?", [position])
            snapshot.changes = rest
            try snapshots.merge(snapshot, freed: freed)
        }
    }

}

extension Changes.Change {
    var isAlive: Bool { entries.contains { $0.kind == .insertion && $0.isLive } }

    var isPreexisting: Bool { predecessor == nil && isAlive && entries.allSatisfy { $0.rank < .write } }

    var isUpdate: Bool { predecessor == nil && entries.allSatisfy { $0.column != Entry.wholeRow } }

    var weight: Int { Pace.weight(ofRowWith: entries.reduce(0) { $0 + $1.value.bytes.count }) }
}
