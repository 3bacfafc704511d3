import MeshCore

/// Turns the notes that triggers have left, and the differences that a migration has made, into a local batch.
///
/// Each note is consumed once: the transaction that captures it deletes it, or records its number in the journal. Local
/// changes are captured before any remote one is merged, so that a merge never overwrites a write that it has not seen.
final class Capture: DatabasePart, UsesClock, UsesBatchLog, UsesCatalog, UsesStore, UsesRestores {

    /// Creates a batch of everything that any application has written to this database since the last batch.
    ///
    /// - Parameter migrations: The tables that may have changed without notes, by ID.
    func collectLocalChanges(after migrations: [Int64: Migration] = [:]) throws(TablesError) {
        invariant(migrations.isEmpty || !transaction.isDeferred, "a migration is captured with the write lock")
        if migrations.isEmpty, try !file.hasNotes() { return }
        let collector = ChangeCollector(for: self)
        collector.migrations = migrations
        try beginFirstShare(of: try takeNotes(into: collector), in: collector)
        guard !transaction.needsLock else { return }
        // Only the tables that may have changed without notes are compared.
        let migrations = collector.migrations.filter { !$0.value.isExtension }
        for table in catalog.tables where migrations[table.id] != nil {
            let touched = collector.rows(of: table)
            if migrations[table.id]?.isFirstShare == true, touched.touches.isEmpty, try !store.hasStoredRows(table) {
                touched.includesAll = true
                continue
            }
            let migration = migrations[table.id] ?? Migration()
            for key in try differingKeys(of: table, includesAll: !migration.newColumns.isEmpty) { touched.add(key) }
            // A note from after the restore shows that the table lost its triggers only then.
            let version = try restores.takeUnnotedVersion(of: table)
            if !migration.isFirstShare, !touched.touches.contains(where: { $0.isNoted && !$0.isInherited }) {
                collector.migrations[table.id]?.unnotedVersion = version
            }
        }
        try collector.collect()
        for (id, rows) in collector.touched where !rows.touches.isEmpty { transaction.touchedTables.insert(id) }
        try batchLog.publish()
    }

    /// Reads the new notes into a collector, and returns the tables whose first share was postponed.
    private func takeNotes(into collector: ChangeCollector) throws(TablesError) -> [Table] {
        var new: [Table] = []
        var lead: Int64 = 0
        var last: (number: Int64, time: SQLValue)?
        var current: (id: Int64, rows: TouchedRows, keyCount: Int)?
        var newKeys: [(rows: TouchedRows, key: [SQLValue], isInherited: Bool)] = []
        let (inheritedUntil, now) = (clock.inheritance?.until, SharedDatabase.systemTime().nanoseconds / 1_000_000)
        try connection.rows("SELECT * FROM mesh_notes WHERE n > ?", [.integer(file.journal?.lastNote ?? 0)]) { note in
            // Format 4 has some notes under the negative ID of their table.
            let (number, id, time) = (note.integer(0), Int64(clamping: note.integer(1).magnitude), note[3])
            last = (number, time)
            if current?.id != id { current = catalog.table(id).map { (id, collector.rows(of: $0), $0.key.count) } }
            guard let current, let event = CaptureTriggers.Event(rawValue: note.integer(2)),
                event != .automaticID, note.columnCount >= 4 + current.keyCount
            else { return }
            if event == .firstShare { return new += catalog.tables.filter { $0.id == id } }
            let milliseconds = Self.unixMilliseconds(time)
            lead = max(lead, milliseconds - now)
            // A note from the future was written before the clock was corrected, and so before the restore.
            let isInherited = inheritedUntil.map { milliseconds <= $0 || milliseconds > now + 1 } ?? false
            let key = (0..<current.keyCount).map { note[4 + $0] }
            let tag = UInt64(truncatingIfNeeded: milliseconds) << 12 | UInt64(number & 0xfff)
            if event == .insertion || event == .newKey, key.contains(where: \.isNumber), let table = catalog.table(id) {
                newKeys += table.keys(equalTo: key).map { (current.rows, $0, isInherited) }
            }
            if event == .newKey { return newKeys.append((current.rows, key, isInherited)) }
            if event == .restoration {
                guard note.columnCount >= 6 + key.count else { return }
                let (column, value) = (note.integer(4 + key.count), note.integer(5 + key.count))
                return current.rows.restoreCounter(Int(column), to: value, of: key)
            }
            if event == .counter {
                guard !isInherited, inheritedUntil != nil, note.columnCount >= 6 + key.count else {
                    return
                }
                return current.rows.addCounter(Int(note.integer(4 + key.count)), note[5 + key.count], of: key)
            }
            current.rows.add(event, key, tag: tag, isInherited: isInherited)
            if event == .deletion, note.columnCount > 4 + key.count, note[4 + key.count] == 1 {
                current.rows.endCounters(of: key)
            }
        }
        // An update that has succeeded has its own note, which says more.
        for (rows, key, isInherited) in newKeys where rows[key] == nil {
            rows.add(.newKey, key, tag: 0, isInherited: isInherited)
        }
        guard let last else { return [] }
        if lead > AuthorClock.clockTolerance.nanoseconds / 1_000_000 {
            notify(
                "writes were made by a clock that is \(lead / 1_000) s ahead of the present one, and count as made now")
        }
        transaction.lastNoteTime = Self.unixMilliseconds(last.time)
        if transaction.isDeferred {
            try file.journal?.record(note: last.number, time: last.time)
        } else {
            try connection.run("DELETE FROM mesh_notes")
        }
        return new
    }

    private static func unixMilliseconds(_ julianDay: SQLValue) -> Int64 {
        guard case .real(let day) = julianDay else { return 0 }
        return Int64(exactly: ((day - 2_440_587.5) * 86_400_000).rounded()) ?? 0
    }

    /// Compares a whole table with what was last shared, and returns the keys of the rows that differ.
    ///
    /// - Complexity: O(rows)
    func differingKeys(of table: Table, includesAll: Bool = false) throws(TablesError)
        -> [[SQLValue]]
    {
        guard let layout = table.layout else { return [] }
        var keys: [[SQLValue]] = []
        var found: Int64 = 0
        func compare(_ row: Row) throws(TablesError) {
            guard let key = row.shownKey else { return }
            guard let values = try connection.row(key, layout) else { return keys.append(key) }
            found += 1
            if includesAll || layout.cells.contains(where: { row[shown: layout.fields[$0].id] ?? .null != values[$0] })
            {
                keys.append(key)
            }
        }
        try store.forEachRow(of: table, compare)
        guard try found != connection.integer("SELECT count(*) FROM \(layout.quotedName) NOT INDEXED") else {
            return keys
        }
        try connection.rows(layout.select(layout.definition.keyNames)) { row throws(TablesError) in
            let key = row.row
            try file.expectRows(keys.count)
            if found > 0, try store.shownRow(key, of: table) != nil { return }
            if !key.contains(.null) { keys.append(key) }
        }
        return keys
    }

}

/// Capturing the rows from before the sharing without holding the write lock for long.
///
/// The transaction that installs the triggers only leaves a note for the whole table. Its capture goes to the
/// ``Journal`` like any other, and from there into the file. The note stays until then, so a file that has lost its
/// journal, or a backup, starts again.
extension Capture {
    /// In the journal: the IDs of the tables that it has captured in this way, as a JSON array.
    private static let tablesSetting: String = "first share"

    /// Captures the local changes; if all migrations only share new tables, each of those just gets a note.
    func collectOrPostpone(after migrations: [Int64: Migration]) throws(TablesError) {
        let new: [Table] = catalog.tables.filter { migrations[$0.id] != nil }
        var postpones: Bool = file.pace.worksInSlices && file.journal != nil && !new.isEmpty
        for table in new where postpones {
            postpones = migrations[table.id]?.isFirstShare == true ? try !store.hasStoredRows(table) : false
        }
        guard postpones else { return try collectLocalChanges(after: migrations) }
        // Interim triggers may have noted rows of the new tables, which the first share includes anyway.
        for table in new { try connection.run("DELETE FROM mesh_notes WHERE t = ?", [table.sqlID]) }
        try collectLocalChanges()
        for table in new {
            try file.addNote(.firstShare, [.null], of: table)
            transaction.touchedTables.remove(table.id)
        }
    }

    /// Whether a table's first capture is pending; its note is the oldest, because sharing consumes all earlier ones.
    var hasPostponedFirstShare: Bool {
        get throws(TablesError) {
            let query = "SELECT event FROM mesh_notes WHERE n > ? LIMIT 1"
            let event = try connection.value(query, [.integer(file.journal?.lastNote ?? 0)])
            return event == .integer(CaptureTriggers.Event.firstShare.rawValue)
        }
    }

    /// Prepares the first capture of the tables for which it was postponed.
    private func beginFirstShare(of new: [Table], in collector: ChangeCollector) throws(TablesError) {
        for table in new {
            if transaction.isDeferred {
                if try store.hasStoredRows(table) || table.layout == nil { transaction.needsLock = true }
            } else {
                try connection.run("DELETE FROM mesh_rows WHERE t = ?", [table.sqlID])
                table.wasCaptured = table.layout != nil
            }
            collector.migrations[table.id] = table.layout == nil ? nil : Migration(isFirstShare: true)
        }
        if transaction.isDeferred, !new.isEmpty {
            try file.set(Self.tablesSetting, to: SQLValue("\(new.map { $0.id })"))
        }
    }

    /// Whether the journal has a first share, as of the last transaction.
    var hasDeferredFirstShare: Bool {
        get throws(TablesError) { try file.overlay?.setting(Self.tablesSetting) ?? .null != .null }
    }
}
