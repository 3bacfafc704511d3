import MeshCore

/// Brings the records and triggers of the shared tables up to date after the application has changed its schema.
///
/// It runs under the write lock or in a ``Rehearsal``, before any note is captured. It returns a ``Migration`` for each
/// table whose rows may have changed without notes, which ``Capture`` must compare in the same transaction.
final class MigrationFollower: DatabasePart {
    /// Updates the records and triggers of the shared tables.
    ///
    /// - Parameter requests: The rules of the tables that are about to be shared, by ID.
    /// - Returns: The tables whose rows may have changed without notes, by ID.
    @_optimize(none)
    func followMigrations(
        requests: [Int64: SharedTable] = [:]
    ) throws(TablesError) -> [Int64: Migration] {
        invariant(!transaction.isDeferred, "a migration is followed under the write lock")
        catalog.invalidate()
        let installed = try connection.triggers().filter { $0.owner != nil }
        let descriptions = Dictionary(uniqueKeysWithValues: catalog.tables.map { ($0.id, $0.description) })
        let triggers = try tableRecognizer.withoutThoseOfKeptOriginals(installed.filter { !$0.isInterim })
        var migrations: [Int64: Migration] = [:]
        let definitions = try tableRecognizer.findTables(triggers)
        try tableRecognizer.recordPossibleSuccessors(excluding: definitions.compactMap { $0.1?.name.folded })
        let extended = try extendedTables(definitions, triggers)
        for table in catalog.tables where !extended.contains(table.id) {
            if try table.signature != installer.signature(of: table) || !table.isShared { try storeNulls(of: table) }
        }
        for (table, definition) in definitions {
            guard let definition else {
                let advice = try tableRecognizer.likelySuccessor(of: table).map {
                    "\($0) has its rows; share it to continue"
                }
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
            if extended.contains(table.id), !migration.newColumns.isEmpty {
                try connection.set(nullsSetting(of: table), to: 1)
            }
            if !extended.contains(table.id), found.isBehind { found.markBehind(nil) }
            try store.forgetWaitingRows(of: found)
            guard let request = requests[table.id] else { continue }
            migrations[found.id]?.wasUnshared = true
            for id in found.presentColumns where !found.key.contains(id) {
                found.columns[id].rule = request.rule(of: found.name(of: id))
                found.records[id].hasOtherRule = false
            }
        }
        let names = catalog.tables.filter { $0.isPresent }.map { $0.name.folded }
        let tablesDigest = names.sorted().map { SQLValue($0) }.digest >> 36
        for table in catalog.tables {
            let namesakes = catalog.tables.filter {
                $0.isPresent && $0.description.names.follows(table.description.names)
            }
            table.description.namesakes = namesakes.map { $0.name }
            // Peers learn of a rename or a drop even if no row changes.
            if table.wasCaptured, table.description != descriptions[table.id] { batchLog.announce(table) }
            table.description.tablesDigest = tablesDigest
        }
        try tableRecognizer.recordRenames(since: descriptions)
        try catalog.loadLayouts()
        try tableRecognizer.recordPauses()
        for table in catalog.tables where extended.contains(table.id) {
            migrations[table.id]?.isExtension = table.signature != 0
        }
        try tableRecognizer.saveTableNames()
        let changed = try installer.replaceTriggers(installed)
        for table in changed {
            migrations[table.id, default: Migration()].isFirstShare = !table.wasCaptured
            migrations[table.id]?.hadAutomaticIDs = try catalog.updateIDSource(of: table)
            table.wasCaptured = true
            transaction.touchedTables.insert(table.id)
            if let obstacle = table.obstacle { notify("remote changes will wait for \(obstacle)") }
        }
        return migrations.filter { id, _ in changed.contains { $0.id == id } }
    }

    private func setAbsent(_ table: Table, _ notice: String) {
        if table.isPresent { notify(notice) }
        (table.description.presence, table.signature) = (.dropped, 0)
    }

    /// Updates the record of a table, or returns another record if its primary key has changed.
    @_optimize(none)
    private func follow(
        _ table: Table, _ definition: TableDefinition, tracked: [String]?
    ) throws(TablesError) -> (Table, Migration) {
        if tracked == nil, try tableRecognizer.isBeingRebuilt(table, definition) {
            setAbsent(
                table, "the table \(table.name) is empty while a copy of it exists; waiting for its rebuild to end")
            table.isRebuilding = true
            return (table, Migration())
        }
        guard let ids = try columnRecognizer.matchColumns(table, definition, tracked: tracked) else {
            let effect = "computers with the former key receive its changes once they have migrated"
            setAbsent(table, "the primary key of \(table.name) has changed; \(effect)")
            table.isShared = false
            let successor = try tableRecognizer.record(for: definition)
            (successor.isShared, successor.isAppendOnly) = (true, table.isAppendOnly)
            let ids = definition.columns.map { successor.description.column(named: $0.name) }
            var migration = try adopt(definition, ids: ids, in: successor)
            if table.wasCaptured, successor !== table {
                try KeyChange.record(from: table, to: successor, in: connection)
                migration.former = table
            }
            for id in successor.presentColumns where !successor.key.contains(id) {
                let old = table.description.column(named: successor.name(of: id))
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
            try LateRename.allow(for: id, of: table, by: clock.author, in: connection)
        }
        for other in catalog.tables where other.description.presence == .awaited && isRenamed {
            guard other.name.folded == table.name.folded, other.description.hasSameKey(as: table.description) else {
                continue
            }
            try matcher.absorb(other, into: table)
        }
        return (table, migration)
    }

    /// Makes a record describe the application's table.
    ///
    /// - Parameter ids: The ID that each column had before.
    @_optimize(none)
    func adopt(_ definition: TableDefinition, ids: [Int?], in table: Table) throws(TablesError)
        -> Migration
    {
        var (ids, migration) = (ids, Migration())
        for (index, id) in zip(definition.key, table.key) { ids[index] = id }
        table.description.names.rename(to: definition.name)
        table.description.presence = .present
        table.description.columnsDigest = definition.columns.map { SQLValue($0.name.folded) }.digest >> 36
        if table.description.names.tokens.isEmpty { table.description.names.addTokens([newToken()]) }
        for id in table.presentColumns where !ids.contains(id) {
            if table.columns[id].rule != .lastWriterWins {
                notify("the column \(table.fullName(of: id)) is gone, and its merge rule with it")
            }
            table.columns[id].presence = .dropped
            migration.droppedColumns.append(id)
            // A file from before the sharing may have yet to add the column, which must then reset nothing.
            guard table.wasCaptured else { continue }
            table.records[id].dropTime = max(transaction.latest, HybridLogicalClock.Stamp(1))
        }
        for (index, column) in definition.columns.enumerated() {
            let names = Names(column.name)
            let absent = table.columns.indices.filter {
                [.awaited, .dropped].contains(table.columns[$0].presence) && !ids.contains($0)
            }
            let namesakes = absent.filter { table.columns[$0].names.folded == names.folded }
            if let id = ids[index] {
                if table.records[id].affinity != column.affinity { migration.convertedColumns.append(id) }
                if migration.convertedColumns.last == id, table.columns[id].rule == .counter,
                    !column.affinity.preserves(1)
                {
                    notify("the counter \(definition.name).\(column.name) has no integer type; its last writer wins")
                }
            } else {
                let known =
                    namesakes.first { table.columns[$0].presence == .awaited } ?? namesakes.first
                    ?? absent.first {
                        table.columns[$0].presence == .awaited && table.columns[$0].names.follows(names)
                            && definition.index(of: table.name(of: $0)) == nil
                    }
                let id = known ?? table.add(TableDescription.Column(names: names, presence: .present))
                ids[index] = id
                if table.wasCaptured { migration.newColumns[id] = try fill(of: column, in: definition) }
                if table.wasCaptured { table.records[id].addTime = HybridLogicalClock.Stamp(wall: clock.wallClock()) }
                if table.wasCaptured, known != nil { table.markBehind(try store.waitingRows(for: id, of: table)) }
            }
            guard let id = ids[index] else { continue }
            let oldNames = table.columns[id].names
            table.columns[id].names.rename(to: column.name)
            table.columns[id].presence = .present
            if table.columns[id].names.tokens.isEmpty { table.columns[id].names.addTokens([newToken()]) }
            (table.records[id].position, table.records[id].affinity) = (index, column.affinity)
            for other in namesakes where other != id {
                if table.columns[other].presence == .awaited {
                    try matcher.absorb(column: other, into: id, of: table)
                } else if oldNames.folded != names.folded,
                    try isReplacement(id, in: table, isKnown: table.columns[other].names.follows(oldNames))
                {
                    try replace(column: other, by: id, in: table)
                }
                table.columns[other].presence = .retired
            }
        }
        try joinReplacedColumns(after: migration, in: table)
        return migration
    }

    private func newToken() -> UInt64 { .random(in: 0..<(1 << 28)) }

    /// The most frequent value is probably a default that the migration has dropped, and so ranks below the others.
    private func fill(
        of column: TableDefinition.Column, in table: TableDefinition
    ) throws(TablesError) -> (declared: SQLValue, frequent: SQLValue) {
        let query = """
            SELECT value FROM (SELECT \(column.selection) COLLATE BINARY AS value
                FROM main.\(quoted(table.name)) NOT INDEXED LIMIT 1000)
            GROUP BY 1 ORDER BY count(*) DESC LIMIT 1
            """
        let frequent = try connection.compilationError(query) == nil ? try connection.value(query) : .none
        return (try connection.evaluate(default: column.defaultValue), frequent ?? .null)
    }
}

/// Following a migration that replaces a column with a new one of the same name, to which it copies the values.
///
/// Seen as a whole, that is an update of one column, and peers with the former schema cannot take it for anything else.
/// A database that has seen the single steps therefore joins both columns too.
extension MigrationFollower {
    /// The milliseconds within which such steps count as one migration, which takes less than an hour.
    private static let replacementTime: UInt64 = 3_600_000

    /// Whether a column that takes the name of a dropped one was added recently, and no peer has written to it.
    ///
    /// - Parameter isKnown: Whether a peer has run the same migration, and its column was joined with the dropped one.
    @_optimize(none)
    private func isReplacement(_ id: Int, in table: Table, isKnown: Bool = false) throws(TablesError) -> Bool {
        let (added, now) = (table.records[id].addTime, HybridLogicalClock.Stamp(wall: clock.wallClock()))
        guard added > .zero,
            now.milliseconds < added.milliseconds + Self.replacementTime
        else { return false }
        if isKnown { return true }
        var isFilledByPeer = false
        try store.forEachRow(of: table) { row in
            if row.state[id].contains(where: { $0.version.author != clock.author }) { isFilledByPeer = true }
        }
        return !isFilledByPeer
    }

    /// Joins the columns that were renamed to make room for their replacement, and have just been dropped.
    @_optimize(none)
    private func joinReplacedColumns(after migration: Migration, in table: Table) throws(TablesError) {
        for dropped in migration.droppedColumns where table.columns[dropped].presence == .dropped {
            guard let id = table.columns[dropped].names.former.lazy.compactMap(table.description.column).first,
                migration.newColumns[id] == nil, !table.key.contains(id), try isReplacement(id, in: table)
            else { continue }
            try replace(column: dropped, by: id, in: table)
        }
    }

    /// Joins a dropped column with its replacement, whose differing values become writes.
    @_optimize(none)
    func replace(column dropped: Int, by id: Int, in table: Table) throws(TablesError) {
        if table.columns[id].rule == .lastWriterWins { table.setRule(table.columns[dropped].rule, of: id) }
        try matcher.absorb(
            column: dropped, into: id, of: table,
            replacement: LateRename(replacementIn: table, by: clock.author, in: parts))
        let name = table.fullName(of: id)
        notify("\(name) continues the dropped column of that name; values that differ are sent as updates")
    }
}

/// Following a migration that only adds nullable columns, tables or plain indices, without reading every row.
///
/// The triggers have then noted all changes. A stored row that says nothing about a column holds NULL in it.
extension MigrationFollower {
    /// Returns the IDs of the tables that have at most gained nullable columns; none unless that explains everything.
    @_optimize(none)
    private func extendedTables(_ definitions: [(Table, TableDefinition?)], _ triggers: [Connection.Trigger])
        throws(TablesError) -> Set<Int64>
    {
        var (ids, columnCount): (Set<Int64>, Int) = ([], 0)
        for case (let table, let definition?) in definitions where table.signature != 0 {
            let old = table.presentNames
            guard triggers.contains(where: { $0.owner == table.id }), table.name == definition.name,
                definition.columns.map({ $0.name }).starts(with: old)
            else { return [] }
            let new = definition.columns.dropFirst(old.count)
            columnCount += new.count
            // Adding a column again that was dropped resets it.
            let isPlain = new.allSatisfy { column in
                column.defaultValue?.folded ?? "null" == "null"
                    && table.columns.allSatisfy { $0.presence == .awaited || !$0.names.overlaps(Names(column.name)) }
            }
            if isPlain { ids.insert(table.id) }
        }
        let expected = try catalog.otherSchemaChanges - Int64(columnCount)
        return try connection.setting(Catalog.versionSetting) == .integer(expected) ? ids : []
    }

    // MARK: - The NULLs of the other rows

    private func nullsSetting(of table: Table) -> String { "unstored nulls \(table.id)" }

    /// Shares those NULLs before a migration that reads every row anyway, and may give the column a default.
    @_optimize(none)
    private func storeNulls(of table: Table) throws(TablesError) {
        guard try connection.remove(nullsSetting(of: table)) else { return }
        let columns = table.presentColumns.filter { !table.key.contains($0) }
        // The noted writes of these cells come later, but have the times of their notes.
        let earliest = WriteVersion(stamp: min(clock.version().stamp, clock.earliestStamp), author: clock.author)
        for id in columns {
            let entry = Entry(column: id, kind: .value, rank: .declaredDefault, version: earliest)
            store.add(ColumnFill(entry: entry, shown: .null), to: table)
        }
        if try !store.isLong(table) { try store.sendFillsAtOnce(of: table) }
    }
}
