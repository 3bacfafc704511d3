import MeshCore

/// Following a migration that only adds nullable columns, tables or plain indices, without reading every row.
///
/// The triggers have then noted all changes. A stored row that says nothing about a column holds NULL in it.
extension SharedDatabase {
    private static let versionSetting: String = "other schema changes"

    /// The number of statements that have changed the schema, without those that have created a table or plain index.
    private var otherSchemaChanges: Int64 {
        get throws(TablesError) {
            let query = """
                SELECT count(*) FROM sqlite_schema
                WHERE (sql GLOB 'CREATE TABLE *' OR sql GLOB 'CREATE INDEX *') AND name NOT GLOB 'sqlite_*'
                """
            return try connection.integer("PRAGMA schema_version") - connection.integer(query)
        }
    }

    func saveSchemaVersion() throws(TablesError) {
        try connection.set(Self.versionSetting, to: .integer(try otherSchemaChanges))
    }

    /// Returns the IDs of the tables that have at most gained nullable columns; none unless that explains everything.
    @_optimize(none)
    func extendedTables(_ definitions: [(Table, TableDefinition?)], _ triggers: [Connection.Trigger])
        throws(TablesError) -> Set<Int64>
    {
        var (ids, columnCount): (Set<Int64>, Int) = ([], 0)
        for case (let table, let definition?) in definitions where table.signature != 0 {
            let old = table.presentColumns.map { table.columns[$0].names.current }
            guard triggers.contains(where: { $0.owner == table.id }), table.name == definition.name,
                definition.columns.map({ $0.name }).starts(with: old)
            else { return [] }
            let new = definition.columns.dropFirst(old.count)
            columnCount += new.count
            // Adding a column again that was dropped resets it.
            let isPlain = new.allSatisfy { column in
                column.defaultValue?.folded ?? "null" == "null"
                    && table.columns.allSatisfy { $0.presence == .awaited || !$0.names.overlaps(Names(column.name)) }
            }
            if isPlain { ids.insert(table.id) }
        }
        let expected = try otherSchemaChanges - Int64(columnCount)
        return try connection.setting(Self.versionSetting) == .integer(expected) ? ids : []
    }

    // MARK: - The NULLs of the other rows

    private func nullsSetting(of table: Table) -> String { "unstored nulls \(table.id)" }

    func noteUnstoredNulls(of table: Table) throws(TablesError) { try connection.set(nullsSetting(of: table), to: 1) }

    /// Shares those NULLs before a migration that reads every row anyway, and may give the column a default.
    @_optimize(none)
    func storeNulls(of table: Table) throws(TablesError) {
        guard try connection.remove(nullsSetting(of: table)) else { return }
        let columns = table.presentColumns.filter { !table.key.contains($0) }
        // The noted writes of these cells come later, but have the times of their notes.
        let earliest = WriteVersion(stamp: min(version().stamp, transaction.earliestStamp), author: author)
        for id in columns {
            let entry = Entry(column: id, kind: .value, rank: .declaredDefault, version: earliest)
            add(ColumnFill(entry: entry, shown: .null), to: table)
        }
        if try !isLong(table) { try sendFillsAtOnce(of: table) }
    }

    // MARK: - Values that wait for a column

    private func waitingPrefix(of table: Table) -> String { "waiting \(table.id) " }

    /// Starts to list the rows that have a value for a column which a peer has added.
    func listWaitingRows(for column: Int, of table: Table) throws(TablesError) {
        if table.wasCaptured { try connection.set(waitingPrefix(of: table) + "column \(column)", to: 1) }
    }

    func listIfWaiting(_ row: Row) throws(TablesError) {
        let table = row.table
        guard table.wasCaptured else { return }
        for entry in row.state.entries
        where entry.column != Entry.wholeRow && table.columns[entry.column].presence == .awaited {
            guard entry.value != .null || entry.rank > .declaredDefault else { continue }
            let list = waitingPrefix(of: table) + "column \(entry.column)"
            guard try setting(list) == 1 else { continue }
            if entry.rank < .backfill, entry.value != .null, entry.provenance.seen > .zero, try isLong(table) {
                // A migration has given this value to most rows, so a list would save nothing.
                try set(list, to: 0)
            } else {
                try set(waitingPrefix(of: table) + "row \([row.id.value].digest)", to: row.id.value)
            }
        }
    }

    /// Returns the rows that may have a value for a column, or `nil` if any may.
    func waitingRows(for column: Int, of table: Table) throws(TablesError) -> [EncodedKey]? {
        guard try connection.setting(waitingPrefix(of: table) + "column \(column)") == 1 else { return nil }
        try expectSettings(startingWith: waitingPrefix(of: table))
        return try connection.settings(startingWith: waitingPrefix(of: table) + "row ").map { EncodedKey($0[1]) }
    }

    func forgetWaitingRows(of table: Table) throws(TablesError) {
        guard !table.columns.contains(where: { $0.presence == .awaited }) else { return }
        try expectSettings(startingWith: waitingPrefix(of: table))
        try connection.removeSettings(startingWith: waitingPrefix(of: table))
    }
}
