import MeshCore

/// Starts sharing the tables that the application names, with their merge rules.
///
/// A request that is already met changes nothing and takes no write lock. A refused one shares no table at all.
final class TableSharing: DatabasePart, UsesCatalog, UsesConflictLog, UsesMatcher, UsesRunner, UsesTransactions {
    @_optimize(none)
    func share(_ tables: [SharedTable]) throws(TablesError) {
        let hasWork = try transactions.withCurrentState { () throws(TablesError) in
            try newTables(among: tables).isEmpty ? !changedUnlistedColumns(in: tables).isEmpty : true
        }
        guard hasWork else { return }
        try edit { () throws(TablesError) in
            let new: [SharedTable] = try newTables(among: tables)
            let shared: [String] = catalog.tables.filter { $0.isShared }.map { $0.name }
            if let error = try connection.validationErrors(for: new, besides: shared).first { throw error }
            for request in new { try add(request) }
            for (table, ids) in try changedUnlistedColumns(in: tables) {
                try conflictLog.setUnlistedColumns(ids, of: table)
            }
        }
        if file.pace.worksInSlices { try transactions.flushBookkeeping() }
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
                    $0.owner.flatMap(catalog.table)?.isShared == true && $0.table.folded == request.name.folded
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
