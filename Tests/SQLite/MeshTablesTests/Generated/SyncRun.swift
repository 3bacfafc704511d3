import Foundation
import MeshCore
import MeshTables

/// Runs a ``SyncScenario`` on database files, and checks the properties of ``SyncFailure/Property``.
///
/// The checks use the application's tables, plain SQLite and the lists that the library shows to users, but none of its
/// metadata. They do not cover locking, the transport of `mesh attach`, or which of two concurrent writes wins.
final class SyncRun {
    /// Events that a campaign must reach, because the checks would otherwise pass trivially.
    enum Mark: String, CaseIterable {
        case referenceCompared, writesAccounted, triggersCounted, migrated, restored, compacted, resynced, unshared,
            keyChanged, paused, held
        case conflictListed, orphanListed, missedChangeFound, rowsResent
    }

    struct Outcome {
        var failure: SyncFailure?
        /// What the run did, as SQL and comments.
        var transcript: [String]
        var marks: Set<Mark>
    }

    private final class Clock {
        var milliseconds: Int64 = 1_700_000_000_000
    }

    let scenario: SyncScenario
    private(set) var replicas: [Replica] = []
    /// A plain database that runs the statements of the single writer; `nil` if there are several writers.
    var reference: ExternalWriter?
    private var cache: ContentsCache = ContentsCache()
    private(set) var writer: Int = 0
    var tracker: WriteTracker
    var marks: Set<Mark> = []
    var hasBypassedCapture: Bool = false
    /// Whether a replica may have continued under its author ID after it lost batches.
    var hasForked: Bool = false
    private(set) var transcript: [String] = []
    var backup: Backup?
    let folder: String
    private let clock: Clock = Clock()

    /// A path for the files of runs, in memory if possible.
    static func temporaryFolder() -> String {
        let isInMemory = FileManager.default.isWritableFile(atPath: "/dev/shm")
        return
            "\(isInMemory ? "/dev/shm" : FileManager.default.temporaryDirectory.path)/mesh-tables-\(UUID().uuidString)"
    }

    /// Runs a scenario in a folder, which it creates and removes.
    ///
    /// - Parameter tamper: Runs before the final checks, so that tests can show that they fail.
    static func run(_ scenario: SyncScenario, in folder: String, tamper: (SyncRun) throws -> Void = { _ in }) -> Outcome
    {
        let run = SyncRun(scenario, folder: folder)
        var failure: SyncFailure?
        do {
            try run.start()
            for step in scenario.steps {
                run.clock.milliseconds += 100
                try run.perform(step)
                try run.checkWriter()
            }
            if scenario.losesBatches {
                try run.loseBatchesAndVerify()
            } else {
                try run.converge(version: scenario.migrations.count, beforeChecks: tamper)
            }
        } catch {
            failure = error as? SyncFailure ?? SyncFailure(.libraryError, "\(error)")
        }
        if run.replicas.contains(where: \.wasPaused) { run.marks.insert(.paused) }
        for replica in run.replicas { replica.close() }
        try? FileManager.default.removeItem(atPath: folder)
        return Outcome(failure: failure, transcript: run.transcript, marks: run.marks)
    }

    private init(_ scenario: SyncScenario, folder: String) {
        self.scenario = scenario
        self.folder = folder
        self.tracker = WriteTracker(scenario)
    }

    func log(_ replica: Replica?, _ text: String) { transcript.append("\(replica?.name ?? "*"): \(text)") }

    private func start() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        for (index, skew) in [0, -250, 430].prefix(scenario.replicaCount).enumerated() {
            let replica = Replica(index: index, path: "\(folder)/\(index).db", scenario: scenario) { [clock] in
                clock.milliseconds += 1
                return Instant(nanoseconds: (clock.milliseconds + Int64(skew)) * 1_000_000)
            }
            replicas.append(replica)
        }
        let schema = (scenario.schema + scenario.migrations.flatMap { $0.statements }).joined()
        let rules = scenario.ids.compactMap { name, id in
            scenario.rules[id].flatMap { schema.contains(name) ? "\(name): \($0)" : nil }
        }
        log(nil, "-- \(replicas.count) replicas, \(scenario.hasSingleWriter ? "one writer" : "several writers")")
        log(nil, "-- start: \(scenario.start), foreign_keys: \(scenario.enforcesForeignKeys), rules: \(rules.sorted())")
        if scenario.defersBookkeeping { log(nil, "-- bookkeeping is deferred") }
        let (first, application) = (replicas[0], try replicas[0].application())
        for statement in scenario.schema {
            log(nil, statement)
            if let error = application.error(running: statement) { throw SyncFailure(.invalidScenario, error) }
        }
        if scenario.start == .empty { try first.backUp(to: "\(folder)/start.db", by: .copy) }
        try fill(first, with: scenario.initialRows)
        try first.backUp(to: "\(folder)/original.db", by: .copy)
        if scenario.hasSingleWriter { try resetReference() }
        let database = try first.database()
        for replica in replicas.dropFirst() {
            switch scenario.start {
            case .empty:
                try Replica.copy("\(folder)/start.db", to: replica.path)
                try fill(replica, with: scenario.otherInitialRows[replica.index - 1])
            case .copyBeforeSharing: try Replica.copy("\(folder)/original.db", to: replica.path)
            case .copyAfterSharing: try database.copy(to: replica.path)
            }
            _ = try replica.database()
        }
    }

    private func fill(_ replica: Replica, with statements: [String]) throws {
        for statement in statements {
            log(replica, statement + " -- before sharing")
            try replica.application().run(statement)
        }
        tracker.record(from: [:], to: try replica.contents(), at: replica.index)
    }

    func referenceContents() throws -> [Int: TableContents]? {
        try reference.map { try cache.contents(of: $0, ids: scenario.ids) }
    }

    func resetReference() throws {
        reference = try replicas[writer].application().plainCopy()
        reference?.run("PRAGMA foreign_keys = \(scenario.enforcesForeignKeys)")
    }

    // MARK: - Steps

    private func perform(_ step: SyncScenario.Step) throws {
        switch step {
        case .write(let index, let transaction): try write(transaction, at: replicas[index])
        case .writeBlob(let index, let table, let column): try writeBlob(at: replicas[index], table, column)
        case .send(let source, let target, let faultSeed):
            log(replicas[source], "-- send to \(replicas[target].name)\(faultSeed == nil ? "" : ", with faults")")
            try send(from: replicas[source], to: replicas[target], faultSeed: faultSeed)
        case .sync: try sync()
        case .migrate(let index, let version): try migrate(replicas[index], to: version)
        case .detach(let index):
            log(replicas[index], "-- detach")
            replicas[index].detach()
        case .attach(let index):
            log(replicas[index], "-- attach")
            _ = try replicas[index].database().progress
            try recordConflicts(at: replicas[index])
        case .crash(let index, let transaction):
            log(replicas[index], "-- crash during: \(transaction.statements.joined(separator: "; "))")
            try replicas[index].crash(during: transaction.statements)
        case .unshare(let index, let table): try unshare(table, at: replicas[index])
        case .shareAgain(let index): try shareAgain(at: replicas[index])
        case .compact(let index, let ignored): try compact(replicas[index], ignoring: ignored)
        case .backUp(let index, let method, let isCollected):
            try backUp(replicas[index], by: method, isCollected: isCollected)
        case .restore(let index, let method): try restore(replicas[index], by: method)
        case .moveFile(let index): try moveFile(of: replicas[index])
        case .vacuum(let index):
            if try replicas[index].application().isDamagedByVacuum() { return }
            log(replicas[index], "VACUUM")
            for case let connection? in [try replicas[index].application(), index == writer ? reference : nil] {
                if let error = connection.error(running: "VACUUM") { throw SyncFailure(.application, error) }
            }
        }
    }

    /// Makes the library store all local changes as batches in the file.
    func collect(at replica: Replica) throws {
        try dropKeptTable(at: replica)
        try shareAgain(at: replica)
        let database = try replica.database()
        if hasBypassedCapture { try database.captureMissedChanges() }
        _ = try database.progress
        try database.flushBookkeeping()
        try recordConflicts(at: replica)
    }

    /// Lets a replica write.
    ///
    /// With one writer at a time, it first receives everything from the previous one.
    private func makeWriter(_ replica: Replica) throws {
        guard reference != nil, replica.index != writer else { return }
        try converge()
        writer = replica.index
        if reference != nil { try resetReference() }
    }

    private func write(_ transaction: SyncScenario.Transaction, at replica: Replica) throws {
        try makeWriter(replica)
        if scenario.enforcesForeignKeys, try replica.application().isDamaged(by: transaction) { return }
        let notes = (transaction.route == .application ? "" : " -- \(transaction.route)")
        log(
            replica,
            (transaction.statements + (transaction.isRolledBack ? ["ROLLBACK"] : [])).joined(separator: "; ") + notes)
        if transaction.mayBypassCapture { hasBypassedCapture = true }
        if transaction.changesKeys { marks.insert(.keyChanged) }
        noteChange(at: replica)
        if transaction.route == .library {
            _ = try replica.database().progress
            try recordConflicts(at: replica)
        }
        let application = try replica.application()
        if replica.hasInheritedChanges { tracker.recordUncertainChanges() }
        let plain = try reference ?? (transaction.route == .library ? application.plainCopy() : application)
        let before = reference == nil ? try replica.contents() : [:]
        let spare = try plain !== application && plain.mayIgnoreWrongTypes(in: transaction) ? plain.plainCopy() : nil
        let expected = plain.run(transaction)
        if plain !== application {
            let isLibrary = transaction.route == .library
            let errors = isLibrary ? run(transaction, through: try replica.database()) : application.run(transaction)
            // With a `BEFORE` trigger, SQLite checks the types of a strict table before its other constraints.
            // With any trigger, an update may visit its rows in another order, and so meet another violation first.
            let isUpdate = transaction.statements.contains { $0.hasPrefix("UPDATE") }
            var isAlike = errors.elementsEqual(expected) { ours, theirs in
                isLibrary || ours == theirs || ours.hasPrefix("cannot store")
                    || isUpdate && [ours, theirs].allSatisfy { $0.hasPrefix("CHECK c") || $0.hasPrefix("UNIQUE c") }
            }
            // That also holds if another constraint would ignore the row, which any such trigger must reproduce.
            if let spare, errors.contains(where: { $0.hasPrefix("cannot store") }), errors.count != expected.count {
                try spare.addIdleTriggers()
                spare.run("PRAGMA foreign_keys = \(scenario.enforcesForeignKeys)")
                if errors.elementsEqual(spare.run(transaction), by: { $0.hasPrefix($1) }) {
                    log(nil, "-- with a BEFORE trigger, plain SQLite also refuses the type of an ignored row")
                    if reference != nil { return try resetReference() }
                    isAlike = true
                }
            }
            guard isAlike else {
                // Without a trigger, SQLite 3.40 lets `OR REPLACE` insert an orphan into a table that refers to itself.
                let selfReferences = "SELECT 1 FROM sqlite_schema, pragma_foreign_key_list(name) WHERE \"table\" = name"
                let mayReplace = (transaction.statements + scenario.schema).contains { $0.contains("REPLACE") }
                let isRefused = errors.contains { $0.hasPrefix("FOREIGN KEY constraint failed") }
                if isRefused, mayReplace, reference != nil, !plain.text(selfReferences).isEmpty {
                    log(nil, "-- plain SQLite has not enforced a foreign key; continuing from the writer's tables")
                    return try resetReference()
                }
                throw SyncFailure(.application, "\(replica.name) reports \(errors), and plain SQLite \(expected)")
            }
        }
        // Without the library's triggers, SQLite 3.40 keeps a part of a statement whose trigger violates a type.
        // It does the same if `RAISE(FAIL)` ends a cascade and so leaves an orphan.
        let mayBeKept = expected.contains {
            $0.hasPrefix("cannot store")
                || $0.hasPrefix("FOREIGN KEY") && transcript.contains { $0.contains("RAISE(FAIL") }
        }
        if reference != nil, mayBeKept, try referenceContents() != replica.contents() {
            log(nil, "-- plain SQLite has not undone a failed statement; continuing from the writer's tables")
            try resetReference()
        }
        guard reference == nil else { return }
        tracker.record(
            from: before, to: try replica.contents(), at: replica.index,
            changesKeys: transaction.changesKeys, isCaptured: !transaction.mayBypassCapture)
    }

    private func run(_ transaction: SyncScenario.Transaction, through database: SharedDatabase) -> [String] {
        struct Rollback: Error {}
        do {
            try database.write { database in
                for statement in transaction.statements { try database.run(statement) }
                if transaction.isRolledBack { throw Rollback() }
            }
            return []
        } catch {
            return error is Rollback ? [] : ["\(error)"]
        }
    }

    private func writeBlob(at replica: Replica, _ table: String, _ column: String) throws {
        try makeWriter(replica)
        let (application, quoted) = (try replica.application(), table.quotedIdentifier)
        // Blob I/O does not update generated columns, and SQLite itself lets it violate constraints.
        let definition = application.text("SELECT sql FROM sqlite_schema WHERE type = 'table'")
        guard !definition.contains(" AS ("), !definition.contains("CHECK") else { return }
        let query = "SELECT _rowid_ FROM \(quoted) WHERE typeof(\(column.quotedIdentifier)) = 'blob'"
        guard let rowid = application.query(query)?.rows.first?[0].integer,
            application.writeBlob(table: table, column: column, rowid: rowid, byte: 0x7a)
        else { return }
        log(replica, "-- write to the blob \(table).\(column) of the row \(rowid)")
        _ = reference?.writeBlob(table: table, column: column, rowid: rowid, byte: 0x7a)
        hasBypassedCapture = true
        noteChange(at: replica)
    }

    private func unshare(_ table: String, at replica: Replica) throws {
        guard let id = scenario.ids[table], !replica.unshared.contains(id), let name = try replica.contents()[id]?.name
        else { return }
        // For remote changes, triggers and foreign key actions write to an unshared table, which no check expects.
        // An unshared parent is refused.
        let writers = """
            SELECT 1 FROM sqlite_schema
            WHERE type = 'trigger' AND name NOT GLOB 'mesh_*' AND instr(substr(sql, instr(sql, 'BEGIN')), ?1)
            UNION ALL SELECT 1 FROM pragma_foreign_key_list(?1) WHERE on_delete NOT IN ('NO ACTION', 'RESTRICT')
            UNION ALL SELECT 1 FROM sqlite_schema, pragma_foreign_key_list(name) WHERE "table" = ?1
            """
        if try replica.application().query(writers, [SQLValue(name)])?.rows.isEmpty == false {
            return
        }
        // A later migration may make it a parent.
        if scenario.migrations.contains(where: { $0.statements.joined().contains("REFERENCES") }) { return }
        log(replica, "-- unshare \(name)")
        try replica.database().unshare(name)
        replica.unshared.insert(id)
        marks.insert(.unshared)
        try replica.shareTables()
    }

    func shareAgain(at replica: Replica) throws {
        guard !replica.unshared.isEmpty else { return }
        log(replica, "-- share again")
        replica.unshared = []
        try replica.shareTables()
        if replica.attached != nil { try recordConflicts(at: replica) }
    }

    private func compact(_ replica: Replica, ignoring ignored: Int?) throws {
        let others = replicas.filter { $0 !== replica && ($0.index != ignored || replicas.count == 2) }
        log(replica, "-- send to \(others.map { $0.name }), and compact what they hold")
        for other in others { try send(from: replica, to: other) }
        try replica.database().compact(heldBy: others.map { try $0.database().progress })
        marks.insert(.compacted)
    }
}
