import MeshCore

/// Merging the rows of a first exchange in slices, which applications see one after the other.
///
/// Those are the rows that a batch has from before the sharing, and the rows of a database's first snapshot. The batch
/// or snapshot is stored first, and no process does other work on the file until it has finished the merge.
///
/// The long batch of a migration goes the same way, for the values that change nothing in the application's tables.
extension SharedDatabase {
    /// The position in `mesh_log` of what is being merged; a snapshot has no author there.
    private static let mergeSetting: String = "merging"

    private enum Source {
        case batch(Batch)
        case snapshot(Snapshot)
    }

    /// What the last slice of a snapshot deletes.
    private struct Deletions {
        var freed: [FreedRow] = []
        /// By table ID: the ids of those rows; a row that has taken one waits, or the two would seem to collide.
        var ids: [Int64: Set<Int64>] = [:]
    }

    var hasUnfinishedMerge: Bool {
        get throws(TablesError) { try connection.setting(Self.mergeSetting) != .null }
    }

    /// Applies batches in transactions of limited size.
    func applyInSlices(_ batches: [Batch]) throws(TablesError) {
        var (pace, rest) = (pace, batches[...])
        while let first = rest.first {
            if try isLong(first), try beginMerge(of: first, among: batches) {
                try finishMerge()
                rest.removeFirst()
                continue
            }
            // A compressed row seldom has fewer than eight bytes.
            var (count, bytes) = (1, first.bytes.count)
            for batch in rest.dropFirst() {
                bytes += batch.bytes.count
                guard bytes <= 8 * pace.rowCount else { break }
                count += 1
            }
            _ = try pace.run { () throws(TablesError) in
                try applySlice(Array(rest.prefix(count)), among: rest.count == batches.count ? batches : [])
                return rest.count > count
            }
            rest.removeFirst(count)
        }
    }

    /// Applies batches in one transaction, apart from one that joins two long columns or tables.
    private func applySlice(_ batches: [Batch], among all: [Batch]) throws(TablesError) {
        do throws(TablesError) {
            try applyAtOnce(batches, among: all, refusesLongJoins: true)
        } catch {
            guard error == .interrupted else { throw error }
            if case let half = batches.count / 2, half > 0 {
                try applySlice(Array(batches[..<half]), among: all)
                return try applySlice(Array(batches[half...]), among: [])
            }
            if !batches[0].isLegacy, case let changes = try batches[0].changes(), !changes.isRepair {
                // Nothing may be stored whose merge cannot end.
                try changes.forEachRow { _ in }
                if try beginMerge(of: batches[0], among: all) { return try finishMerge() }
            }
            try applyAtOnce(batches, among: all)
        }
    }

    private func isLong(_ batch: Batch) throws(TablesError) -> Bool {
        guard batch.bytes.count > pace.rowCount, !batch.isLegacy, batch.stamp > transaction.progress[batch.author],
            case let changes = try batch.changes(), !changes.isRepair
        else { return false }
        return try isLong(changes) { $0.isPreexisting || $0.isUpdate }
    }

    private func beginMerge(of batch: Batch, among others: [Batch]) throws(TablesError) -> Bool {
        let (context, long) = (try batch.body().context, try storeParts(of: batch.bytes))
        return try withTransaction(peer: context.only(batch.author)) { () throws(TablesError) in
            guard batch.previous == transaction.progress[batch.author], try missingDependency(of: batch) == nil else {
                return false
            }
            try matchReusedNames(in: others)
            try store(try name(ifWhole: long) ?? .blob(batch.bytes), batch.version.values, context: context)
            return true
        }
    }

    /// Stores a snapshot for ``finishMerge()``, or returns false if it is short or not the first.
    func beginMerge(of snapshot: Snapshot, _ bytes: Bytes) throws(TablesError) -> Bool {
        guard worksInSlices, !snapshot.isLegacy, try isLong(snapshot.changes, \.isAlive) else { return false }
        let long = try storeParts(of: bytes)
        return try withTransaction(peer: snapshot.progress) { () throws(TablesError) in
            let compacted = snapshot.compaction.compacted.stamps
            guard !transaction.progress.covers(snapshot.progress),
                compacted.allSatisfy({ transaction.progress[$0.key] == .zero })
            else { return false }
            try store(try name(ifWhole: long) ?? .blob(bytes), [.null, .null], context: snapshot.progress)
            return true
        }
    }

    /// Also validates all rows, so that nothing is stored whose merge cannot end.
    func isLong(_ changes: Changes, _ isEarly: (Changes.Change) -> Bool) throws(TablesError) -> Bool {
        var weight = 0
        try changes.forEachRow { if isEarly($0) { weight += $0.weight } }
        return weight > pace.rowCount
    }

    func storeForMerge(_ content: SQLValue, _ version: [SQLValue]) throws(TablesError) {
        try connection.run(Bookkeeping.logBatch, version + [content])
        try connection.set(Self.mergeSetting, to: .integer(try connection.integer("SELECT max(n) FROM mesh_log")))
    }

    private func store(_ content: SQLValue, _ version: [SQLValue], context: SyncProgress) throws(TablesError) {
        try storeForMerge(content, version)
        // The writes between the slices may concern these rows, but have not seen all of them. An empty batch makes
        // peers wait for the rows, and the writes themselves then count as concurrent with them.
        try publish()
        transaction.latest = max(transaction.latest, context.latest)
        let seen = transaction.progress.union(with: context).without(author)
        try log(Batch(self.version(), previous: transaction.progress[author], seen: seen, ChangeWriter()))
        transaction.version = nil
    }

    /// Merges what is stored; after an interruption, the rows that were merged before change nothing.
    func finishMerge() throws(TablesError) {
        let stored = try withReadTransaction(collects: false, readMerge)
        let (position, source) = if let stored { stored } else { try withSlice(readMerge) }
        /// Returns false if another process has finished the merge.
        func slice(isRepeatable: Bool = false, _ body: () throws(TablesError) -> Void) throws(TablesError) -> Bool {
            try withSlice(isRepeatable: isRepeatable) { () throws(TablesError) in
                guard try connection.setting(Self.mergeSetting) == position else { return false }
                try body()
                return true
            }
        }
        let (changes, context): (Changes, SyncProgress)
        switch source {
        case .batch(let batch)?: (changes, context) = (try batch.changes(), try batch.body().context)
        case .snapshot(let snapshot)?: (changes, context) = (snapshot.changes, snapshot.progress)
        case nil: return _ = try slice { () throws(TablesError) in try connection.remove(Self.mergeSetting) }
        }
        var localIDs: [Int64: Int64] = [:]
        let isBegun = try slice(isRepeatable: true) { () throws(TablesError) in
            localIDs = try mappings(for: changes).mapValues { $0.table.id }
        }
        guard isBegun, let source else { return }
        var (isSnapshot, deletions): (Bool, Deletions) = (false, Deletions())
        if case .snapshot(let snapshot) = source {
            func find() throws(TablesError) -> Deletions { try self.deletions(in: snapshot, localIDs: localIDs) }
            let found = try withReadTransaction(collects: false, find)
            deletions = if let found { found } else { try withSlice(find) }
            isSnapshot = true
        }
        var (pace, rows, weight, isOpen): (Pace, [Changes.Change], Int, Bool) = (pace, [], 0, true)
        let withIDs = localIDs.filter { table($0.value)?.layout?.hasAutomaticIDs == true }
        var order = MergeOrder(changes, tablesWithIDs: Set(withIDs.keys))
        func isEarly(_ row: Changes.Change) -> Bool {
            guard isSnapshot else { return row.isPreexisting || row.isUpdate }
            guard let ids = withIDs[row.table].flatMap({ deletions.ids[$0] }) else { return row.isAlive }
            return row.isAlive && !ids.contains(row.automaticID)
        }
        var (postponed, visitCount): ([Changes.Change], Int) = ([], 0)
        func visit(_ row: Changes.Change) throws(TablesError) {
            visitCount += 1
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
        let rest = try order.visit(where: isEarly, visit)
        // A migration can change each row twice, and the second change then hides the first.
        if !isSnapshot, visitCount - postponed.count > pace.rowCount, case let again = postponed {
            postponed = []
            for row in again { try visit(row) }
        }
        _ = try slice { () throws(TablesError) in
            try connection.remove(Self.mergeSetting)
            try complete(source, with: changes.with(postponed + rows + rest), freed: deletions.freed, at: position)
        }
        if isSnapshot { try removeUnusedParts() }
        try showUnshownRows()
    }

    /// Returns the rows that must wait for the last slice: visible updates, and children whose parent may be missing.
    private func mergeSlice(_ changes: Changes, context: SyncProgress, isSnapshot: Bool) throws(TablesError)
        -> [Changes.Change]
    {
        let (missed, mappings) = (try missedChildren(among: changes), try mappings(for: changes))
        let writers = mappings.compactMapValues { mapping in
            mapping.table.writableLayout.map { TableWriter(self, mapping.table, $0) }
        }
        func waits(_ change: Changes.Change) throws(TablesError) -> Bool {
            guard change.isUpdate, let mapping = mappings[change.table] else {
                return missed[Row.Reference(table: change.table, id: change.id)] != nil
            }
            let row = try row(change.id, of: mapping.table)
            guard row.state.isAlive, transaction.changedRow(row.id, of: row.table) == nil else { return true }
            // The rows of a former primary key are shown through their copies.
            guard let writer = writers[change.table] else { return try KeyChange(from: row.table, in: self) != nil }
            row.state.join(mapping.local(change.entries))
            return try !writer.isCurrent(row)
        }
        var (early, late): ([Changes.Change], [Changes.Change]) = ([], [])
        for change in changes.rows { if try waits(change) { late.append(change) } else { early.append(change) } }
        try merge(changes.with(early), context: context, isSnapshot: isSnapshot)
        return late
    }

    @_optimize(none)
    private func deletions(in snapshot: Snapshot, localIDs: [Int64: Int64]) throws(TablesError) -> Deletions {
        var result = Deletions(freed: try freedRows(of: snapshot, localIDs: localIDs))
        func add(_ id: EncodedKey, of tableID: Int64?) throws(TablesError) {
            guard let table = tableID.flatMap(table), let shown = try row(id, of: table).shownKey?[0].integer else {
                return
            }
            result.ids[table.id, default: []].insert(shown)
        }
        for row in result.freed { try add(row.id, of: row.table) }
        guard try connection.hasRows("SELECT 1 FROM mesh_rows LIMIT 1") else { return result }
        try snapshot.changes.forEachRow { row throws(TablesError) in
            if !row.isAlive { try add(row.id, of: localIDs[row.table]) }
        }
        return result
    }

    private func readMerge() throws(TablesError) -> (position: SQLValue, source: Source?) {
        let position = try connection.setting(Self.mergeSetting)
        guard let found = try connection.all("SELECT author, batch FROM mesh_log WHERE n = ?", [position]).first else {
            return (position, nil)
        }
        let bytes = try connection.loggedBytes(found[1])
        return (position, found[0] == .null ? .snapshot(try Snapshot(bytes)) : .batch(try Batch(stored: bytes)))
    }

    private func complete(_ source: Source, with rest: Changes, freed: [FreedRow], at position: SQLValue)
        throws(TablesError)
    {
        switch source {
        case .batch(let batch):
            let context = try batch.body().context
            try listForgottenWrites(replacedBy: rest, of: batch, context: context)
            try merge(rest, context: context)
            try advanceProgress(to: batch.version)
            try publish()
            try applyBuffered()
        case .snapshot(var snapshot):
            try connection.run("DELETE FROM mesh_log WHERE n = ?", [position])
            snapshot.changes = rest
            let missed = Set(try missedChildren(among: rest).values.map { $0.reference })
            try merge(snapshot, freed: freed)
            transaction.returnedRows += transaction.changedRows.filter { missed.contains($0.reference) }
            if try connection.remove(Self.setAsideSetting) { try forgetDeletionsOfParents() }
        }
    }
}

extension Changes.Change {
    fileprivate var isAlive: Bool { entries.contains { $0.kind == .insertion && $0.isLive } }

    fileprivate var isPreexisting: Bool { predecessor == nil && isAlive && entries.allSatisfy { $0.rank < .write } }

    fileprivate var isUpdate: Bool { predecessor == nil && entries.allSatisfy { $0.column != Entry.wholeRow } }

    fileprivate var weight: Int { Pace.weight(ofRowWith: entries.reduce(0) { $0 + $1.value.bytes.count }) }
}
