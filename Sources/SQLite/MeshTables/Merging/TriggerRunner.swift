import MeshCore

/// A statement that changes one row.
struct RowStatement {
    /// The SQL with `OR ABORT`, which overrides the table's conflict clauses, but also those in its triggers.
    let strict: String
    /// The SQL without it.
    let plain: String

    init(_ verb: String, _ rest: String) {
        self.plain = "\(verb) \(rest)"
        self.strict = verb == "DELETE" ? plain : "\(verb) OR ABORT \(rest)"
    }
}

/// Runs the statements that apply remote changes, together with the application's triggers.
///
/// The triggers fire once per changed row, so that they can maintain a full-text index or a history. What they write to
/// shared tables is skipped, because the batch already contains what the author's triggers wrote. A trigger cannot
/// refuse a remote change; only the table's own constraints can.
final class TriggerRunner: DatabasePart, UsesCatalog {
    private static let events: [String] = ["INSERT", "UPDATE", "DELETE"]
    /// The number of rollbacks by the triggers of one table after which a transaction does without them.
    private static let rollbackLimit: Int = 8

    private var triggerTargets: [Table] { catalog.tables.filter { $0.layout?.isTriggerTarget == true } }

    /// Creates the temporary triggers that skip nested writes, which SQLite runs before those of the file.
    func startApplying() throws(TablesError) {
        invariant(!file.hooks.isApplying, "projections are not nested")
        file.hooks.isApplying = true
        for table in triggerTargets {
            for event in Self.events {
                try connection.run(
                    """
                    CREATE TEMP TRIGGER mesh_\(table.id)_skip_\(event) BEFORE \(event) ON main.\(quoted(table.name))
                    WHEN mesh_skips_write() BEGIN SELECT RAISE(IGNORE); END
                    """)
            }
        }
    }

    /// Drops the temporary triggers, which SQLite would not keep in step with the migrations of other connections.
    func stopApplying() throws(TablesError) {
        file.hooks.isApplying = false
        for table in triggerTargets {
            for event in Self.events { try connection.run("DROP TRIGGER temp.mesh_\(table.id)_skip_\(event)") }
        }
    }

    /// Runs a statement without any triggers, and returns whether it found its row.
    @discardableResult
    func runSilently(_ statement: RowStatement, _ values: [SQLValue]) throws(TablesError) -> Bool {
        connection.enableTriggers(false)
        try connection.run(statement.strict, values)
        return connection.changeCount > 0
    }

    /// Runs a statement with the triggers, and returns whether it found its row.
    ///
    /// If a trigger refuses what the author's database accepted, the statement runs without that one. It throws if the
    /// table's own constraints refuse it.
    ///
    /// - Parameter writesSharedTables: Whether the triggers may write to shared tables, as long as none refuses.
    @discardableResult
    func runWithTriggers(
        _ statement: RowStatement, _ values: [SQLValue], on table: TableDefinition, isTarget: Bool,
        writesSharedTables: Bool = false
    ) throws(TablesError) -> Bool {
        func attempt(_ sql: String) throws(TablesError) -> Bool {
            let rollbacks = transaction.rollbacks.filter { $0.table == table.name }
            guard rollbacks.count < Self.rollbackLimit, !rollbacks.contains(where: { $0.values == values }) else {
                return false
            }
            connection.enableTriggers(true)
            file.hooks.filter = writesSharedTables ? .all : isTarget ? .next : .none
            defer { file.hooks.filter = .all }
            do throws(TablesError) {
                try connection.run(sql, values)
                if connection.changeCount > 0 { return true }
            } catch {
                guard error.rejection != nil else { throw error }
                if connection.isIdle {
                    transaction.rollbacks.append((table.name, values))
                    throw .ownTransaction
                }
            }
            // `RAISE(FAIL)` and `RAISE(IGNORE)` keep what happened before them.
            try connection.run("ROLLBACK TO mesh_row")
            return false
        }
        try connection.run("SAVEPOINT mesh_row")
        defer { if !connection.isIdle { try? connection.run("RELEASE mesh_row") } }
        if try attempt(table.hasConflictClause ? statement.strict : statement.plain) { return true }
        guard try runSilently(statement, values) else { return false }
        // The row meets the table's constraints, so their clauses do not matter and the triggers can keep theirs.
        try connection.run("ROLLBACK TO mesh_row")
        if table.hasConflictClause, try attempt(statement.plain) { return true }
        if try runWithAcceptingTriggers(statement, values, on: table, isTarget: isTarget) { return true }
        return try runSilently(statement, values)
    }

    /// Runs a statement with those of its table's triggers that accept it, or returns false.
    ///
    /// SQLite can only turn off all triggers of the file, but then still runs temporary copies of them.
    @_optimize(none)
    private func runWithAcceptingTriggers(
        _ statement: RowStatement, _ values: [SQLValue], on table: TableDefinition, isTarget: Bool
    ) throws(TablesError) -> Bool {
        guard !transaction.rollbacks.contains(where: { $0.table == table.name && $0.values.isEmpty }) else {
            return false
        }
        let triggers = try connection.triggers().filter { $0.isOfApplication(on: table.name) }
        var failure: String?
        func attempt(_ copies: [Connection.Trigger]) throws(TablesError) -> Bool {
            connection.enableTriggers(false)
            file.hooks.filter = isTarget ? .next : .none
            defer { file.hooks.filter = .all }
            do throws(TablesError) {
                for copy in copies { try connection.run("CREATE TEMP" + copy.sql.dropFirst("CREATE".count)) }
                try connection.run(statement.plain, values)
                return connection.changeCount > 0
            } catch {
                failure = error.rejection
                guard failure != nil else { throw error }
                guard connection.isIdle else { return false }
                transaction.rollbacks.append((table.name, []))
                throw .ownTransaction
            }
        }
        var accepting: [Connection.Trigger] = []
        for trigger in triggers {
            failure = nil
            let mayEndTransaction = trigger.sql.folded.includes("rollback")
            if !mayEndTransaction, try attempt([trigger]) {
                accepting.append(trigger)
            } else {
                let notice =
                    "the trigger \(trigger.name) was skipped for a remote change of \(table.name) that it may refuse"
                    + (failure.map { ": \($0)" } ?? "")
                if !transaction.notices.contains(notice) { notify(notice) }
            }
            try connection.run("ROLLBACK TO mesh_row")
        }
        guard try attempt(accepting) else {
            try connection.run("ROLLBACK TO mesh_row")
            return false
        }
        for trigger in accepting { try connection.run("DROP TRIGGER temp.\(quoted(trigger.name))") }
        return true
    }

    /// Parks or returns a row without letting the application's triggers change its children in unshared tables.
    @_optimize(none)
    func keepingChildren(of table: Table, _ body: () throws(TablesError) -> Void) throws(TablesError) {
        var names: [String] = []
        for key in catalog.foreignKeys where key.parent == table.name.folded && table.layout?.hasTriggers == true {
            for event in Self.events where catalog.sharedTable(named: key.child) == nil {
                let (name, child) = ("mesh_keep_\(names.count)", "main.\(quoted(key.child))")
                try connection.run(
                    "CREATE TEMP TRIGGER \(name) BEFORE \(event) ON \(child) BEGIN SELECT RAISE(IGNORE); END")
                names.append(name)
            }
        }
        defer { for name in names { try? connection.run("DROP TRIGGER IF EXISTS temp.\(name)") } }
        try body()
    }
}

extension Connection.Trigger {
    fileprivate func isOfApplication(on name: String) -> Bool { owner == nil && table.folded == name.folded }

}
