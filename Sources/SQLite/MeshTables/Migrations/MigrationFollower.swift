import MeshCore

/// Brings the records and triggers of the shared tables up to date after the application has changed its schema.
///
/// It runs under the write lock or in a ``Rehearsal``, before any note is captured. It returns a ``Migration`` for each
/// table whose rows may have changed without notes, which ``Capture`` must compare in the same transaction.
final class MigrationFollower: DatabasePart, UsesClock, UsesBatchLog, UsesCatalog, UsesStore, UsesInstaller, UsesMatcher
{
    /// The most ``ApplicationVersion``s that a database remembers; every batch has them.
    private static let versionLimit: Int = 8

    /// Updates the records and triggers of the shared tables, and returns their migrations by ID.
    @_optimize(none)
    func follow(_ plans: [MigrationPlan]) throws(TablesError) -> [Int64: Migration] {
        invariant(!transaction.isDeferred && catalog.pause == nil, "a migration is followed under the write lock")
        let converts: Bool = try updateVersions(
            hasChangedRows: file.hasNotes() || plans.contains(where: \.hasUnexplainedRows))
        for table in catalog.tables where !table.isShared {
            try storeNulls(of: table)
            if table.signature != 0 { batchLog.announce(table) }
        }
        var migrations: [Int64: Migration] = [:]
        for plan in plans {
            let (table, before) = (plan.table, plan.table.description)
            if !plan.migration.isExtension, try table.signature != installer.signature(of: table) {
                try storeNulls(of: table)
            }
            var migration: Migration = try adopt(plan)
            migration.converts = converts
            if migration.isExtension, !migration.newColumns.isEmpty {
                try connection.set(nullsSetting(of: table), to: 1)
            }
            // Peers learn of the new schema even if no row changes.
            if table.wasCaptured, table.description != before { batchLog.announce(table) }
            migrations[table.id] = migration
        }
        try catalog.loadLayouts()
        let changed: [Table] = try installer.replaceTriggers(try connection.triggers().filter { $0.owner != nil })
        for table in changed {
            migrations[table.id]?.isFirstShare = !table.wasCaptured
            table.wasCaptured = true
            transaction.touchedTables.insert(table.id)
            if let obstacle = table.obstacle { notify("remote changes will wait for \(obstacle)") }
        }
        for (id, migration) in migrations where !changed.contains(where: { $0.id == id }) {
            let unchanged = Migration(isExtension: true, converts: converts, keepsSharedRows: migration.keepsSharedRows)
            migrations[id] = converts || migration.keepsSharedRows ? unchanged : nil
        }
        transaction.migrations = migrations
        return migrations
    }

    /// Returns whether the version has changed together with rows, which then mean something else than before.
    private func updateVersions(hasChangedRows: Bool) throws(TablesError) -> Bool {
        let current: String = try connection.strings(ApplicationVersion.query(in: connection)).joined()
        guard current != catalog.versions.last else { return false }
        let converts: Bool = hasChangedRows && !catalog.versions.isEmpty
        catalog.versions = converts ? [current] : catalog.versions.suffix(Self.versionLimit - 1) + [current]
        return converts
    }

    /// Makes a record describe the application's table.
    @_optimize(none)
    private func adopt(_ plan: MigrationPlan) throws(TablesError) -> Migration {
        let (table, definition) = (plan.table, plan.definition)
        var migration: Migration = plan.migration
        table.description.names.rename(to: definition.name)
        (table.description.presence, table.description.versions) = (.present, catalog.versions)
        for id in table.presentColumns where !plan.ids.contains(id) {
            if table.columns[id].rule != .lastWriterWins {
                notify("the column \(table.fullName(of: id)) is gone, and its merge rule with it")
            }
            table.columns[id].presence = .dropped
            migration.droppedColumns.append(id)
            if table.wasCaptured { table.records[id].dropTime = max(transaction.latest, HybridLogicalClock.Stamp(1)) }
        }
        for (index, column) in definition.columns.enumerated() {
            let id: Int =
                plan.ids[index] ?? table.add(TableDescription.Column(names: Names(column.name), presence: .awaited))
            if table.wasCaptured, table.columns[id].presence != .present {
                if !table.hadColumn(id) { migration.newColumns[id] = try fill(of: column, in: definition) }
                if plan.ids[index] != nil { table.isBehind = true }
            }
            if let other = table.column(everNamed: column.name), other != id {
                try matcher.absorb(column: other, into: id, of: table)
            }
            table.columns[id].names.rename(to: column.name)
            table.columns[id].presence = .present
            (table.records[id].position, table.records[id].affinity) = (index, column.affinity)
        }
        return migration
    }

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

/// Adding a nullable column reads no row: a stored row that says nothing about a column holds NULL in it.
extension MigrationFollower {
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
