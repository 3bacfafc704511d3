import MeshCore

/// Remembering which row an id has named in this database.
extension SharedDatabase {
    private func reservationName(of id: SQLValue, _ table: Table) -> String {
        "id \(table.id) \(id.referencedID ?? id)"
    }

    /// Records that the table has shown a renumbered row under an id.
    func reserve(_ id: SQLValue, for row: Row) throws(TablesError) {
        guard let entry = row.state.winner(.number, Entry.wholeRow) else { return }
        var writer = WireWriter()
        row.id.value.encode(into: &writer)
        entry.version.encode(into: &writer)
        try connection.set(reservationName(of: id, row.table), to: .blob(Bytes(writer.take())))
    }

    /// Returns the renumbered row that the table has shown under an id, and the version of its new id at that time.
    func reservation(of id: SQLValue, _ table: Table) throws(TablesError) -> (
        holder: EncodedKey, version: WriteVersion
    )? {
        guard try hasNumbers, case .blob(let bytes) = try connection.setting(reservationName(of: id, table)) else {
            return nil
        }
        var reader = WireReader(bytes)
        return try decoded { () throws(WireError) in
            (EncodedKey(try SQLValue(from: &reader)), try WriteVersion(from: &reader))
        }
    }

    /// Records the highest id among the freed rows of a table, of which nothing else remains.
    func reserveFreedID(_ id: Int64, of table: Table) throws(TablesError) {
        if try id > highestFreedID(of: table) { try connection.set("freed id \(table.id)", to: .integer(id)) }
    }

    private func highestFreedID(of table: Table) throws(TablesError) -> Int64 {
        try connection.setting("freed id \(table.id)").integer ?? 0
    }

    /// Keeps `AUTOINCREMENT` from choosing the ids of these rows, which SQLite only knows of if it inserts them.
    func advanceSequence(of table: Table, past rows: [Row]) throws(TablesError) {
        var highest: Int64 = 0
        for row in rows where !row.state.isAlive || row.state.has(.number, Entry.wholeRow) {
            guard try row.id.hasOrigin else { continue }
            highest = max(highest, try key(of: row)[0].referencedID?.integer ?? 0)
        }
        let name = SQLValue(table.name)
        guard try highest > connection.integer("SELECT seq FROM sqlite_sequence WHERE name = ?", [name]) else { return }
        try connection.run("DELETE FROM sqlite_sequence WHERE name = ?", [name])
        try connection.run("INSERT INTO sqlite_sequence VALUES (?, ?)", [name, .integer(highest)])
    }

    /// Whether an id that a row claims has named another row here.
    ///
    /// It does not count if SQLite has reused the id of a deleted row, as it also does without sharing.
    func hasNamedAnotherRow(_ id: SQLValue, _ row: Row, _ layout: TableLayout) throws(TablesError) -> Bool {
        if let (holder, version) = try reservation(of: id, row.table) {
            let mayBeReuse = !layout.usesSequence && row.remoteContext?.includes(version) != false
            if holder != row.id, mayBeReuse ? try self.row(holder, of: row.table).state.isAlive : true { return true }
        }
        // Only with `AUTOINCREMENT` can an application expect that the id of a deleted row stays unused.
        guard layout.usesSequence, let context = row.remoteContext else { return false }
        let isRenumbered = row.state.has(.number, Entry.wholeRow)
        // The context of a snapshot does not say what a new database had seen when it wrote the row.
        var isStranger: Bool = false
        if row.shownKey == nil, let author = row.claim?.version.author, try row.id.hasOrigin {
            isStranger = transaction.hasSnapshot && transaction.earlierProgress[author] == .zero
            if let number = id.integer, number > 0, try number <= highestFreedID(of: row.table) {
                if try !context.covers(compactedBatches()) || isStranger { return true }
            }
        }
        // A database without batches has shown no row.
        isStranger = isStranger && !transaction.earlierProgress.stamps.isEmpty
        guard isRenumbered || isStranger || !context.covers(transaction.earlierProgress) else { return false }
        return try rows(firstNumbered: id, of: row.table).contains { other in
            let deletions: [Entry] = other.state[Entry.wholeRow].filter { $0.kind == .deletion }
            guard other.id != row.id, !other.state.isAlive, !other.wasDuplicate else { return false }
            return deletions.contains { deletion in
                isRenumbered || !context.includes(deletion.version)
                    || isStranger && transaction.earlierProgress.includes(deletion.version)
            }
        }
    }

    /// Undoes the renumberings that would move a row of the table to a lower id.
    func keepHigherIDs(of rows: [Row]) throws(TablesError) {
        for row in rows where row.state.isAlive && row.state.has(.number, Entry.wholeRow) {
            guard let shown = row.shownKey?[0].referencedID?.integer,
                let new = try key(of: row)[0].referencedID?.integer,
                new < shown, shown < 1 << 62
            else { continue }
            try renumber(row, to: .integer(shown))
        }
    }
}
