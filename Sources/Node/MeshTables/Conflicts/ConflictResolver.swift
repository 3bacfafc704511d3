import MeshCore

/// Restores or dismisses a conflict, on request.
///
/// Restoring is an ordinary write, which reaches all machines. If a constraint refuses it, the conflict stays.
final class ConflictResolver: DatabasePart {
    /// Replaces the winning value with the losing one, or inserts a deleted row again.
    @_optimize(none)
    func restore(_ conflict: Conflict) throws {
        guard !conflict.lost.isEmpty else { return try dismiss(conflict) }
        if try !conflictLog.records(where: "n = ? AND t = 0", [.integer(conflict.id)]).isEmpty {
            guard let table = try TableDefinition(conflict.table, connection),
                table.columns.count == conflict.lost.count
            else { throw TablesError.schemaAndRows(table: conflict.table) }
            try checkParents(of: conflict.lost, in: table)
            let insertion = "INSERT OR ABORT \(TableLayout(table).insertion)"
            try transactions.withApplicationWrite { try connection.run(insertion, conflict.lost) }
            return try dismiss(conflict)
        }
        let found = try transactions.withCurrentState { catalog.sharedTable(named: conflict.table) }
        guard let found, let layout = found.layout else { throw TablesError.noTable(conflict.table) }
        if try restoreUnderNewID(conflict) { return try dismiss(conflict) }
        try transactions.withApplicationWrite {
            let isTaken: Bool = try namesOtherRow(conflict, in: found)
            if let column = conflict.column {
                if isTaken { throw TablesError.noRow(table: conflict.table, key: conflict.key) }
                try connection.run(
                    "UPDATE OR ABORT \(layout.quotedName) SET \([column].assignments) WHERE \(layout.keyCondition)",
                    conflict.lost + conflict.key)
                if connection.changeCount == 0 { throw TablesError.noRow(table: conflict.table, key: conflict.key) }
                let values = layout.fields.map { $0.name == column ? conflict.lost[0] : .null }
                return try file.noteRestoration(of: layout.counters(in: values), at: conflict.key, in: found)
            }
            guard conflict.lost.count == layout.fields.count else {
                throw TablesError.schemaAndRows(table: conflict.table)
            }
            var values = conflict.lost
            if layout.hasAutomaticIDs, let shared = catalog.sharedTable(named: conflict.table),
                let lost = try stored(conflict, in: shared)?.row, lost.shownKey == nil, isTaken
            {
                // SQLite has given the id to another row.
                values[layout.key[0]] =
                    layout.choosesIDs ? .null : .integer(try idIndex.highestID(of: shared, layout) &+ 1)
            }
            if layout.key(of: values) == conflict.key { try checkIsVacant(conflict, in: found) }
            // `OR REPLACE` would delete other rows that have taken one of its unique values.
            let update = "UPDATE OR ABORT \(layout.update(of: layout.fields.indices))"
            try connection.run(update, values + layout.key(of: values))
            if connection.changeCount == 0 { try connection.run("INSERT OR ABORT \(layout.insertion)", values) }
            try file.noteRestoration(of: layout.counters(in: values), at: layout.key(of: values), in: found)
        }
        try dismiss(conflict)
    }

    private func stored(_ conflict: Conflict, in table: Table) throws(TablesError) -> (
        record: ConflictLog.Record, row: Row
    )? {
        guard let record = try conflictLog.records(where: "n = ?", [.integer(conflict.id)]).first else { return nil }
        return (record, try store.row(EncodedKey(record.row), of: table))
    }

    /// Whether a write with the conflict's key would reach another row: one with that id, or renumbered from it.
    private func namesOtherRow(_ conflict: Conflict, in table: Table) throws(TablesError) -> Bool {
        var holder: Row? = try store.shownRow(conflict.key, of: table)
        if holder == nil, let id = try idIndex.reservation(of: conflict.key[0], table)?.holder {
            holder = try store.row(id, of: table)
        }
        guard let holder, holder.shownKey != nil else { return false }
        return try stored(conflict, in: table).map { $0.row.id != holder.id } ?? false
    }

    /// Refuses to restore a deleted row over one that was inserted after the conflict, and has not won it.
    @_optimize(none)
    private func checkIsVacant(_ conflict: Conflict, in table: Table) throws(TablesError) {
        guard let (record, row) = try stored(conflict, in: table), record.precedesInsertion(in: row.state) else {
            return
        }
        throw .heldBack(
            "the newer row \(conflict.key.listed) of \(conflict.table) to be deleted or given another key; "
                + "restoring would overwrite it")
    }

    /// Refuses to restore an unshared row whose reference may name another parent, now or later.
    @_optimize(none)
    private func checkParents(of values: [SQLValue], in table: TableDefinition) throws(TablesError) {
        let keys: [ForeignKey] = try transactions.withCurrentState { catalog.foreignKeys }
        for key in keys where key.child == table.name.folded && key.childColumns.count == 1 {
            guard let parent = try TableDefinition(key.parent, connection), parent.hasRowidKey, !parent.isAutoincrement,
                key.parentColumns.map({ parent.index(of: $0) }) == parent.key,
                let id = table.index(of: key.childColumns[0]).map({ values[$0] }), id != .null
            else { continue }
            throw .heldBack(
                "your decision, because SQLite may give the id \(id) to another row of \(parent.name); insert "
                    + "the row yourself, and dismiss the conflict")
        }
    }

    /// Inserts a deleted row again whose automatic id another row has taken, or returns false for any other conflict.
    ///
    /// The row keeps its identity and is renumbered, so its conflict ends on all replicas and references to it follow.
    @_optimize(none)
    private func restoreUnderNewID(_ conflict: Conflict) throws(TablesError) -> Bool {
        guard conflict.column == nil else { return false }
        return try transactions.withTransaction { () throws(TablesError) in
            guard let table = catalog.sharedTable(named: conflict.table), let layout = table.writableLayout,
                layout.hasAutomaticIDs, conflict.lost.count == layout.fields.count,
                let row = try stored(conflict, in: table)?.row, !row.state.isAlive, try row.id.hasOrigin,
                try namesOtherRow(conflict, in: table)
            else { return false }
            var values = conflict.lost
            let id = SQLValue.integer(try idIndex.highestID(of: table, layout) &+ 1)
            values[layout.key[0]] = id
            // A row that the table refuses is an error, and must not park another.
            _ = try connection.withTrial { () throws(TablesError) in
                try triggerRunner.runSilently(layout.insertRow, values)
            }
            let collector = ChangeCollector(parts)
            (collector.version, collector.restoredCounters) = (clock.version(), layout.counters(in: values))
            let tag = clock.randomNumber()
            var entries = [
                Entry(kind: .insertion, version: clock.version(), tag: tag),
                Entry(kind: .number, version: clock.version(), value: id),
            ]
            for index in layout.cells {
                try collector.addInsertion(
                    of: values[index], layout.fields[index], row, over: row.state, tag: tag, to: &entries)
            }
            try editor.change(row, by: entries)
            return true
        }
    }

    /// Discards a losing value, on this replica only.
    func dismiss(_ conflict: Conflict) throws(TablesError) {
        func remove() throws(TablesError) { try conflictLog.remove(where: "n = ?", [.integer(conflict.id)]) }
        // The application may call this within a transaction of its own.
        if connection.isIdle { try transactions.withTransaction(remove) } else { try remove() }
    }
}
