import MeshCore

/// Turns the notes that triggers have left, and the differences that a migration has made, into a local batch.
///
/// Each note is consumed once: the transaction that captures it deletes it, or records its number in the journal. Local
/// changes are captured before any remote one is merged, so that a merge never overwrites a write that it has not seen.
final class Capture: DatabasePart {
    /// By table ID: what interim triggers have noted.
    private var interimRows: [Int64: TouchedRows] = [:]

    override func resetForTransaction() { interimRows = [:] }

    /// Creates a batch of everything that any application has written to this database since the last batch.
    ///
    /// - Parameter migrations: The tables that may have changed without notes, by ID.
    func collectLocalChanges(after migrations: [Int64: Migration] = [:]) throws(TablesError) {
        invariant(migrations.isEmpty || !transaction.isDeferred, "a migration is captured with the write lock")
        if migrations.isEmpty, try !file.hasNotes() { return }
        let collector = ChangeCollector(parts)
        collector.migrations = migrations
        try beginFirstShare(of: try takeNotes(into: collector), in: collector)
        if try collector.redirectInsertions() { _ = try takeNotes(into: collector) }
        guard !transaction.needsLock else { return }
        // Only the tables that may have changed without notes are compared.
        let migrations = collector.migrations.filter { !$0.value.isExtension }
        for table in catalog.tables where migrations[table.id] != nil {
            let touched = collector.rows(of: table)
            if migrations[table.id]?.isFirstShare == true, touched.touches.isEmpty, try !store.hasStoredRows(table) {
                touched.includesAll = true
                continue
            }
            try collector.followConvertedKeys(of: table)
            let migration = migrations[table.id] ?? Migration()
            let hasNewKeys = migration.isFirstShare || migration.convertedColumns.contains(where: table.key.contains)
            let scan = hasNewKeys ? nil : try scanner.scan(of: table, after: migration)
            collector.migrations[table.id]?.scan = scan
            for key in try differingKeys(of: table, includesAll: migration.hasOtherColumns, scan) { touched.add(key) }
            if let rows = interimRows.removeValue(forKey: table.id), !hasNewKeys {
                touched.add(interim: rows)
            }
            if let scan, table.layout?.needsCount == true {
                // `OR REPLACE` may have deleted rows that the scan had passed.
                table.layout?.holders = scan.holders
                try file.set("rows \(table.id)", to: .integer(scan.rowCount))
            }
            // A note from after the restore shows that the table lost its triggers only then.
            let version = try restores.takeUnnotedVersion(of: table)
            if !migration.isFirstShare, !touched.touches.contains(where: { $0.isNoted && !$0.isInherited }) {
                collector.migrations[table.id]?.unnotedVersion = version
            }
        }
        try collector.collect()
        let replaced = ChangeCollector(parts)
        for table in catalog.tables {
            let (touched, isMigrated) = (collector.rows(of: table), migrations[table.id] != nil)
            if !touched.touches.isEmpty {
                transaction.touchedTables.insert(table.id)
                announceUnsharedParents(of: table)
            }
            guard table.layout?.needsCount == true, isMigrated || touched.mayHaveReplaced else { continue }
            let count = try store.rowCount(of: table)
            let wasCompared = isMigrated && collector.migrations[table.id]?.scan == nil
            if !wasCompared, case let expected = try store.expectedRowCount(of: table), count != expected {
                for key in try replacedKeys(of: table, count: expected - count) { replaced.rows(of: table).add(key) }
                // Unless the file records a change that has no note, restoring it would look like a deletion.
                if count > expected { transaction.needsLock = transaction.isDeferred }
            }
            store.setMeasuredRowCount(count, of: table)
            table.layout?.holders?.forgetRivals(rowCount: count)
        }
        try replaced.collect()
        try store.saveRowCounts()
        try batchLog.publish()
    }

    /// Tells peers that the references in a table have no origins because their parents are unshared here.
    private func announceUnsharedParents(of table: Table) {
        for parent in catalog.tables where parent.isUnshared && catalog.sharedTable(named: parent.name) == nil {
            let names = (table.name.folded, parent.name.folded)
            if catalog.foreignKeys.contains(where: { ($0.child, $0.parent) == names }) { batchLog.announce(parent) }
        }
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
            let (number, id, time) = (note.integer(0), note.integer(1), note[3])
            last = (number, time)
            if current?.id != id {
                current = catalog.table(id < 0 ? 0 &- id : id).map {
                    guard id < 0 else { return (id, collector.rows(of: $0), $0.key.count) }
                    let rows = interimRows[$0.id] ?? TouchedRows()
                    interimRows[$0.id] = rows
                    return (id, rows, $0.key.count)
                }
            }
            guard let current, let event = CaptureTriggers.Event(rawValue: note.integer(2)),
                note.columnCount >= 4 + current.keyCount
            else { return }
            if event == .firstShare { return new += catalog.tables.filter { $0.id == id } }
            let milliseconds = Self.unixMilliseconds(time)
            lead = max(lead, milliseconds - now)
            // A note from the future was written before the clock was corrected, and so before the restore.
            let isInherited = inheritedUntil.map { milliseconds <= $0 || milliseconds > now + 1 } ?? false
            let key = (0..<current.keyCount).map { note[4 + $0] }
            let tag = UInt64(truncatingIfNeeded: milliseconds) << 12 | UInt64(number & 0xfff)
            if event == .automaticID {
                let id = note.columnCount > 5 ? note[5] : .null
                return current.rows.beginInsertion(origin: key[0].unsigned, id: id, tag: tag)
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
    /// - Complexity: O(rows), or those that a scan has chosen.
    func differingKeys(of table: Table, includesAll: Bool = false, _ scan: TableScan? = nil) throws(TablesError)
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
        if let scan {
            for row in try store.rows(scan.unsettled, of: table) { try compare(row) }
            try file.expectRows(scan.unstoredKeys.count)
            for id in scan.unstoredKeys.sorted() {
                keys.append(try id.parts(count: table.key.count).key)
            }
            return keys
        }
        try store.forEachRow(of: table, compare)
        guard try found != store.rowCount(of: table) else { return keys }
        try connection.rows(layout.select(layout.definition.keyNames)) { row throws(TablesError) in
            let key = row.row
            try file.expectRows(keys.count)
            if found > 0, try store.shownRow(key, of: table) != nil { return }
            if !key.contains(.null) { keys.append(key) }
        }
        return keys
    }

    /// Returns the keys of the rows that have changed without a note, given how many are missing.
    private func replacedKeys(of table: Table, count: Int64) throws(TablesError) -> [[SQLValue]] {
        guard let layout = table.layout else { return [] }
        var keys: [[SQLValue]] = try missingRivals(of: table, layout)
        if count > 0, keys.count != count {
            let holders = UniqueValueHolders(layout)
            try store.forEachRow(of: table) { holders.add($0, layout) }
            layout.holders = holders
            keys = try missingRivals(of: table, layout)
        }
        return keys.count == count ? keys : try differingKeys(of: table)
    }

    /// Returns the keys of the rivals that have left the table, and makes the others the holders of their values.
    private func missingRivals(of table: Table, _ layout: TableLayout) throws(TablesError) -> [[SQLValue]] {
        guard let holders = layout.holders else { return [] }
        var keys: [[SQLValue]] = []
        for rival in holders.rivals.sorted() {
            let key = try rival.parts(count: layout.key.count).key
            guard let row = try store.shownRow(key, of: table) else { continue }
            if try connection.row(key, layout) == nil { keys.append(key) } else { holders.add(row, layout) }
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

    /// Leaves a note for each new table instead of capturing it, or returns false unless all tables are simply new.
    func postponeFirstShare(_ migrations: [Int64: Migration]) throws(TablesError) -> Bool {
        guard file.worksInSlices, file.journal != nil, store.changedRows.isEmpty else { return false }
        let new = catalog.tables.filter { migrations[$0.id] != nil }
        for table in new {
            guard migrations[table.id]?.isFirstShare == true, migrations[table.id]?.former == nil,
                try !store.hasStoredRows(table)
            else { return false }
        }
        for table in new {
            try file.addNote(.firstShare, [.null], of: table)
            transaction.touchedTables.remove(table.id)
        }
        return true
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
            let hadAutomaticIDs = collector.migrations[table.id]?.hadAutomaticIDs == true
            collector.migrations[table.id] =
                table.layout == nil
                ? nil : .init(isFirstShare: true, wasUnshared: true, hadAutomaticIDs: hadAutomaticIDs)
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
