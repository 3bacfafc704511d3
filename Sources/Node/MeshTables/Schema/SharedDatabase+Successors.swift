import MeshCore

/// Finding a rebuilt table by its rows, because it has neither its triggers nor its name.
extension SharedDatabase {
    private static let tableNames: String = "SELECT json_group_array(name) FROM sqlite_schema WHERE type = 'table'"

    /// Remembers which tables exist, so that an older copy of a table is not taken for its successor.
    func saveTableNames() throws(TablesError) {
        try connection.set("tables", to: try connection.value(Self.tableNames) ?? .null)
    }

    /// Remembers the tables that have appeared together with the disappearance of a shared or formerly shared one.
    ///
    /// - Parameter taken: The folded names of the tables that are shared already.
    @_optimize(none)
    func recordPossibleSuccessors(excluding taken: [String]) throws(TablesError) {
        let (list, known) = ("SELECT value FROM json_each(?)", try connection.setting("tables"))
        let before = try connection.strings(list, [known]).map { $0.folded }
        let after = try connection.strings("SELECT name FROM sqlite_schema WHERE type = 'table'").map { $0.folded }
        for table in tables where table.wasCaptured {
            let names = try possibleSuccessors(of: table)
            let hasVanished = (names + [table.name.folded]).contains { before.contains($0) && !after.contains($0) }
            var new = names
            if hasVanished { new += after.filter { !before.contains($0) && !taken.contains($0) } }
            if table.description.presence == .present, !hasVanished { new = [] }
            guard new != names else { continue }
            var writer = WireWriter()
            writer.strings(new)
            try connection.set("successors \(table.id)", to: .blob(Bytes(writer.take())))
        }
    }

    private func possibleSuccessors(of table: Table) throws(TablesError) -> [String] {
        guard case .blob(let bytes) = try connection.setting("successors \(table.id)") else { return [] }
        var reader = WireReader(bytes)
        return try decoded { () throws(WireError) in try reader.strings() }
    }

    /// Whether a table that is gone may have been renamed to one of these names, although its rows do not show that.
    func mayContinue(_ former: Table, as names: Names) throws(TablesError) -> Bool {
        guard former.wasCaptured, former.description.presence == .dropped else { return false }
        return try possibleSuccessors(of: former).contains { Names($0).overlaps(names) }
    }

    /// Prepares for sharing a table as a new one, which a peer may yet show to be a former one renamed.
    @_optimize(none)
    func allowLateRename(to table: Table) throws(TablesError) {
        for former in tables where former.key.count == table.key.count {
            // A peer that has renamed the table answers with its former names.
            if former.wasCaptured, former.description.presence == .dropped { transaction.draft.describe(table) }
            guard try mayContinue(former, as: table.description.names) else { continue }
            if try hasStoredRows(former), try connection.hasRows("SELECT 1 FROM main.\(quoted(table.name)) LIMIT 1"),
                transaction.progress[author] > .zero
            {
                // An author has one entry per cell, so the first rows would replace its entries under the former name.
                try takeNewAuthor()
            }
            notify("\(table.name) counts as a new table and not as \(former.name) renamed, judging by its rows")
            try LateRename.allow(for: Entry.wholeRow, of: table, by: author, in: self)
        }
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
            // A table that the operator has unshared also looks new after a rebuild in several transactions.
            if tables.contains(where: { $0.isUnshared && $0.name.folded == name.folded }) { continue }
            let rows = try overlap(of: table, withTable: name)
            guard rows.kept > 0, rows.isNearlyComplete, let other = try TableDefinition(name, connection) else {
                continue
            }
            found.append(other)
        }
        return found.count == 1 ? found[0] : nil
    }

    /// How many of a shared table's rows another table has, judging by their keys and values.
    struct Overlap {
        var kept: Int = 0
        var missing: Int = 0
        /// A row that triggers have noted may have changed in any way, so it never counts as missing.
        var keptDespiteNotes: Int = 0

        /// A rebuild may leave out the few rows that a new constraint refuses; with more missing, the operator decides.
        var isNearlyComplete: Bool { missing <= max(1, kept / 10) }
    }

    @_optimize(none)
    func overlap(of table: Table, withTable name: String) throws(TablesError) -> Overlap {
        guard let other = try TableDefinition(name, connection), other.key.count == table.key.count,
            try other.readError(connection) == nil
        else { return Overlap() }
        // Later writes to the rows do not matter: the result is that of having looked a moment earlier.
        let basis = try basisOfOverlap(of: table, with: other)
        if let known = transaction.overlaps[basis] { return known }
        guard transaction.usesScans, try isLong(table) else { return try overlap(of: table, with: other) }
        throw interruption { [self] next throws(TablesError) in
            end()
            try begin("BEGIN", Transaction())
            guard try basisOfOverlap(of: table, with: other) == basis else { return }
            if try journal?.matches(connection) == false { journal?.clear() }
            next.overlaps[basis] = try overlap(of: table, with: other)
        }
    }

    private func basisOfOverlap(of table: Table, with other: TableDefinition) throws(TablesError) -> [SQLValue] {
        let query = "SELECT rootpage, sql FROM sqlite_schema WHERE type = 'table' AND name = ?"
        let found = try connection.all(query, [SQLValue(other.name)]).flatMap { $0 }
        return [table.sqlID, try connection.setting("revision")] + found
    }

    private func overlap(of table: Table, with other: TableDefinition) throws(TablesError) -> Overlap {
        let columns = table.presentColumns
        let common = columns.count { other.index(of: table.columns[$0].names.current) != nil }
        let (layout, noted) = (TableLayout(other), try notedKeys(of: table))
        var overlap = Overlap()
        try forEachRow(of: table) { row throws(TablesError) in
            guard let key = row.shownKey else { return }
            let isNoted = noted.contains(EncodedKey(key))
            guard let values = try connection.row(matching: key, layout) else {
                return overlap.missing += isNoted ? 0 : 1
            }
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
            if isNoted {
                overlap.keptDespiteNotes += isKept ? 1 : 0
            } else if isKept {
                overlap.kept += 1
            } else {
                overlap.missing += 1
            }
        }
        return overlap
    }

    /// Returns the keys of the rows that may have changed since they were last collected.
    func notedKeys(of table: Table) throws(TablesError) -> Set<EncodedKey> {
        var keys: Set<EncodedKey> = []
        try connection.rows("SELECT * FROM mesh_notes WHERE abs(t) = ?", [table.sqlID]) { note in
            keys.insert(EncodedKey(Array(note.row.dropFirst(4).prefix(table.key.count))))
        }
        return keys
    }
}
