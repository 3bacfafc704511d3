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
        // The context of a snapshot or first share says nothing about what the writer of a row had seen.
        var isUnexplained: Bool = false
        if row.shownKey == nil || isRenumbered, let claim = row.claim, try row.id.hasOrigin {
            isUnexplained =
                (transaction.hasSnapshot || claim.rank < .write) && !transaction.earlierProgress.includes(claim.version)
            if let number = id.integer, number > 0, try number <= highestFreedID(of: row.table) {
                if try !context.covers(compactedBatches()) || isUnexplained { return true }
            }
        }
        guard isRenumbered || isUnexplained || !context.covers(transaction.earlierProgress) else { return false }
        return try rows(firstNumbered: id, of: row.table).contains { other in
            guard other.id != row.id, !other.state.isAlive, !other.wasDuplicate, !other.isSequenceMark else {
                return false
            }
            return other.state[Entry.wholeRow].contains { deletion in
                guard deletion.kind == .deletion else { return false }
                let wasKnown: Bool = other.shownKey != nil || transaction.earlierProgress.includes(deletion.version)
                return isRenumbered || !context.includes(deletion.version) || isUnexplained && wasKnown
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
