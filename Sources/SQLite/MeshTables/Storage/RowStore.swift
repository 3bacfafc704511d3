import MeshCore

/// Loads and saves the rows of `mesh_rows`, and computes their values.
///
/// A *changed* row has state that its table may not show yet. It stays in memory, and every lookup returns that one
/// object, until the ``Projector`` takes and saves it; none is left at a commit. Other rows come from the journal, or
/// else from the file.
final class RowStore: DatabasePart, UsesBatchLog {
    private(set) var changedRows: [Row] = []
    private var changedByReference: [Row.Reference: Row] = [:]

    override func resetForTransaction() {
        (changedRows, changedByReference) = ([], [:])
    }

    func changedRow(_ id: EncodedKey, of table: Table) -> Row? {
        changedRows.isEmpty ? nil : changedByReference[Row.Reference(table: table.id, id: id)]
    }

    func markChanged(_ row: Row) {
        if changedByReference.updateValue(row, forKey: row.reference) == nil { changedRows.append(row) }
    }

    /// Returns the changed rows, which no longer count as changed.
    @discardableResult
    func takeChangedRows() -> [Row] {
        changedByReference = [:]
        return exchange(&changedRows, with: [])
    }

    private static let selectByID: String = "SELECT k, alias, state FROM mesh_rows WHERE t = ?1 AND k = ?2"
    private static let selectByKey: String =
        "\(selectByID) UNION ALL SELECT k, alias, state FROM mesh_rows WHERE t = ?1 AND alias = ?2"

    /// Returns the rows of a query whose parameters are the table's ID and some values.
    private func rows(_ query: String, _ values: SQLValue..., of table: Table, in source: Connection)
        throws(TablesError) -> [Row]
    {
        var rows: [Row] = []
        try source.rows(query, [table.sqlID] + values) { found throws(TablesError) in
            rows.append(try load(found, of: table))
        }
        return rows
    }

    /// Decodes a row, counts it, and completes it with the fills of its table.
    func load(_ stored: Statement, of table: Table) throws(TablesError) -> Row {
        let row = try Row(table, stored: stored)
        try file.countRow()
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

    /// Returns the version of a row that takes precedence over the file's, if any.
    private func newerRow(_ id: EncodedKey, of table: Table) throws(TablesError) -> Row? {
        if let row = changedRow(id, of: table) { return row }
        guard let overlay = file.overlay else { return nil }
        return try rows(Self.selectByID, id.value, of: table, in: overlay).first
    }

    func hasStoredRows(_ table: Table) throws(TablesError) -> Bool {
        try file.hasBookkeeping("SELECT 1 FROM mesh_rows WHERE t = ? LIMIT 1", [table.sqlID])
    }

    /// Returns the row with an identity, which is empty if it is unknown.
    func row(_ id: EncodedKey, of table: Table) throws(TablesError) -> Row {
        if let row = try newerRow(id, of: table) { return row }
        return try rows(Self.selectByID, id.value, of: table, in: connection).first ?? Row(table, id)
    }

    /// Returns the row that the table last held under a key, and any other row whose identity is that key.
    func storedRows(at key: [SQLValue], of table: Table) throws(TablesError) -> (shown: Row?, other: Row?) {
        let id = EncodedKey(key)
        var candidates = try rows(Self.selectByKey, id.value, of: table, in: connection)
        if let overlay = file.overlay { candidates += try rows(Self.selectByKey, id.value, of: table, in: overlay) }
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

    /// Visits the stored rows of a table, or only those with some identities; the closure must not save any.
    func forEachRow(of table: Table, among ids: Set<EncodedKey>? = nil, _ body: (Row) throws(TablesError) -> Void)
        throws(TablesError)
    {
        if let ids {
            try file.expectRows(ids.count)
            for id in ids.sorted() { try body(try row(id, of: table)) }
            return
        }
        let query = "SELECT k, alias, state FROM mesh_rows WHERE t = ?"
        var overlaid: Set<EncodedKey> = []
        for source in [file.overlay, connection] {
            try source?.rows(query, [table.sqlID]) { found throws(TablesError) in
                let id = EncodedKey(found[0])
                if source !== connection { overlaid.insert(id) } else if overlaid.contains(id) { return }
                if let row = changedRow(id, of: table) { return try body(row) }
                try body(try load(found, of: table))
            }
        }
    }

    func save(_ row: Row) throws(TablesError) {
        let isShown = row.shownKey != nil
        try file.countRow()
        let deleted = isShown || row.state.isAlive ? .null : SQLValue(unsigned: transaction.latest.rawValue)
        try file.bookkeeping.run(Bookkeeping.saveRow, [row.table.sqlID, row.id.value, row.alias, deleted, row.encoded])
    }

    // MARK: - Values

    func view(of table: Table, _ layout: TableLayout) -> TableView {
        TableView(store: self, table: table, layout: layout)
    }

    /// Returns the value that a cell should have in its table, or `nil` if nobody has written it.
    func value(of column: Int, rule: MergeRule, in state: RowState) throws(TablesError) -> SQLValue? {
        let entries = state[column]
        guard let first = entries.first else { return .none }
        if entries.count == 1, first.kind == .value, first.isLive { return try value(of: first, in: state) }
        let isCounter = state.has(.count, column)
        guard let winner = state.winner(.value, column) else { return isCounter ? .integer(state.sum(column)) : .none }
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
        if let id = try AutomaticIDs.newID(ofOrigin: entry.tag, in: connection) { return id }
        guard case .integer(let base) = entry.value else { return entry.value }
        return .integer(base &+ state.sum(entry.column))
    }

    /// Returns the values of all columns of a row by ID.
    func values(of state: RowState, _ table: Table) throws(TablesError) -> [SQLValue?] {
        try table.columns.enumerated().map { id, column throws(TablesError) in
            try value(of: id, rule: column.rule, in: state)
        }
    }

    /// Whether a table has more stored rows than one slice visits.
    func isLong(_ table: Table) throws(TablesError) -> Bool {
        // A database without a file blocks no other process, so none of its tables counts as long.
        guard !file.sidecar.database.isEmpty else { return false }
        let query = "SELECT 1 FROM mesh_rows WHERE t = ? LIMIT 1 OFFSET ?"
        return try connection.hasRows(query, [table.sqlID, SQLValue(file.pace.rowCount)])
    }

    /// Returns all rows of a table, after saving those that the transaction has changed.
    func allRows(of table: Table) throws(TablesError) -> [Row] {
        // The caller may move their entries to where the fills would not find them.
        try sendFillsAtOnce(of: table)
        for row in changedRows where row.table === table { try save(row) }
        var rows: [Row] = []
        try forEachRow(of: table) { rows.append($0) }
        return rows
    }

}

/// Storing and sending the fills that tables keep.
extension RowStore {
    func add(_ fill: ColumnFill, to table: Table) {
        table.fills.append(fill)
        table.lastFilledRow = nil
        // The next batch then covers the version of the fill, even if it has no rows.
        batchLog.announce(table)
    }

    private func applyFills(to row: Row) throws(TablesError) {
        for fill in row.table.fills where row.shownKey != nil && row[shown: fill.entry.column] == .none {
            if let entry = try fill.entry(for: row, in: self) { row.state.join([entry]) }
            row[shown: fill.entry.column] = .some(fill.shown)
        }
    }

    /// Stores the fills in the next rows of a table, and adds their entries to the next batch.
    func sendFills(of table: Table, limit: Int) throws(TablesError) {
        let rows = try rows(of: table, after: table.lastFilledRow, limit: limit, in: connection)
        let versions = table.fills.map { $0.entry.version }
        for stored in rows {
            let row = changedRow(stored.id, of: table) ?? stored
            try applyFills(to: row)
            // A row that was saved since the migration has its entries already.
            let entries = row.state.entries.filter {
                $0.kind == .value && $0.rank < .write && versions.contains($0.version)
            }
            if !entries.isEmpty { batchLog.addToDraft(entries, of: row) }
            if row.shownKey != nil { try save(row) }
        }
        table.lastFilledRow = rows.last?.id
        if rows.isEmpty { table.fills = [] }
    }

    /// Sends the fills of a table within this transaction.
    func sendFillsAtOnce(of table: Table) throws(TablesError) {
        while !table.fills.isEmpty { try sendFills(of: table, limit: file.pace.rowCount) }
    }
}
