import MeshCore

/// Following a migration that adds a column, fills it, drops another, and gives the new one its name.
///
/// Seen as a whole, that is an update of one column, and peers with the former schema cannot take it for anything else.
/// A database that has seen the single steps therefore joins both columns too.
extension SharedDatabase {
    /// The milliseconds within which such steps count as one migration.
    private static let replacementTime: UInt64 = 3_600_000

    /// Whether a column that takes the name of a dropped one is recent, and is not a column of its own to a peer.
    @_optimize(none)
    func isReplacement(_ id: Int, named names: Names, of dropped: Int, in table: Table) throws(TablesError) -> Bool {
        let (added, now) = (table.records[id].addTime, HybridLogicalClock.Stamp(wall: wallClock()))
        guard added > .zero, names.folded != table.columns[dropped].names.folded,
            now.milliseconds < added.milliseconds + Self.replacementTime
        else { return false }
        // A peer has run the same migration, and its column has been joined with the dropped one.
        if table.columns[dropped].names.follows(names) { return true }
        var isFilledByPeer = false
        try forEachRow(of: table) { row in
            if row.state[id].contains(where: { $0.version.author != author }) { isFilledByPeer = true }
        }
        return !isFilledByPeer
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
