import MeshCore

/// Remembers the rows that a transaction without the write lock has changed, but could not write to their tables.
///
/// Their identities are stored in `mesh_state`, in short lists that later transactions hand to the ``Projector``. Until
/// a row is shown, the application has not seen its stored values, so a write to it is concurrent with them.
final class UnshownRows: DatabasePart {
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
        let hasAny = try connection.countSettings(startingWith: Self.unshownPrefix, upTo: 1) > 0
        for table in catalog.tables {
            table.hasUnshownRows =
                hasAny ? try connection.countSettings(startingWith: prefix(of: table), upTo: 1) > 0 : false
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
        if transaction.isRehearsal {
            for table in catalog.tables { try KeyChange(from: table, in: parts)?.forwardChanges() }
            try batchLog.publish()
            // Unshown rows are stored by identity alone, which cannot express a change of id or key.
            let hasNewIDs =
                idIndex.hasPendingIDs || !idIndex.rowsWithUsedIDs.isEmpty
                || store.changedRows.contains { $0.predecessor != nil }
            if hasNewIDs { transaction.needsLock = true }
        }
        let changed = Dictionary(grouping: store.takeChangedRows { _ in true }) { $0.table.id }
        for table in catalog.tables where table.isBehind || changed[table.id] != nil {
            for row in changed[table.id] ?? [] { try store.save(row) }
            try list(changed[table.id] ?? [], of: table)
        }
    }

    private func list(_ rows: [Row], of table: Table) throws(TablesError) {
        table.isBehind = table.writableLayout == nil
        guard let layout = table.writableLayout else { return }
        let (writer, fields) = (store.view(of: table, layout), try fieldsToShowInSlices(of: table, layout))
        var ids: [Urgency: [EncodedKey]] = [.together: []]
        for row in rows where try !writer.isCurrent(row) {
            var isAlone = row.state.isAlive && row.shownKey != nil
            for index in isAlone ? try writer.target(of: row).changed : [] {
                let isNull = row[shown: layout.fields[index].id] ?? .null == .null
                if !(isNull ? fields.ifNull : fields.always).contains(index) { isAlone = false }
            }
            ids[isAlone ? .inSlices : .together, default: []].append(row.id)
        }
        // The lists are short, because long values in `mesh_state` would slow down every lookup there.
        let (length, name) = (max(1, file.pace.rowCount / 32), try connection.integer("SELECT random()"))
        for (urgency, ids) in ids {
            // Even an empty list is stored, because taking it also advances the table's `sqlite_sequence`.
            for start in stride(from: 0, to: max(1, ids.count), by: length) {
                let list = SQLValue.encoding { for id in ids[start...].prefix(length) { id.encode(into: &$0) } }
                try file.set("\(prefix(of: table, urgency)) \(name) \(1 << 40 + start)", to: list)
            }
        }
        table.hasUnshownRows = true
    }

    /// Returns the fields that can be written row by row, without splitting a transaction or affecting another row.
    ///
    /// Those are the columns that were just added, and all while the batch that has joined two columns is merged. One
    /// with a constraint must hold NULL, so that no other row can wait for its former value.
    private func fieldsToShowInSlices(of table: Table, _ layout: TableLayout) throws(TablesError)
        -> (always: [Int], ifNull: [Int])
    {
        guard transaction.isRehearsal else { return ([], []) }
        let (name, indices, isMerging) = (
            table.name.folded, layout.definition.uniqueIndices, try file.hasUnfinishedMerge
        )
        let referred = catalog.foreignKeys.filter { $0.parent == name }.flatMap { $0.parentColumns }
        let referring = catalog.foreignKeys.filter { $0.child == name }.flatMap { $0.childColumns }
        let query = "SELECT sql FROM sqlite_schema WHERE name = ?"
        var expressions = ""
        for index in indices where !index.isPlain {
            guard layout.definition.generatedColumns.isEmpty else { return ([], []) }
            expressions += try connection.strings(query, [SQLValue(index.name)]).joined().folded
        }
        let now = HybridLogicalClock.Stamp(wall: clock.wallClock())
        let new = layout.cells.filter { index in
            let field = layout.fields[index]
            return (isMerging || table.records[field.id].addTime == now) && !referred.contains(field.name.folded)
                && !expressions.includes(field.name.folded)
        }
        let unique = indices.flatMap { $0.parts.map { $0.column } }
        return (new.filter { !unique.contains($0) && !referring.contains(layout.fields[$0].name.folded) }, new)
    }

    /// Marks up to about `limit` unshown rows for the next projection, and returns their number.
    @discardableResult
    func takeUnshownRows(_ urgency: Urgency, limit: Int = .max) throws(TablesError) -> Int {
        guard catalog.hasUnshownRows else { return 0 }
        let query = "SELECT name, value FROM mesh_state WHERE name > ?1 AND name < ?1 || '~' LIMIT 1"
        var count = 0
        for table in catalog.tables where table.hasUnshownRows {
            guard table.writableLayout != nil else {
                // Sharing a table again compares all its rows anyway.
                if !table.isUnshared { table.isBehind = true }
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
