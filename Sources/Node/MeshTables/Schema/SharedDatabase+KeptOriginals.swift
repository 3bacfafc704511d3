import MeshCore

/// Telling a table that was renamed from the original that a rebuild has renamed and kept.
///
/// In both cases a similar table may take the former name. If it has the rows, it is shared instead of the original.
/// Otherwise it is a *rival*, and the shared table is paused until the operator decides: remote changes are stored but
/// not written, and deletions are not sent. Either table can then continue from the rows that both started with.
extension SharedDatabase {
    /// The milliseconds after a rename within which a copy under the former name counts as the rebuilt table.
    ///
    /// A migration is over within an hour, whereas an application may fill a new table with the same rows at any time.
    private static let rebuildTime: Int64 = 3_600_000

    /// The names that a table had since it was last named for sharing, oldest first.
    func namesBeforeRenames(of table: Table) throws(TablesError) -> [String] {
        guard case .blob(let bytes) = try connection.setting("renamed \(table.id)") else { return [] }
        var reader = WireReader(bytes)
        return try decoded { () throws(WireError) in try reader.strings() }
    }

    func setNamesBeforeRenames(_ names: [String], of table: Table) throws(TablesError) {
        var writer = WireWriter()
        writer.strings(names)
        try connection.set("renamed \(table.id)", to: .blob(Bytes(writer.take())))
    }

    /// Returns the former names under which a table may be found again, the latest first.
    ///
    /// A table that has existed beside it, as a kept original does, has outdated rows. Only a rival may yet replace it.
    func namesToReturnTo(of table: Table) throws(TablesError) -> [String] {
        let known = try connection.strings("SELECT value FROM json_each(?)", [try connection.setting("tables")])
        let others = Set(known.map { $0.folded }).subtracting(try namesBeforeRenames(of: table))
        return table.description.names.former.reversed().filter { !others.contains($0) }
    }

    /// Updates these names after a migration.
    ///
    /// - Parameter descriptions: The tables before the migration, by ID.
    @_optimize(none)
    func recordRenames(since descriptions: [Int64: TableDescription]) throws(TablesError) {
        let present = tables.filter { $0.description.presence == .present }
        for table in present where table.wasCaptured && !table.description.names.former.isEmpty {
            let old = try namesBeforeRenames(of: table)
            var names = old
            if let before = descriptions[table.id]?.names.folded, before != table.name.folded {
                names.append(before)
                try connection.set("rename time \(table.id)", to: .integer(wallClock().nanoseconds / 1_000_000))
            }
            names = names.prefix { $0 != table.name.folded }.filter { name in
                !present.contains { $0.name.folded == name }
            }
            if names != old { try setNamesBeforeRenames(names, of: table) }
        }
    }

    /// Returns the name of a table that is not shared, and has a former name and most columns of a shared one.
    ///
    /// A wrong guess only pauses the table, which the operator is told.
    @_optimize(none)
    func findRival(of table: Table) throws(TablesError) -> String? {
        guard !table.description.names.former.isEmpty else { return nil }
        let columns = table.presentColumns.map { table.columns[$0].names.current }
        for name in try namesBeforeRenames(of: table).reversed() {
            guard let other = try TableDefinition(name, connection),
                columns.count(where: { other.index(of: $0) != nil }) * 2 >= columns.count
            else { continue }
            return other.name
        }
        return nil
    }

    /// Makes the tables whose pause begins or ends count as migrated, so that all their rows are compared.
    func recordPauses() throws(TablesError) {
        for table in tables where table.layout != nil && !table.description.names.former.isEmpty {
            let (name, value): (String, SQLValue) = ("paused \(table.id)", table.rival == nil ? .null : 1)
            guard try connection.setting(name) != value else { continue }
            try connection.set(name, to: value)
            table.signature = 0
        }
    }

    /// Leaves out the capture triggers of each table that a rebuild has renamed and kept.
    ///
    /// The application goes on with the table that has taken over the name and the rows, so that one stays shared.
    @_optimize(none)
    func withoutThoseOfKeptOriginals(_ triggers: [Connection.Trigger]) throws(TablesError) -> [Connection.Trigger] {
        var remaining = triggers
        for table in tables where table.isShared {
            guard let kept = triggers.first(where: { $0.owner == table.id })?.table else { continue }
            let isJustRenamed = kept.folded != table.name.folded
            guard let name = isJustRenamed ? table.name : try findRival(of: table),
                !triggers.contains(where: { $0.table.folded == name.folded })
            else { continue }
            if isJustRenamed {
                let rows = try overlap(of: table, withTable: name)
                guard rows.kept + rows.keptDespiteNotes > 0, rows.isNearlyComplete else { continue }
            } else if try !isCopied(table, to: name) {
                continue
            }
            table.description.names.rename(to: name)
            remaining.removeAll { $0.owner == table.id }
            notify("the table \(name) counts as rebuilt and stays shared; its original, \(kept), is not shared")
        }
        return remaining
    }

    /// Whether the rebuild of a paused table has ended, which changes no schema.
    func isCopiedToRival(_ table: Table) throws(TablesError) -> Bool {
        guard let rival = table.rival, try isRecentlyRenamed(table) else { return false }
        if table.isRivalComplete || !transaction.overlaps.isEmpty { return true }
        let count = try connection.integer("SELECT count(*) FROM main.\(quoted(rival)) NOT INDEXED")
        guard count != table.rivalRowCount else { return false }
        table.isRivalComplete = try count >= rowCount(of: table) ? isCopied(table, to: rival) : false
        table.rivalRowCount = count
        return table.isRivalComplete
    }

    /// A copy in several transactions must be complete, or the remaining rows would count as deleted.
    private func isCopied(_ table: Table, to name: String) throws(TablesError) -> Bool {
        guard try isRecentlyRenamed(table) else { return false }
        let rows = try overlap(of: table, withTable: name)
        return rows.kept + rows.keptDespiteNotes > 0 && rows.missing == 0
    }

    private func isRecentlyRenamed(_ table: Table) throws(TablesError) -> Bool {
        let time = try connection.setting("rename time \(table.id)").integer ?? 0
        return wallClock().nanoseconds / 1_000_000 - time < Self.rebuildTime
    }

    // MARK: - The operator's decision

    /// Returns the renamed tables that are named for sharing, which settles that no rival replaces them.
    func confirmedRenames(in requests: [SharedTable]) throws(TablesError) -> [Table] {
        var confirmed: [Table] = []
        for request in requests {
            guard let table = sharedTable(named: request.name), table.layout != nil,
                try !namesBeforeRenames(of: table).isEmpty
            else { continue }
            confirmed.append(table)
        }
        return confirmed
    }

    /// Returns the paused table whose rival has a name.
    func pausedTable(withRival name: String) -> Table? { tables.first { $0.rival?.folded == name.folded } }

    /// Whether a request for a rival is put off, because a service keeps its command line whatever a migration means.
    ///
    /// A paused table without rows has none to lose, and so continues as its rival.
    func isUndecided(_ request: SharedTable) throws(TablesError) -> Bool {
        guard let table = pausedTable(withRival: request.name) else { return false }
        return try rowCount(of: table) > 0 ? true : !sampleRows(of: table).isEmpty
    }

    /// Returns the record of a kept original that is paused or was unshared, if a table continues it.
    @_optimize(none)
    func original(of definition: TableDefinition) throws(TablesError) -> Table? {
        if let table = pausedTable(withRival: definition.name) {
            for trigger in try connection.triggers() where trigger.owner == table.id {
                try changeSchema("DROP TRIGGER main.\(quoted(trigger.name))")
            }
            notify("the table \(definition.name) is shared in place of \(table.name), which is empty")
            return table
        }
        for table in tables where table.isUnshared {
            guard try namesBeforeRenames(of: table).contains(definition.name.folded) else { continue }
            if try overlap(of: table, withTable: definition.name).kept > 0 { return table }
            notify("\(definition.name) counts as a new table and not as \(table.name) rebuilt, judging by its rows")
        }
        return nil
    }
}
