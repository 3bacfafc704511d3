import MeshCore

/// Choosing which tables are shared.
extension SharedDatabase {
    /// Starts sharing tables, including their existing rows, which lose against any write that another database made.
    ///
    /// To change the rules of a table that is already shared, first stop sharing it.
    ///
    /// A table that has taken the name of a renamed one is shared only if that one is named too, or was unshared. Until
    /// then, ``blockedReasons`` asks which of the two continues.
    @_optimize(none)
    public func share(_ tables: [SharedTable]) throws(TablesError) {
        let hasWork = try withCurrentState { () throws(TablesError) in
            guard try movedRules(in: tables).isEmpty, try confirmedRenames(in: tables).isEmpty else { return true }
            return try !newTables(among: tables).isEmpty
        }
        guard hasWork else { return }
        let waiting = try copyWaitingRows(of: tables)
        try withTransaction(isRepeatable: true) { () throws(TablesError) in
            if let waiting { try setAside(waiting) }
            for (table, id, rule) in try movedRules(in: tables) {
                table.setRule(rule, of: id)
                table.signature = 0
            }
            for table in try confirmedRenames(in: tables) {
                try setNamesBeforeRenames([], of: table)
                table.rival = nil
            }
            var requests: [Int64: SharedTable] = [:]
            for request in try newTables(among: tables) {
                if let error = try connection.validationErrors(for: request).first { throw error }
                guard let definition = try TableDefinition(request.name, connection) else {
                    throw .noTable(request.name)
                }
                // The key may have been renamed while the table was not shared, which its rows will tell.
                let unshared = self.tables.last {
                    $0.wasCaptured && $0.description.presence == .dropped && $0.key.count == definition.key.count
                        && $0.name.folded == definition.name.folded
                }
                let known = if let unshared { unshared } else { try original(of: definition) }
                let table = if let known { known } else { try record(for: definition) }
                // A table of this name that no longer exists may have had another key.
                if let old = sharedTable(named: request.name), old !== table { old.isShared = false }
                table.description.names.rename(to: definition.name)
                // Other rules may give other values.
                if table.wasCaptured { table.isBehind = true } else { try allowLateRename(to: table) }
                (table.isShared, table.isAppendOnly, requests[table.id]) = (true, request.isAppendOnly, request)
            }
            let migrations = try followMigrations(requests: requests)
            if try !postponeFirstShare(migrations) { try collectLocalChanges(after: migrations) }
        }
        if worksInSlices { try flushBookkeeping() }
    }

    /// Returns the requested rules for columns that may be the renamed ones which had these rules, or have their names.
    @_optimize(none)
    private func movedRules(in requests: [SharedTable]) throws(TablesError) -> [(Table, Int, MergeRule)] {
        var rules: [(Table, Int, MergeRule)] = []
        for request in requests {
            guard let table = sharedTable(named: request.name) else { continue }
            for id in table.presentColumns where table.columns[id].rule == .lastWriterWins {
                let rule = request.rule(of: table.columns[id].names.current)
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
                guard try isReverted ? true : LateRename(id, of: table, in: self) != nil else { continue }
                rules.append((table, id, rule))
            }
        }
        return rules
    }

    /// Returns the tables that are not shared yet, and throws if another has different rules.
    @_optimize(none)
    private func newTables(among requests: [SharedTable]) throws(TablesError) -> [SharedTable] {
        var new: [SharedTable] = []
        for request in requests {
            guard let table = sharedTable(named: request.name),
                table.description.presence == .present || table.isRebuilding
            else {
                if try !isUndecided(request) { new.append(request) }
                continue
            }
            // The request may be older than the last migration.
            let unknown = (request.counters + request.sets + request.merges.keys.sorted()).first { name in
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

    /// The names of the tables that are shared and exist.
    public var sharedTables: [String] {
        get throws(TablesError) {
            try withCurrentState {
                tables.filter { $0.isShared && $0.description.presence == .present }.map { $0.name }
            }
        }
    }

    /// Whether no table has a name any more, because the shared table that had it was renamed or dropped.
    package func wasShared(_ name: String) throws(TablesError) -> Bool {
        try withCurrentState { () throws(TablesError) in
            guard try TableDefinition(name, connection) == nil else { return false }
            return tables.contains {
                ($0.isShared || $0.description.presence == .retired) && $0.description.names.overlaps(Names(name))
            }
        }
    }

    /// Stops sharing a table, and keeps its rows.
    ///
    /// The database goes on storing what others write to the table. If it is shared again, it catches up, and what was
    /// written to it in the meantime is sent. For a table that only others share, this ends the report that changes
    /// wait for it.
    public func unshare(_ table: String) throws(TablesError) {
        try withTransaction { () throws(TablesError) in
            let awaited = tables.first { $0.description.presence == .awaited && $0.name.folded == table.folded }
            guard let found = sharedTable(named: table) ?? awaited else { throw .noTable(table) }
            (found.isShared, found.isRebuilding, found.description.presence) = (false, false, .dropped)
            try collectLocalChanges(after: try followMigrations())
        }
    }
}
