package import MeshCore

/// Remote changes that the tables do not show yet.
package struct WaitingChanges: Hashable, Sendable {
    /// What the changes wait for, such as `the column notes.colour`.
    package let reason: String
    /// The number of batches; zero if the changes wait for a table or column, because their batches are already merged.
    package let count: Int
    /// Whether the changes wait for a migration, as opposed to other batches.
    package let isForSchema: Bool
}

/// A row whose foreign key refers to no row.
package struct Orphan: Hashable, Sendable, CustomStringConvertible {
    package let table: String
    /// The primary key, or the rowid if the table has none.
    package let key: [SQLValue]
    package let parent: String

    package var description: String { "\(table) \(key.listed) refers to a row of \(parent) that does not exist" }
}

/// What an operator needs to know about a database.
extension SharedDatabase {
    /// The reasons why remote changes wait, such as a table or column that does not exist locally.
    ///
    /// This includes the columns for which a peer has other merge rules, although their changes are applied.
    public var blockedReasons: [String] {
        get throws(TablesError) {
            let rules: [String] = try columnsWithOtherRules.map { "the same rules for \($0)" }
            return try (pauseReason.map { [$0] } ?? []) + (waitingChanges.map { $0.reason } + rules).sorted()
        }
    }

    /// The columns for which the last remote change had another merge rule, as in `notes.views`.
    package var columnsWithOtherRules: [String] {
        get throws(TablesError) {
            try transactions.withCurrentState { () throws(TablesError) in
                catalog.tables.filter { $0.isPresent }.flatMap { table in
                    table.presentColumns.filter { table.records[$0].hasOtherRule }.map(table.fullName(of:))
                }.sorted()
            }
        }
    }

    /// Whether the schema has changed since the last transaction.
    package var hasNewSchema: Bool {
        get throws(TablesError) { try connection.integer("PRAGMA schema_version") != catalog.loadedSchema?.version }
    }

    /// The remote changes that wait, in the order of their reasons.
    package var waitingChanges: [WaitingChanges] {
        get throws(TablesError) {
            try transactions.withCurrentState { () throws(TablesError) in
                let batches = try connection.all("SELECT reason, count(*) FROM mesh_waiting GROUP BY reason").map {
                    WaitingChanges(
                        reason: $0[0].string ?? "", count: Int($0[1].integer ?? 0),
                        isForSchema: $0[0].string?.hasPrefix(SchemaAgreement.prefix) == true)
                }
                let schema = Set(catalog.tables.flatMap(missingSchema)).map {
                    WaitingChanges(reason: $0, count: 0, isForSchema: true)
                }
                return (batches + schema).sorted { $0.reason < $1.reason }
            }
        }
    }

    @_optimize(none)
    private func missingSchema(of table: Table) -> [String] {
        if table.description.presence == .awaited, catalog.sharedTable(named: table.name) == nil {
            return ["the table \(table.name)"]
        }
        guard table.isPresent else { return [] }
        let isBlocked = table.isBehind || table.layout == nil
        let awaited = table.columns.indices.filter { table.columns[$0].presence == .awaited }
        return (isBlocked ? table.obstacle.map { [$0] } ?? [] : [])
            + awaited.map { "the column \(table.fullName(of: $0))" }
    }

    /// Returns how many logged batches a peer lacks, and the timestamp of the oldest.
    package func backlog(for peer: SyncProgress) throws(TablesError) -> (
        batches: Int, oldest: HybridLogicalClock.Stamp?
    ) {
        try transactions.withCurrentState { () throws(TablesError) in
            let entries = try batchLog.logEntries(after: peer)
            return (entries.count, entries.map { $0.stamp }.min())
        }
    }

    /// The rows that are kept out of their tables because they violate a constraint, with the reasons.
    public var parkedRows: [(table: String, row: [SQLValue], reason: String)] {
        get throws(TablesError) { try transactions.withCurrentState(parking.allParkedRows) }
    }

    /// The rows that violate a foreign key from or to a shared table.
    ///
    /// - Complexity: O(rows of the referring tables).
    package var orphans: [Orphan] {
        get throws(TablesError) {
            try transactions.withCurrentState { () throws(TablesError) in
                var orphans: [Orphan] = []
                for key in catalog.foreignKeys
                where catalog.sharedTable(named: key.child) != nil || catalog.sharedTable(named: key.parent) != nil {
                    guard let child = try TableDefinition(key.child, connection) else { continue }
                    let parent = try TableDefinition(key.parent, connection)
                    var conditions = key.childColumns.map { "child.\(quoted($0)) IS NOT NULL" }
                    // The unary plus makes the parent's affinity decide, as it does for SQLite.
                    let matches = zip(key.parentColumns, key.childColumns).map {
                        "parent.\(quoted($0)) = +child.\(quoted($1))"
                    }
                    if parent != nil {
                        let match = matches.joined(separator: " AND ")
                        conditions.append(
                            "NOT EXISTS (SELECT 1 FROM main.\(quoted(key.parent)) AS parent WHERE \(match))")
                    }
                    let list = child.key.isEmpty ? child.hiddenRowid ?? "NULL" : child.keyNames.quotedList
                    let isOrphan = conditions.joined(separator: " AND ")
                    let query = "SELECT \(list) FROM main.\(quoted(child.name)) AS child WHERE \(isOrphan)"
                    // SQLite cannot check a foreign key either that names a missing column or collation.
                    guard try connection.compilationError(query) == nil else { continue }
                    orphans += try connection.all(query).map {
                        Orphan(table: child.name, key: $0, parent: parent?.name ?? key.parent)
                    }
                }
                return orphans
            }
        }
    }

    /// The values that lost to concurrent changes, oldest first.
    ///
    /// A conflict stays until it is dismissed, or until any replica writes its values again.
    public var conflicts: [Conflict] {
        get throws(TablesError) {
            try transactions.withCurrentState { () throws(TablesError) in try conflictLog.conflicts() }
        }
    }

    /// The number of ``conflicts``, without the cost of reading their rows.
    package var conflictCount: Int {
        get throws(TablesError) {
            try transactions.withCurrentState { () throws(TablesError) in
                Int(try connection.integer("SELECT count(DISTINCT conflict) FROM \(Bookkeeping.lostValues)"))
            }
        }
    }

}
