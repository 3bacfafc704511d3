import MeshCore

/// Starts sharing the tables that the application names, with their merge rules.
///
/// A request that is already met changes nothing and takes no write lock. A refused one shares no table at all.
final class TableSharing: DatabasePart, UsesClock, UsesLongValues, UsesCatalog, UsesStore, UsesConflictLog, UsesMatcher,
    UsesSnapshots, UsesRunner, UsesLongMerge, UsesTransactions
{
    /// Starts sharing tables, including their existing rows, which lose against any write that another database made.
    @_optimize(none)
    func share(_ tables: [SharedTable]) throws(TablesError) {
        let hasWork = try transactions.withCurrentState { () throws(TablesError) in
            try newTables(among: tables).isEmpty ? !changedUnlistedColumns(in: tables).isEmpty : true
        }
        guard hasWork else { return }
        let waiting = try copyWaitingRows(of: tables)
        try edit { () throws(TablesError) in
            let new: [SharedTable] = try newTables(among: tables)
            let shared: [String] = catalog.tables.filter { $0.isShared }.map { $0.name }
            if let error = try connection.validationErrors(for: new, besides: shared).first { throw error }
            if let waiting { try setAside(waiting) }
            for request in new { try add(request) }
            for (table, ids) in try changedUnlistedColumns(in: tables) {
                try conflictLog.setUnlistedColumns(ids, of: table)
            }
        }
        if file.worksInSlices { try transactions.flushBookkeeping() }
    }

    /// Stops sharing a table, or waiting for one.
    func unshare(_ name: String) throws(TablesError) {
        try edit { () throws(TablesError) in
            let awaited = catalog.tables.first { $0.description.presence == .awaited && $0.name.folded == name.folded }
            guard let table = catalog.sharedTable(named: name) ?? awaited else { throw .noTable(name) }
            (table.isShared, table.description.presence) = (false, .dropped)
        }
    }

    /// Answers the questions of a pause, and throws if it has other reasons too.
    func resume(keeping rows: KeptRows) throws(TablesError) {
        try edit { () throws(TablesError) in
            try connection.set(MigrationReview.answerSetting, to: SQLValue(rows.rawValue))
        }
        guard let reason = catalog.pause else { return }
        // The answer must not outlast its question.
        try edit { () throws(TablesError) in try connection.remove(MigrationReview.answerSetting) }
        throw .paused(reason)
    }

    /// Changes the records, which a second transaction then follows like a migration.
    private func edit(_ body: () throws(TablesError) -> Void) throws(TablesError) {
        try transactions.withTransaction(whilePaused: true) { () throws(TablesError) in
            try body()
            catalog.requestReview()
        }
        try runner.withSlice(whilePaused: true) {}
    }

    /// Marks the record for a table as shared, which may already have rows.
    @_optimize(none)
    private func add(_ request: SharedTable) throws(TablesError) {
        guard let definition = try TableDefinition(request.name, connection) else { throw .noTable(request.name) }
        var description: TableDescription = TableDescription(names: Names(definition.name), presence: .awaited)
        description.columns = definition.columns.map {
            TableDescription.Column(names: Names($0.name), presence: .awaited)
        }
        description.key = definition.key
        let table: Table = matcher.records(for: description).first ?? catalog.addTable(description)
        guard !table.isShared else {
            throw .unsupported(
                table: request.name, "the former name of \(table.name), under which changes may still arrive")
        }
        table.description.names.rename(to: definition.name)
        // Other rules may give other values.
        if table.wasCaptured { table.isBehind = true }
        (table.isShared, table.isAppendOnly) = (true, request.isAppendOnly)
        for column in description.columns {
            table.setRule(
                request.rule(of: column.names.current),
                of: table.column(everNamed: column.names.current) ?? table.add(column))
        }
    }

    /// Returns the shared tables for which other unlisted columns are requested, with the IDs of those.
    @_optimize(none)
    private func changedUnlistedColumns(in requests: [SharedTable]) throws(TablesError) -> [(Table, Set<Int>)] {
        var changed: [(Table, Set<Int>)] = []
        for request in requests {
            guard let table = catalog.sharedTable(named: request.name) else { continue }
            let ids: [Int] = request.unlistedColumns.compactMap(table.column(everNamed:))
            if try conflictLog.unlistedColumns(of: table) != Set(ids) { changed.append((table, Set(ids))) }
        }
        return changed
    }

    /// Returns the tables that are not shared yet, and throws if another has different rules.
    @_optimize(none)
    private func newTables(among requests: [SharedTable]) throws(TablesError) -> [SharedTable] {
        var new: [SharedTable] = []
        for request in requests {
            guard let table = catalog.sharedTable(named: request.name) else {
                // The new name of a table waits for the operator's answer.
                let isRenamed: Bool = try connection.triggers().contains {
                    $0.owner != nil && $0.table.folded == request.name.folded
                }
                if !isRenamed { new.append(request) }
                continue
            }
            // The request may be older than the last migration.
            let unknown = (request.counters + request.sets + request.merges.keys.sorted() + request.unlistedColumns)
                .first { table.column(everNamed: $0) == nil && catalog.pause == nil }
            if let unknown { throw .noColumn(table: request.name, column: unknown) }
            let hasSameRules = table.presentColumns.allSatisfy { id in
                let column = table.columns[id]
                return table.key.contains(id)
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
        guard file.worksInSlices, catalog.pause == nil else { return nil }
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
            try matcher.retire(table)
        }
        try longMerge.storeForMerge(waiting.snapshot, waiting.parts)
        try connection.set(DatabaseFile.setAsideSetting, to: 1)
    }
}
