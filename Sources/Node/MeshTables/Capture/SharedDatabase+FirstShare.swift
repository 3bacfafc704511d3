import MeshCore

/// Capturing the rows from before the sharing without holding the write lock for long.
///
/// The transaction that installs the triggers only leaves a note for the whole table. Its capture goes to the
/// ``Journal`` like any other, and from there into the file in slices. The note stays until the last of them, so a
/// file that has lost its journal, or a backup, starts again.
extension SharedDatabase {
    /// In the journal: the IDs of the tables that it has captured in this way, as a JSON array.
    private static let tablesSetting: String = "first share"
    /// In the journal: the rows that their tables must show differently, followed by the ID of the table.
    private static let behindPrefix: String = "behind "
    /// In the file: the mark of a journal, and the rowid up to which the file has its rows of those tables.
    private static let markSetting: String = "moved from"
    private static let rowidSetting: String = "moved up to"

    /// Leaves a note for each table instead of capturing it, or returns false if there is more to these migrations.
    func postponeFirstShare(_ migrations: [Int64: ChangeCollector.Migration]) throws(TablesError) -> Bool {
        guard worksInSlices, journal != nil, transaction.changedRows.isEmpty else { return false }
        let new = tables.filter { migrations[$0.id] != nil }
        for table in new {
            guard migrations[table.id]?.isFirstShare == true, migrations[table.id]?.former == nil,
                try !hasStoredRows(table)
            else { return false }
        }
        for table in new {
            try addNote(.firstShare, [.null], of: table)
            transaction.touchedTables.remove(table.id)
        }
        return true
    }

    /// Whether such a note has yet to be captured; it is the first, because its transaction has collected all others.
    var hasPostponedFirstShare: Bool {
        get throws(TablesError) {
            let query = "SELECT event FROM mesh_notes WHERE n > ? LIMIT 1"
            let event = try connection.value(query, [.integer(journal?.lastNote ?? 0)])
            return event == .integer(CaptureTriggers.Event.firstShare.rawValue)
        }
    }

    /// Prepares the capture of the tables that have such a note.
    func beginFirstShare(of new: [Table], in collector: ChangeCollector) throws(TablesError) {
        for table in new {
            if transaction.isDeferred {
                if try hasStoredRows(table) || table.layout == nil { transaction.needsLock = true }
            } else {
                try connection.run("DELETE FROM mesh_rows WHERE t = ?", [table.sqlID])
                try forgetMovedRows()
                table.wasCaptured = table.layout != nil
            }
            let hadAutomaticIDs = collector.migrations[table.id]?.hadAutomaticIDs == true
            collector.migrations[table.id] =
                table.layout == nil
                ? nil : .init(isFirstShare: true, wasUnshared: true, hadAutomaticIDs: hadAutomaticIDs)
        }
        if transaction.isDeferred, !new.isEmpty { try set(Self.tablesSetting, to: SQLValue("\(new.map { $0.id })")) }
    }

    /// Leaves to the last slice the rows that the capture has found outdated, such as copies of renumbered ones.
    func listRowsToShow() throws(TablesError) {
        var rows = transaction.takeChangedRows { _ in true }
        for row in rows { try save(row) }
        for table in tables where table.isBehind {
            guard let layout = table.writableLayout else { continue }
            let writer = TableWriter(self, table, layout)
            try forEachRow(of: table) { row throws(TablesError) in if try !writer.isCurrent(row) { rows.append(row) } }
            table.isBehind = false
        }
        for row in rows { try set("\(Self.behindPrefix)\(row.table.id) \([row.id.value].digest)", to: row.id.value) }
    }

    /// Copies the next rows of a first share from the journal to the file, and returns whether there were any.
    func moveSlice(of journal: Journal, rowCount: Int) throws(TablesError) -> Bool {
        let query = """
            SELECT t, k, alias, deleted, state, rowid FROM mesh_rows
            WHERE rowid > ? AND +t IN (SELECT value FROM json_each(?)) ORDER BY rowid LIMIT ?
            """
        let (ids, start) = try movedRows(of: journal)
        var (last, weight) = (start, 0)
        try journal.connection.rows(query, [.integer(start), ids, SQLValue(rowCount)]) { found throws(TablesError) in
            guard weight < rowCount else { return }
            let row = Array(found.row.dropLast())
            try connection.run(Bookkeeping.saveRow, row)
            (last, weight) = (found.integer(5), weight + Pace.weight(ofRowWith: row[4].bytes.count))
        }
        guard last > start else { return false }
        try connection.set(Self.markSetting, to: SQLValue(unsigned: try journal.mark))
        try connection.set(Self.rowidSetting, to: .integer(last))
        return true
    }

    /// Copies the long batches of the journal to the file in parts, ahead of the transaction that logs them there.
    func moveLongBatches() throws(TablesError) {
        guard let journal = journal, try hasDeferredFirstShare, try journal.matches(connection) else { return }
        let query = "SELECT batch FROM mesh_log WHERE length(batch) > ?"
        for found in try journal.connection.all(query, [SQLValue(pace.partSize)]) {
            let batch = try Batch(stored: found[0].bytes)
            journal.movedBatches[batch.version] = try storeParts(of: batch.bytes)
        }
    }

    /// Whether the journal has a first share, as of the last transaction.
    var hasDeferredFirstShare: Bool {
        get throws(TablesError) { try overlay?.setting(Self.tablesSetting) ?? .null != .null }
    }

    /// Copies all rows of the journal that the file does not have yet.
    func moveRemainingRows(of journal: Journal) throws(TablesError) {
        let (ids, last) = try movedRows(of: journal)
        let query = """
            SELECT t, k, alias, deleted, state FROM mesh_rows WHERE rowid > ?1 UNION ALL
            SELECT t, k, alias, deleted, state FROM mesh_rows WHERE +rowid <= ?1
                AND t IN (SELECT value FROM json_each(?3) EXCEPT SELECT value FROM json_each(?2))
            """
        let all = SQLValue("\(last == 0 ? [] : tables.map { $0.id })")
        try journal.connection.rows(query, [.integer(last), ids, all]) { row throws(TablesError) in
            transaction.touchedTables.insert(row.integer(0))
            try connection.run(Bookkeeping.saveRow, row.row)
        }
        guard ids != .null else { return }
        try forgetMovedRows()
        for table in tables {
            let listed = try journal.connection.settings(startingWith: "\(Self.behindPrefix)\(table.id) ")
            if !listed.isEmpty { table.markBehind(listed.map { EncodedKey($0[1]) }) }
        }
    }

    /// A later capture may have changed any row of the journal, and has changed its mark.
    private func movedRows(of journal: Journal) throws(TablesError) -> (tables: SQLValue, lastRowid: Int64) {
        let isCurrent = try connection.setting(Self.markSetting) == SQLValue(unsigned: journal.mark)
        let last = isCurrent ? try connection.setting(Self.rowidSetting).integer ?? 0 : 0
        return (try journal.connection.setting(Self.tablesSetting), last)
    }

    private func forgetMovedRows() throws(TablesError) {
        for name in [Self.markSetting, Self.rowidSetting] { try connection.remove(name) }
    }
}
