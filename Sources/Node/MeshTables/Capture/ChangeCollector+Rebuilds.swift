import MeshCore

/// Recognizing rows after their table was without triggers.
extension ChangeCollector {
    /// Finds the rows again whose keys SQLite has converted to another type; they keep their identity.
    @_optimize(none)
    func followConvertedKeys(of table: Table) throws(TablesError) {
        guard let layout = table.layout,
            migrations[table.id]?.convertedColumns.contains(where: table.key.contains) == true
        else { return }
        // The notes from before the rebuild say which ids SQLite chose.
        for (index, touch) in rows(of: table).touches.enumerated() where layout.hasAutomaticIDs {
            guard let values = try connection.row(matching: touch.key, layout) else { continue }
            rows(of: table).convertKey(at: index, to: layout.key(of: values))
        }
        for row in try store.allRows(of: table) {
            guard let old = row.shownKey, let values = try connection.row(matching: old, layout),
                case let new = layout.key(of: values), new != old, try store.shownRow(new, of: table) == nil
            else { continue }
            var isConverted = true
            for (before, after) in zip(old, new) where try !connection.converts(before, to: after) {
                isConverted = false
            }
            guard isConverted else { continue }
            row.shownKey = new
            try store.save(row)
            // The key may have been written for the new type, and so have been converted twice.
            if try !store.view(of: table, layout).isCurrent(row) { store.markChanged(row) }
        }
    }

    /// Corrects a cell whose storage class differs from the shared value's only because of the column's former type.
    func settleType(of shown: SQLValue, _ field: TableLayout.Field, _ row: Row, _ entries: inout [Entry])
        throws(TablesError)
    {
        guard let shared = try store.value(of: field.id, rule: field.rule, in: row.state), shared != shown,
            field.affinity.preserves(shared), shared.isEquivalent(to: shown)
        else { return }
        // If this database wrote the value, an earlier migration here has converted it, which is sent as a write.
        if row.state.winner(.value, field.id)?.version.author == clock.author, !row.table.isAppendOnly {
            try addWrite(of: shown, field, row, to: &entries)
        } else {
            store.markChanged(row)
        }
    }

    /// Lists the writes that a deleted row has never shown, if only because a renamed column may count as new.
    ///
    /// - Returns: Whether it has listed any.
    func listHiddenWrites(of row: Row) throws(TablesError) -> Bool {
        let table = row.table
        var isListed = false
        for entry in row.state.entries where entry.kind == .value && entry.isLive && entry.rank == .write {
            guard [.dropped, .awaited].contains(table.columns[entry.column].presence), entry.value != .null,
                row[shown: entry.column] != .some(entry.value)
            else { continue }
            var unconfirmed: [Int] = []
            for id in table.presentColumns where try LateRename.isAllowed(for: id, of: table, in: connection) {
                unconfirmed.append(id)
            }
            let position = table.records[entry.column].position
            guard let id = unconfirmed.first(where: { table.records[$0].position == position }) ?? unconfirmed.first
            else { break }
            var values = try store.values(of: row.state, table)
            values[id] = .some(try store.value(of: entry, in: row.state))
            let (name, former) = (table.name(of: id), table.name(of: entry.column))
            try conflictLog.recordConflict(
                row, explanation: "deleted without having shown \(former), which may be \(name) renamed",
                lost: ConflictLog.encodeLostRow(values))
            isListed = true
        }
        return isListed
    }

    /// Deletes the parked rows that have the key of a deleted one in another form, and would otherwise take its place.
    ///
    /// - Parameter shownKey: The key that the row had in its table, or `nil` if it has only got another one. That is
    ///   how an application makes room for a row whose key is equal under a collation.
    func deleteParkedCopies(of deleted: Row, at shownKey: [SQLValue]?) throws(TablesError) {
        let table = deleted.table
        let parked = try parkedKeys[table.id].cached(
            parking.identities(in: table).map { id throws(TablesError) in (id, try id.parts(count: table.key.count).key)
            })
        guard let layout = table.layout, !parked.isEmpty else { return }
        let key = try deleted.firstKey
        var collations = key.map { _ in Collation.binary }
        if let shownKey, !table.isAppendOnly, try connection.row(matching: shownKey, layout) == nil {
            collations = layout.definition.keyCollations
        }
        for (id, other) in parked where other != key {
            let isConverted = key.indices.allSatisfy {
                let affinity = layout.fields[layout.key[$0]].affinity
                return collations[$0].equates(other[$0], key[$0])
                    || affinity != .blob && other[$0].isEquivalent(to: key[$0])
            }
            guard isConverted, case let row = try store.row(id, of: table), row.state.isAlive else { continue }
            try editor.deleteAndList(row)
        }
    }

    /// Deletes the parked rows that differ from a deleted one only in their automatic id, and would otherwise return.
    ///
    /// Two computers have then added the same fact, such as a membership, and the application means to remove it.
    func deleteParkedTwins(of deleted: Row) throws(TablesError) {
        let table = deleted.table
        guard let layout = table.layout, layout.hasAutomaticIDs, !table.isAppendOnly, let parked = parkedKeys[table.id],
            !parked.isEmpty,
            !catalog.foreignKeys.contains(where: { $0.parent == table.name.folded })
        else { return }
        let columns = layout.cells.map { layout.fields[$0].id }
        if parkedByValues[table.id] == nil {
            var ids: [[SQLValue]: [EncodedKey]] = [:]
            for (id, _) in parked where try id.hasOrigin {
                let values = try store.values(of: try store.row(id, of: table).state, table)
                ids[columns.map { values[$0] ?? .null }, default: []].append(id)
            }
            parkedByValues[table.id] = ids
        }
        for id in parkedByValues[table.id]?[columns.map { deleted[shown: $0] ?? .null }] ?? [] {
            guard case let row = try store.row(id, of: table), row.state.isAlive, row.shownKey == nil else {
                continue
            }
            try editor.deleteAndList(row)
        }
    }
}

extension Connection {
    /// Whether a value is the same as another, or is what SQLite makes of it in a column of another type.
    func converts(_ old: SQLValue, to new: SQLValue) throws(TablesError) -> Bool {
        if old.isEquivalent(to: new) { return true }
        // SQLite rounds a real number to 15 digits.
        guard case .real = old, case .text = new else { return false }
        return try value("SELECT CAST(? AS TEXT)", [old]) == .some(new)
    }
}
