import MeshCore

/// Loading and saving the rows of `mesh_rows`, and computing their values.
///
/// A changed row of the transaction takes precedence over the journal, and the journal over the file.
extension SharedDatabase {
    private static let selectByID: String = "SELECT k, alias, state FROM mesh_rows WHERE t = ?1 AND k = ?2"
    private static let selectByKey: String =
        "\(selectByID) UNION ALL SELECT k, alias, state FROM mesh_rows WHERE t = ?1 AND alias = ?2"

    private func rows(
        _ query: String, _ key: EncodedKey, of table: Table, in connection: Connection
    ) throws(TablesError) -> [Row] {
        var rows: [Row] = []
        try connection.rows(query, [table.sqlID, key.value]) { found throws(TablesError) in
            rows.append(try load(found, of: table))
        }
        return rows
    }

    /// Decodes the columns `k`, `alias` and `state` of `mesh_rows`.
    func load(_ stored: Statement, of table: Table) throws(TablesError) -> Row {
        let row = try Row(table, stored: stored)
        try countRow()
        try applyFills(to: row)
        return row
    }

    /// Returns the rows for one slice, in the order of their identities; none after the last.
    func rows(of table: Table, after last: EncodedKey?, limit: Int, in source: Connection) throws(TablesError) -> [Row]
    {
        let query = "SELECT k, alias, state, length(state) FROM mesh_rows WHERE t = ? AND k > ? ORDER BY k LIMIT ?"
        var (rows, weight): ([Row], Int) = ([], 0)
        try source.rows(query, [table.sqlID, last?.value ?? .real(-.infinity), SQLValue(limit)]) {
            found throws(TablesError) in
            guard weight < limit else { return }
            rows.append(try load(found, of: table))
            weight += Pace.weight(ofRowWith: Int(found.integer(3)))
        }
        return rows
    }

    /// Returns the rows with some identities, in the order of those.
    func rows(_ ids: Set<EncodedKey>, of table: Table) throws(TablesError) -> [Row] {
        try expectRows(ids.count)
        return try ids.sorted { $0.value.precedes($1.value) }.map { id throws(TablesError) in try row(id, of: table) }
    }

    /// Returns the version of a row that takes precedence over the file's, if any.
    private func newerRow(_ id: EncodedKey, of table: Table) throws(TablesError) -> Row? {
        if let row = transaction.changedRow(id, of: table) { return row }
        guard let overlay else { return nil }
        return try rows(Self.selectByID, id, of: table, in: overlay).first
    }

    func hasStoredRows(_ table: Table) throws(TablesError) -> Bool {
        for case let source? in [connection, overlay]
        where try source.hasRows("SELECT 1 FROM mesh_rows WHERE t = ? LIMIT 1", [table.sqlID]) {
            return true
        }
        return false
    }

    /// Returns the row with an identity, which is empty if it is unknown.
    func row(_ id: EncodedKey, of table: Table) throws(TablesError) -> Row {
        if let row = try newerRow(id, of: table) { return row }
        return try rows(Self.selectByID, id, of: table, in: connection).first ?? Row(table, id)
    }

    /// Returns the row that the table last held under a key, and any other row whose identity is that key.
    func storedRows(at key: [SQLValue], of table: Table) throws(TablesError) -> (shown: Row?, other: Row?) {
        let id = EncodedKey(key)
        var candidates = try rows(Self.selectByKey, id, of: table, in: connection)
        if let overlay { candidates += try rows(Self.selectByKey, id, of: table, in: overlay) }
        var found: (shown: Row?, other: Row?)
        for candidate in candidates {
            let row = try newerRow(candidate.id, of: table) ?? candidate
            if row.shownKey == key { found.shown = row } else if row.id == id { found.other = row }
        }
        return found
    }

    func shownRow(_ key: [SQLValue], of table: Table) throws(TablesError) -> Row? {
        try storedRows(at: key, of: table).shown
    }

    /// Whether a table with automatic ids has stored any row with an origin.
    func hasOrigins(_ table: Table) throws(TablesError) -> Bool {
        for case let source? in [connection, overlay]
        where try source.hasRows("SELECT 1 FROM mesh_rows WHERE t = ? AND k > x'' LIMIT 1", [table.sqlID]) {
            return true
        }
        return false
    }

    /// Returns the rows with an origin for which SQLite chose an id.
    func rows(firstNumbered id: SQLValue, of table: Table) throws(TablesError) -> [Row] {
        var writer = WireWriter()
        id.encode(into: &writer)
        let start = writer.take()
        let bounds = [start, start + repeatElement(0xff, count: 11)].map { SQLValue.blob(Bytes($0)) }
        var rows: [Row] = []
        for case let source? in [connection, overlay] {
            for found in try source.all(
                "SELECT k FROM mesh_rows WHERE t = ? AND k > ? AND k < ?", [table.sqlID] + bounds)
            {
                rows.append(try row(EncodedKey(found[0]), of: table))
            }
        }
        return rows
    }

    /// Visits the stored rows of a table; the closure must not save any.
    func forEachRow(of table: Table, _ body: (Row) throws(TablesError) -> Void) throws(TablesError) {
        let query = "SELECT k, alias, state FROM mesh_rows WHERE t = ?"
        var overlaid: Set<EncodedKey> = []
        for source in [overlay, connection] {
            try source?.rows(query, [table.sqlID]) { found throws(TablesError) in
                let id = EncodedKey(found[0])
                if source !== connection { overlaid.insert(id) } else if overlaid.contains(id) { return }
                if let row = transaction.changedRow(id, of: table) { return try body(row) }
                try body(try load(found, of: table))
            }
        }
    }

    func save(_ row: Row) throws(TablesError) {
        let isShown = row.shownKey != nil
        if isShown != row.wasShown { transaction.countChanges[row.table.id, default: 0] += isShown ? 1 : -1 }
        row.wasShown = isShown
        try countRow()
        if let layout = row.table.layout { layout.holders?.add(row, layout) }
        if transaction.usesScans { transaction.scans[row.table.id]?.unsettled.insert(row.id) }
        try listIfWaiting(row)
        let deleted = isShown || row.state.isAlive ? .null : SQLValue(unsigned: transaction.latest.rawValue)
        try store.run(Bookkeeping.saveRow, [row.table.sqlID, row.id.value, row.alias, deleted, row.encoded])
    }

    // MARK: - Values

    /// Returns the key that a row should have in its table.
    func key(of row: Row) throws(TablesError) -> [SQLValue] {
        var (key, origins) = try row.id.parts(count: row.table.key.count)
        for index in origins.indices {
            key[index] = try number(of: origins[index]).map(key[index].referring) ?? key[index]
        }
        return key
    }

    /// Returns the value that a cell should have in its table, or `nil` if nobody has written it.
    func value(of column: Int, rule: MergeRule, in state: RowState) throws(TablesError) -> SQLValue? {
        let entries = state[column]
        guard var winner = entries.first else { return .none }
        if entries.count == 1, winner.kind == .value, winner.isLive { return try value(of: winner, in: state) }
        let isCounter = state.has(.count, column)
        guard let found = state.winner(.value, column) else { return isCounter ? .integer(state.sum(column)) : .none }
        winner = found
        if state.has(.element, column), let written = try connection.elements(of: winner.value) {
            let merged = Set(entries.filter { $0.kind == .element && $0.isLive }.map { $0.value.bytes }).sorted()
            // The application's spelling and order stay, unless concurrent changes were merged.
            guard merged != written else { return winner.value }
            return .text(Bytes(Array("[".utf8) + merged.map { $0.storage }.joined(separator: ",".utf8) + "]".utf8))
        }
        if case .custom(let expression) = rule, winner.rank == .write, !isCounter {
            let values = entries.filter { $0.kind == .value && $0.isLive && $0.rank == .write }
                .sorted { $0.version < $1.version }.map { $0.value }
            return values.dropFirst().reduce(values[0]) { connection.merge($0, $1, by: expression) ?? $1 }
        }
        return try value(of: winner, in: state)
    }

    /// Returns the value that a cell has if an entry wins.
    func value(of entry: Entry, in state: RowState) throws(TablesError) -> SQLValue {
        if let number = try number(of: entry.tag) { return entry.value.referring(to: number) }
        guard case .integer(let base) = entry.value else { return entry.value }
        return .integer(base &+ state.sum(entry.column))
    }

    /// Returns the values of all columns of a row by ID.
    func values(of state: RowState, _ table: Table) throws(TablesError) -> [SQLValue?] {
        var values: [SQLValue?] = []
        for id in table.columns.indices { values.append(try value(of: id, rule: table.columns[id].rule, in: state)) }
        return values
    }
}
