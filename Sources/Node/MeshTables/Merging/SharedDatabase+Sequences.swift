import MeshCore

/// Keeping the `AUTOINCREMENT` sequence of a database above the ids that its peers have used.
extension SharedDatabase {
    /// Keeps `AUTOINCREMENT` from choosing the ids of these rows, which may be deleted, renumbered or parked.
    func advanceSequence(of table: Table, past rows: [Row]) throws(TablesError) {
        try advanceSequence(of: table, to: try highestChosenID(among: rows))
    }

    private func highestChosenID(among rows: [Row]) throws(TablesError) -> Int64 {
        var highest: Int64 = 0
        for row in rows where try row.id.hasOrigin {
            highest = max(highest, try key(of: row)[0].referencedID?.integer ?? 0)
        }
        return highest
    }

    private func advanceSequence(of table: Table, to highest: Int64) throws(TablesError) {
        let name = SQLValue(table.name)
        guard try highest > connection.integer("SELECT seq FROM sqlite_sequence WHERE name = ?", [name]) else { return }
        try connection.run("DELETE FROM sqlite_sequence WHERE name = ?", [name])
        try connection.run("INSERT INTO sqlite_sequence VALUES (?, ?)", [name, .integer(highest)])
    }

    /// The highest id that peers have chosen while a table could not be written, or zero.
    func highestWaitingID(of table: Table) throws(TablesError) -> Int64 {
        try connection.setting("highest id \(table.id)").integer ?? 0
    }

    /// Remembers how far these rows would have advanced the sequence, because those that are deleted will never show.
    func noteWaitingIDs(of rows: [Row], in table: Table) throws(TablesError) {
        guard table.key.count == 1 else { return }
        try noteWaitingID(try highestChosenID(among: rows.filter { $0.shownKey == nil }), in: table)
    }

    func noteWaitingID(_ id: Int64, in table: Table) throws(TablesError) {
        if try id > highestWaitingID(of: table) { try connection.set("highest id \(table.id)", to: .integer(id)) }
    }

    func advanceSequencePastWaitingIDs(of table: Table, _ layout: TableLayout) throws(TablesError) {
        if layout.hasAutomaticIDs, layout.usesSequence {
            try advanceSequence(of: table, to: try highestWaitingID(of: table))
        }
        try connection.remove("highest id \(table.id)")
    }

    /// Returns a deleted row that passes the sequence on to a peer, or `nil` if the rows of the table do that.
    ///
    /// A first share and a snapshot need it, because nothing else remains of the rows that were deleted earlier.
    func sequenceMark(of table: Table) throws(TablesError) -> Row? {
        guard let layout = table.layout, layout.hasAutomaticIDs, layout.usesSequence else { return nil }
        let query: String = """
            SELECT seq FROM sqlite_sequence WHERE name = ? AND typeof(seq) = 'integer'
            AND seq > (SELECT coalesce(max(\(layout.definition.keyNames.quotedList)), 0) FROM \(layout.quotedName))
            """
        guard let sequence = try connection.value(query, [SQLValue(table.name)]) else { return nil }
        let row: Row = Row(table, EncodedKey([sequence], origins: [Row.sequenceMarkOrigin]))
        // The deletion covers no write.
        row.state.join([Entry(kind: .deletion, version: WriteVersion(stamp: .init(1), author: author))])
        return row
    }
}

extension Row {
    /// Any number would do, because those of real rows are random.
    fileprivate static var sequenceMarkOrigin: UInt64 { 1 }

    /// Whether this is the result of ``SharedDatabase/sequenceMark(of:)``, whose id has not named a row.
    var isSequenceMark: Bool { table.key.count == 1 && (try? id.parts(count: 1).origins) == [Self.sequenceMarkOrigin] }
}
