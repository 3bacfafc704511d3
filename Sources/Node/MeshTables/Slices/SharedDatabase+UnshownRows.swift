import MeshCore

/// Leaving to later transactions the rows that one without the write lock would have written to their tables.
///
/// Lists of their identities are settings. Until a row is shown, a write to it is concurrent with its stored values.
extension SharedDatabase {
    /// When a list is shown; the raw value is part of its name.
    enum Urgency: String {
        /// All in the next transaction, because the rows may depend on each other.
        case together = "0"
        case inSlices = "1"
    }

    private static let unshownPrefix: String = "unshown "

    var hasUnshownRows: Bool { tables.contains { $0.hasUnshownRows } }

    private func prefix(of table: Table, _ urgency: Urgency? = nil) -> String {
        "\(Self.unshownPrefix)\(table.id) \(urgency?.rawValue ?? "")"
    }

    func loadUnshownTables() throws(TablesError) {
        let hasAny = try connection.countSettings(startingWith: Self.unshownPrefix, upTo: 1) > 0
        for table in tables {
            table.hasUnshownRows =
                hasAny ? try connection.countSettings(startingWith: prefix(of: table), upTo: 1) > 0 : false
        }
    }

    /// Does the part of ``project()`` that only concerns the bookkeeping, and lists the other rows.
    func postponeProjection() throws(TablesError) {
        try publish()
        for table in tables where table.isBehind {
            guard let layout = table.writableLayout else { continue }
            let writer = TableWriter(self, table, layout)
            func add(_ row: Row) throws(TablesError) { if try !writer.isCurrent(row) { transaction.markChanged(row) } }
            if let ids = table.rowsBehind {
                for row in try rows(ids, of: table) { try add(row) }
            } else {
                try forEachRow(of: table, add)
            }
        }
        if transaction.isRehearsal {
            for table in tables { try KeyChange(from: table, in: self)?.forwardChanges() }
            try publish()
            // A list could not say that.
            let hasNewIDs =
                !transaction.formerNumbers.isEmpty || !transaction.reusedIDs.isEmpty
                || !transaction.rowsWithUsedIDs.isEmpty || transaction.changedRows.contains { $0.predecessor != nil }
            if hasNewIDs { transaction.needsLock = true }
        }
        let changed = Dictionary(grouping: transaction.takeChangedRows { _ in true }) { $0.table.id }
        for table in tables where table.isBehind || changed[table.id] != nil {
            for row in changed[table.id] ?? [] { try save(row) }
            try list(changed[table.id] ?? [], of: table)
        }
    }

    private func list(_ rows: [Row], of table: Table) throws(TablesError) {
        table.isBehind = table.writableLayout == nil
        guard let layout = table.writableLayout else { return }
        let (writer, fields) = (TableWriter(self, table, layout), try fieldsToShowInSlices(of: table, layout))
        var ids: [Urgency: [EncodedKey]] = [.together: []]
        for row in rows where try !writer.isCurrent(row) {
            var isAlone = row.state.isAlive && row.shownKey != nil
            for index in isAlone ? try writer.target(of: row).changed : [] {
                let isNull = row[shown: layout.fields[index].id] ?? .null == .null
                if !(isNull ? fields.ifNull : fields.always).contains(index) { isAlone = false }
            }
            ids[isAlone ? .inSlices : .together, default: []].append(row.id)
        }
        // Long values would slow down the search for every other setting.
        let (length, name) = (max(1, pace.rowCount / 32), try connection.integer("SELECT random()"))
        for (urgency, ids) in ids {
            // An empty list still makes the table catch up with its sequence.
            for start in stride(from: 0, to: max(1, ids.count), by: length) {
                var writer = WireWriter()
                for id in ids[start...].prefix(length) { id.value.encode(into: &writer) }
                try set("\(prefix(of: table, urgency)) \(name) \(1 << 40 + start)", to: .blob(Bytes(writer.take())))
            }
        }
        table.hasUnshownRows = true
    }

    /// Returns the fields whose new values neither divide a transaction that was whole, nor concern another row.
    ///
    /// Those are the columns that were just added, and all while the batch that has joined two columns is merged. One
    /// with a constraint must hold NULL, so that no other row can wait for its former value.
    private func fieldsToShowInSlices(of table: Table, _ layout: TableLayout) throws(TablesError)
        -> (always: [Int], ifNull: [Int])
    {
        guard transaction.isRehearsal else { return ([], []) }
        let (name, indices, isMerging) = (table.name.folded, layout.definition.uniqueIndices, try hasUnfinishedMerge)
        let referred = foreignKeys.filter { $0.parent == name }.flatMap { $0.parentColumns }
        let referring = foreignKeys.filter { $0.child == name }.flatMap { $0.childColumns }
        let query = "SELECT sql FROM sqlite_schema WHERE name = ?"
        var expressions = ""
        for index in indices where !index.isPlain {
            guard layout.definition.generatedColumns.isEmpty else { return ([], []) }
            expressions += try connection.strings(query, [SQLValue(index.name)]).joined().folded
        }
        let now = HybridLogicalClock.Stamp(wall: wallClock())
        let new = layout.cells.filter { index in
            let field = layout.fields[index]
            return (isMerging || table.records[field.id].addTime == now) && !referred.contains(field.name.folded)
                && !expressions.includes(field.name.folded)
        }
        let unique = indices.flatMap { $0.parts.map { $0.column } }
        return (new.filter { !unique.contains($0) && !referring.contains(layout.fields[$0].name.folded) }, new)
    }

    /// Hands lists to the next projection, until it has about this many rows, and returns their number.
    @discardableResult
    func takeUnshownRows(_ urgency: Urgency, limit: Int = .max) throws(TablesError) -> Int {
        guard hasUnshownRows else { return 0 }
        let query = "SELECT name, value FROM mesh_state WHERE name > ?1 AND name < ?1 || '~' LIMIT 1"
        var count = 0
        for table in tables where table.hasUnshownRows {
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
                var reader = WireReader(found[1].bytes)
                try decoded { () throws(WireError) in
                    while reader.remaining > 0 { ids.append(EncodedKey(try SQLValue(from: &reader))) }
                }
                hasList = try connection.remove(found[0].string ?? "")
            }
            if hasList { table.markBehind(ids) }
            count += ids.count
        }
        try loadUnshownTables()
        return count
    }

    func showUnshownRows() throws(TablesError) {
        var pace = pace
        while hasUnshownRows {
            // Each row is read, shown and stored.
            let limit = pace.rowCount / 3 + 1
            _ = try pace.run { () throws(TablesError) in
                try withSlice { () throws(TablesError) in try takeUnshownRows(.inSlices, limit: limit) > 0 }
            }
        }
    }
}
