import MeshCore

/// Connects the rows of a table whose primary key has changed with those that it had under the former key.
///
/// Rows are identified by their key, so the table gets a new record, whose rows count as rows from before the sharing.
/// Each of them is a *copy* of a row of the former record, to which computers that have not migrated go on writing.
/// Every computer keeps its copies up to date with those writes. Copies have the lowest rank of a real value, so they
/// neither add up nor beat what is written under the new key. The value of their insertion is the former identity.
struct KeyChange: PartsUser {
    /// The identity and last state of a copy whose row has got another key.
    private typealias Moved = (id: EncodedKey, state: RowState)

    /// The name of a column of the former record, whose shown value is the identity of the row's copy.
    private static let linkName: String = "mesh_copy"

    let parts: DatabaseParts
    let former: Table
    let table: Table
    let layout: TableLayout
    /// The ID of that column.
    let link: Int
    /// For each field, the ID of its column in the former record.
    let sources: [Int?]

    /// Records that a table continues another one.
    static func record(from former: Table, to table: Table, in connection: Connection) throws(TablesError) {
        if !former.columns.contains(where: { $0.names.current == linkName }) {
            _ = former.add(TableDescription.Column(names: Names(linkName), presence: .retired))
        }
        try connection.set("successor \(former.id)", to: table.sqlID)
        try connection.set("successor \(table.id)", to: .null)
        try connection.run("DELETE FROM mesh_parked WHERE t = ?", [former.sqlID])
        former.isBehind = true
        if table.wasCaptured { table.isBehind = true }
    }

    /// Returns `nil` unless a record has a successor whose table exists.
    @_optimize(none)
    init?(from former: Table, in parts: DatabaseParts) throws(TablesError) {
        guard former.isUnshared, let link = former.columns.lastIndex(where: { $0.names.current == Self.linkName }),
            let table = parts.catalog.table(try parts.file.connection.setting("successor \(former.id)").integer ?? 0),
            let layout = table.layout
        else { return nil }
        self.parts = parts
        (self.former, self.table, self.layout, self.link) = (former, table, layout, link)
        self.sources = layout.fields.map { field in
            let names = table.columns[field.id].names
            return (names.former + [names.folded]).lazy.compactMap(former.description.column).first
        }
    }

    /// Whether the migration has made up a part of the new key, which may then differ between computers.
    var hasGeneratedKey: Bool { layout.key.contains { sources[$0] == nil } }

    /// Whether the copies that computers make of one row may have different identities.
    var hasLocalIdentities: Bool { hasGeneratedKey || layout.hasAutomaticIDs }

    /// Returns the value that the table last held for a field of a former row.
    func shownValue(of row: Row, at field: Int) -> SQLValue {
        guard let id = sources[field] else { return .null }
        return former.key.firstIndex(of: id).flatMap { row.shownKey?[$0] } ?? row[shown: id] ?? .null
    }

    // MARK: - Forwarding

    /// Brings the copies up to date with the former rows that have changed.
    @_optimize(none)
    func forwardChanges() throws(TablesError) {
        var rows = store.takeChangedRows { $0.table === former }
        for row in rows { try store.save(row) }
        if former.isBehind { rows = try store.allRows(of: former) }
        former.isBehind = false
        var arrivals: [(row: Row, id: EncodedKey, moved: Moved?, fields: [Int])] = []
        // All copies leave before any arrives, because keys may be swapped.
        for row in rows {
            let copy = try self.copy(of: row)
            guard row.state.isAlive else {
                guard row.shownKey != nil else { continue }
                if let copy { try delete(copy) } else { notifyUnmatched(row, "its deletion has no effect") }
                (row.shownKey, row[shown: link]) = (nil, .none)
                try store.save(row)
                continue
            }
            var fields: [Int] = []
            for field in sources.indices {
                guard let value = try value(of: row, at: field) else { continue }
                if row.shownKey == nil || value.local != shownValue(of: row, at: field) { fields.append(field) }
            }
            if fields.isEmpty { continue }
            guard row.shownKey == nil || copy != nil, let id = try identity(of: row, copy: copy, changed: fields) else {
                notifyUnmatched(row, "its change waits until its author has migrated")
                continue
            }
            if let copy, copy.id != id, copy.state.isAlive {
                arrivals.append((row, id, (copy.id, copy.state), fields))
                try delete(copy)
            } else {
                arrivals.append((row, copy?.id ?? id, nil, fields))
            }
        }
        for (row, id, moved, fields) in arrivals { try update(try store.row(id, of: table), row, fields, moved) }
        try reviewOtherCopies()
    }

    private func notifyUnmatched(_ row: Row, _ outcome: String) {
        let key = row.shownKey ?? (try? idIndex.key(of: row)) ?? []
        notify("\(table.name) \(key.listed) has no row under the new primary key, so \(outcome)")
    }

    func copy(of row: Row) throws(TablesError) -> Row? {
        guard let id = row[shown: link] else { return nil }
        return try store.row(EncodedKey(id), of: table)
    }

    /// Returns the value of a former row for a field, as the table shows it and as all computers know it.
    @_optimize(none)
    func value(of row: Row, at field: Int) throws(TablesError) -> (local: SQLValue, shared: Entry)? {
        guard let id = sources[field], var entry = row.state.insertion else { return nil }
        let local: SQLValue
        if let position = former.key.firstIndex(of: id) {
            entry = try row.write(of: id) ?? entry
            local = try idIndex.key(of: row)[position]
        } else {
            guard let value = try store.value(of: id, rule: former.columns[id].rule, in: row.state) else {
                return nil
            }
            (local, entry) = (value, row.state.winner(.value, id) ?? entry)
        }
        if entry.tag == 0 || layout.fields[field].idSource == nil { (entry.value, entry.tag) = (local, 0) }
        return (local, entry)
    }

    /// Returns the identity that the copy of a row should have, or `nil` if only a migration can give it one.
    @_optimize(none)
    private func identity(of row: Row, copy: Row?, changed: [Int]) throws(TablesError) -> EncodedKey? {
        guard layout.key.contains(where: changed.contains), !layout.hasAutomaticIDs else { return copy?.id }
        var key: [SharedID] = []
        for (position, field) in layout.key.enumerated() {
            if changed.contains(field), let entry = try value(of: row, at: field)?.shared {
                guard entry.value != .null, layout.fields[field].affinity.preserves(entry.value) else { return nil }
                key.append(SharedID(id: entry.value, origin: entry.tag))
            } else {
                guard let copy else { return nil }
                key.append(try copy.keyParts[position])
            }
        }
        return EncodedKey(parts: key)
    }

    /// Deletes a copy, and lists it if it was written under the new key.
    func delete(_ copy: Row) throws(TablesError) {
        guard copy.state.isAlive else { return }
        if copy.state.entries.contains(where: { $0.isLive && $0.rank == .write && $0.column != Entry.wholeRow }) {
            try conflictLog.recordLoss(of: copy)
        }
        try editor.change(copy, by: copy.state.deletion(marked: Entry.forwarded))
    }

    /// Writes the changed fields of a former row to its copy.
    @_optimize(none)
    private func update(_ copy: Row, _ row: Row, _ changed: [Int], _ moved: Moved?) throws(TablesError) {
        let isInsertion = row.shownKey == nil || moved != nil
        var entries: [Entry] = []
        // A deletion beats a copy, unless it was forwarded itself and the former row has returned since.
        let deletions = copy.state.entries(.deletion)
        let isReturn =
            deletions.isEmpty
            ? try tombstones.wasDeletedBefore(copy) : deletions.allSatisfy { $0.value == Entry.forwarded }
        let isKept = copy.state.isAlive || isInsertion && (isReturn || deletions.isEmpty)
        if isInsertion, isKept, !copy.state.isAlive {
            let rank: Entry.Rank = isReturn ? .write : .preexisting
            entries.append(Entry(kind: .insertion, rank: rank, version: clock.version(), value: row.id.value))
        }
        if layout.hasAutomaticIDs, isKept, changed.contains(layout.key[0]),
            let number = try value(of: row, at: layout.key[0])?.local, number.integer != nil
        {
            entries.append(Entry(kind: .number, version: clock.version(), value: number))
        }
        var (lost, isLost) = (try store.values(of: copy.state, table), !isKept)
        for field in layout.cells where isInsertion || changed.contains(field) {
            let id = layout.fields[field].id
            var entry = Entry(column: id, kind: .value, rank: .preexisting, version: clock.version())
            if let value = try value(of: row, at: field) {
                (entry.value, entry.tag) = (value.shared.value, value.shared.tag)
                if !isKept || copy.state.winner(.value, id)?.rank == .write {
                    (isLost, lost[id]) = (isLost || lost[id] != .some(value.local), .some(value.local))
                    continue
                }
            } else if let state = moved?.state, let winner = state.winner(.value, id), isKept, !copy.state.isAlive {
                let value = try store.value(of: id, rule: layout.fields[field].rule, in: state) ?? .null
                (entry.value, entry.tag) = (winner.tag == 0 ? value : winner.value, winner.tag)
            } else {
                continue
            }
            entries += copy.state.overwriting(id, by: clock.author) + [entry]
        }
        if !entries.isEmpty {
            try editor.write(entries, to: copy, predecessor: moved?.id)
            copy.predecessor = moved.map { ($0.id, false) }
            store.markChanged(copy)
        }
        var shown = try store.values(of: row.state, former)
        if isLost {
            for field in layout.cells where lost[layout.fields[field].id] == .none {
                lost[layout.fields[field].id] = sources[field].flatMap { shown[$0] }
            }
            try conflictLog.recordLostRow(lost, copy)
        }
        shown[link] = .some(copy.id.value)
        (row.shownKey, row.shown) = (try idIndex.key(of: row), shown)
        try store.save(row)
    }
}
