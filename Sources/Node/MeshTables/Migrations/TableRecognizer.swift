import MeshCore

/// How many of a shared table's rows another table has, judging by their keys and values.
struct Overlap {
    var kept: Int = 0
    var missing: Int = 0
    /// A row that triggers have noted may have changed in any way, so it never counts as missing.
    var keptDespiteNotes: Int = 0

    /// A rebuild may leave out the few rows that a new constraint refuses; with more missing, the operator decides.
    var isNearlyComplete: Bool { missing <= max(1, kept / 10) }
}

/// Finds the application's table for each shared one after a migration, by its triggers, its names or its rows.
///
/// No two records get the same table. Where the evidence is ambiguous, the table counts as absent or is paused, and the
/// operator is told; neither deletes a row on another machine.
final class TableRecognizer: DatabasePart {
    private static let tableNames: String = "SELECT json_group_array(name) FROM sqlite_schema WHERE type = 'table'"

    /// Remembers which tables exist, so that an older copy of a table is not taken for its successor.
    func saveTableNames() throws(TablesError) {
        try connection.set("tables", to: try connection.value(Self.tableNames) ?? .null)
    }

    private func knownTables() throws(TablesError) -> [String] {
        try connection.strings("SELECT value FROM json_each(?)", [try connection.setting("tables")])
    }

    /// Remembers the tables that have appeared together with the disappearance of a shared or formerly shared one.
    ///
    /// - Parameter taken: The folded names of the tables that are shared already.
    @_optimize(none)
    func recordPossibleSuccessors(excluding taken: [String]) throws(TablesError) {
        let before = try knownTables().map { $0.folded }
        let after = try connection.tableNames.map { $0.folded }
        for table in catalog.tables where table.wasCaptured {
            let names = try possibleSuccessors(of: table)
            let hasVanished = (names + [table.name.folded]).contains { before.contains($0) && !after.contains($0) }
            var new = names
            if hasVanished { new += after.filter { !before.contains($0) && !taken.contains($0) } }
            if table.isPresent, !hasVanished { new = [] }
            guard new != names else { continue }
            try connection.set("successors \(table.id)", toNames: new)
        }
    }

    private func possibleSuccessors(of table: Table) throws(TablesError) -> [String] {
        try connection.names(inSetting: "successors \(table.id)")
    }

    /// Whether a table that is gone may have been renamed to one of these names, although its rows do not show that.
    func mayContinue(_ former: Table, as names: Names) throws(TablesError) -> Bool {
        guard former.wasCaptured, former.description.presence == .dropped else { return false }
        return try possibleSuccessors(of: former).contains { Names($0).overlaps(names) }
    }

    /// Prepares for sharing a table as a new one, which a peer may yet show to be a former one renamed.
    @_optimize(none)
    func allowLateRename(to table: Table) throws(TablesError) {
        for former in catalog.tables where former.key.count == table.key.count {
            // A peer that has renamed the table answers with its former names.
            if former.wasCaptured, former.description.presence == .dropped { batchLog.announce(table) }
            guard try mayContinue(former, as: table.description.names) else { continue }
            if try store.hasStoredRows(former),
                try connection.hasRow(in: table.name),
                transaction.progress[clock.author] > .zero
            {
                // An author has one entry per cell, so the first rows would replace its entries under the former name.
                try clock.takeNewAuthor()
            }
            notify("\(table.name) counts as a new table and not as \(former.name) renamed, judging by its rows")
            try LateRename.allow(for: Entry.wholeRow, of: table, by: clock.author, in: connection)
        }
    }

    /// Returns the only new table that continues one that no longer exists.
    ///
    /// - Parameter taken: The folded names of the tables that are shared already.
    func successor(of table: Table, excluding taken: [String]) throws(TablesError) -> TableDefinition? {
        let known = try connection.setting("tables")
        guard table.wasCaptured, known != .null else { return nil }
        let query = "SELECT value FROM json_each((\(Self.tableNames))) EXCEPT SELECT value FROM json_each(?)"
        var found: [TableDefinition] = []
        for name in try connection.strings(query, [known]) where !taken.contains(name.folded) {
            // A table that the operator has unshared also looks new after a rebuild in several transactions.
            if catalog.tables.contains(where: { $0.isUnshared && $0.name.folded == name.folded }) { continue }
            let rows = try overlap(of: table, withTable: name)
            guard rows.kept > 0, rows.isNearlyComplete, let other = try TableDefinition(name, connection) else {
                continue
            }
            found.append(other)
        }
        return found.count == 1 ? found[0] : nil
    }

    @_optimize(none)
    func overlap(of table: Table, withTable name: String) throws(TablesError) -> Overlap {
        guard let other = try TableDefinition(name, connection), other.key.count == table.key.count,
            try other.readError(connection) == nil
        else { return Overlap() }
        // Later writes to the rows do not matter: the result is that of having looked a moment earlier.
        let basis = try basisOfOverlap(of: table, with: other)
        if let known = transaction.overlaps[basis] { return known }
        guard transaction.usesScans, try store.isLong(table) else { return try overlap(of: table, with: other) }
        throw file.interruption { [self] next throws(TablesError) in
            file.end()
            try file.begin("BEGIN", Transaction())
            guard try basisOfOverlap(of: table, with: other) == basis else { return }
            if try file.journal?.matches(connection) == false { file.journal?.clear() }
            next.overlaps[basis] = try overlap(of: table, with: other)
        }
    }

    private func basisOfOverlap(of table: Table, with other: TableDefinition) throws(TablesError) -> [SQLValue] {
        let query = "SELECT rootpage, sql FROM sqlite_schema WHERE type = 'table' AND name = ?"
        let found = try connection.all(query, [SQLValue(other.name)]).flatMap { $0 }
        return [table.sqlID, try connection.setting("revision")] + found
    }

    private func overlap(of table: Table, with other: TableDefinition) throws(TablesError) -> Overlap {
        let (columns, common) = (table.presentColumns, other.count(of: table.presentNames))
        let (layout, noted) = (TableLayout(other), try notedKeys(of: table))
        var overlap = Overlap()
        try store.forEachRow(of: table) { row throws(TablesError) in
            guard let key = row.shownKey else { return }
            let isNoted = noted.contains(EncodedKey(key))
            guard let values = try connection.row(matching: key, layout) else {
                return overlap.missing += isNoted ? 0 : 1
            }
            var (equal, different) = (0, 0)
            for id in columns {
                guard let old = row[shown: id], old != .null else { continue }
                if layout.cells.contains(where: { old.isEquivalent(to: values[$0]) }) {
                    equal += 1
                } else if other.index(of: table.name(of: id)) != nil {
                    different += 1
                }
            }
            let isKept = 2 * common >= columns.count ? equal >= different : equal > 0 && different == 0
            if isNoted {
                overlap.keptDespiteNotes += isKept ? 1 : 0
            } else if isKept {
                overlap.kept += 1
            } else {
                overlap.missing += 1
            }
        }
        return overlap
    }

    /// Returns the keys of the rows that may have changed since they were last collected.
    func notedKeys(of table: Table) throws(TablesError) -> Set<EncodedKey> {
        var keys: Set<EncodedKey> = []
        try connection.rows("SELECT * FROM mesh_notes WHERE abs(t) = ?", [table.sqlID]) { note in
            keys.insert(EncodedKey(Array(note.row.dropFirst(4).prefix(table.key.count))))
        }
        return keys
    }

    /// Returns the application's table for each shared table.
    ///
    /// Triggers stay with a table that is renamed. A table without them is found by its name, or else by a former one,
    /// to which a rebuild returns after it has renamed the original. Last come the new tables that have its rows.
    @_optimize(none)
    func findTables(_ triggers: [Connection.Trigger]) throws(TablesError) -> [(Table, TableDefinition?)] {
        let shared = catalog.tables.filter { $0.isShared }
        var found: [Int64: TableDefinition] = [:]
        let sources: [(Table) throws(TablesError) -> [String]] = [
            { table in triggers.filter { $0.owner == table.id }.prefix(1).map { $0.table } }, { [$0.name] },
            namesToReturnTo,
        ]
        for source in sources {
            for table in shared {
                for name in try source(table) where found[table.id] == nil {
                    guard !found.values.contains(where: { $0.name.folded == name.folded }) else { continue }
                    if let definition = try TableDefinition(name, connection), !definition.key.isEmpty {
                        found[table.id] = definition
                    }
                }
            }
        }
        for table in shared where found[table.id] == nil {
            found[table.id] = try successor(of: table, excluding: found.values.map { $0.name.folded })
        }
        invariant(Set(found.values.map { $0.name.folded }).count == found.count, "no two records have the same table")
        for table in shared { table.isRebuilding = false }
        return shared.map { ($0, found[$0.id]) }
    }

    /// Returns the name of an unshared table that has the rows of one that has just vanished.
    ///
    /// One that is no certain successor may be a private copy, so it is not shared unasked.
    func likelySuccessor(of table: Table) throws(TablesError) -> String? {
        guard table.isPresent else { return nil }
        for name in try connection.tableNames {
            if catalog.sharedTable(named: name) == nil, let other = try TableDefinition(name, connection),
                try holdsRows(of: table, other)
            {
                return name
            }
        }
        return nil
    }

    /// Whether a table was created again, and its rows are still in another table.
    ///
    /// Taking it as it is would delete all rows everywhere, together with concurrent changes to them.
    @_optimize(none)
    func isBeingRebuilt(_ table: Table, _ definition: TableDefinition) throws(TablesError) -> Bool {
        guard table.wasCaptured, try !connection.hasRow(in: definition.name) else {
            return false
        }
        let keys = try store.sampleRows(of: table).compactMap { $0.shownKey }
        for name in try connection.tableNames where !keys.isEmpty {
            guard catalog.sharedTable(named: name) == nil, let copy = try TableDefinition(name, connection),
                copy.count(of: table.keyNames) == table.key.count,
                copy.count(of: table.presentNames) >= min(table.presentColumns.count, definition.columns.count)
            else { continue }
            for key in keys where try connection.hasRow(in: name, table.keyNames, key) {
                table.description.names.rename(to: definition.name)
                return true
            }
        }
        return false
    }

    /// Returns the record for a table that is about to be shared, which may already have rows.
    @_optimize(none)
    func record(for definition: TableDefinition) throws(TablesError) -> Table {
        var description = TableDescription(names: Names(definition.name), presence: .awaited)
        description.columns = definition.columns.map {
            TableDescription.Column(names: Names($0.name), presence: .awaited)
        }
        description.key = definition.key
        let candidates = catalog.tables.filter {
            [.awaited, .dropped].contains($0.description.presence) && $0.description.hasSameKey(as: description)
        }
        if let named = candidates.first(where: { $0.name.folded == definition.name.folded }) { return named }
        // A table that was renamed while it had no triggers is recognized by its rows.
        for table in candidates where table.wasCaptured && !table.isRebuilding {
            // One that continues under another primary key has not vanished.
            guard try connection.setting("successor \(table.id)") == .null else { continue }
            if try TableDefinition(table.name, connection) == nil, try holdsRows(of: table, definition) { return table }
        }
        return candidates.first {
            $0.description.presence == .awaited && $0.description.names.follows(description.names)
        }
            ?? catalog.addTable(description)
    }

    /// Whether an application's table has most of the columns and keys that a shared table last had.
    ///
    /// This only names a table in a notice, or concerns one that the operator has asked to share. Continuing the former
    /// table sends its missing rows as deletions, so those must not be the majority.
    private func holdsRows(of table: Table, _ other: TableDefinition) throws(TablesError) -> Bool {
        let query = "SELECT 1 FROM main.\(quoted(other.name)) WHERE \(table.keyNames.condition) LIMIT 1"
        guard other.count(of: table.keyNames) == table.key.count,
            other.count(of: table.presentNames) * 2 > table.presentColumns.count,
            try connection.compilationError(query) == nil
        else { return false }
        let keys = try store.sampleRows(of: table).compactMap { $0.shownKey }
        var found = 0
        for key in keys where try connection.hasRows(query, key) { found += 1 }
        return found > 0 && found * 2 >= keys.count
    }
}

/// Telling a table that was renamed from the original that a rebuild has renamed and kept.
///
/// In both cases a similar table may take the former name. If it has the rows, it is shared instead of the original.
/// Otherwise it is a *rival*, and the shared table is paused until the operator decides: remote changes are stored but
/// not written, and deletions are not sent. Either table can then continue from the rows that both started with.
extension TableRecognizer {
    /// The milliseconds after a rename within which a copy under the former name counts as the rebuilt table.
    ///
    /// A migration is over within an hour, whereas an application may fill a new table with the same rows at any time.
    private static let rebuildTime: Int64 = 3_600_000

    /// Returns the former names under which a table may be found again, the latest first.
    ///
    /// A table that has existed beside it, as a kept original does, has outdated rows. Only a rival may yet replace it.
    private func namesToReturnTo(of table: Table) throws(TablesError) -> [String] {
        let others = Set(try knownTables().map { $0.folded }).subtracting(try catalog.namesBeforeRenames(of: table))
        return table.description.names.former.reversed().filter { !others.contains($0) }
    }

    /// Updates these names after a migration.
    ///
    /// - Parameter descriptions: The tables before the migration, by ID.
    @_optimize(none)
    func recordRenames(since descriptions: [Int64: TableDescription]) throws(TablesError) {
        let present = catalog.tables.filter { $0.isPresent }
        for table in present where table.wasCaptured && !table.description.names.former.isEmpty {
            let old = try catalog.namesBeforeRenames(of: table)
            var names = old
            if let before = descriptions[table.id]?.names.folded, before != table.name.folded {
                names.append(before)
                try connection.set("rename time \(table.id)", to: .integer(clock.wallClock().nanoseconds / 1_000_000))
            }
            names = names.prefix { $0 != table.name.folded }.filter { name in
                !present.contains { $0.name.folded == name }
            }
            if names != old { try catalog.setNamesBeforeRenames(names, of: table) }
        }
    }

    /// Makes the tables whose pause begins or ends count as migrated, so that all their rows are compared.
    func recordPauses() throws(TablesError) {
        for table in catalog.tables where table.layout != nil && !table.description.names.former.isEmpty {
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
        for table in catalog.tables where table.isShared {
            guard let kept = triggers.first(where: { $0.owner == table.id })?.table else { continue }
            let isJustRenamed = kept.folded != table.name.folded
            guard let name = isJustRenamed ? table.name : try catalog.findRival(of: table),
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
        table.isRivalComplete = try count >= store.rowCount(of: table) ? isCopied(table, to: rival) : false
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
        return clock.wallClock().nanoseconds / 1_000_000 - time < Self.rebuildTime
    }

    // MARK: - The operator's decision

    /// Returns the renamed tables that are named for sharing, which settles that no rival replaces them.
    func confirmedRenames(in requests: [SharedTable]) throws(TablesError) -> [Table] {
        var confirmed: [Table] = []
        for request in requests {
            guard let table = catalog.sharedTable(named: request.name), table.layout != nil,
                try !catalog.namesBeforeRenames(of: table).isEmpty
            else { continue }
            confirmed.append(table)
        }
        return confirmed
    }

    /// Whether a request for a rival is put off, because a service keeps its command line whatever a migration means.
    ///
    /// A paused table without rows has none to lose, and so continues as its rival.
    func isUndecided(_ request: SharedTable) throws(TablesError) -> Bool {
        guard let table = catalog.pausedTable(withRival: request.name) else { return false }
        return try store.rowCount(of: table) > 0 ? true : !store.sampleRows(of: table).isEmpty
    }

    /// Returns the record of a kept original that is paused or was unshared, if a table continues it.
    @_optimize(none)
    func original(of definition: TableDefinition) throws(TablesError) -> Table? {
        if let table = catalog.pausedTable(withRival: definition.name) {
            for trigger in try connection.triggers() where trigger.owner == table.id {
                try file.changeSchema("DROP TRIGGER main.\(quoted(trigger.name))")
            }
            notify("the table \(definition.name) is shared in place of \(table.name), which is empty")
            return table
        }
        for table in catalog.tables where table.isUnshared {
            guard try catalog.namesBeforeRenames(of: table).contains(definition.name.folded) else { continue }
            if try overlap(of: table, withTable: definition.name).kept > 0 { return table }
            notify("\(definition.name) counts as a new table and not as \(table.name) rebuilt, judging by its rows")
        }
        return nil
    }
}
