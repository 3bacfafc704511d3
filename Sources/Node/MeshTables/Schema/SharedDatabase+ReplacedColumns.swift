import MeshCore

/// Following a migration that replaces a column with a new one of the same name, to which it copies the values.
///
/// Seen as a whole, that is an update of one column, and peers with the former schema cannot take it for anything else.
/// A database that has seen the single steps therefore joins both columns too.
extension SharedDatabase {
    /// The milliseconds within which such steps count as one migration, which takes less than an hour.
    private static let replacementTime: UInt64 = 3_600_000

    /// Whether a column that takes the name of a dropped one is recent, and is not a column of its own to a peer.
    ///
    /// - Parameter isKnown: Whether a peer has run the same migration, and its column was joined with the dropped one.
    @_optimize(none)
    func isReplacement(_ id: Int, in table: Table, isKnown: Bool = false) throws(TablesError) -> Bool {
        let (added, now) = (table.records[id].addTime, HybridLogicalClock.Stamp(wall: wallClock()))
        guard added > .zero,
            now.milliseconds < added.milliseconds + Self.replacementTime
        else { return false }
        if isKnown { return true }
        var isFilledByPeer = false
        try forEachRow(of: table) { row in
            if row.state[id].contains(where: { $0.version.author != author }) { isFilledByPeer = true }
        }
        return !isFilledByPeer
    }

    /// Joins the columns that were renamed to make room for their replacement, and have just been dropped.
    @_optimize(none)
    func joinReplacedColumns(after migration: ChangeCollector.Migration, in table: Table) throws(TablesError) {
        for dropped in migration.droppedColumns where table.columns[dropped].presence == .dropped {
            guard let id = table.columns[dropped].names.former.lazy.compactMap(table.description.column).first,
                migration.newColumns[id] == nil, !table.key.contains(id), try isReplacement(id, in: table)
            else { continue }
            try replace(column: dropped, by: id, in: table)
        }
    }

    /// Joins a dropped column with its replacement, whose differing values become writes.
    @_optimize(none)
    func replace(column dropped: Int, by id: Int, in table: Table) throws(TablesError) {
        if table.columns[id].rule == .lastWriterWins { table.setRule(table.columns[dropped].rule, of: id) }
        try absorb(column: dropped, into: id, of: table, replacement: LateRename(replacementIn: table, in: self))
        let name = "\(table.name).\(table.columns[id].names.current)"
        notify("\(name) continues the dropped column of that name; values that differ are sent as updates")
    }
}
