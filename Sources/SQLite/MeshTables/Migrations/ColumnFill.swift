import MeshCore

/// The value that a migration has given to a new column, and the entry that shares it.
///
/// A long table keeps one for the most frequent value instead of changing each stored row at once, as SQLite does for
/// `ADD COLUMN`. A row that says nothing about the column then gets the value whenever it is loaded.
struct ColumnFill {
    /// The entry without its provenance.
    let entry: Entry
    /// The value in the local table.
    let shown: SQLValue
    /// The IDs of the columns that the migration has kept; none if it has only added nullable ones.
    var keptColumns: [Int] = []
    /// The IDs of the columns that it has dropped, from which it may have computed the value.
    var droppedColumns: [Int] = []

    /// Returns the entry that a row needs, if any.
    ///
    /// - Parameter isNoted: Whether a trigger has noted the row, as it does for a backfill or an edit.
    func entry(for row: Row, isNoted: Bool = false, in store: RowStore)
        throws(TablesError) -> Entry?
    {
        guard !keptColumns.isEmpty else { return row.state[entry.column].isEmpty && row.state.isAlive ? entry : nil }
        let winner = row.state.winner(.value, entry.column)
        var first = entry
        first.provenance = try provenance(of: row, isNoted: isNoted, in: store)
        guard entry.rank == .declaredDefault else {
            return winner?.version.author == entry.version.author ? nil : first
        }
        // An edit is concurrent with any write of another computer, but its old column may be gone.
        if isNoted, first.provenance.source > .zero {
            first.provenance.seen = max(first.provenance.seen, entry.version.stamp)
        }
        // A backfill can compute the default, too.
        let isComputed = first.provenance.source > .zero && !row.state.hasSlot(of: first)
        let isCorrection = winner.map { first.isAddedDefault && !$0.isAddedDefault && first.beats($0) } ?? true
        return isComputed || isCorrection && winner?.value != .some(first.value) ? first : nil
    }

    /// Returns what the value may have been computed from.
    private func provenance(of row: Row, isNoted: Bool, in store: RowStore) throws(TablesError) -> Provenance {
        guard !row.state.has(.count, entry.column) else { return Provenance() }
        let isComputed = isNoted || !droppedColumns.isEmpty
        var provenance = Provenance(seen: Provenance.unknown, source: isComputed ? Provenance.unknown : .zero)
        // The author of a value of the new column knew its own writes to the dropped ones.
        let writers = row.state[entry.column].filter { $0.kind == .value && $0.isLive }.map { $0.version.author }
        for other in row.state.entries {
            let (id, isDropped) = (other.column, droppedColumns.contains(other.column))
            guard isDropped || keptColumns.contains(id) else { continue }
            let stamp = other.rank == .write ? other.version.stamp : other.provenance.source
            provenance.seen = max(provenance.seen, stamp)
            // A table that could not be written has not shown the write.
            guard isDropped, stamp > provenance.source, !writers.contains(other.version.author),
                let shown = row[shown: id],
                let value = try store.value(of: id, rule: row.table.columns[id].rule, in: row.state),
                value.isEquivalent(to: shown)
            else { continue }
            provenance.source = stamp
        }
        return provenance
    }
}

/// The stored form.
extension ColumnFill {
    func encode(into writer: inout WireWriter) {
        [entry].encodeEntries(into: &writer)
        writer.values(shown, keptColumns, droppedColumns)
    }

    init(from reader: inout WireReader, columnCount: Int) throws(WireError) {
        guard let entry = try [Entry](entriesFrom: &reader, columnCount: columnCount).first, entry.kind == .value else {
            throw .invalid("the first value of a column")
        }
        self.init(entry: entry, shown: try SQLValue(from: &reader))
        (keptColumns, droppedColumns) = (try reader.list(limit: columnCount), try reader.list(limit: columnCount))
    }
}
