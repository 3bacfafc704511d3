import MeshCore

/// The transactions in which this module works. Each begins by catching up with what applications did to the file.
extension SharedDatabase {
    /// Runs a closure that only reads, after all local changes are collected.
    ///
    /// This takes the write lock only if there is something to write.
    ///
    /// - Parameter peer: The batches that a peer has, which may show that this file was restored.
    func withCurrentState<Result>(
        peer: SyncProgress = SyncProgress(), _ body: () throws(TablesError) -> Result
    ) throws(TablesError) -> Result {
        if let result = try withReadTransaction(peer: peer, body) { return result }
        try withTransaction(peer: peer) {}
        // Applications need not wait for a long read, unless they have written again already.
        if let result = try withReadTransaction(peer: peer, body) { return result }
        return try withTransaction(peer: peer, body)
    }

    /// Runs a closure without the write lock, or returns `nil` if the file has to be written first.
    func withReadTransaction<Result>(
        peer: SyncProgress = SyncProgress(), collects: Bool = true, _ body: () throws(TablesError) -> Result
    ) throws(TablesError) -> Result? {
        try begin("BEGIN", Transaction())
        defer { end() }
        transaction.isDeferred = true
        guard try connection.committedRedoLog == .null, try loadTables(), try journal?.matches(connection) != false
        else { return nil }
        try loadUnshownTables()
        try loadProgress()
        guard try isOriginal(peer: peer), !isAheadOfClock else { return nil }
        guard collects else { return try body() }
        let isMerging = try hasUnfinishedMerge
        guard !hasRowsToShow, !hasUnsentFills, isMerging ? try hasPostponedFirstShare : true else { return nil }
        if try hasNotes() {
            guard defersBookkeeping, let journal else { return nil }
            try journal.start(author: author, after: transaction.progress[author])
            try collectLocalChanges()
            if !transaction.needsLock, try hasDeferredFirstShare { try postponeProjection() }
            guard !transaction.needsLock, transaction.changedRows.isEmpty, !hasRowsToShow else { return nil }
            try finish()
        }
        // A first share starts again if the journal is lost, so no peer may have it before the file does.
        return try hasDeferredFirstShare || isMerging || hasUnshownRows ? nil : body()
    }

    /// Collects local changes without the write lock, and returns whether there were any that allow it.
    func collectIntoJournal(peer: SyncProgress) throws(TablesError) -> Bool {
        let before = try journal?.connection.setting("note")
        try withReadTransaction(peer: peer) {}
        return try journal?.connection.setting("note") != before
    }

    private var hasRowsToShow: Bool { tables.contains { $0.isBehind && $0.writableLayout != nil } }

    /// Runs a closure with the write lock, and then writes the rows that it changed to their tables.
    ///
    /// It first finishes the work that any process has begun in slices.
    ///
    /// - Parameter isRepeatable: Whether the closure may be rolled back, and then run again or in a ``Rehearsal``.
    func withTransaction<Result>(
        peer: SyncProgress = SyncProgress(), isRepeatable: Bool = false, _ body: () throws(TablesError) -> Result
    ) throws(TablesError) -> Result {
        while true {
            let result = try withSlice(peer: peer, isRepeatable: isRepeatable) { () throws(TablesError) -> Result? in
                try hasUnfinishedMerge || hasUnsentFills || hasUnshownRows ? .none : .some(body())
            }
            if let result { return result }
            try sendFills()
            if try hasUnfinishedMerge { try finishMerge() }
            try showUnshownRows()
        }
    }

    /// Does all that a write transaction does between its `BEGIN` and `COMMIT`.
    func perform<Result>(peer: SyncProgress, isRepeatable: Bool, _ body: () throws(TablesError) -> Result)
        throws(TablesError) -> Result
    {
        try catchUp(peer: peer, keepsScans: isRepeatable)
        transaction.hasCaughtUp = true
        if isRepeatable, worksInSlices, takesDetours { transaction.rowLimit = transaction.rowCount + pace.rowLimit }
        let result = try body()
        try reviewInheritedRows()
        try project()
        try publish()
        try saveRowCounts()
        try saveTables()
        try saveFormat()
        return result
    }

    func begin(_ statement: String, _ next: Transaction) throws(TablesError) {
        guard connection.isIdle else { throw .ownTransaction }
        try sidecar.checkDatabase()
        transaction = next
        do throws(TablesError) {
            try lockJournal(creates: false)
            try connection.run(statement)
        } catch {
            end()
            throw error
        }
    }

    private func catchUp(peer: SyncProgress, keepsScans: Bool) throws(TablesError) {
        // The journal is only created under the write lock, so no other writer overlooks it.
        if !transaction.isRehearsal { try lockJournal(creates: defersBookkeeping) }
        let hasRedoLog = try connection.committedRedoLog != .null
        if hasRedoLog, try hasPartsToReplay { throw interruption(for: .replayRedoLog) }
        if takesDetours, try hasLongJournal { throw interruption(for: .moveJournal) }
        let isLoaded = try loadTables()
        if !isLoaded || keepsScans, !transaction.isRehearsal { try allowScans() }
        let hasLostNotes = isLoaded ? false : try prepareBookkeeping()
        try connection.run("DELETE FROM mesh_state WHERE name IN ('\(RedoLog.setting)', '\(Rehearsal.setting)')")
        if hasRedoLog { transaction.touchedTables.formUnion(tables.map { $0.id }) }
        try takeJournal(hasLostNotes: hasLostNotes)
        try loadUnshownTables()
        try loadProgress()
        let isOriginal = try isOriginal(peer: peer)
        if !isOriginal { try renewAuthor() }
        if isAheadOfClock { try followClock() }
        // Without a journal, every large transaction would otherwise cost a copy of the file.
        if takesDetours, worksInSlices || !isLoaded || !isOriginal {
            transaction.rowLimit = transaction.rowCount + pace.rowLimit
            try expectRows(
                Int(try connection.integer("SELECT max(n) - (SELECT min(n) FROM mesh_notes) FROM mesh_notes")))
        }
        let migrations = isLoaded ? [:] : try followMigrations()
        try collectLocalChanges(after: migrations)
        try deferInheritance()
        transaction.earlierProgress = transaction.progress
        if !transaction.isRehearsal {
            let (limit, unshownCount) = (transaction.rowLimit.take(), try takeUnshownRows(.together))
            try applyBuffered()
            if transaction.progress == transaction.earlierProgress {
                transaction.rowLimit = limit.map { $0 + unshownCount }
            } else {
                transaction.usesScans = false
            }
        }
        try project()
        // A table has one scan, which two migrations would take from each other forever.
        if !keepsScans || !migrations.isEmpty { transaction.usesScans = false }
    }

    /// Makes durable what is kept outside the file, which must happen before a new batch leaves this process.
    func finish(collectedUntil end: Instant = SharedDatabase.systemTime()) throws(TablesError) {
        try journal?.commit()
        committedProgress = transaction.progress
        // Notes have the time of the system clock. A file that replaces this one cannot have older ones of its own.
        let time = max(transaction.lastNoteTime ?? 0, end.nanoseconds / 1_000_000 - 1)
        sidecar.advance(
            to: transaction.progress[author], noteTime: time, hasUnnotedChanges: transaction.hasUnnotedChanges,
            journalMark: try journal?.mark ?? 0)
        publishNotices()
    }

    func publishNotices() {
        notices = Array((notices + transaction.notices).suffix(Self.noticeLimit))
        transaction.notices = []
    }

    func end() {
        connection.rollBack()
        journal?.connection.rollBack()
        (hooks.isApplying, hooks.filter) = (false, .all)
        connection.trimCache()
    }

    // MARK: - Notices

    private static let noticeLimit: Int = 1_000

    /// Records an event for ``takeNotices()``, unless the transaction is rolled back.
    func notify(_ text: @autoclosure () -> String) {
        if transaction.notices.count < Self.noticeLimit - 1 {
            transaction.notices.append(text())
        } else if transaction.notices.count < Self.noticeLimit {
            transaction.notices.append("further events of this transaction are not listed")
        }
    }

    /// Returns the latest events since the last call, such as renumbered or parked rows, as lines for a log.
    package func takeNotices() -> [String] {
        defer { notices = [] }
        return notices
    }
}
