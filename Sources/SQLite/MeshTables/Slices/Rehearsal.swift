import MeshCore

/// Runs a transaction that is too long for the write lock on a ``PrivateCopy``, and commits it with a ``RedoLog``.
///
/// It counts as having happened when the copy was made. That is sound because it writes no table of the application,
/// and triggers note all later writes. Rows that it would have shown are listed as *unshown* instead.
final class Rehearsal: DatabasePart, UsesClock, UsesCatalog, UsesLongValues {
    enum Outcome {
        case committed
        /// The application has migrated again.
        case outdated
        /// Another process has written the bookkeeping, or the file was restored.
        case overtaken
        /// The transaction needs the lock after all.
        case impossible(reason: String)
    }

    /// Names a random number in `mesh_state`, which every ordinary transaction removes to invalidate the rehearsal.
    static let setting: String = "rehearsal"

    private let copy: PrivateCopy
    private let token: SQLValue
    /// When the copy was made, by the database's clock and by that of the notes.
    private let time: (wall: Instant, system: Instant)
    /// The transaction that runs on the copy.
    private let rehearsed: Transaction = Transaction()
    private var sidecar: Sidecar.Content?

    /// - Parameter body: All of the transaction between its `BEGIN` and `COMMIT`.
    @_optimize(none)
    static func run(in runner: TransactionRunner, _ body: () throws(TablesError) -> Void) throws(TablesError) -> Outcome
    {
        let connection = runner.connection
        guard try PrivateCopy.hasRoom(for: connection) else {
            return .impossible(reason: "the disk has too little room for a temporary copy of the file")
        }
        defer { runner.catalog.invalidate() }
        try repairBookkeeping(of: runner)
        try runner.longValues.moveJournalInSlices()
        try connection.run("INSERT OR IGNORE INTO mesh_state VALUES (?, random())", [SQLValue(setting)])
        try runner.installInterimTriggers()
        let rehearsal: Rehearsal
        do throws(TablesError) {
            guard let begun = try Rehearsal(runner) else { return .overtaken }
            rehearsal = begun
            guard try rehearsal.perform(body) else { return .outdated }
        } catch {
            guard case .sqlite(_, let message, _) = error else { throw error }
            return .impossible(reason: "the work on a temporary copy of the file has failed: \(message)")
        }
        return try rehearsal.commit(finishedBy: runner)
    }

    /// Creates dropped tables again, and leaves the comparison of the rows to the next transaction.
    @_optimize(none)
    private static func repairBookkeeping(of runner: TransactionRunner) throws(TablesError) {
        let (file, connection) = (runner.file, runner.connection)
        guard try !connection.hasAllBookkeeping else { return }
        try file.begin("BEGIN IMMEDIATE", Transaction())
        defer { file.end() }
        try file.takeJournal(hasLostNotes: try runner.setup.prepareBookkeeping())
        // The existing triggers keep writing notes, so the new table needs all their columns.
        try file.widenNotes(to: 2 + (runner.catalog.tables.map { $0.key.count }.max() ?? 0))
        try runner.catalog.saveTables()
        try connection.remove("schema")
        try connection.run("COMMIT")
        try file.journal?.commit()
        file.publishNotices()
    }

    private init?(_ runner: TransactionRunner) throws(TablesError) {
        let (file, connection) = (runner.file, runner.connection)
        try file.begin("BEGIN", Transaction())
        defer { file.end() }
        let system = SharedDatabase.systemTime()
        self.token = try connection.setting(Self.setting)
        guard token != .null, file.overlay == nil, try !file.hasPartsToReplay else { return nil }
        self.time = (runner.clock.wallClock(), system)
        file.sidecar.reload()
        self.copy = try PrivateCopy(of: connection)
        super.init(for: runner)
    }

    /// Returns false if a shared table turns out to have had no triggers when the copy was made.
    private func perform(_ body: () throws(TablesError) -> Void) throws(TablesError) -> Bool {
        let original = (file.connection, file.hooks, file.journal, file.sidecar)
        let (wallClock, timeOfWrite, now) = (clock.wallClock, clock.timeOfWrite, time.wall)
        defer {
            sidecar = file.sidecar.content
            (file.connection, file.hooks, file.journal, file.sidecar) = original
            (clock.wallClock, clock.timeOfWrite) = (wallClock, timeOfWrite)
        }
        (file.connection, file.hooks, file.journal) = (copy.connection, copy.hooks, nil)
        file.sidecar.isDetached = true
        catalog.invalidate()
        // The clock stops at the time of the copy; a later batch would force later timestamps on the writes since.
        (clock.wallClock, clock.timeOfWrite) = ({ now }, { note, _ in timeOfWrite(note, wallClock()) })
        (file.transaction, rehearsed.triggersOfOriginal) = (rehearsed, copy.triggers)
        try copy.connection.run("BEGIN")
        do throws(TablesError) {
            try body()
            return true
        } catch {
            guard error == .interrupted else { throw error }
            return false
        }
    }

    @_optimize(none)
    private func commit(finishedBy runner: TransactionRunner) throws(TablesError) -> Outcome {
        guard !rehearsed.needsLock, try copy.hasOnlyBookkeepingWrites else {
            return .impossible(reason: "a long migration or transaction had to change the application's tables")
        }
        guard try copy.matches(connection, in: catalog.tables) else { return .outdated }
        let log = try RedoLog(in: longValues)
        try copy.addWrites(to: log)
        if catalog.pause == nil { try log.deleteNotes(upTo: copy.lastNote?[0].integer ?? 0) }
        var failure: Outcome = .overtaken
        func prepare() throws(TablesError) -> Bool {
            guard try connection.setting(Self.setting) == token, file.overlay == nil,
                try connection.has(note: copy.lastNote)
            else { return false }
            failure = .outdated
            guard try copy.matches(connection, in: catalog.tables) else { return false }
            for statement in rehearsed.schemaChanges { try connection.run(statement) }
            return true
        }
        func finish() throws(TablesError) {
            if let sidecar, sidecar != file.sidecar.content { file.sidecar.save(sidecar) }
            file.transaction = rehearsed
            try runner.finish(collectedUntil: time.system)
        }
        return try log.commit(if: prepare, then: finish) ? .committed : failure
    }

}
