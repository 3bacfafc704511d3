import MeshCore
import MeshTables

/// Migrating the replicas of a run.
extension SyncRun {

    /// Runs a replica's migrations up to a version.
    ///
    /// With one writer, another replica postpones a migration that its rows do not allow, unless it `isDue`.
    func migrate(_ replica: Replica, to target: Int, isDue: Bool = false) throws {
        let application = try replica.application()
        for version in stride(from: application.version + 1, through: target, by: 1) {
            let migration = scenario.migrations[version - 1]
            let isWriter = reference.map { replica.index == writer && $0.version < version } ?? true
            var statements = migration.statements + (isWriter ? migration.backfill : [])
            var plain = statements.isEmpty ? application : try application.plainCopy()
            let before = try replica.contents()
            if try !statements.isEmpty && plain.migrate(statements, to: version, isAtomic: true) != nil {
                guard isWriter || isDue else { return }
                // The cleanup makes a second replica write.
                if !isWriter { reference = nil }
                statements = migration.cleanup + migration.statements
                plain = try application.plainCopy()
                if let error = try plain.migrate(statements, to: version, isAtomic: true) {
                    throw SyncFailure(.invalidScenario, error)
                }
            }
            let after = statements.isEmpty || scenario.hasSingleWriter ? before : try plain.contents(ids: scenario.ids)
            if !statements.isEmpty {
                let notes = (migration.isAtomic ? "" : ", not atomic") + (replica.attached == nil ? ", detached" : "")
                log(replica, statements.joined(separator: "; ") + " -- migration\(notes)")
                marks.insert(.migrated)
                noteChange(at: replica)
            }
            try run(statements, of: migration, version: version, at: replica)
            if isWriter, let error = try reference?.migrate(statements, to: version, isAtomic: true) {
                throw SyncFailure(.application, "only \(replica.name) can migrate: \(error)")
            }
            if !statements.isEmpty {
                if replica.hasInheritedChanges { tracker.recordUncertainChanges() }
                replica.hasUnseenMigration = true
                tracker.resolveConflicts(at: replica.index)
                if !scenario.hasSingleWriter { tracker.record(from: before, to: after, at: replica.index) }
            }
            try replica.shareTables()
            // The library cannot tell a backfill from edits that follow it before it has seen the column.
            if isWriter, reference != nil, migration.fillsColumn { try collect(at: replica) }
        }
    }

    /// Drops the original that a rebuild has kept.
    func dropKeptTable(at replica: Replica) throws {
        guard try replica.hasKeptTable else { return }
        let statement = "DROP TABLE \(SyncScenario.keptTable)"
        log(replica, statement)
        if let error = try replica.application().error(running: statement) { throw SyncFailure(.application, error) }
        noteChange(at: replica)
        replica.hasUnseenMigration = true
    }

    private func run(_ statements: [String], of migration: SyncScenario.Migration, version: Int, at replica: Replica)
        throws
    {
        // A new column shows the values that have waited for it, and a backfill after that overwrites them knowingly.
        let isTracked = !scenario.hasSingleWriter && !migration.backfill.isEmpty
        var shown: [Int: TableContents]?
        let error = try replica.application().migrate(statements, to: version, isAtomic: migration.isAtomic) {
            if isTracked, let shown { tracker.record(from: shown, to: try replica.contents(), at: replica.index) }
            _ = try replica.attached?.progress
            if isTracked { shown = try replica.contents() }
        }
        if let error { throw SyncFailure(.application, "\(replica.name) cannot migrate: \(error)") }
    }
}
