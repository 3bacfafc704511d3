import MeshCore

/// The only way to add entries to a stored row, so that the next batch and the conflicts agree with it.
///
/// The caller then saves the row, or marks it as changed if its table has to follow.
final class RowEditor: DatabasePart, UsesClock, UsesBatchLog, UsesStore, UsesConflictLog {
    /// Deletes a row that the application has not deleted, and lists its values.
    func deleteAndList(_ row: Row) throws(TablesError) {
        try conflictLog.recordLoss(of: row)
        try change(row, by: row.state.deletion())
    }

    /// Writes entries that the application's table does not show yet.
    func change(_ row: Row, by entries: [Entry]) throws(TablesError) {
        try write(entries, to: row)
        store.markChanged(row)
    }

    /// Writes entries that do not change the application's table, and saves the row.
    func save(_ row: Row, with entries: [Entry]) throws(TablesError) {
        try write(entries, to: row)
        try store.save(row)
    }

    /// Joins entries into a row and adds them to the next batch; the caller saves the row.
    func write(_ entries: [Entry], to row: Row, predecessor: EncodedKey? = nil) throws(TablesError) {
        _ = clock.version()
        batchLog.addToDraft(entries, of: row, predecessor: predecessor)
        try join(entries, into: row)
    }

    /// Joins entries into a row, and records what loses.
    func join(_ entries: [Entry], into row: Row) throws(TablesError) {
        let before = row.state
        row.state.join(entries)
        // The entries of one insertion cannot conflict with each other.
        if before.entries.isEmpty, entries.isOneInsertion { return }
        try conflictLog.recordConflicts(of: row, before: before, joined: entries)
    }
}
