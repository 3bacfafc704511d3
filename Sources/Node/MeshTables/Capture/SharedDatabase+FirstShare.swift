import MeshCore

/// Capturing the rows from before the sharing without holding the write lock for long.
///
/// The transaction that installs the triggers only leaves a note for the whole table. Its capture goes to the
/// ``Journal`` like any other, and from there into the file. The note stays until then, so a file that has lost its
/// journal, or a backup, starts again.
extension SharedDatabase {
    /// In the journal: the IDs of the tables that it has captured in this way, as a JSON array.
    private static let tablesSetting: String = "first share"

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
                table.wasCaptured = table.layout != nil
            }
            let hadAutomaticIDs = collector.migrations[table.id]?.hadAutomaticIDs == true
            collector.migrations[table.id] =
                table.layout == nil
                ? nil : .init(isFirstShare: true, wasUnshared: true, hadAutomaticIDs: hadAutomaticIDs)
        }
        if transaction.isDeferred, !new.isEmpty { try set(Self.tablesSetting, to: SQLValue("\(new.map { $0.id })")) }
    }

    /// Whether the journal has a first share, as of the last transaction.
    var hasDeferredFirstShare: Bool {
        get throws(TablesError) { try overlay?.setting(Self.tablesSetting) ?? .null != .null }
    }
}
