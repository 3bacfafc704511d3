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
            guard let values = try database.connection.row(matching: touch.key, layout) else { continue }
            rows(of: table).convertKey(at: index, to: layout.key(of: values))
        }
        for row in try database.allRows(of: table) {
            guard let old = row.shownKey, let values = try database.connection.row(matching: old, layout),
                case let new = layout.key(of: values), new != old, try database.shownRow(new, of: table) == nil
            else { continue }
            var isConverted = true
            for (before, after) in zip(old, new) where try !database.connection.converts(before, to: after) {
                isConverted = false
            }
            guard isConverted else { continue }
            row.shownKey = new
            try database.save(row)
            // The key may have been written for the new type, and so have been converted twice.
            if try !TableWriter(database, table, layout).isCurrent(row) { database.transaction.markChanged(row) }
        }
    }

    /// Handles a value that only the column's former type has kept from having the type that was shared.
    func settleType(of shown: SQLValue, _ field: TableLayout.Field, _ row: Row, _ entries: inout [Entry])
        throws(TablesError)
    {
        guard let shared = try database.value(of: field.id, rule: field.rule, in: row.state), shared != shown,
            field.affinity.preserves(shared), shared.isEquivalent(to: shown)
        else { return }
        // At its author, an earlier migration has converted it.
        if row.state.winner(.value, field.id)?.version.author == database.author, !row.table.isAppendOnly {
            try addWrite(of: shown, field, row, to: &entries)
        } else {
            database.transaction.markChanged(row)
        }
    }

    /// Deletes the parked rows that have the key of a deleted one in another type, and would otherwise take its place.
    func deleteParkedCopies(of deleted: Row) throws(TablesError) {
        let table = deleted.table
        if parkedKeys[table.id] == nil {
            var keys: [(id: EncodedKey, key: [SQLValue])] = []
            for found in try database.connection.all("SELECT k FROM mesh_parked WHERE t = ?", [table.sqlID]) {
                keys.append((EncodedKey(found[0]), try EncodedKey(found[0]).parts(count: table.key.count).key))
            }
            parkedKeys[table.id] = keys
        }
        guard let layout = table.layout, let parked = parkedKeys[table.id], !parked.isEmpty else { return }
        let key = try deleted.id.parts(count: table.key.count).key
        for (id, other) in parked where other != key {
            let isConverted = key.indices.allSatisfy {
                let affinity = layout.fields[layout.key[$0]].affinity
                return other[$0] == key[$0] || affinity != .blob && other[$0].isEquivalent(to: key[$0])
            }
            guard isConverted, case let row = try database.row(id, of: table), row.state.isAlive else { continue }
            try database.recordLostRow(try database.values(of: row.state, table), row)
            try database.write(row.state.deletion(), to: row)
            database.transaction.markChanged(row)
        }
    }

    /// Gives new origins to the rows that have probably taken the automatic ids of deleted ones.
    ///
    /// SQLite only reuses an id once all rows from that id upwards are gone, so the search starts at the highest. A
    /// wrong guess deletes nothing in other databases, and lists their concurrent changes as conflicts.
    @_optimize(none)
    func identifyReusedIDs(of table: Table) throws(TablesError) {
        guard let layout = table.layout, maySQLiteHaveChosenIDs(of: table), !layout.definition.isAutoincrement,
            !table.isAppendOnly,
            let migration = migrations[table.id], migration.hasLostTriggers, !migration.isFirstShare,
            let rows = touched[table.id]
        else { return }
        var ids: [Int64] = []
        try database.forEachRow(of: table) { if let id = $0.shownKey?[0].integer { ids.append(id) } }
        ids.sort(by: >)
        var (replaced, hasEarlierRow): ([(row: Row, values: [SQLValue])], Bool) = ([], false)
        for (position, id) in ids.enumerated() {
            guard let values = try database.connection.row([.integer(id)], layout),
                let row = try database.shownRow([.integer(id)], of: table)
            else { continue }
            let touch = rows[[.integer(id)]]
            if touch?.origin != nil { continue }
            let neighbor =
                position + 1 < ids.count ? try database.shownRow([.integer(ids[position + 1])], of: table) : nil
            hasEarlierRow =
                try touch == nil || touch?.isNoted == true && touch?.wasDeleted == false
                ? true : !isReplaced(row, by: values, neighbor: neighbor, layout)
            if hasEarlierRow { break }
            replaced.append((row, values))
        }
        for (row, values) in replaced {
            let key = layout.key(of: values)
            // A rebuild that converts all rows also changes them all.
            guard hasEarlierRow || migration.wasUnshared || rows[key]?.wasDeleted == true else {
                return database.notify("all rows of \(table.name) differ after the rebuild; they count as updated")
            }
            rows.presumeReplaced(key, origin: ([row.id.value] + values).digest | 1)
            database.notify("\(table.name) \(key.listed) counts as a new row with a reused id, judging by its values")
            try listRemoteChildren(of: row, id: key[0])
        }
    }

    /// Lists a replaced row if children that other databases have given to it now refer to its replacement.
    @_optimize(none)
    private func listRemoteChildren(of row: Row, id: SQLValue) throws(TablesError) {
        for link in database.links where link.parent === row.table && link.parentFields == row.table.layout?.key {
            guard let layout = link.child.layout else { continue }
            let field = layout.fields[link.childFields[0]]
            let keyList = layout.definition.keyNames.quotedList
            let query = "SELECT \(keyList) FROM \(layout.quotedName) WHERE \([field.name].condition)"
            for key in try database.connection.all(query, [id]) where touched[link.child.id]?[key]?.isNoted != true {
                guard let child = try database.shownRow(key, of: link.child),
                    let write = child.state.winner(.value, field.id) ?? child.state.insertion,
                    write.rank == .write, write.version.author != database.author
                else { continue }
                let explanation = "rows of \(link.child.name) that refer to it may mean a deleted row that had its id"
                try database.recordConflict(row, explanation: explanation)
                break
            }
        }
    }

    /// Whether a row has lost a value, and has kept none that is unlikely to be equal by chance.
    private func isReplaced(_ row: Row, by values: [SQLValue], neighbor: Row?, _ layout: TableLayout)
        throws(TablesError) -> Bool
    {
        var hasLostValue = false
        for index in layout.cells {
            let field = layout.fields[index]
            guard let old = row[shown: field.id], old != .null, field.idSource == nil, field.rule != .counter else {
                continue
            }
            if try !database.connection.converts(old, to: values[index]) {
                hasLostValue = true
            } else if old != "", old.integer?.magnitude ?? .max >= 1_000, neighbor?[shown: field.id] != .some(old),
                try !database.connection.evaluate(default: field.defaultValue).isEquivalent(to: old)
            {
                return false
            }
        }
        return hasLostValue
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
