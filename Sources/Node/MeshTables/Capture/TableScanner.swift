import MeshCore

/// Makes a ``TableScan`` in short read transactions, for a write transaction that would hold the lock for too long.
///
/// Asking for a scan that does not exist yet ends the attempt at the transaction. The next attempt gets the result,
/// unless anything but noted writes has changed the file meanwhile.
final class TableScanner: DatabasePart {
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
    func scan(of table: Table, after migration: Migration? = nil) throws(TablesError) -> TableScan? {
        guard transaction.usesScans, let layout = table.layout, catalog.storedTables[table.id] != nil,
            try store.isLong(table)
        else {
            return nil
        }
        guard let scan = transaction.scans[table.id], scan.fits(layout, after: migration) else {
            let scan = TableScan(table, layout, after: migration)
            throw file.interruption { [self] next throws(TablesError) in
                try prepare(scan)
                next.scans[table.id] = try run(scan) ? scan : nil
            }
        }
        for row in store.changedRows where row.table === table { scan.unsettled.insert(row.id) }
        return scan
    }

    /// Returns the rows of a table that may refer to an automatic id without its origin.
    func rowsWithBareReferences(of table: Table) throws(TablesError) -> [Row] {
        guard let scan = try scan(of: table) else { return try store.allRows(of: table) }
        return try store.rows(scan.unsettled.union(scan.withBareReferences), of: table)
    }

    /// Whether nothing has happened since a scan began but writes that triggers have noted.
    private func isValid(_ scan: TableScan) throws(TablesError) -> Bool {
        guard try scan.basis == basis(of: scan) else { return false }
        return try file.hasPartsToReplay ? false : connection.has(note: scan.lastNote)
    }

    private func basis(of scan: TableScan) throws(TablesError) -> TableScan.Basis {
        TableScan.Basis(
            schema: try connection.schemaDigest(of: scan.layout.definition.name),
            revision: try connection.setting("revision"),
            journalMark: try file.journal?.matches(connection) == true ? try file.journal?.mark ?? 0 : 0)
    }

    /// Commits only the triggers that note the writes during a scan.
    @_optimize(none)
    private func prepare(_ scan: TableScan) throws(TablesError) {
        try installer.installInterimTriggers(on: catalog.tables.filter { catalog.storedTables[$0.id] != nil })
        scan.basis = try basis(of: scan)
        try connection.run("COMMIT")
        file.end()
    }

    /// Makes a scan, or returns false if it has become invalid.
    private func run(_ scan: TableScan) throws(TablesError) -> Bool {
        func slice(_ body: () throws(TablesError) -> Void) throws(TablesError) -> Bool {
            try file.begin("BEGIN", Transaction())
            defer { file.end() }
            guard try self.isValid(scan) else { return false }
            if scan.basis?.journalMark == 0 { file.journal?.clear() }
            scan.lastNote = try connection.lastNote
            try body()
            return true
        }
        let (table, layout) = (scan.table, scan.layout)
        var (keys, nullKeyCount, overlaid): ([EncodedKey], Int64, [Row]) = ([], 0, [])
        var isValid = try slice { () throws(TablesError) in
            if let overlay = file.overlay { overlaid = try store.rows(of: table, after: nil, limit: .max, in: overlay) }
            guard scan.migration != nil else { return }
            try connection.rows(layout.select(layout.definition.keyNames)) { found in
                if case let key = found.row, !key.contains(.null) { return keys.append(EncodedKey(key)) }
                nullKeyCount += 1
            }
        }
        scan.start(keys: keys, nullKeyCount: nullKeyCount)
        let (view, overlaidIDs) = (store.view(of: table, layout), Set(overlaid.map { $0.id }))
        // In WAL mode, reading does not block writers, so the scan needs no pauses.
        let pauses = try connection.value("PRAGMA journal_mode") != "wal"
        var (pace, last): (Pace, EncodedKey?) = (file.pace, nil)
        repeat {
            let limit = pace.rowCount
            _ = try pace.run { () throws(TablesError) in
                guard isValid else { return false }
                isValid = try slice { () throws(TablesError) in
                    let stored = try store.rows(of: table, after: last, limit: limit, in: connection)
                    for row in stored where !overlaidIDs.contains(row.id) { try scan.visit(row, view) }
                    for row in overlaid { try scan.visit(row, view) }
                    (last, overlaid) = (stored.last?.id, [])
                }
                return pauses
            }
        } while isValid && last != nil
        scan.shownIDs.sort(by: >)
        return isValid
    }
}
