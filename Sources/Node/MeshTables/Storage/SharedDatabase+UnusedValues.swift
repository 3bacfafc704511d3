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
        let hasWork = try withCurrentState { () throws(TablesError) in try reviewValues(peers, writes: false) }
        guard hasWork else { return }
        _ = try withTransaction { () throws(TablesError) in try reviewValues(peers, writes: true) }
    }

    /// Returns whether anything has to be written.
    @_optimize(none)
    private func reviewValues(_ peers: [Set<UInt64>], writes: Bool) throws(TablesError) -> Bool {
        var hasWork = false
        for table in tables where table.description.presence != .retired {
            for id in Entry.wholeRow..<table.columns.count {
                let isUnused = table.isGone(id) && peers.allSatisfy { !$0.isDisjoint(with: table.nameHashes(id)) }
                // The setting is the day after which the values are freed, or the last possible day once they are.
                let name = "unused \(table.id) \(id)"
                let due = try connection.setting(name).integer
                let isDue = isUnused && due ?? .max < today
                let next = isDue ? .max : isUnused ? due ?? today + Self.graceDays : nil
                guard next != due else { continue }
                hasWork = true
                guard writes else { return true }
                try connection.set(name, to: next.map { .integer($0) } ?? .null)
                if isDue { try free(id, of: table) }
            }
        }
        return hasWork
    }

    private func free(_ column: Int, of table: Table) throws(TablesError) {
        guard column != Entry.wholeRow else { return try retire(table) }
        for row in try allRows(of: table) where !row.state[column].isEmpty || row[shown: column] != .none {
            row.state = RowState(stored: row.state.entries.filter { $0.column != column })
            row[shown: column] = .none
            try save(row)
        }
        try connection.run("DELETE FROM mesh_conflicts WHERE t = ? AND c = ?", [table.sqlID, SQLValue(column)])
    }

    /// Deletes all that is stored for a table but its record.
    func retire(_ table: Table) throws(TablesError) {
        (table.description.presence, table.isShared) = (.retired, false)
        try forgetContextsOfDeletions(in: table)
        for name in ["rows", "parked", "conflicts"] {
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
