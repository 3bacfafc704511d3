import MeshCore

/// Remembers the rows that a transaction without the write lock has changed, but could not write to their tables.
///
/// Their identities are stored in `mesh_state`, in short lists that later transactions hand to the ``Projector``. Until
/// a row is shown, the application has not seen its stored values, so a write to it is concurrent with them.
final class UnshownRows: DatabasePart, UsesBatchLog, UsesCatalog, UsesStore {
    /// When the rows of a list are written to their table; the raw value is part of the list's name.
    enum Urgency: String {
        /// All in the next transaction, because the rows may depend on each other.
        case together = "0"
        case inSlices = "1"
    }

    private static let unshownPrefix: String = "unshown "

    private func prefix(of table: Table, _ urgency: Urgency? = nil) -> String {
        "\(Self.unshownPrefix)\(table.id) \(urgency?.rawValue ?? "")"
    }

    func loadUnshownTables() throws(TablesError) {
        let hasAny = try connection.hasSettings(startingWith: Self.unshownPrefix)
        for table in catalog.tables {
            table.hasUnshownRows = hasAny ? try connection.hasSettings(startingWith: prefix(of: table)) : false
        }
    }

    /// Saves the changed rows without writing them to their tables, and records those that the tables lack.
    func postponeProjection() throws(TablesError) {
        try batchLog.publish()
        for table in catalog.tables where table.isBehind {
            guard let layout = table.writableLayout else { continue }
            let view = store.view(of: table, layout)
            try store.forEachRow(of: table, among: table.rowsBehind) { row throws(TablesError) in
                if try !view.isCurrent(row) { store.markChanged(row) }
            }
        }
        let changed = Dictionary(grouping: store.takeChangedRows()) { $0.table.id }
        for table in catalog.tables where table.isBehind || changed[table.id] != nil {
            for row in changed[table.id] ?? [] { try store.save(row) }
            try list(changed[table.id] ?? [], of: table)
        }
    }

    private func list(_ rows: [Row], of table: Table) throws(TablesError) {
        table.isBehind = table.writableLayout == nil
        guard let layout = table.writableLayout else { return }
        let (writer, migration) = (store.view(of: table, layout), transaction.migrations[table.id] ?? Migration())
        var ids: [Urgency: [EncodedKey]] = [:]
        for row in rows where try !writer.isCurrent(row) {
            // A new table and the values of a new column can be written row by row, without splitting a transaction.
            let changed: [Int] = row.state.isAlive && row.shownKey != nil ? try writer.target(of: row).changed : []
            let isAlone: Bool =
                !changed.isEmpty && changed.allSatisfy { migration.newColumns[layout.fields[$0].id] != nil }
            ids[isAlone || migration.isFirstShare ? .inSlices : .together, default: []].append(row.id)
        }
        // The lists are short, because long values in `mesh_state` would slow down every lookup there.
        let (length, name) = (max(1, file.pace.rowCount / 32), try connection.integer("SELECT random()"))
        for (urgency, ids) in ids {
            for start in stride(from: 0, to: ids.count, by: length) {
                let list = SQLValue.encoding { for id in ids[start...].prefix(length) { id.encode(into: &$0) } }
                try file.set("\(prefix(of: table, urgency)) \(name) \(1 << 40 + start)", to: list)
            }
        }
        if !ids.isEmpty { table.hasUnshownRows = true }
    }

    /// Marks up to about `limit` unshown rows for the next projection, and returns their number.
    @discardableResult
    func takeUnshownRows(_ urgency: Urgency, limit: Int = .max) throws(TablesError) -> Int {
        guard catalog.hasUnshownRows else { return 0 }
        let query = "SELECT name, value FROM mesh_state WHERE name > ?1 AND name < ?1 || '~' LIMIT 1"
        var count = 0
        for table in catalog.tablesFromParents where table.hasUnshownRows {
            guard table.writableLayout != nil else {
                table.isBehind = true
                try connection.removeSettings(startingWith: prefix(of: table))
                continue
            }
            var (ids, hasList): ([EncodedKey], Bool) = ([], false)
            while count + ids.count < limit,
                let found = try connection.all(query, [SQLValue(prefix(of: table, urgency))]).first
            {
                ids += try found[1].bytes.decodingAll(EncodedKey.self)
                hasList = try connection.remove(found[0].string ?? "")
            }
            if hasList { table.markBehind(ids) }
            count += ids.count
        }
        try loadUnshownTables()
        return count
    }
}
