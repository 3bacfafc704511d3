import MeshCore

/// Runs a transaction that is too long for the write lock on a ``PrivateCopy``, and commits it with a ``RedoLog``.
///
/// It counts as having happened when the copy was made. That is sound because it writes no table of the application,
/// and triggers note all later writes. Rows that it would have shown are listed as *unshown* instead.
struct Rehearsal {
    enum Outcome<Result> {
        case committed(Result)
        /// The application has migrated again.
        case outdated
        /// Another process has written the bookkeeping, or the file was restored.
        case overtaken
        /// The transaction needs the lock after all.
        case impossible(reason: String)
    }

    /// A random number that every ordinary transaction removes, so that a rehearsal notices it.
    static let setting: String = "rehearsal"

    private let database: SharedDatabase
    private let copy: PrivateCopy
    private let token: SQLValue
    /// When the copy was made, by the database's clock and by that of the notes.
    private let time: (wall: Instant, system: Instant)
    private let transaction: Transaction = Transaction()
    private var sidecar: Sidecar.Content?

    /// - Parameters:
    ///   - attempt: The one that was too long; later writes must not undo what it has recognized.
    ///   - body: All of the transaction between its `BEGIN` and `COMMIT`.
    @_optimize(none)
    static func run<Result>(
        _ attempt: Transaction, in database: SharedDatabase, _ body: () throws(TablesError) -> Result
    )
        throws(TablesError) -> Outcome<Result>
    {
        guard try PrivateCopy.hasRoom(for: database.connection) else {
            return .impossible(reason: "the disk has too little room for a temporary copy of the file")
        }
        defer { database.loadedSchema = nil }
        try repairBookkeeping(of: database)
        try database.moveJournalInSlices()
        try database.connection.run("INSERT OR IGNORE INTO mesh_state VALUES (?, random())", [SQLValue(setting)])
        // Catching up and sharing can each find tables without triggers.
        for _ in 0..<3 {
            var rehearsal: Rehearsal
            let result: Result?
            do throws(TablesError) {
                guard let begun = try Rehearsal(database) else { return .overtaken }
                (rehearsal, begun.transaction.overlaps) = (begun, attempt.overlaps)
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
    private static func repairBookkeeping(of database: SharedDatabase) throws(TablesError) {
        guard try !database.connection.hasAllBookkeeping else { return }
        try database.begin("BEGIN IMMEDIATE", Transaction())
        defer { database.end() }
        try database.takeJournal(hasLostNotes: try database.prepareBookkeeping())
        // The former triggers go on writing until then.
        try database.widenNotes(to: 2 + (database.tables.map { $0.key.count }.max() ?? 0))
        try database.saveTables()
        try database.connection.remove("schema")
        try database.connection.run("COMMIT")
        try database.journal?.commit()
        database.publishNotices()
    }

    private init?(_ database: SharedDatabase) throws(TablesError) {
        try database.begin("BEGIN", Transaction())
        defer { database.end() }
        let system = SharedDatabase.systemTime()
        (self.database, self.token) = (database, try database.connection.setting(Self.setting))
        guard token != .null, database.overlay == nil, try !database.hasPartsToReplay else { return nil }
        self.time = (database.wallClock(), system)
        database.sidecar.reload()
        self.copy = try PrivateCopy(of: database.connection)
    }

    /// Returns `nil` if a shared table turns out to have had no triggers when the copy was made.
    private mutating func perform<Result>(_ body: () throws(TablesError) -> Result) throws(TablesError) -> Result? {
        let file = (database.connection, database.hooks, database.journal, database.sidecar)
        let (clock, timeOfWrite, now) = (database.wallClock, database.timeOfWrite, time.wall)
        defer {
            sidecar = database.sidecar.content
            (database.connection, database.hooks, database.journal, database.sidecar) = file
            (database.wallClock, database.timeOfWrite) = (clock, timeOfWrite)
        }
        (database.connection, database.hooks, database.journal) = (copy.connection, copy.hooks, nil)
        (database.sidecar.isDetached, database.loadedSchema) = (true, nil)
        // A write gets no timestamp before that of the last batch, so the later ones would lose their times.
        (database.wallClock, database.timeOfWrite) = ({ now }, { note, _ in timeOfWrite(note, clock()) })
        (database.transaction, transaction.triggersOfOriginal) = (transaction, copy.triggers)
        try copy.connection.run("BEGIN")
        do throws(TablesError) {
            return .some(try body())
        } catch {
            guard error == .interrupted else { throw error }
            return .none
        }
    }

    private func installInterimTriggers() throws(TablesError) -> Bool {
        try database.begin("BEGIN IMMEDIATE", Transaction())
        defer { database.end() }
        guard try copy.matches(database.connection, in: database.tables) else { return false }
        try database.installInterimTriggers(on: database.tables)
        try database.connection.run("COMMIT")
        return true
    }

    @_optimize(none)
    private func commit<Result>(_ result: Result) throws(TablesError) -> Outcome<Result> {
        guard !transaction.needsLock, try copy.hasOnlyBookkeepingWrites else {
            return .impossible(reason: "rows had to get other ids together with a long migration or transaction")
        }
        let file = database.connection
        guard try copy.matches(file, in: database.tables) else { return .outdated }
        let log = try RedoLog(in: database)
        try copy.addWrites(to: log)
        var failure: Outcome<Result> = .overtaken
        func prepare() throws(TablesError) -> Bool {
            guard try file.setting(Self.setting) == token, database.overlay == nil, try file.has(note: copy.lastNote)
            else { return false }
            failure = .outdated
            guard try copy.matches(file, in: database.tables) else { return false }
            try promoteInterimNotes()
            for statement in transaction.schemaChanges { try file.run(statement) }
            return true
        }
        func finish() throws(TablesError) {
            if let sidecar, sidecar != database.sidecar.content { database.sidecar.save(sidecar) }
            database.transaction = transaction
            try database.finish(collectedUntil: time.system)
        }
        return try log.commit(if: prepare, then: finish) ? .committed(result) : failure
    }

    /// Makes ordinary notes of those that interim triggers have left since the copy, whose rows were all compared.
    private func promoteInterimNotes() throws(TablesError) {
        for table in database.tables {
            let values = [copy.lastNote?[0] ?? 0, table.sqlID]
            let isInterim = table.isCaptured(by: copy.triggers.filter { $0.owner == nil || $0.isInterim })
            try database.connection.run("DELETE FROM mesh_notes WHERE n > ? AND t = \(isInterim ? "" : "-")?", values)
            try database.connection.run("UPDATE mesh_notes SET t = -t WHERE n > ? AND t = -?", values)
        }
    }
}
