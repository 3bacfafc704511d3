import MeshCore

/// Creates, upgrades and repairs the bookkeeping tables, under the write lock.
///
/// Afterwards all of them exist in the current format. What a dropped table held is derived again where possible.
final class BookkeepingSetup: DatabasePart, UsesCatalog, UsesStore, UsesConflictLog, UsesParking {
    /// Creates, upgrades or repairs the bookkeeping tables, and reads the records of the shared tables.
    ///
    /// - Returns: Whether `mesh_notes` was missing.
    @_optimize(none)
    func prepareBookkeeping() throws(TablesError) -> Bool {
        let found = try connection.bookkeepingTables()
        if found.contains("mesh_tables"), try connection.compilationError("SELECT noted FROM mesh_tables") == nil {
            try upgradeFromFormat1()
            return true
        }
        try connection.run(Bookkeeping.allTables)
        if found.contains("mesh_tables") { try catalog.readTables() }
        // A redo log cannot be replayed without all tables, and may be half done.
        let isTorn = try connection.committedRedoLog != .null && found.count < Bookkeeping.columns.count
        let isUsable = !isTorn && found.isSuperset(of: ["mesh_state", "mesh_tables", "mesh_authors", "mesh_rows"])
        if !isUsable { for table in found { try connection.run("DROP TABLE \(table)") } }
        try connection.run(Bookkeeping.allTables)
        try connection.raiseFormat(to: Bookkeeping.layoutFormat)
        let missing = Bookkeeping.columns.map { $0.table }.filter { !found.contains($0) }
        if !isUsable {
            // What was last shared is unknown, so the rows count as rows from before the sharing.
            catalog.replaceTables(by: catalog.tables.filter { $0.isShared })
            for table in catalog.tables { (table.wasCaptured, table.signature, table.fills) = (false, 0, []) }
        } else if !missing.isEmpty {
            for table in catalog.tables { (table.isBehind, table.signature) = (true, 0) }
            if !found.contains("mesh_log") { try connection.run("UPDATE mesh_authors SET forgotten = stamp") }
        }
        if !missing.isEmpty, !catalog.tables.isEmpty {
            notify("dropped bookkeeping tables were created again: \(missing.joined(separator: ", "))")
        }
        try conflictLog.upgrade()
        return !found.contains("mesh_notes")
    }
}
