import MeshCore

/// Restores or dismisses a conflict, on request.
///
/// Restoring is an ordinary write, which reaches all machines. If a constraint refuses it, the conflict stays.
final class ConflictResolver: DatabasePart, UsesCatalog, UsesStore, UsesConflictLog, UsesTransactions {
    @_optimize(none)
    func restore(_ conflict: Conflict) throws {
        guard !conflict.lost.isEmpty else { return try dismiss(conflict) }
        if try !conflictLog.records(where: "n = ? AND t = 0", [.integer(conflict.id)]).isEmpty {
            guard let table = try TableDefinition(conflict.table, connection),
                table.columns.count == conflict.lost.count
            else { throw TablesError.schemaAndRows(table: conflict.table) }
            let insertion = "INSERT OR ABORT \(TableLayout(table).insertion)"
            try transactions.withApplicationWrite { try connection.run(insertion, conflict.lost) }
            return try dismiss(conflict)
        }
        let found = try transactions.withCurrentState { catalog.sharedTable(named: conflict.table) }
        guard let found, let layout = found.layout else { throw TablesError.noTable(conflict.table) }
        try transactions.withApplicationWrite {
            if let column = conflict.column {
                guard layout.definition.index(of: column) != nil else {
                    throw TablesError.noColumn(table: conflict.table, column: column)
                }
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
            let values = conflict.lost
            try checkIsVacant(conflict, in: found)
            let update = "UPDATE OR ABORT \(layout.update(of: layout.fields.indices))"
            try connection.run(update, values + layout.key(of: values))
            if connection.changeCount == 0 { try connection.run("INSERT OR ABORT \(layout.insertion)", values) }
            try file.noteRestoration(of: layout.counters(in: values), at: layout.key(of: values), in: found)
        }
        try dismiss(conflict)
    }

    /// Refuses to restore a deleted row over one that was inserted after the conflict, and has not won it.
    @_optimize(none)
    private func checkIsVacant(_ conflict: Conflict, in table: Table) throws(TablesError) {
        guard let record = try conflictLog.records(where: "n = ?", [.integer(conflict.id)]).first,
            record.precedesInsertion(in: try store.row(EncodedKey(record.row), of: table).state)
        else {
            return
        }
        throw .heldBack(
            "the newer row \(conflict.key.listed) of \(conflict.table) to be deleted or given another key; "
                + "restoring would overwrite it")
    }

    func dismiss(_ conflict: Conflict) throws(TablesError) {
        func remove() throws(TablesError) { try conflictLog.remove(where: "n = ?", [.integer(conflict.id)]) }
        // The application may call this within a transaction of its own.
        if connection.isIdle { try transactions.withTransaction(whilePaused: true, remove) } else { try remove() }
    }
}
