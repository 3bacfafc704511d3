import MeshCore

/// Following what the application did to the schema of shared tables.
extension SharedDatabase {
    /// Updates the records and triggers of the shared tables.
    ///
    /// - Parameter requests: The rules of the tables that are about to be shared, by ID.
    /// - Returns: The tables whose rows may have changed without notes, by ID.
    @_optimize(none)
    func followMigrations(
        requests: [Int64: SharedTable] = [:]
    ) throws(TablesError) -> [Int64: ChangeCollector.Migration] {
        loadedSchema = nil
        let installed = try connection.triggers().filter { $0.owner != nil }
        let descriptions = Dictionary(uniqueKeysWithValues: tables.map { ($0.id, $0.description) })
        let triggers = try withoutThoseOfKeptOriginals(installed.filter { !$0.isInterim })
        var migrations: [Int64: ChangeCollector.Migration] = [:]
        let definitions = try findTables(triggers)
        try recordPossibleSuccessors(excluding: definitions.compactMap { $0.1?.name.folded })
        let extended = try extendedTables(definitions, triggers)
        for table in tables where !extended.contains(table.id) {
            if try table.signature != signature(of: table) || !table.isShared { try storeNulls(of: table) }
        }
        for (table, definition) in definitions {
            guard let definition else {
                let advice = try likelySuccessor(of: table).map { "\($0) has its rows; share it to continue" }
                let loss =
                    try TableDefinition(table.name, connection)?.key.isEmpty == true
                    ? "has lost its primary key" : "no longer exists"
                setAbsent(table, "the table \(table.name) \(loss); \(advice ?? "it is shared again if it returns")")
                continue
            }
            let tracker = CaptureTriggers.latest("columns", of: table.id, among: triggers)
            let (found, migration) = try follow(
                table, definition, tracked: tracker.map { CaptureTriggers.trackedColumns(in: $0.sql) })
            migrations[found.id] = migration
            if extended.contains(table.id), !migration.newColumns.isEmpty { try noteUnstoredNulls(of: table) }
            if !extended.contains(table.id), found.isBehind { found.markBehind(nil) }
            try forgetWaitingRows(of: found)
            guard let request = requests[table.id] else { continue }
            migrations[found.id]?.wasUnshared = true
            for id in found.presentColumns where !found.key.contains(id) {
                found.columns[id].rule = request.rule(of: found.columns[id].names.current)
                found.records[id].hasOtherRule = false
            }
        }
        let names = tables.filter { $0.description.presence == .present }.map { $0.name.folded }
        let tablesDigest = names.sorted().map { SQLValue($0) }.digest >> 36
        for table in tables {
            table.description.namesakes = tables.filter {
                $0.description.presence == .present && $0.description.names.follows(table.description.names)
            }.map { $0.name }
            // Peers learn of a rename or a drop even if no row changes.
            if table.wasCaptured, table.description != descriptions[table.id] { transaction.draft.describe(table) }
            table.description.tablesDigest = tablesDigest
        }
        try recordRenames(since: descriptions)
        try loadLayouts()
        try recordPauses()
        for table in tables where extended.contains(table.id) {
            migrations[table.id]?.isExtension = table.signature != 0
        }
        try saveTableNames()
        let changed = try replaceTriggers(installed)
        for table in changed {
            migrations[table.id, default: ChangeCollector.Migration()].isFirstShare = !table.wasCaptured
            migrations[table.id]?.hadAutomaticIDs = try updateIDSource(of: table)
            table.wasCaptured = true
            transaction.touchedTables.insert(table.id)
            if let obstacle = table.obstacle { notify("remote changes will wait for \(obstacle)") }
        }
        return migrations.filter { id, _ in changed.contains { $0.id == id } }
    }

    /// Returns the application's table for each shared table.
    ///
    /// Triggers stay with a table that is renamed. A table without them is found by its name, or else by a former one,
    /// to which a rebuild returns after it has renamed the original. Last come the new tables that have its rows.
    @_optimize(none)
    private func findTables(_ triggers: [Connection.Trigger]) throws(TablesError) -> [(Table, TableDefinition?)] {
        let shared = tables.filter { $0.isShared }
        var found: [Int64: TableDefinition] = [:]
        var formerNames: [Int64: [String]] = [:]
        for table in shared { formerNames[table.id] = try namesToReturnTo(of: table) }
        let sources: [(Table) -> [String]] = [
            { table in triggers.filter { $0.owner == table.id }.prefix(1).map { $0.table } },
            { [$0.name] }, { formerNames[$0.id] ?? [] },
        ]
        for source in sources {
            for table in shared {
                for name in source(table) where found[table.id] == nil {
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
        for table in shared { table.isRebuilding = false }
        return shared.map { ($0, found[$0.id]) }
    }

    /// Returns the name of an unshared table that has the rows of one that has just vanished.
    ///
    /// One that is no certain successor may be a private copy, so it is not shared unasked.
    private func likelySuccessor(of table: Table) throws(TablesError) -> String? {
        guard table.description.presence == .present else { return nil }
        for name in try connection.strings("SELECT name FROM sqlite_schema WHERE type = 'table'") {
            if sharedTable(named: name) == nil, let other = try TableDefinition(name, connection),
                try holdsRows(of: table, other)
            {
                return name
            }
        }
        return nil
    }

    private func setAbsent(_ table: Table, _ notice: String) {
        if table.description.presence == .present { notify(notice) }
        (table.description.presence, table.signature) = (.dropped, 0)
    }

    /// Updates the record of a table, or returns another record if its primary key has changed.
    @_optimize(none)
    private func follow(
        _ table: Table, _ definition: TableDefinition, tracked: [String]?
    ) throws(TablesError) -> (Table, ChangeCollector.Migration) {
        if tracked == nil, try isBeingRebuilt(table, definition) {
            setAbsent(
                table, "the table \(table.name) is empty while a copy of it exists; waiting for its rebuild to end")
            table.isRebuilding = true
            return (table, ChangeCollector.Migration())
        }
        guard let ids = try matchColumns(table, definition, tracked: tracked) else {
            let effect = "computers with the former key receive its changes once they have migrated"
            setAbsent(table, "the primary key of \(table.name) has changed; \(effect)")
            table.isShared = false
            let successor = try record(for: definition)
            (successor.isShared, successor.isAppendOnly) = (true, table.isAppendOnly)
            let ids = definition.columns.map { successor.description.column(named: $0.name) }
            var migration = try adopt(definition, ids: ids, in: successor)
            if table.wasCaptured, successor !== table {
                try KeyChange.record(from: table, to: successor, in: self)
                migration.former = table
            }
            for id in successor.presentColumns where !successor.key.contains(id) {
                let old = table.description.column(named: successor.columns[id].names.current)
                successor.columns[id].rule = old.map { table.columns[$0].rule } ?? .lastWriterWins
            }
            return (successor, migration)
        }
        let isRenamed = definition.name.folded != table.name.folded
        if isRenamed, table.wasCaptured {
            let advice = "a new table \(table.name) is shared only once both are named"
            notify("the table \(table.name) is now shared as \(definition.name); \(advice)")
        }
        let hasLostColumn = tracked == nil && table.presentColumns.contains { !ids.contains($0) }
        var migration = try adopt(definition, ids: ids, in: table)
        migration.hasLostTriggers = tracked == nil
        for id in migration.newColumns.keys where hasLostColumn {
            try LateRename.allow(for: id, of: table, by: author, in: self)
        }
        for other in tables where other.description.presence == .awaited && isRenamed {
            guard other.name.folded == table.name.folded, other.description.hasSameKey(as: table.description) else {
                continue
            }
            try absorb(other, into: table)
        }
        return (table, migration)
    }

    /// Whether a table was created again, and its rows are still in another table.
    ///
    /// Taking it as it is would delete all rows everywhere, together with concurrent changes to them.
    @_optimize(none)
    private func isBeingRebuilt(_ table: Table, _ definition: TableDefinition) throws(TablesError) -> Bool {
        guard table.wasCaptured, try !connection.hasRows("SELECT 1 FROM main.\(quoted(definition.name)) LIMIT 1") else {
            return false
        }
        let keys = try sampleRows(of: table).compactMap { $0.shownKey }
        let names = table.presentColumns.map { table.columns[$0].names.current }
        let keyNames = table.key.map { table.columns[$0].names.current }
        for name in try connection.strings("SELECT name FROM sqlite_schema WHERE type = 'table'") where !keys.isEmpty {
            guard sharedTable(named: name) == nil, let copy = try TableDefinition(name, connection),
                (keyNames.allSatisfy { copy.index(of: $0) != nil }),
                names.count(where: { copy.index(of: $0) != nil }) >= min(names.count, definition.columns.count)
            else { continue }
            let query = "SELECT 1 FROM main.\(quoted(name)) WHERE \(keyNames.condition) LIMIT 1"
            for key in keys where try connection.hasRows(query, key) {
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
        let candidates = tables.filter {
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
            ?? addTable(description)
    }

    /// Whether an application's table has most of the columns and keys that a shared table last had.
    ///
    /// This only names a table in a notice, or concerns one that the operator has asked to share. Continuing the former
    /// table sends its missing rows as deletions, so those must not be the majority.
    private func holdsRows(of table: Table, _ other: TableDefinition) throws(TablesError) -> Bool {
        let names = table.presentColumns.map { table.columns[$0].names.current }
        let keyNames = table.key.map { table.columns[$0].names.current }
        let query = "SELECT 1 FROM main.\(quoted(other.name)) WHERE \(keyNames.condition) LIMIT 1"
        guard keyNames.allSatisfy({ other.index(of: $0) != nil }),
            names.count(where: { other.index(of: $0) != nil }) * 2 > names.count,
            try connection.compilationError(query) == nil
        else { return false }
        let keys = try sampleRows(of: table).compactMap { $0.shownKey }
        var found = 0
        for key in keys where try connection.hasRows(query, key) { found += 1 }
        return found > 0 && found * 2 >= keys.count
    }
}
