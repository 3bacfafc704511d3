import MeshCore

/// Finding a table that was both rebuilt and renamed, and so has neither its triggers nor its name.
extension SharedDatabase {
    private static let tableNames: String = "SELECT json_group_array(name) FROM sqlite_schema WHERE type = 'table'"

    /// Remembers which tables exist, so that an older copy of a table is not taken for its successor.
    func saveTableNames() throws(TablesError) {
        try connection.set("tables", to: try connection.value(Self.tableNames) ?? .null)
    }

    /// Returns the only new table that continues one that no longer exists.
    ///
    /// - Parameter taken: The folded names of the tables that are shared already.
    func successor(of table: Table, excluding taken: [String]) throws(TablesError) -> TableDefinition? {
        let known = try connection.setting("tables")
        guard table.wasCaptured, known != .null else { return nil }
        let query = "SELECT value FROM json_each((\(Self.tableNames))) EXCEPT SELECT value FROM json_each(?)"
        var found: [TableDefinition] = []
        for name in try connection.strings(query, [known]) where !taken.contains(name.folded) {
            guard let other = try TableDefinition(name, connection), other.key.count == table.key.count,
                try other.readError(connection) == nil, try isContinued(table, by: other)
            else { continue }
            found.append(other)
        }
        return found.count == 1 ? found[0] : nil
    }

    /// Whether another table has nearly all rows of a shared one, judging by their keys and values.
    @_optimize(none)
    private func isContinued(_ table: Table, by other: TableDefinition) throws(TablesError) -> Bool {
        let columns = table.presentColumns
        let common = columns.count { other.index(of: table.columns[$0].names.current) != nil }
        let (layout, noted) = (TableLayout(other), try notedKeys(of: table))
        var (kept, missing) = (0, 0)
        try forEachRow(of: table) { row throws(TablesError) in
            guard let key = row.shownKey, !noted.contains(EncodedKey(key)) else { return }
            guard let values = try connection.row(matching: key, layout) else { return missing += 1 }
            var (equal, different) = (0, 0)
            for id in columns {
                guard let old = row[shown: id], old != .null else { continue }
                if layout.cells.contains(where: { old.isEquivalent(to: values[$0]) }) {
                    equal += 1
                } else if other.index(of: table.columns[id].names.current) != nil {
                    different += 1
                }
            }
            let isKept = 2 * common >= columns.count ? equal >= different : equal > 0 && different == 0
            if isKept { kept += 1 } else { missing += 1 }
        }
        return kept > 0 && missing <= max(1, kept / 10)
    }

    /// Returns the keys of the rows that may have changed since they were last collected.
    func notedKeys(of table: Table) throws(TablesError) -> Set<EncodedKey> {
        var keys: Set<EncodedKey> = []
        try connection.rows("SELECT * FROM mesh_notes WHERE t = ?", [table.sqlID]) { note in
            keys.insert(EncodedKey(Array(note.row.dropFirst(4).prefix(table.key.count))))
        }
        return keys
    }
}
