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
        guard try loadTables(), try journal?.matches(connection) != false else { return nil }
        try loadProgress()
        guard try isOriginal(peer: peer), !isAheadOfClock else { return nil }
        guard collects else { return try body() }
        let isMerging = try hasUnfinishedMerge
        guard !hasRowsToShow, !hasUnsentFills, isMerging ? try hasPostponedFirstShare : true else { return nil }
        if try hasNotes() {
            guard defersBookkeeping, let journal else { return nil }
            try journal.start(author: author, after: transaction.progress[author])
            try collectLocalChanges()
            if !transaction.needsLock, try hasDeferredFirstShare { try listRowsToShow() }
            guard !transaction.needsLock, transaction.changedRows.isEmpty, !hasRowsToShow else { return nil }
            try finish()
        }
        // A first share starts again if the journal is lost, so no peer may have it before the file does.
        return try hasDeferredFirstShare || isMerging ? nil : body()
    }

    private var hasRowsToShow: Bool { tables.contains { $0.isBehind && $0.writableLayout != nil } }

    /// Runs a closure with the write lock, and then writes the rows that it changed to their tables.
    ///
    /// It first finishes the work that any process has begun in slices.
    ///
    /// - Parameter usesScans: Whether the closure may be rolled back for a scan, and then run again.
    func withTransaction<Result>(
        peer: SyncProgress = SyncProgress(), usesScans: Bool = false, _ body: () throws(TablesError) -> Result
    ) throws(TablesError) -> Result {
        try moveFirstShare()
        while true {
            let result = try withSlice(peer: peer, usesScans: usesScans) { () throws(TablesError) -> Result? in
                try hasUnfinishedMerge || hasUnsentFills ? .none : .some(body())
            }
            if let result { return result }
            if hasUnsentFills { try sendFills() } else { try finishMerge() }
        }
    }

    private func moveFirstShare() throws(TablesError) {
        guard try hasDeferredFirstShare else { return }
        var (pace, isMoving) = (pace, true)
        while isMoving {
            let rowCount = pace.rowCount
            isMoving = try pace.run { () throws(TablesError) in
                try begin("BEGIN IMMEDIATE", Transaction())
                defer { end() }
                guard let journal, try loadTables(), try journal.matches(connection),
                    try moveSlice(of: journal, rowCount: rowCount)
                else { return false }
                try connection.run("COMMIT")
                return true
            }
        }
        try moveLongBatches()
    }

    /// Like ``withTransaction(peer:usesScans:_:)``, also in the middle of a merge.
    func withSlice<Result>(
        peer: SyncProgress = SyncProgress(), usesScans: Bool = false, _ body: () throws(TablesError) -> Result
    ) throws(TablesError) -> Result {
        // SQLite would refuse to commit an orphan, so this module runs the actions of foreign keys itself.
        let checksKeys = connection.checksForeignKeys
        if connection.isIdle { connection.checksForeignKeys = false }
        defer { connection.checksForeignKeys = checksKeys }
        var next = Transaction()
        while true {
            let attempts = next.rollbacks.count
            try begin("BEGIN IMMEDIATE", next)
            let (attempt, start) = (transaction, Self.systemTime())
            defer {
                longestSlice = max(longestSlice, attempt.rowCount)
                end()
            }
            do throws(TablesError) {
                try catchUp(peer: peer, keepsScans: usesScans)
                let result = try body()
                try reviewInheritedRows()
                try project()
                try publish()
                try saveRowCounts()
                try saveTables()
                try saveFormat()
                try connection.run("COMMIT")
                reportLock(heldFor: Self.systemTime() - start)
                try finish()
                return result
            } catch {
                loadedSchema = nil
                guard transaction.rollbacks.count > attempts || attempt.longRead != nil else { throw error }
                next = Transaction()
                (next.rollbacks, next.scans, next.overlaps) = (attempt.rollbacks, attempt.scans, attempt.overlaps)
                try attempt.longRead.take()?(next)
            }
        }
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
        try lockJournal(creates: defersBookkeeping)
        let isLoaded = try loadTables()
        if !isLoaded || keepsScans { try allowScans() }
        let hasLostNotes = isLoaded ? false : try prepareBookkeeping()
        try takeJournal(hasLostNotes: hasLostNotes)
        try loadProgress()
        if try !isOriginal(peer: peer) { try renewAuthor() }
        if isAheadOfClock { try followClock() }
        let migrations = isLoaded ? [:] : try followMigrations()
        try collectLocalChanges(after: migrations)
        try deferInheritance()
        transaction.earlierProgress = transaction.progress
        try applyBuffered()
        if transaction.progress != transaction.earlierProgress { transaction.usesScans = false }
        try project()
        // A table has one scan, which two migrations would take from each other forever.
        if !keepsScans || !migrations.isEmpty { transaction.usesScans = false }
    }

    /// Makes durable what is kept outside the file, which must happen before a new batch leaves this process.
    private func finish() throws(TablesError) {
        try journal?.commit()
        committedProgress = transaction.progress
        // Notes have the time of the system clock. A file that replaces this one cannot have older ones of its own.
        let time = max(transaction.lastNoteTime ?? 0, Self.systemTime().nanoseconds / 1_000_000 - 1)
        sidecar.advance(
            to: transaction.progress[author], noteTime: time, hasUnnotedChanges: transaction.hasUnnotedChanges,
            journalMark: try journal?.mark ?? 0)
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

    /// Explains a lock that is a fifth of the usual busy timeout of 5 s, unless only the machine was slow.
    private func reportLock(heldFor duration: Interval) {
        guard worksInSlices, duration > .seconds(1), transaction.rowCount > 10 * Pace().rowCount else { return }
        let cause = "a large transaction, a migration or missed changes had to be followed in one step"
        transaction.notices.append("the write lock was held for \(duration.nanoseconds / 1_000_000) ms: \(cause)")
    }

    /// Returns the latest events since the last call, such as renumbered or parked rows, as lines for a log.
    package func takeNotices() -> [String] {
        defer { notices = [] }
        return notices
    }
}
