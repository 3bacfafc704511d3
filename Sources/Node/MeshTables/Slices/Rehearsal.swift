import MeshCore

/// Runs a transaction that is too long for the write lock on a ``PrivateCopy``, and commits it with a ``RedoLog``.
///
/// It counts as having happened when the copy was made. That is sound because it writes no table of the application,
/// and triggers note all later writes. Rows that it would have shown are listed as *unshown* instead.
struct Rehearsal: PartsUser {
    enum Outcome<Result> {
        case committed(Result)
        /// The application has migrated again.
        case outdated
        /// Another process has written the bookkeeping, or the file was restored.
        case overtaken
        /// The transaction needs the lock after all.
        case impossible(reason: String)
    }

    /// Names a random number in `mesh_state`, which every ordinary transaction removes to invalidate the rehearsal.
    static let setting: String = "rehearsal"

    let parts: DatabaseParts
    private let copy: PrivateCopy
    private let token: SQLValue
    /// When the copy was made, by the database's clock and by that of the notes.
    private let time: (wall: Instant, system: Instant)
    /// The transaction that runs on the copy.
    private let rehearsed: Transaction = Transaction()
    private var sidecar: Sidecar.Content?

    /// - Parameters:
    ///   - attempt: The one that was too long; later writes must not undo what it has recognized.
    ///   - body: All of the transaction between its `BEGIN` and `COMMIT`.
    @_optimize(none)
    static func run<Result>(
        _ attempt: Transaction, in runner: TransactionRunner, _ body: () throws(TablesError) -> Result
    )
        throws(TablesError) -> Outcome<Result>
    {
        let connection = runner.connection
        guard try PrivateCopy.hasRoom(for: connection) else {
            return .impossible(reason: "the disk has too little room for a temporary copy of the file")
        }
        defer { runner.catalog.invalidate() }
        try repairBookkeeping(of: runner)
        try runner.longValues.moveJournalInSlices()
        try connection.run("INSERT OR IGNORE INTO mesh_state VALUES (?, random())", [SQLValue(setting)])
        // An attempt restarts when it finds a table without triggers, which catching up and sharing can each do once.
        for _ in 0..<3 {
            var rehearsal: Rehearsal
            let result: Result?
            do throws(TablesError) {
                guard let begun = try Rehearsal(runner) else { return .overtaken }
                (rehearsal, begun.rehearsed.overlaps) = (begun, attempt.overlaps)
                result = try rehearsal.perform(body)
            } catch {
                guard case .sqlite(_, let message, _) = error else { throw error }
                return .impossible(reason: "the work on a temporary copy of the file has failed: \(message)")
            }
            if let result { return try rehearsal.commit(result) }
            guard try rehearsal.installInterimTriggers() else { return .outdated }
        }
        return .overtaken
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
        (self.parts, self.token) = (runner.parts, try connection.setting(Self.setting))
        guard token != .null, file.overlay == nil, try !file.hasPartsToReplay else { return nil }
        self.time = (runner.clock.wallClock(), system)
        file.sidecar.reload()
        self.copy = try PrivateCopy(of: connection)
    }

    /// Returns `nil` if a shared table turns out to have had no triggers when the copy was made.
    private mutating func perform<Result>(_ body: () throws(TablesError) -> Result) throws(TablesError) -> Result? {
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
            return .some(try body())
        } catch {
            guard error == .interrupted else { throw error }
            return .none
        }
    }

    private func installInterimTriggers() throws(TablesError) -> Bool {
        try file.begin("BEGIN IMMEDIATE", Transaction())
        defer { file.end() }
        guard try copy.matches(connection, in: catalog.tables) else { return false }
        try installer.installInterimTriggers(on: catalog.tables)
        try connection.run("COMMIT")
        return true
    }

    @_optimize(none)
    private func commit<Result>(_ result: Result) throws(TablesError) -> Outcome<Result> {
        guard !rehearsed.needsLock, try copy.hasOnlyBookkeepingWrites else {
            return .impossible(reason: "rows had to get other ids together with a long migration or transaction")
        }
        guard try copy.matches(connection, in: catalog.tables) else { return .outdated }
        let log = try RedoLog(in: longValues)
        try copy.addWrites(to: log)
        var failure: Outcome<Result> = .overtaken
        func prepare() throws(TablesError) -> Bool {
            guard try connection.setting(Self.setting) == token, file.overlay == nil,
                try connection.has(note: copy.lastNote)
            else { return false }
            failure = .outdated
            guard try copy.matches(connection, in: catalog.tables) else { return false }
            try promoteInterimNotes()
            for statement in rehearsed.schemaChanges { try connection.run(statement) }
            return true
        }
        func finish() throws(TablesError) {
            if let sidecar, sidecar != file.sidecar.content { file.sidecar.save(sidecar) }
            file.transaction = rehearsed
            try runner.finish(collectedUntil: time.system)
        }
        return try log.commit(if: prepare, then: finish) ? .committed(result) : failure
    }

    /// Makes ordinary notes of those that interim triggers have left since the copy, whose rows were all compared.
    private func promoteInterimNotes() throws(TablesError) {
        for table in catalog.tables {
            let values = [copy.lastNote?[0] ?? 0, table.sqlID]
            let isInterim = table.isCaptured(by: copy.triggers.filter { $0.owner == nil || $0.isInterim })
            try connection.run("DELETE FROM mesh_notes WHERE n > ? AND t = \(isInterim ? "" : "-")?", values)
            try connection.run("UPDATE mesh_notes SET t = -t WHERE n > ? AND t = -?", values)
        }
    }
}
