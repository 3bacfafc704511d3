import MeshCore
import MeshTables

/// The checks of a run.
extension SyncRun {
    /// Checks that sharing has not changed the tables of the single writer.
    func checkWriter() throws {
        guard let expected = try referenceContents() else { return }
        try compare(replicas[writer], with: expected, .reference)
    }

    /// Checks replicas that have the same schema and have exchanged everything.
    func checkReplicas() throws {
        let expected = try referenceContents() ?? replicas[0].contents()
        for replica in replicas { try compare(replica, with: expected, reference == nil ? .convergence : .reference) }
        if reference != nil { marks.insert(.referenceCompared) }
        for replica in replicas {
            try checkIntegrity(of: replica)
            try checkOrphans(at: replica)
            try checkWaitingChanges(at: replica, expected)
            try recordConflicts(at: replica)
            let parked = try replica.database().parkedRows
            guard parked.isEmpty else { throw SyncFailure(.parking, "\(replica.name) parks \(parked)") }
            try checkFalseConflicts(at: replica)
            try checkLostValues(at: replica)
        }
        try checkForeignKeyActions()
        if !scenario.hasSingleWriter {
            try tracker.check(expected)
            marks.insert(.writesAccounted)
            if tracker.listedCount > 0 { marks.insert(.conflictListed) }
        }
        if scenario.comparesTriggerCounts { try checkTriggerCounts() }
        try checkNothingToRepair()
    }

    func checkEquality(_ property: SyncFailure.Property) throws {
        for replica in replicas.dropFirst() { try compare(replica, with: try replicas[0].contents(), property) }
    }

    private func compare(_ replica: Replica, with expected: [Int: TableContents], _ property: SyncFailure.Property)
        throws
    {
        let actual = try replica.contents()
        guard actual != expected else { return }
        let differences = actual.filter { expected[$0] != $1 }.map { $1.difference(from: expected[$0]) }.sorted()
        let parked = try replica.database().parkedRows.map { "\($0.table) \($0.row): \($0.reason)" }
        let waiting = try replica.database().blockedReasons
        throw SyncFailure(property, "at \(replica.name), \(differences); parked: \(parked); waiting for: \(waiting)")
    }

    private func checkIntegrity(of replica: Replica) throws {
        var result = try replica.application().integrityErrors()
        if !result.isEmpty { result.subtract(try replica.application().falseIntegrityErrors()) }
        guard result.isEmpty else { throw SyncFailure(.integrity, "at \(replica.name): \(result)") }
    }

    /// Checks the list of orphans against SQLite's, in which a row appears once for each foreign key that it violates.
    private func checkOrphans(at replica: Replica) throws {
        let query = """
            SELECT "table", parent, max(n), sum(n)
            FROM (SELECT "table", parent, count(*) AS n FROM pragma_foreign_key_check GROUP BY 1, 2, fkid) GROUP BY 1, 2
            """
        var orphans = try replica.database().orphans
        for row in try replica.application().read(query).rows {
            let count = orphans.count
            orphans.removeAll { $0.table == row[0].string && $0.parent == row[1].string }
            guard ((row[2].integer ?? 0)...(row[3].integer ?? 0)).contains(Int64(count - orphans.count)) else {
                throw SyncFailure(.orphans, "\(replica.name) lists \(count - orphans.count), and SQLite \(row)")
            }
            marks.insert(.orphanListed)
        }
        guard orphans.isEmpty else { throw SyncFailure(.orphans, "\(replica.name) wrongly lists \(orphans)") }
    }

    /// Checks that no foreign key has an orphan, in runs where only deletions remove parents.
    private func checkForeignKeyActions() throws {
        guard scenario.enforcesForeignKeys, try !replicas[0].database().orphans.isEmpty, !hasBypassedCapture,
            marks.isDisjoint(with: [.migrated, .restored, .unshared, .keyChanged]),
            !transcript.contains(where: { $0.contains("RAISE(") || $0.contains("FAIL") })
        else { return }
        throw SyncFailure(.foreignKeyAction, "\(try replicas[0].database().orphans)")
    }

    /// Checks that nothing loses while no values are concurrent, as those of old copies and of backfills are.
    private func checkFalseConflicts(at replica: Replica) throws {
        guard reference != nil, scenario.start != .copyBeforeSharing, marks.isDisjoint(with: [.migrated, .restored]),
            let conflict = try replica.database().conflicts.first
        else { return }
        throw SyncFailure(.falseConflict, "\(replica.name) lists \(conflict)")
    }

    /// Checks that plain SQL finds the same conflicts as the library, under the current names.
    private func checkLostValues(at replica: Replica) throws {
        let conflicts = try replica.database().conflicts
        let query = "SELECT conflict, table_name, row_key, column_name, lost_value FROM mesh_lost_values ORDER BY rowid"
        let rows = Dictionary(grouping: try replica.application().read(query).rows) { $0[0].integer }
        let wrong = conflicts.first { conflict in
            guard let cells = rows[conflict.id], cells.count == max(1, conflict.lost.count + conflict.otherValues.count)
            else { return true }
            return cells[0][1].string != conflict.table || conflict.key.count == 1 && cells[0][2] != conflict.key[0]
                || conflict.column != nil && cells[0][3].string != conflict.column
                || zip(cells, conflict.lost).contains { $0[4] != $1 }
                || conflict.otherValues.contains { name, value in
                    !cells.contains { $0[3].string == name && $0[4] == value }
                }
        }
        guard wrong != nil || rows.count != conflicts.count else { return }
        throw SyncFailure(
            .lostValues, "\(replica.name) lists \(wrong.map { [$0] } ?? conflicts), and SQL finds \(rows)")
    }

    private func checkWaitingChanges(at replica: Replica, _ tables: [Int: TableContents]) throws {
        let current = tables.values.flatMap { table in
            ["the table \(table.name)"] + table.columns.map { "the column \(table.name).\($0)" }
        }
        // A batch may depend on one that was lost in a restore, or name a column that only existed between two syncs.
        let waiting = try replica.database().waitingChanges.filter {
            guard $0.isForSchema else { return !marks.contains(.restored) }
            let isName = $0.reason.hasPrefix("the table ") || $0.reason.hasPrefix("the column ")
            return !marks.contains(.migrated) || !isName || current.contains($0.reason)
        }
        guard waiting.isEmpty else { throw SyncFailure(.termination, "\(replica.name) has \(waiting)") }
    }

    /// Checks the runs of the audit triggers.
    ///
    /// A deletion and an insertion of one key may arrive as an update.
    private func checkTriggerCounts() throws {
        let query = """
            SELECT source || ' ' || operation, count(*) FROM local_audit WHERE operation <> 'UPDATE' GROUP BY 1
            UNION ALL SELECT source || ' any change', count(*) FROM local_audit GROUP BY 1
            """
        guard let limits = try reference?.read(query).rows else { return }
        for replica in replicas {
            for row in try replica.application().read(query).rows {
                let limit = limits.first { $0[0] == row[0] }?[1].integer ?? 0
                guard (row[1].integer ?? 0) <= limit else {
                    throw SyncFailure(.triggerCount, "\(row[0]) fired \(row[1]) times at \(replica.name), not \(limit)")
                }
                marks.insert(.triggersCounted)
            }
        }
    }

    /// Checks that verification agrees that the replicas are equal, so that it would neither send nor repair a row.
    private func checkNothingToRepair() throws {
        let expected = Set(try replicas[0].database().digests().tables)
        for replica in replicas {
            let database = try replica.database()
            let count = try database.captureMissedChanges()
            guard count == 0 else { throw SyncFailure(.repair, "\(replica.name) had not captured \(count) rows") }
            let digests = Set(try database.digests().tables)
            guard digests == expected else {
                throw SyncFailure(.repair, "equal tables have the digests \(digests) and \(expected)")
            }
        }
    }
}
