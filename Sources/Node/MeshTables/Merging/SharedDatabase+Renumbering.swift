import MeshCore

/// Keeping rows apart whose integer ids SQLite chose on different computers.
///
/// Such a row is identified by its first id and a random origin, and so are the references to it. The id that the
/// tables show is a last-writer-wins register of the row, which any replica that sees a collision overwrites.
extension SharedDatabase {
    /// Whether any row was ever renumbered.
    var hasNumbers: Bool {
        get throws(TablesError) {
            if transaction.hasNumbers == nil {
                transaction.hasNumbers = try connection.hasRows("SELECT 1 FROM mesh_numbers LIMIT 1")
            }
            return transaction.hasNumbers == true
        }
    }

    /// Returns the current id of the row with an origin, or `nil` if it was never renumbered.
    func number(of origin: UInt64) throws(TablesError) -> SQLValue? {
        guard origin != 0, try hasNumbers else { return .none }
        return try connection.value("SELECT number FROM mesh_numbers WHERE origin = ?", [SQLValue(unsigned: origin)])
    }

    /// Indexes the current id of a row by its origin.
    func recordNumber(of row: Row) throws(TablesError) {
        guard row.table.key.count == 1, let new = row.state.winner(.number, Entry.wholeRow)?.value,
            let origin = try row.id.parts(count: 1).origins.first
        else { return }
        let old = try key(of: row)[0]
        guard old != new else { return }
        guard !transaction.isDeferred else { return transaction.needsLock = true }
        try connection.run("INSERT OR REPLACE INTO mesh_numbers VALUES (?, ?)", [SQLValue(unsigned: origin), new])
        transaction.hasNumbers = true
        transaction.formerNumbers.append((row.table, old))
        notify("\(row.table.name) \(old) is now \(new), because another computer chose the same id")
    }

    /// Rebuilds the index of renumbered rows.
    func restoreNumbers() throws(TablesError) {
        for table in tables { try forEachRow(of: table) { row throws(TablesError) in try recordNumber(of: row) } }
    }

    func resolveNumberCollisions() throws(TablesError) {
        try adoptAutomaticIDs()
        let changed = Dictionary(grouping: transaction.changedRows) { $0.table.id }
        for table in tablesFromParents {
            guard let layout = table.writableLayout, let rows = changed[table.id],
                layout.key.contains(where: { layout.fields[$0].idSource != nil })
            else { continue }
            let hasRows = try hasStoredRows(table)
            var claims: [EncodedKey: [Row]] = [:]
            var (contested, next): ([EncodedKey], Int64) = ([], .min)
            for row in rows where row.state.isAlive {
                var key = try key(of: row)
                // The key may have another type here than on the row's computer.
                if layout.hasAutomaticIDs { key = table.key(forID: key[0]) }
                let id = EncodedKey(key)
                next = max(next, key[0].referencedID?.integer ?? 0)
                if claims[id] == nil, row.shownKey != key, hasRows,
                    let holder = try shownRow(key, of: table), transaction.changedRow(holder.id, of: table) == nil
                {
                    claims[id] = [holder]
                }
                claims[id, default: []].append(row)
                if claims[id]?.count == 2 { contested.append(id) }
            }
            if layout.hasAutomaticIDs, !contested.isEmpty { next = max(next, try highestID(of: table, layout)) }
            // Replicas with the same rows choose the same ids, so the renumbering ends.
            for id in contested.sorted(by: { $0.value.precedes($1.value) }) {
                let rivals = try deleteDuplicates(among: claims[id] ?? [], layout)
                guard layout.hasAutomaticIDs else { continue }
                for row in try ordered(rivals).dropFirst() {
                    guard let origin = try row.id.parts(count: 1).origins.first else { continue }
                    // Above the highest possible id, SQLite also chooses at random.
                    let number = next == .max ? Int64(origin >> 2) : next + 1
                    next = max(next, number)
                    try write([Entry(kind: .number, version: version(), value: .integer(number))], to: row)
                    transaction.markChanged(row)
                }
            }
        }
    }

    /// The tables, each after those to which it refers, because a renumbered parent tells its children apart.
    var tablesFromParents: [Table] {
        var (ordered, visited): ([Table], Set<Int64>) = ([], [])
        func visit(_ id: Int64?) {
            guard let id, visited.insert(id).inserted, let table = table(id) else { return }
            for field in table.layout?.fields ?? [] { visit(field.idSource) }
            for link in links where link.child === table { visit(link.parent.id) }
            // A foreign key decides where a trigger suggests the opposite order.
            for id in table.layout?.checkedTables ?? [] where !links.contains(where: { $0.child.id == id }) {
                visit(id)
            }
            ordered.append(table)
        }
        for table in tables { visit(table.id) }
        return ordered
    }

    func highestID(of table: Table, _ layout: TableLayout) throws(TablesError) -> Int64 {
        let name = layout.definition.keyNames.quotedList
        let id = layout.choosesIDs ? name : "CAST(\(name) AS INTEGER)"
        let highest = try connection.integer("SELECT max(\(id)) FROM \(layout.quotedName)")
        let query = "SELECT seq FROM sqlite_sequence WHERE name = ?"
        return try connection.compilationError(query) == nil
            ? max(highest, try connection.integer(query, [SQLValue(table.name)])) : highest
    }

    /// Orders rows by their right to an id: an id that the application chose, and then the oldest claim.
    private func ordered(_ rows: [Row]) throws(TablesError) -> [Row] {
        var claims: [(row: Row, version: WriteVersion)] = []
        for row in rows {
            let claim = row.state.winner(.number, Entry.wholeRow) ?? row.state.insertion
            var version = claim?.version ?? .none
            // A restored file may have sent its copy of a row in the name of the original, whose row keeps the id.
            let isCopy = rows.contains { other in
                guard claim?.isUnnotedInsertion == true, let rival = other.state.insertion else { return false }
                return rival.isUnnotedInsertion && rival.version.author == version.author && rival.version > version
            }
            if isCopy { version.stamp = .limit }
            claims.append((row, try row.id.parts(count: 1).origins.isEmpty ? .none : version))
        }
        return claims.sorted {
            $0.version == $1.version ? $0.row.id.value.precedes($1.row.id.value) : $0.version < $1.version
        }
        .map { $0.row }
    }

    /// Deletes rows from before the sharing that are copies of another row with their key, and returns the others.
    ///
    /// A file that was filled from a dump, or that lost its bookkeeping, has the shared rows without their origins.
    private func deleteDuplicates(among rows: [Row], _ layout: TableLayout) throws(TablesError) -> [Row] {
        let writer = TableWriter(self, rows[0].table, layout)
        var remaining = rows.filter { $0.isWritten }
        // The order is the same on all replicas, so no two of them delete each other's original.
        for row in rows.filter({ !$0.isWritten }).sorted(by: { $0.id.value.precedes($1.id.value) }) {
            let values = try writer.target(of: row).values
            let fields = layout.identifyingFields(of: values)
            var original: [SQLValue]?
            // ``KeyChange`` chooses among the copies of one former row, and in another order.
            for other in remaining where original == nil && (row.source == .none || other.source != row.source) {
                let theirs = try writer.target(of: other).values
                if other.isWritten ? fields.allSatisfy({ theirs[$0] == values[$0] }) : theirs == values {
                    original = theirs
                }
            }
            guard let original else {
                remaining.append(row)
                continue
            }
            if original != values { try recordLostRow(try self.values(of: row.state, row.table), row) }
            var entries = row.state.deletion()
            for index in entries.indices { entries[index].value = Entry.duplicate }
            try write(entries, to: row)
            transaction.markChanged(row)
        }
        return remaining
    }

    /// Marks the shared rows as changed that show the former id of a renumbered row.
    func addChildrenOfRenumberedRows() throws(TablesError) {
        let numbers = Dictionary(grouping: transaction.formerNumbers) { $0.table.id }
        transaction.formerNumbers = []
        for table in tables where !numbers.isEmpty {
            guard let layout = table.layout else {
                // Sharing a table again compares all its rows anyway.
                if !table.isUnshared { table.isBehind = true }
                continue
            }
            for field in layout.fields {
                guard let former = field.idSource.flatMap({ numbers[$0] }) else { continue }
                // One query per column reads a table without an index on it only once.
                let list = former.compactMap { $0.number.referencedID?.integer }.map { "\($0), \"\($0)\"" }.joined(
                    separator: ", ")
                let query = """
                    SELECT \(layout.definition.keyNames.quotedList) FROM \(layout.quotedName)
                    WHERE \(quoted(field.name)) IN (SELECT value FROM json_each(?))
                    """
                for key in try connection.all(query, [SQLValue("[\(list)]")]) {
                    if let row = try shownRow(key, of: table) { transaction.markChanged(row) }
                }
                transaction.touchedTables.insert(table.id)
            }
        }
    }
}

extension Row {
    /// Whether an application has inserted or updated the row since its table was shared.
    fileprivate var isWritten: Bool {
        state.entries.contains { $0.rank == .write && $0.kind != .number && $0.kind != .deletion }
    }
}
