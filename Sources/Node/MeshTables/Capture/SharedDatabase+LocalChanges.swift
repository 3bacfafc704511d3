import MeshCore

/// Turning local changes into batches.
extension SharedDatabase {
    /// Whether triggers have noted rows that were not collected yet.
    func hasNotes() throws(TablesError) -> Bool {
        try connection.hasRows("SELECT 1 FROM mesh_notes WHERE n > ? LIMIT 1", [.integer(journal?.lastNote ?? 0)])
    }

    /// Adds a note, as a trigger would.
    func addNote(_ event: CaptureTriggers.Event, _ values: [SQLValue], of table: Table) throws(TablesError) {
        let columns = values.indices.map { "k\($0)" }.joined(separator: ", ")
        let parameters = placeholders(values.count + 2)
        try connection.run(
            "INSERT INTO mesh_notes (time, t, event, \(columns)) VALUES (julianday(), \(parameters))",
            [table.sqlID, .integer(event.rawValue)] + values)
    }

    /// Creates a batch of everything that any application has written to this database since the last batch.
    ///
    /// - Parameter migrations: The tables that may have changed without notes, by ID.
    func collectLocalChanges(after migrations: [Int64: ChangeCollector.Migration] = [:]) throws(TablesError) {
        if migrations.isEmpty, try !hasNotes() { return }
        let collector = ChangeCollector(self)
        collector.migrations = migrations
        try beginFirstShare(of: try takeNotes(into: collector), in: collector)
        if try collector.redirectInsertions() { _ = try takeNotes(into: collector) }
        guard !transaction.needsLock else { return }
        // Only the tables that may have changed without notes are compared.
        let migrations = collector.migrations.filter { !$0.value.isExtension }
        for table in tables where migrations[table.id] != nil {
            let touched = collector.rows(of: table)
            if migrations[table.id]?.isFirstShare == true, touched.touches.isEmpty, try !hasStoredRows(table) {
                touched.includesAll = true
                continue
            }
            try collector.followConvertedKeys(of: table)
            let migration = migrations[table.id] ?? ChangeCollector.Migration()
            let hasNewKeys = migration.isFirstShare || migration.convertedColumns.contains(where: table.key.contains)
            let scan = hasNewKeys ? nil : try scan(of: table, after: migration)
            collector.migrations[table.id]?.scan = scan
            for key in try differingKeys(of: table, includesAll: migration.hasOtherColumns, scan) { touched.add(key) }
            if let rows = transaction.interimRows.removeValue(forKey: table.id), !hasNewKeys {
                touched.add(interim: rows)
            }
            if let scan, table.layout?.needsCount == true {
                // `OR REPLACE` may have deleted rows that the scan had passed.
                table.layout?.holders = scan.holders
                try set("rows \(table.id)", to: .integer(scan.rowCount))
            }
            // A note from after the restore shows that the table lost its triggers only then.
            let version = try takeUnnotedVersion(of: table)
            if !migration.isFirstShare, !touched.touches.contains(where: { $0.isNoted && !$0.isInherited }) {
                collector.migrations[table.id]?.unnotedVersion = version
            }
        }
        try collector.collect()
        let replaced = ChangeCollector(self)
        for table in tables {
            let (touched, isMigrated) = (collector.rows(of: table), migrations[table.id] != nil)
            if !touched.touches.isEmpty { transaction.touchedTables.insert(table.id) }
            guard table.layout?.needsCount == true, isMigrated || touched.mayHaveReplaced else { continue }
            let count = try rowCount(of: table)
            let wasCompared = isMigrated && collector.migrations[table.id]?.scan == nil
            if !wasCompared, case let expected = try expectedRowCount(of: table), count != expected {
                for key in try replacedKeys(of: table, count: expected - count) { replaced.rows(of: table).add(key) }
                // Unless the file records a change that has no note, restoring it would look like a deletion.
                if count > expected { transaction.needsLock = transaction.isDeferred }
            }
            transaction.measuredCounts[table.id] = count
            table.layout?.holders?.forgetRivals(rowCount: count)
        }
        try replaced.collect()
        try saveRowCounts()
        try publish()
    }

    /// - Returns: The tables whose first share was postponed.
    private func takeNotes(into collector: ChangeCollector) throws(TablesError) -> [Table] {
        var new: [Table] = []
        var lead: Int64 = 0
        var last: (number: Int64, time: SQLValue)?
        var current: (id: Int64, rows: TouchedRows, keyCount: Int)?
        var newKeys: [(rows: TouchedRows, key: [SQLValue], isInherited: Bool)] = []
        let (inheritedUntil, now) = (transaction.inheritance?.until, Self.systemTime().nanoseconds / 1_000_000)
        try connection.rows("SELECT * FROM mesh_notes WHERE n > ?", [.integer(journal?.lastNote ?? 0)]) { note in
            let (number, id, time) = (note.integer(0), note.integer(1), note[3])
            last = (number, time)
            if current?.id != id {
                current = table(id < 0 ? 0 &- id : id).map {
                    guard id < 0 else { return (id, collector.rows(of: $0), $0.key.count) }
                    let rows = transaction.interimRows[$0.id] ?? TouchedRows()
                    transaction.interimRows[$0.id] = rows
                    return (id, rows, $0.key.count)
                }
            }
            guard let current, let event = CaptureTriggers.Event(rawValue: note.integer(2)),
                note.columnCount >= 4 + current.keyCount
            else { return }
            if event == .firstShare { return new += tables.filter { $0.id == id } }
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
        if lead > Self.clockTolerance.nanoseconds / 1_000_000 {
            notify(
                "writes were made by a clock that is \(lead / 1_000) s ahead of the present one, and count as made now")
        }
        transaction.lastNoteTime = Self.unixMilliseconds(last.time)
        if transaction.isDeferred {
            try journal?.record(note: last.number, time: last.time)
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
            for row in try rows(scan.unsettled, of: table) { try compare(row) }
            try expectRows(scan.unstoredKeys.count)
            for id in scan.unstoredKeys.sorted(by: { $0.value.precedes($1.value) }) {
                keys.append(try id.parts(count: table.key.count).key)
            }
            return keys
        }
        try forEachRow(of: table, compare)
        guard try found != rowCount(of: table) else { return keys }
        try connection.rows(layout.select(layout.definition.keyNames)) { row throws(TablesError) in
            let key = row.row
            try expectRows(keys.count)
            if found > 0, try shownRow(key, of: table) != nil { return }
            if !key.contains(.null) { keys.append(key) }
        }
        return keys
    }

    // MARK: - Counting rows

    func rowCount(of table: Table) throws(TablesError) -> Int64 {
        // An index may need a collation that this connection lacks.
        try connection.integer(
            "SELECT count(*) FROM main.\(quoted(table.name))\(table.obstacle == nil ? "" : " NOT INDEXED")")
    }

    private func expectedRowCount(of table: Table) throws(TablesError) -> Int64 {
        (try setting("rows \(table.id)").integer ?? 0) + transaction.countChanges[table.id, default: 0]
    }

    /// Stores how many rows the tables have in which `OR REPLACE` can delete rows unnoticed.
    func saveRowCounts() throws(TablesError) {
        for table in tables where table.layout?.needsCount == true {
            let measured = transaction.measuredCounts[table.id]
            guard measured != nil || transaction.countChanges[table.id] != nil else { continue }
            let expected = try expectedRowCount(of: table)
            try set("rows \(table.id)", to: .integer(measured ?? expected))
        }
        (transaction.measuredCounts, transaction.countChanges) = ([:], [:])
    }

    // MARK: - The next batch

    /// Joins entries into a row and adds them to the next batch; the caller saves the row.
    func write(_ entries: [Entry], to row: Row, predecessor: EncodedKey? = nil) throws(TablesError) {
        _ = version()
        transaction.draft.add(entries, to: row, predecessor: predecessor)
        try join(entries, into: row)
    }

    /// Logs the writes since the last batch as a new one.
    func publish() throws(TablesError) {
        defer { (transaction.draft, transaction.version) = (ChangeWriter(), nil) }
        guard !transaction.draft.isEmpty else { return }
        let progress = transaction.progress
        try log(Batch(version(), previous: progress[author], seen: progress.without(author), transaction.draft))
    }
}
