import MeshCore

/// Corrects the first values of a table or column that counted as new, once a peer shows that it was renamed.
///
/// A rename leaves no trace in a table without triggers, and the rows may have changed beyond recognition. Such a table
/// or column is *unconfirmed*. Its first values were shared with a low rank, and would lose against those under its
/// former name. The ones that differ from what it held under that name were really writes, and are sent again as such.
struct LateRename: PartsUser {
    let parts: DatabaseParts
    private let table: Table
    /// The author of the first values.
    private let author: NodeID
    private let collector: ChangeCollector
    /// Whether the values are a copy of the former column, which may have received remote changes after it was made.
    private var isCopy: Bool = true

    private static func setting(_ column: Int, of table: Table) -> String { "unconfirmed \(table.id) \(column)" }

    /// Records that a new column, or with ``Entry/wholeRow`` a new table, may continue one that has vanished.
    static func allow(for column: Int, of table: Table, by author: NodeID, in connection: Connection)
        throws(TablesError)
    {
        try connection.set(setting(column, of: table), to: SQLValue(unsigned: author.rawValue))
    }

    static func isAllowed(for column: Int, of table: Table, in connection: Connection) throws(TablesError) -> Bool {
        try connection.setting(setting(column, of: table)) != .null
    }

    /// Returns `nil` unless the column or table is unconfirmed.
    init?(_ column: Int, of table: Table, in parts: DatabaseParts) throws(TablesError) {
        let author = try parts.file.connection.setting(Self.setting(column, of: table))
        guard author != .null else { return nil }
        self.init(replacementIn: table, by: NodeID(author.unsigned), in: parts)
        self.isCopy = false
    }

    /// Prepares for a column that this database has filled, and that has then taken the name of a dropped one.
    init(replacementIn table: Table, by author: NodeID, in parts: DatabaseParts) {
        (self.parts, self.table, self.author, self.collector) = (parts, table, author, ChangeCollector(parts))
    }

    func confirm(_ column: Int) throws(TablesError) {
        try connection.set(Self.setting(column, of: table), to: .null)
    }

    // MARK: - Columns

    /// Returns the entries that turn the first value of a cell into a change of what it held before.
    ///
    /// - Parameters:
    ///   - former: The row as it was stored under the former name, but with the current column IDs.
    ///   - row: The row that has the first value.
    @_optimize(none)
    func correction(of id: Int, from former: Row, to row: Row) throws(TablesError) -> [Entry] {
        func isOwnValue(_ entry: Entry) -> Bool {
            entry.kind == .value && entry.isLive && entry.version.author == author
        }
        guard let old = former[shown: id], let first = row.state[id].first(where: isOwnValue) else { return [] }
        // Increments of the same insertion occupy the slot of those under the former name.
        let counts = row.state[id].filter {
            $0.kind == .count
                && (row.id != former.id || $0.version.author == author && $0.tag == former.state.insertion?.tag)
        }
        // What peers have written since stays later, and a restored copy of this file makes the same entries.
        let stamp = counts.reduce(first.version.stamp) { max($0, $1.version.stamp) }
        let version = WriteVersion(stamp: HybridLogicalClock.Stamp(stamp.rawValue + 1), author: author)
        let value = try store.value(of: first, in: RowState(stored: counts))
        let winner = former.state.winner(.value, id)
        var entries: [Entry] = []
        let copyTime = first.rank == .write ? first.version.stamp : first.provenance.seen
        let isStale =
            isCopy
            && winner.map { $0.rank == .write && $0.version.author != author && $0.version.stamp > copyTime } == true
        if !isStale, first.rank == .write || !counts.isEmpty || !value.isEquivalent(to: old) {
            collector.version = version
            try collector.addWrite(of: value, field(id), former, to: &entries)
        } else if winner == nil {
            return []
        }
        if entries.contains(where: { $0.kind == .value && $0.isLive }) { return entries }
        if var own = former.state[id].first(where: isOwnValue) {
            // The first value has replaced this author's older one, which returns with a rank that beats no write.
            let isBase = own == winner && table.columns[id].rule == .counter
            // But an edit of a peer's value must still beat the copy that the peer has made of that value.
            let hasRival = former.state[id].contains {
                $0.kind == .value && $0 != own && (!$0.isLive || $0.rank == .write)
            }
            let isEdit = isCopy && own == winner && hasRival
            if !isEdit {
                own.rank = isBase ? max(own.rank, .backfill) : min(own.rank, own == winner ? .backfill : .preexisting)
            }
            own.version = version
            entries.append(own)
        } else if row.id == former.id {
            entries.append(first.overwritten)
        }
        return entries
    }

    private func field(_ id: Int) -> TableLayout.Field {
        TableLayout.Field(
            id: id, name: table.name(of: id), affinity: table.records[id].affinity,
            rule: table.columns[id].rule, defaultValue: nil,
            idSource: table.layout?.fields.first { $0.id == id }?.idSource)
    }

    // MARK: - Tables

    /// Joins the rows that the table had under its former name, and shares how its first rows differed from them.
    ///
    /// - Parameter formers: These rows, with the current column IDs.
    @_optimize(none)
    func join(_ formers: [Row], columns: [Int?]) throws(TablesError) {
        let formerKeys = Set(formers.compactMap { $0.shownKey })
        for row in try store.allRows(of: table) {
            if let key = row.shownKey, !formerKeys.contains(key) { try promote(row) }
        }
        var copies: [Row?] = []
        for former in formers { copies.append(try former.shownKey.flatMap(firstRow)) }
        // References are identified by the rows that the table shows, so all rows take their place first.
        var origins: [UInt64: UInt64] = [:]
        for case (let former, let copy?) in zip(formers, copies) where copy.id != former.id {
            try replace(copy, by: former)
            guard table.layout?.hasAutomaticIDs == true, let origin = try copy.origin else {
                continue
            }
            origins[origin] = try former.origin ?? 0
        }
        let cells = table.columns.indices.filter { !table.key.contains($0) }
        var deletedCount = 0
        for (former, copy) in zip(formers, copies) {
            let row = try store.row(former.id, of: table)
            var entries: [Entry] = []
            if let copy {
                for id in cells where table.columns[id].presence == .present {
                    if former[shown: id] == .none, copy.id != former.id { entries += copy.state[id] }
                    entries += try correction(of: id, from: former, to: copy)
                }
                // The table may turn out to have such a column under another name.
                for id in cells where table.columns[id].presence != .present { row[shown: id] = former[shown: id] }
            } else if former.shownKey != nil, former.state.isAlive {
                if try hasUnshownChanges(former) {
                    try conflictLog.recordLostRow(try store.values(of: former.state, table), row)
                }
                former.state.join(former.state.deletion())
                try editor.write(former.state.entries, to: row)
                deletedCount += 1
            }
            try editor.join(former.state.entries, into: row)
            if !entries.isEmpty { try editor.write(entries, to: row) }
            try store.save(row)
        }
        try redirectReferences(origins)
        for id in table.presentColumns where !columns.contains(id) {
            try Self.allow(for: id, of: table, by: author, in: connection)
        }
        try confirm(Entry.wholeRow)
        if deletedCount > 0 { notify("\(table.name) lacks \(deletedCount) of its former rows; deleting them") }
    }

    /// Sends a first row again as an insertion, which no earlier deletion of its key beats.
    private func promote(_ row: Row) throws(TablesError) {
        var entries = row.state.entries.filter { $0.version.author == author }
        guard entries.contains(where: { $0.kind == .insertion && $0.rank < .write }) else { return }
        for index in entries.indices where entries[index].isLive && entries[index].rank == .preexisting {
            entries[index].rank = .write
            entries[index].version.stamp = HybridLogicalClock.Stamp(entries[index].version.stamp.rawValue + 1)
        }
        try editor.save(row, with: entries)
    }

    /// Returns the row with a key, if it has been there since the table was shared under its new name.
    private func firstRow(at key: [SQLValue]) throws(TablesError) -> Row? {
        guard let row = try store.shownRow(key, of: table) else { return nil }
        let insertions = row.state[Entry.wholeRow].filter { $0.kind == .insertion && $0.version.author == author }
        return insertions.contains { $0.rank < .write } ? row : nil
    }

    /// Gives the place of a row in the table back to the identity that it had before.
    private func replace(_ copy: Row, by former: Row) throws(TablesError) {
        let (row, duplicate) = (try store.row(former.id, of: table), try store.row(copy.id, of: table))
        (row.shownKey, row.shown, duplicate.shownKey) = (copy.shownKey, copy.shown, nil)
        try editor.write(duplicate.state.deletion(marked: Entry.duplicate), to: duplicate)
        for row in [duplicate, row] { try store.save(row) }
    }

    private func hasUnshownChanges(_ row: Row) throws(TablesError) -> Bool {
        let values = try store.values(of: row.state, table)
        return values.indices.contains { id in
            !table.key.contains(id) && values[id].map { row[shown: id]?.isEquivalent(to: $0) != true } == true
        }
    }

    /// Makes the references to replaced rows name their former origins, which are given by the replaced ones.
    @_optimize(none)
    private func redirectReferences(_ origins: [UInt64: UInt64]) throws(TablesError) {
        for child in catalog.tables where !origins.isEmpty {
            guard let layout = child.layout else { continue }
            let fields = layout.cells.map { layout.fields[$0] }.filter { $0.idSource == table.id }
            for row in fields.isEmpty ? [] : try store.allRows(of: child) {
                var entries: [Entry] = []
                for field in fields {
                    guard var entry = row.state.winner(.value, field.id), let origin = origins[entry.tag],
                        let value = row[shown: field.id], let id = value.referencedID,
                        let parent = try store.shownRow(withID: id, of: table)
                    else { continue }
                    entry.version.stamp = HybridLogicalClock.Stamp(entry.version.stamp.rawValue + 1)
                    (entry.value, entry.tag) = (value.referring(to: try parent.id.parts(count: 1).key[0]), origin)
                    entries.append(entry)
                }
                if !entries.isEmpty { try editor.save(row, with: entries) }
            }
            if !fields.isEmpty { child.isBehind = true }
        }
    }
}
