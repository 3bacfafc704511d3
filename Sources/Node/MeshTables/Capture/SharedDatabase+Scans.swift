import MeshCore

/// Asking for a ``TableScan``, and making it in short read transactions.
extension SharedDatabase {
    /// Whether a table has more stored rows than one slice visits.
    func isLong(_ table: Table) throws(TablesError) -> Bool {
        // Nobody waits for a database without a file.
        sidecar.database.isEmpty ? false : try hasMoreRows(table, than: pace.rowCount)
    }

    func hasMoreRows(_ table: Table, than count: Int) throws(TablesError) -> Bool {
        let query = "SELECT 1 FROM mesh_rows WHERE t = ? LIMIT 1 OFFSET ?"
        return try connection.hasRows(query, [table.sqlID, SQLValue(count)])
    }

    /// Begins to follow a migration, with the scans that still hold.
    func allowScans() throws(TablesError) {
        guard try connection.hasAllBookkeeping, try connection.setting("format") != .null else { return }
        for (id, scan) in transaction.scans where try !isValid(scan) { transaction.scans[id] = nil }
        try connection.run("SAVEPOINT mesh_migration")
        transaction.usesScans = true
    }

    /// Returns the scan of a table, or `nil` if the caller should visit all rows.
    ///
    /// If the scan has yet to be made, this ends the attempt at the transaction.
    func scan(of table: Table, after migration: ChangeCollector.Migration? = nil) throws(TablesError) -> TableScan? {
        guard transaction.usesScans, let layout = table.layout, storedTables[table.id] != nil, try isLong(table) else {
            return nil
        }
        guard let scan = transaction.scans[table.id], scan.fits(layout, after: migration) else {
            let scan = TableScan(table, layout, after: migration)
            throw interruption { [self] next throws(TablesError) in
                try prepare(scan)
                next.scans[table.id] = try run(scan) ? scan : nil
            }
        }
        for row in transaction.changedRows where row.table === table { scan.unsettled.insert(row.id) }
        return scan
    }

    /// Returns the error that undoes this attempt at the transaction, so that a long read can run without the lock.
    func interruption(for read: @escaping (_ next: Transaction) throws(TablesError) -> Void) -> TablesError {
        transaction.longRead = { [unowned self] next throws(TablesError) in
            try connection.run("ROLLBACK TO mesh_migration")
            try journal?.reload()
            try read(next)
        }
        return .interrupted
    }

    /// Returns the rows of a table that may refer to an automatic id without its origin.
    func rowsWithBareReferences(of table: Table) throws(TablesError) -> [Row] {
        guard let scan = try scan(of: table) else { return try allRows(of: table) }
        return try rows(scan.unsettled.union(scan.withBareReferences), of: table)
    }

    /// Whether nothing has happened since a scan began but writes that triggers have noted.
    private func isValid(_ scan: TableScan) throws(TablesError) -> Bool {
        guard try scan.basis == basis(of: scan) else { return false }
        return try hasPartsToReplay ? false : connection.has(note: scan.lastNote)
    }

    private func basis(of scan: TableScan) throws(TablesError) -> TableScan.Basis {
        TableScan.Basis(
            schema: try connection.schemaDigest(of: scan.layout.definition.name),
            revision: try connection.setting("revision"),
            journalMark: try journal?.matches(connection) == true ? try journal?.mark ?? 0 : 0)
    }

    /// Commits only the triggers that note the writes during a scan.
    @_optimize(none)
    private func prepare(_ scan: TableScan) throws(TablesError) {
        try installInterimTriggers(on: tables.filter { storedTables[$0.id] != nil })
        scan.basis = try basis(of: scan)
        try connection.run("COMMIT")
        end()
    }

    /// Makes a scan, or returns false if it has become invalid.
    private func run(_ scan: TableScan) throws(TablesError) -> Bool {
        func slice(_ body: () throws(TablesError) -> Void) throws(TablesError) -> Bool {
            try begin("BEGIN", Transaction())
            defer { end() }
            guard try self.isValid(scan) else { return false }
            if scan.basis?.journalMark == 0 { journal?.clear() }
            scan.lastNote = try connection.lastNote
            try body()
            return true
        }
        let (table, layout) = (scan.table, scan.layout)
        var (keys, nullKeyCount, overlaid): ([EncodedKey], Int64, [Row]) = ([], 0, [])
        var isValid = try slice { () throws(TablesError) in
            if let overlay { overlaid = try rows(of: table, after: nil, limit: .max, in: overlay) }
            guard scan.migration != nil else { return }
            try connection.rows(layout.select(layout.definition.keyNames)) { found in
                if case let key = found.row, !key.contains(.null) { return keys.append(EncodedKey(key)) }
                nullKeyCount += 1
            }
        }
        scan.start(keys: keys, nullKeyCount: nullKeyCount)
        let (writer, overlaidIDs) = (TableWriter(self, table, layout), Set(overlaid.map { $0.id }))
        // In WAL mode, a reader is in nobody's way.
        let pauses = try connection.value("PRAGMA journal_mode") != "wal"
        var (pace, last): (Pace, EncodedKey?) = (pace, nil)
        repeat {
            let limit = pace.rowCount
            _ = try pace.run { () throws(TablesError) in
                guard isValid else { return false }
                isValid = try slice { () throws(TablesError) in
                    let stored = try rows(of: table, after: last, limit: limit, in: connection)
                    for row in stored where !overlaidIDs.contains(row.id) { try scan.visit(row, writer) }
                    for row in overlaid { try scan.visit(row, writer) }
                    (last, overlaid) = (stored.last?.id, [])
                }
                return pauses
            }
        } while isValid && last != nil
        scan.shownIDs.sort(by: >)
        return isValid
    }
}
