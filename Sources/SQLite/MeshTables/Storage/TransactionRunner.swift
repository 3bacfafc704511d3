import CSQLite
import MeshCore

extension TablesError {
    /// Ends an attempt at a transaction whose work is too long for the write lock; no caller of the module sees it.
    static let interrupted: TablesError = .sqlite(code: SQLITE_INTERRUPT, "too long for the write lock", statement: "")
}

/// Runs one transaction, which begins by catching up with what applications did to the file.
///
/// The order is fixed: redo log, bookkeeping, journal, author ID, migrations, local changes, waiting batches, the
/// caller's work, projection. An attempt that meets long work is rolled back, and repeated after a ``Detour``.
///
/// While the catalog is paused, a transaction ends its catching up after the journal, and leaves the notes alone.
final class TransactionRunner: DatabasePart, UsesClock, UsesLongValues, UsesBatchLog, UsesCatalog, UsesStore,
    UsesConflictLog, UsesRestores, UsesInstaller, UsesCapture, UsesUnshownRows, UsesProjector, UsesAgreement,
    UsesReview, UsesFollower, UsesMerger, UsesSetup
{
    /// Runs a closure without the write lock, or returns `nil` if the file has to be written first.
    func withReadTransaction<Result>(
        peer: SyncProgress = SyncProgress(), collects: Bool = true, _ body: () throws(TablesError) -> Result
    ) throws(TablesError) -> Result? {
        try file.begin("BEGIN", Transaction())
        defer { file.end() }
        transaction.isDeferred = true
        guard try connection.committedRedoLog == .null, try catalog.loadTables(),
            try file.journal?.matches(connection) != false
        else { return nil }
        try unshownRows.loadUnshownTables()
        try batchLog.loadProgress()
        let isOriginal: Bool = try clock.isOriginal(peer: peer)
        guard catalog.pause == nil else { return try body() }
        guard isOriginal, !clock.needsNewAuthor else { return nil }
        guard collects else { return try body() }
        let isMerging = try file.hasUnfinishedMerge
        guard !hasRowsToShow, !catalog.hasUnsentFills, isMerging ? try capture.hasPostponedFirstShare : true else {
            return nil
        }
        if try file.hasNotes() {
            guard file.pace.defersBookkeeping, let journal = file.journal else { return nil }
            try journal.start(author: clock.author, after: transaction.progress[clock.author])
            try capture.collectLocalChanges()
            if !transaction.needsLock, try capture.hasDeferredFirstShare { try unshownRows.postponeProjection() }
            guard !transaction.needsLock, store.changedRows.isEmpty, !hasRowsToShow else { return nil }
            try finish()
        }
        // A first share starts again if the journal is lost, so no peer may have it before the file does.
        return try capture.hasDeferredFirstShare || isMerging || catalog.hasUnshownRows ? nil : body()
    }

    /// Runs a closure that only reads, without the write lock if possible, also in the middle of work in slices.
    func reading<Result>(_ body: () throws(TablesError) -> Result) throws(TablesError) -> Result {
        if let result = try withReadTransaction(collects: false, body) { return result }
        return try withSlice(whilePaused: true, body)
    }

    /// Collects local changes without the write lock, and returns whether there were any that allow it.
    private func collectIntoJournal(peer: SyncProgress) throws(TablesError) -> Bool {
        let before = try file.journal?.connection.setting("note")
        try withReadTransaction(peer: peer) {}
        return try file.journal?.connection.setting("note") != before
    }

    private var hasRowsToShow: Bool { catalog.tables.contains { $0.isBehind && $0.writableLayout != nil } }

    /// Does all that a write transaction does between its `BEGIN` and `COMMIT`.
    private func perform<Result>(peer: SyncProgress, _ body: () throws(TablesError) -> Result) throws(TablesError)
        -> Result
    {
        try catchUp(peer: peer)
        let result = try body()
        if catalog.pause == nil {
            try restores.reviewInheritedRows()
            try projector.project()
            try batchLog.publish()
        }
        invariant(store.changedRows.isEmpty, "a transaction saves all the rows that it has changed")
        // Names may have changed if the records are no longer the loaded ones.
        try conflictLog.finishTransaction(exportsAll: catalog.loadedSchema == nil)
        try catalog.saveTables()
        return result
    }

    private func catchUp(peer: SyncProgress) throws(TablesError) {
        // The journal is only created under the write lock, so no other writer overlooks it.
        if !transaction.isRehearsal { try file.lockJournal(creates: file.pace.defersBookkeeping) }
        let hasRedoLog = try connection.committedRedoLog != .null
        if hasRedoLog, try file.hasPartsToReplay { throw file.interruption(for: .replayRedoLog) }
        if file.takesDetours, try file.hasLongJournal { throw file.interruption(for: .moveJournal) }
        let isLoaded = try catalog.loadTables()
        let hasLostNotes = isLoaded ? false : try setup.prepareBookkeeping()
        try connection.run("DELETE FROM mesh_state WHERE name IN ('\(RedoLog.setting)', '\(Rehearsal.setting)')")
        if hasRedoLog {
            transaction.touchedTables.formUnion(catalog.tables.map { $0.id })
            conflictLog.exportAllLater()
        }
        try file.takeJournal(hasLostNotes: hasLostNotes)
        try unshownRows.loadUnshownTables()
        try batchLog.loadProgress()
        let isOriginal = try clock.isOriginal(peer: peer)
        guard !isLoaded || catalog.pause == nil else { return }
        // Without a journal, every large transaction would otherwise cost a copy of the file.
        if file.takesDetours, file.pace.worksInSlices || !isLoaded || !isOriginal {
            transaction.rowLimit = transaction.rowCount + file.pace.rowLimit
            try file.expectRows(
                Int(try connection.integer("SELECT max(n) - (SELECT min(n) FROM mesh_notes) FROM mesh_notes")))
        }
        let plans: [MigrationPlan] = isLoaded ? [] : try review.plans()
        guard catalog.pause == nil else { return transaction.rowLimit = nil }
        if !isOriginal { try clock.renewAuthor() }
        if clock.needsNewAuthor { try clock.replaceAuthor() }
        try capture.collectOrPostpone(after: isLoaded ? [:] : try follower.follow(plans))
        if !isLoaded { try agreement.reviewWaitingBatches() }
        try restores.deferInheritance()
        transaction.earlierProgress = transaction.progress
        if !transaction.isRehearsal {
            let (limit, unshownCount) = (transaction.rowLimit.take(), try unshownRows.takeUnshownRows(.together))
            try merger.applyBuffered()
            if transaction.progress == transaction.earlierProgress {
                transaction.rowLimit = limit.map { $0 + unshownCount }
            }
        }
        try projector.project()
    }

    /// Makes durable what is kept outside the file, which must happen before a new batch leaves this process.
    func finish(collectedUntil end: Instant = SharedDatabase.systemTime()) throws(TablesError) {
        try file.journal?.commit()
        batchLog.didCommit()
        file.publishNotices()
        // The sidecar must go on showing whether the file was restored.
        guard catalog.pause == nil else { return }
        // Notes have the time of the system clock. A file that replaces this one cannot have older ones of its own.
        let time = max(transaction.lastNoteTime ?? 0, end.nanoseconds / 1_000_000 - 1)
        file.sidecar.advance(
            to: transaction.progress[clock.author], noteTime: time, hasUnnotedChanges: transaction.hasUnnotedChanges,
            journalMark: try file.journal?.mark ?? 0)
    }

    /// Sends all fills in slices.
    func sendFills() throws(TablesError) {
        // A peer applies each batch at once, which takes it up to three times as long as it takes to send.
        let batchSize = file.pace.rowCount / 4 + 1
        try file.pace.repeating { rowCount throws(TablesError) in
            guard catalog.hasUnsentFills else { return false }
            try withSlice { () throws(TablesError) in
                for _ in 0..<max(1, rowCount / batchSize) {
                    guard let table = catalog.tables.first(where: { !$0.fills.isEmpty }) else { return }
                    try store.sendFills(of: table, limit: batchSize)
                    try batchLog.publish()
                }
            }
            return true
        }
    }

    func showUnshownRows() throws(TablesError) {
        var pace = file.pace
        while catalog.hasUnshownRows {
            // Each row is read, shown and stored.
            let limit = pace.rowCount / 3 + 1
            _ = try pace.run { () throws(TablesError) in
                try withSlice { () throws(TablesError) in try unshownRows.takeUnshownRows(.inSlices, limit: limit) > 0 }
            }
        }
    }
}

/// Keeping write transactions short: one that meets long work is rolled back, and takes a detour without the lock.
extension TransactionRunner {
    /// An application that writes faster than Mesh can follow would cause detours forever; a migration needs three.
    private static let detourLimit: Int = 8

    /// Like ``Transactions/withTransaction(peer:whilePaused:_:)``, also in the middle of other work in slices.
    func withSlice<Result>(
        peer: SyncProgress = SyncProgress(), whilePaused: Bool = false, _ body: () throws(TablesError) -> Result
    ) throws(TablesError) -> Result {
        // SQLite would refuse to commit an orphan, so this module runs the actions of foreign keys itself.
        let checksKeys = connection.checksForeignKeys
        if connection.isIdle { connection.checksForeignKeys = false }
        defer { connection.checksForeignKeys = checksKeys }
        var (next, detourCount) = (Transaction(), 0)
        func work() throws(TablesError) -> Result {
            try perform(peer: peer) { () throws(TablesError) in
                if !whilePaused, let reason = catalog.pause { throw .paused(reason) }
                return try body()
            }
        }
        while true {
            let attempt = next
            next = Transaction()
            if let result = try run(attempt, next: next, work) { return result }
            guard let detour = attempt.detour else { continue }
            if detour != .replayRedoLog { detourCount += 1 }
            switch detour {
            case .replayRedoLog: try longValues.replayRedoLog()
            case .moveJournal: try longValues.moveJournalInSlices()
            case .rehearse:
                if try collectIntoJournal(peer: peer) { break }
                switch try Rehearsal.run(in: self, { () throws(TablesError) in try perform(peer: peer) {} }) {
                case .committed, .overtaken: break
                case .outdated: detourCount -= 1
                case .impossible(let reason): next.reasonForLongLock = reason
                }
            }
            if detourCount >= Self.detourLimit { next.reasonForLongLock = "the file changed faster than Mesh followed" }
        }
    }

    /// Makes sure that no write during a ``Rehearsal`` goes without a note, even if a rebuild has removed the triggers.
    func installInterimTriggers() throws(TablesError) {
        try file.begin("BEGIN IMMEDIATE", Transaction())
        defer { file.end() }
        try installer.installInterimTriggers()
        try connection.run("COMMIT")
    }

    /// Makes an attempt under the write lock, or returns `nil` after preparing the next.
    private func run<Result>(_ attempt: Transaction, next: Transaction, _ work: () throws(TablesError) -> Result)
        throws(TablesError) -> Result?
    {
        let rollbackCount = attempt.rollbacks.count
        try file.begin("BEGIN IMMEDIATE", attempt)
        let start = SharedDatabase.systemTime()
        defer {
            file.pace.longestSlice = max(file.pace.longestSlice, attempt.rowCount)
            file.end()
        }
        do throws(TablesError) {
            let result = try work()
            try connection.run("COMMIT")
            reportLock(heldFor: SharedDatabase.systemTime() - start)
            try finish()
            return .some(result)
        } catch {
            // The rollback makes the cached records stale, except for the detours that begin before any change.
            if attempt.detour == nil || attempt.detour == .rehearse { catalog.invalidate() }
            if error == .interrupted, let content = attempt.formerSidecar { file.sidecar.save(content) }
            guard attempt.rollbacks.count > rollbackCount || attempt.detour != nil else {
                throw error
            }
            (next.rollbacks, next.reasonForLongLock) = (attempt.rollbacks, attempt.reasonForLongLock)
            return .none
        }
    }

    /// Explains a long lock, unless only the machine was slow.
    private func reportLock(heldFor duration: Interval) {
        guard file.pace.worksInSlices, duration >= file.pace.longLock, transaction.rowCount > file.pace.rowLimit else {
            return
        }
        let cause = transaction.reasonForLongLock ?? "a large transaction or missed changes had to appear at once"
        transaction.notices.append("the write lock was held for \(duration.nanoseconds / 1_000_000) ms: \(cause)")
    }
}
