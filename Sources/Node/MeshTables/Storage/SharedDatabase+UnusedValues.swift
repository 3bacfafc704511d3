import MeshCore

/// Freeing the stored values of tables and columns that no database has any longer.
extension SharedDatabase {
    /// The days for which unused values are kept, because a table may be shared again or a migration reverted.
    private static let graceDays: Int64 = 7

    /// Hashes of the names that tables and columns had, and that no shared one has or had.
    package var unusedNames: Set<UInt64> {
        var (unused, used): (Set<UInt64>, Set<UInt64>) = ([], [])
        guard tables.contains(where: { table in (Entry.wholeRow..<table.columns.count).contains(where: table.isGone) })
        else { return [] }
        for table in tables {
            for id in Entry.wholeRow..<table.columns.count {
                if table.isInUse(id) { used.formUnion(table.nameHashes(id)) }
                if table.isGone(id) { unused.formUnion(table.nameHashes(id)) }
            }
        }
        return unused.subtracting(used)
    }

    /// Frees the values of dropped and unshared tables and of dropped columns, a week after all peers have followed.
    ///
    /// - Parameter peers: The ``unusedNames`` of each peer.
    package func freeValues(unusedBy peers: [Set<UInt64>]) throws(TablesError) {
        guard !peers.isEmpty else { return }
        var hasWork = try withCurrentState { () throws(TablesError) in try reviewValues(peers, limit: 0) }
        var pace = pace
        while hasWork {
            let limit = pace.rowCount
            hasWork = try pace.run { () throws(TablesError) in
                try withTransaction { () throws(TablesError) in try reviewValues(peers, limit: limit) }
            }
        }
    }

    /// Frees the values of at most `limit` rows, and returns whether work remains; a limit of zero writes nothing.
    @_optimize(none)
    private func reviewValues(_ peers: [Set<UInt64>], limit: Int) throws(TablesError) -> Bool {
        for table in tables {
            for id in Entry.wholeRow..<table.columns.count where table.description.presence != .retired {
                let isUnused = table.isGone(id) && peers.allSatisfy { !$0.isDisjoint(with: table.nameHashes(id)) }
                // The setting is the day after which the values are freed, or the last possible day once they are.
                let name = "unused \(table.id) \(id)"
                let due = try connection.setting(name).integer
                let isDue = isUnused && due ?? .max < today
                let next = isDue ? .max : isUnused ? due ?? today + Self.graceDays : nil
                guard next != due else { continue }
                guard limit > 0 else { return true }
                let cursor = name + " freed up to"
                if isDue, id == Entry.wholeRow {
                    try retire(table, keepsRows: true)
                } else if isDue, let last = try free(id, of: table, after: try connection.setting(cursor), limit: limit)
                {
                    try connection.set(cursor, to: last.value)
                    return true
                }
                try connection.remove(cursor)
                try connection.set(name, to: next.map { .integer($0) } ?? .null)
            }
            guard table.description.presence == .retired, try hasStoredRows(table) else { continue }
            let deletion = "DELETE FROM mesh_rows WHERE rowid IN (SELECT rowid FROM mesh_rows WHERE t = ? LIMIT ?)"
            if limit > 0 { try connection.run(deletion, [table.sqlID, SQLValue(limit)]) }
            return true
        }
        return false
    }

    /// Frees the values of a column in the next rows, and returns the last of these, if there were any.
    private func free(_ column: Int, of table: Table, after last: SQLValue, limit: Int) throws(TablesError)
        -> EncodedKey?
    {
        let rows = try rows(of: table, after: last == .null ? nil : EncodedKey(last), limit: limit, in: connection)
        for row in rows where !row.state[column].isEmpty || row[shown: column] != .none {
            row.state = RowState(stored: row.state.entries.filter { $0.column != column })
            row[shown: column] = .none
            try save(row)
        }
        try connection.run("DELETE FROM mesh_conflicts WHERE t = ? AND c = ?", [table.sqlID, SQLValue(column)])
        return rows.last?.id
    }

    /// Deletes all that is stored for a table but its record.
    ///
    /// - Parameter keepsRows: Whether its rows, which nothing reads any more, are left to be deleted in slices.
    func retire(_ table: Table, keepsRows: Bool = false) throws(TablesError) {
        (table.description.presence, table.isShared) = (.retired, false)
        try forgetContextsOfDeletions(in: table)
        for name in ["parked", "conflicts"] + (keepsRows ? [] : ["rows"]) {
            try connection.run("DELETE FROM mesh_\(name) WHERE t = ?", [table.sqlID])
        }
    }
}

extension Table {
    private func presence(of column: Int) -> Presence {
        column == Entry.wholeRow ? description.presence : columns[column].presence
    }

    fileprivate func isInUse(_ column: Int) -> Bool {
        (description.presence == .present || isRebuilding)
            && (column == Entry.wholeRow || presence(of: column) == .present)
    }

    fileprivate func isGone(_ column: Int) -> Bool {
        !isRebuilding && [.dropped, .retired].contains(presence(of: column))
    }

    /// Returns hashes of all names of a column, or of the table.
    fileprivate func nameHashes(_ column: Int) -> [UInt64] {
        var hashes: [UInt64] = []
        let names = column == Entry.wholeRow ? Names("") : columns[column].names
        for table in description.names.former + [description.names.folded] {
            for name in names.former + [names.folded] { hashes.append([SQLValue(table), SQLValue(name)].digest) }
        }
        return hashes
    }
}
