import MeshCore

/// Keeping rows apart whose integer ids SQLite chose on different computers.
///
/// Such a row is identified by its first id and a random origin, and so are the references to it. The id that the
/// tables show is a last-writer-wins register of the row, which any replica that sees a collision overwrites.
///
/// An application may hold any id that it has read. So no row gets an id that has named another one here, which means
/// that both rows of a collision move, and no row moves to a lower id, above which SQLite would go on choosing.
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
        if row.shownKey?[0].referencedID == old { try reserve(old, for: row) }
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
            if layout.hasAutomaticIDs, try hasNumbers { try keepHigherIDs(of: rows) }
            var latecomers: Set<EncodedKey> = []
            var claims: [EncodedKey: [Row]] = [:]
            var (contested, next): (Set<EncodedKey>, Int64) = ([], .min)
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
                let isUsed = transaction.rowsWithUsedIDs.remove(row.reference) != nil
                if layout.hasAutomaticIDs, row.shownKey == key ? isUsed : try hasNamedAnotherRow(key[0], row, layout) {
                    latecomers.insert(row.id)
                    contested.insert(id)
                }
                if claims[id]?.count == 2 { contested.insert(id) }
            }
            var moving: [Row] = []
            for id in contested.sorted(by: { $0.value.precedes($1.value) }) {
                let rivals = try deleteDuplicates(among: claims[id] ?? [], layout)
                if layout.hasAutomaticIDs { moving += try rowsToMove(among: rivals, latecomers: latecomers) }
            }
            let usesSequence = layout.hasAutomaticIDs && layout.usesSequence
            if usesSequence { try advanceSequence(of: table, past: rows) }
            guard !moving.isEmpty else { continue }
            try move(moving, above: max(next, try highestID(of: table, layout)))
            if usesSequence { try advanceSequence(of: table, past: moving) }
        }
    }

    /// Gives rows new ids; replicas with the same rows choose the same ones.
    func move(_ rows: [Row], above highest: Int64) throws(TablesError) {
        var next = highest
        // Replicas with other rows choose ranges that overlap, again and again. As in Ethernet's backoff, a second
        // attempt is therefore spread, over enough ids that most ranges miss each other.
        if rows.contains(where: { $0.state.has(.number, Entry.wholeRow) }), next < 1 << 62 {
            next += Int64([SQLValue(unsigned: author.rawValue), .integer(next)].digest % UInt64(8 * rows.count))
        }
        for row in rows {
            // Above the highest possible id, SQLite also chooses at random.
            let number = next == .max ? Int64((try row.id.parts(count: 1).origins.first ?? 0) >> 2) : next + 1
            next = max(next, number)
            try renumber(row, to: .integer(number))
        }
    }

    func renumber(_ row: Row, to number: SQLValue) throws(TablesError) {
        let entry = Entry(kind: .number, version: version(), value: number)
        // A wrong clock may have given them later timestamps.
        let later = row.state[Entry.wholeRow].filter { $0.kind == .number && $0.isLive && $0.version > entry.version }
        try write(later.map { $0.overwritten } + [entry], to: row)
        transaction.markChanged(row)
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

    /// Returns which of the rows that claim one id need a new one, oldest first.
    ///
    /// - Parameter latecomers: The rows whose id has named another row here, which may be gone.
    private func rowsToMove(among rows: [Row], latecomers: Set<EncodedKey>) throws(TablesError) -> [Row] {
        // A restored file may have sent its copy of a row in the name of the original, whose row keeps the id.
        func isCopy(_ row: Row) -> Bool {
            guard let claim = row.claim, claim.isUnnotedInsertion else { return false }
            return rows.contains { other in
                guard let rival = other.state.insertion, rival.isUnnotedInsertion else { return false }
                return rival.version.author == claim.version.author && rival.version > claim.version
            }
        }
        let isContested = rows.count { !isCopy($0) } > 1
        var moving: [Row] = []
        for row in rows where isContested || isCopy(row) || latecomers.contains(row.id) {
            if try row.id.hasOrigin {
                moving.append(row)
            } else if row.shownKey == nil, latecomers.contains(row.id) || rows.contains(where: { $0.shownKey != nil }) {
                try recordConflict(
                    row, explanation: "another computer inserted it with an id that named another row here")
            }
        }
        return moving.sorted {
            let (left, right) = ($0.claim?.version ?? .none, $1.claim?.version ?? .none)
            return left == right ? $0.id.value.precedes($1.id.value) : left < right
        }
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
    /// The entry that has given the row its id.
    var claim: Entry? { state.winner(.number, Entry.wholeRow) ?? state.insertion }

    /// Whether an application has inserted or updated the row since its table was shared.
    fileprivate var isWritten: Bool {
        state.entries.contains { $0.rank == .write && $0.kind != .number && $0.kind != .deletion }
    }
}
