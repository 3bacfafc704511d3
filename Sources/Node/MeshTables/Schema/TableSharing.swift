import MeshCore

/// Starts sharing the tables that the application names, with their merge rules.
///
/// A request that is already met changes nothing and takes no write lock. A refused one shares no table at all.
final class TableSharing: DatabasePart {
    /// Starts sharing tables, including their existing rows, which lose against any write that another database made.
    @_optimize(none)
    func share(_ tables: [SharedTable]) throws(TablesError) {
        let hasWork = try transactions.withCurrentState { () throws(TablesError) in
            guard try movedRules(in: tables).isEmpty, try tableRecognizer.confirmedRenames(in: tables).isEmpty else {
                return true
            }
            return try newTables(among: tables).isEmpty ? !changedUnlistedColumns(in: tables).isEmpty : true
        }
        guard hasWork else { return }
        let waiting = try copyWaitingRows(of: tables)
        try transactions.withTransaction(isRepeatable: true) { () throws(TablesError) in
            if let waiting { try setAside(waiting) }
            for (table, id, rule) in try movedRules(in: tables) {
                table.setRule(rule, of: id)
                table.signature = 0
            }
            for table in try tableRecognizer.confirmedRenames(in: tables) {
                try catalog.setNamesBeforeRenames([], of: table)
                table.rival = nil
            }
            var requests: [Int64: SharedTable] = [:]
            for request in try newTables(among: tables) {
                if let error = try connection.validationErrors(for: request).first { throw error }
                guard let definition = try TableDefinition(request.name, connection) else {
                    throw .noTable(request.name)
                }
                // The key may have been renamed while the table was not shared, which its rows will tell.
                let unshared = catalog.tables.last {
                    $0.wasCaptured && $0.description.presence == .dropped && $0.key.count == definition.key.count
                        && $0.name.folded == definition.name.folded
                }
                let known = if let unshared { unshared } else { try tableRecognizer.original(of: definition) }
                let table = if let known { known } else { try tableRecognizer.record(for: definition) }
                // A table of this name that no longer exists may have had another key.
                if let old = catalog.sharedTable(named: request.name), old !== table { old.isShared = false }
                table.description.names.rename(to: definition.name)
                // Other rules may give other values.
                if table.wasCaptured { table.isBehind = true } else { try tableRecognizer.allowLateRename(to: table) }
                (table.isShared, table.isAppendOnly, requests[table.id]) = (true, request.isAppendOnly, request)
            }
            let migrations = try follower.followMigrations(requests: requests)
            for (table, ids) in try changedUnlistedColumns(in: tables) {
                try conflictLog.setUnlistedColumns(ids, of: table)
            }
            if try !capture.postponeFirstShare(migrations) { try capture.collectLocalChanges(after: migrations) }
        }
        if file.worksInSlices { try transactions.flushBookkeeping() }
    }

    /// Returns the requested rules for columns that may be the renamed ones which had these rules, or have their names.
    @_optimize(none)
    private func movedRules(in requests: [SharedTable]) throws(TablesError) -> [(Table, Int, MergeRule)] {
        var rules: [(Table, Int, MergeRule)] = []
        for request in requests {
            guard let table = catalog.sharedTable(named: request.name) else { continue }
            for id in table.presentColumns where table.columns[id].rule == .lastWriterWins {
                let rule = request.rule(of: table.name(of: id))
                if table.records[id].addTime > .zero, table.columns[id].names.former.isEmpty,
                    table.hasRenamedColumn(with: rule, from: table.columns[id].names)
                {
                    rules.append((table, id, rule))
                    continue
                }
                let dropped = table.columns.filter { $0.presence == .dropped && $0.rule == rule }
                guard rule != .lastWriterWins, !dropped.isEmpty else { continue }
                // A restored file may have the column under its former name.
                let isReverted = dropped.contains { $0.names.follows(table.columns[id].names) }
                guard try isReverted ? true : LateRename.isAllowed(for: id, of: table, in: connection) else { continue }
                rules.append((table, id, rule))
            }
        }
        return rules
    }

    /// Returns the shared tables for which other unlisted columns are requested, with the IDs of those.
    @_optimize(none)
    private func changedUnlistedColumns(in requests: [SharedTable]) throws(TablesError) -> [(Table, Set<Int>)] {
        var changed: [(Table, Set<Int>)] = []
        for request in requests {
            guard let table = catalog.sharedTable(named: request.name) else { continue }
            // The request may be older than the last migration.
            let ids = request.unlistedColumns.compactMap { name in
                table.description.column(named: name) ?? table.columns.firstIndex { $0.names.follows(Names(name)) }
            }
            if try conflictLog.unlistedColumns(of: table) != Set(ids) { changed.append((table, Set(ids))) }
        }
        return changed
    }

    /// Returns the tables that are not shared yet, and throws if another has different rules.
    @_optimize(none)
    private func newTables(among requests: [SharedTable]) throws(TablesError) -> [SharedTable] {
        var new: [SharedTable] = []
        for request in requests {
            guard let table = catalog.sharedTable(named: request.name),
                table.isPresent || table.isRebuilding
            else {
                if try !tableRecognizer.isUndecided(request) { new.append(request) }
                continue
            }
            // The request may be older than the last migration.
            let unknown = (request.counters + request.sets + request.merges.keys.sorted() + request.unlistedColumns)
                .first { name in
                    !table.columns.contains { $0.presence != .awaited && $0.names.overlaps(Names(name)) }
                }
            if let unknown { throw .noColumn(table: request.name, column: unknown) }
            let hasSameRules = table.presentColumns.allSatisfy { id in
                let column = table.columns[id]
                return table.key.contains(id)
                    || column.rule == .lastWriterWins
                        && table.hasRenamedColumn(with: request.rule(of: column.names.current), from: column.names)
                    || ([column.names.current] + (column.rule == .lastWriterWins ? [] : column.names.former))
                        .contains { request.rule(of: $0) == column.rule }
            }
            guard hasSameRules, table.isAppendOnly == request.isAppendOnly else {
                throw .otherRules(table: request.name)
            }
        }
        return new
    }
}

/// Sharing a long table for which remote rows have arrived already.
///
/// Those are *set aside* as a snapshot, and the table starts with an empty record. An ordinary first exchange follows,
/// in slices: the capture of the local rows, and then the merge of that snapshot.
extension TableSharing {
    struct WaitingRows {
        fileprivate let snapshot: Bytes
        fileprivate var parts: LongValue?
        /// The records of their tables by ID, and the batches that the database had.
        fileprivate let records: [Int64: Bytes]
        fileprivate let progress: SyncProgress
    }

    /// Returns `nil` if no rows wait for the tables, or if one slice can share them.
    @_optimize(none)
    private func copyWaitingRows(of requests: [SharedTable]) throws(TablesError) -> WaitingRows? {
        guard file.worksInSlices else { return nil }
        var waiting = try transactions.withCurrentState { () throws(TablesError) -> WaitingRows? in
            var (found, isAnyLong) = ([Table](), false)
            for request in requests where catalog.sharedTable(named: request.name) == nil {
                guard try TableDefinition(request.name, connection) != nil else { return nil }
                let query =
                    "SELECT 1 FROM main.\(quoted(request.name)) NOT INDEXED LIMIT 1 OFFSET \(file.pace.rowCount)"
                if try connection.compilationError(query) == nil, try connection.hasRows(query) { isAnyLong = true }
                for table in catalog.tables where table.description.presence == .awaited && !table.wasCaptured {
                    guard table.name.folded == request.name.folded, try store.hasStoredRows(table) else { continue }
                    found.append(table)
                    if try store.isLong(table) { isAnyLong = true }
                }
            }
            guard isAnyLong, !found.isEmpty else { return nil }
            let records = catalog.storedTables.filter { id, _ in found.contains { $0.id == id } }
            return WaitingRows(
                snapshot: try snapshots.snapshot(of: parentsFirst(found)), records: records,
                progress: transaction.progress)
        }
        if let snapshot = waiting?.snapshot { waiting?.parts = try longValues.storeParts(of: snapshot) }
        return waiting
    }

    /// Orders tables that have no layout yet by the foreign keys of the application's tables.
    private func parentsFirst(_ unordered: [Table]) -> [Table] {
        var (ordered, visited): ([Table], Set<Int64>) = ([], [])
        func visit(_ table: Table) {
            guard visited.insert(table.id).inserted else { return }
            for key in catalog.foreignKeys where key.child == table.name.folded {
                for parent in unordered where parent.name.folded == key.parent { visit(parent) }
            }
            ordered.append(table)
        }
        for table in unordered { visit(table) }
        return ordered
    }

    /// Replaces the stored rows by their snapshot, unless another process has changed them since.
    @_optimize(none)
    private func setAside(_ waiting: WaitingRows) throws(TablesError) {
        guard transaction.progress.without(clock.author) == waiting.progress.without(clock.author),
            waiting.records.allSatisfy({ catalog.table($0.key)?.encoded == $0.value })
        else { return }
        for table in catalog.tables where waiting.records[table.id] != nil {
            let empty = catalog.addTable(table.description)
            empty.isBehind = true
            try idIndex.noteWaitingID(try idIndex.highestWaitingID(of: table), in: empty)
            table.description.names.takeTokens()
            try matcher.retire(table, keepsRows: true)
        }
        try longMerge.storeForMerge(waiting.snapshot, waiting.parts)
        try connection.set(DatabaseFile.setAsideSetting, to: 1)
    }
}
