import CSQLite
import MeshCore

extension TablesError {
    /// Ends an attempt at a transaction whose work is too long for the write lock; no caller of the module sees it.
    static let interrupted: TablesError = .sqlite(code: SQLITE_INTERRUPT, "too long for the write lock", statement: "")
}

/// Keeping write transactions short: one that meets long work is rolled back, and takes a detour without the lock.
extension SharedDatabase {
    enum Detour {
        case replayRedoLog
        case moveJournal
        /// The transaction has exceeded its ``Transaction/rowLimit``.
        case rehearse
    }

    /// An application that writes faster than Mesh can follow would cause detours forever; a migration needs three.
    private static let detourLimit: Int = 8

    /// Like ``withTransaction(peer:isRepeatable:_:)``, also in the middle of other work in slices.
    func withSlice<Result>(
        peer: SyncProgress = SyncProgress(), isRepeatable: Bool = false, _ body: () throws(TablesError) -> Result
    ) throws(TablesError) -> Result {
        // SQLite would refuse to commit an orphan, so this module runs the actions of foreign keys itself.
        let checksKeys = connection.checksForeignKeys
        if connection.isIdle { connection.checksForeignKeys = false }
        defer { connection.checksForeignKeys = checksKeys }
        var (next, detourCount) = (Transaction(), 0)
        // The rehearsal that commits the closure is followed by an empty transaction, which shows its rows.
        var rehearsed: Result?
        func work() throws(TablesError) -> Result {
            try perform(peer: peer, isRepeatable: isRepeatable && rehearsed == nil) { () throws(TablesError) in
                if let rehearsed { rehearsed } else { try body() }
            }
        }
        while true {
            let attempt = next
            next = Transaction()
            if let result = try run(attempt, next: next, work) { return result }
            guard let detour = attempt.detour else { continue }
            if detour != .replayRedoLog { detourCount += 1 }
            switch detour {
            case .replayRedoLog: try replayRedoLog()
            case .moveJournal: try moveJournalInSlices()
            case .rehearse:
                if !attempt.hasCaughtUp, try collectIntoJournal(peer: peer) { break }
                let outcome = try Rehearsal.run(attempt, in: self) { () throws(TablesError) -> Result? in
                    if attempt.hasCaughtUp { return .some(try work()) }
                    try perform(peer: peer, isRepeatable: false) {}
                    return rehearsed
                }
                switch outcome {
                case .committed(let result): rehearsed = result
                case .outdated: detourCount -= 1
                case .overtaken: break
                case .impossible(let reason): next.reasonForLongLock = reason
                }
            }
            if detourCount >= Self.detourLimit { next.reasonForLongLock = "the file changed faster than Mesh followed" }
        }
    }

    /// Makes an attempt under the write lock, or returns `nil` after preparing the next.
    private func run<Result>(_ attempt: Transaction, next: Transaction, _ work: () throws(TablesError) -> Result)
        throws(TablesError) -> Result?
    {
        let rollbackCount = attempt.rollbacks.count
        try begin("BEGIN IMMEDIATE", attempt)
        let start = Self.systemTime()
        defer {
            longestSlice = max(longestSlice, attempt.rowCount)
            end()
        }
        do throws(TablesError) {
            let result = try work()
            try connection.run("COMMIT")
            reportLock(heldFor: Self.systemTime() - start)
            try finish()
            return .some(result)
        } catch {
            // The other detours are taken before anything has changed.
            if attempt.detour == nil || attempt.detour == .rehearse { loadedSchema = nil }
            if error == .interrupted, let content = attempt.formerSidecar { sidecar.save(content) }
            guard attempt.rollbacks.count > rollbackCount || attempt.longRead != nil || attempt.detour != nil else {
                throw error
            }
            (next.rollbacks, next.reasonForLongLock) = (attempt.rollbacks, attempt.reasonForLongLock)
            if attempt.detour == nil { (next.scans, next.overlaps) = (attempt.scans, attempt.overlaps) }
            attempt.scans = [:]
            try attempt.longRead.take()?(next)
            return .none
        }
    }

    /// Whether the transaction may end for a detour; nobody waits for a copy, or for a database without a file.
    var takesDetours: Bool {
        transaction.reasonForLongLock == nil && !transaction.isRehearsal && !transaction.isUpgrade
            && !sidecar.database.isEmpty
    }

    /// Returns the error that ends this attempt at the transaction.
    func interruption(for detour: Detour) -> TablesError {
        transaction.detour = detour
        return .interrupted
    }

    /// Counts a stored row that is read or written.
    func countRow() throws(TablesError) {
        try expectRows(1)
        transaction.rowCount += 1
        // This shows progress about twice a second.
        guard transaction.isRehearsal, transaction.rowCount % (16 * pace.rowCount) == 0 else { return }
        _ = try pace.pause(16 * pace.rowCount, .zero)
    }

    /// Ends the attempt if this many more rows would exceed its limit.
    func expectRows(_ count: Int) throws(TablesError) {
        if let limit = transaction.rowLimit, transaction.rowCount + count > limit { throw interruption(for: .rehearse) }
    }

    /// Like ``expectRows(_:)``, for the settings that list rows.
    func expectSettings(startingWith prefix: String) throws(TablesError) {
        guard let limit = transaction.rowLimit else { return }
        try expectRows(try connection.countSettings(startingWith: prefix, upTo: limit + 1))
    }

    /// Like ``expectRows(_:)``, before all rows of a table are read, stored, and compared with what it shows.
    func expectAllRows(of table: Table) throws(TablesError) {
        guard transaction.rowLimit != nil || transaction.refusesLongJoins,
            try hasMoreRows(table, than: pace.rowLimit / 3)
        else { return }
        throw transaction.refusesLongJoins ? .interrupted : interruption(for: .rehearse)
    }

    /// Explains a long lock, unless only the machine was slow.
    private func reportLock(heldFor duration: Interval) {
        guard worksInSlices, duration >= pace.longLock, transaction.rowCount > pace.rowLimit else { return }
        let cause = transaction.reasonForLongLock ?? "a large transaction or missed changes had to appear at once"
        transaction.notices.append("the write lock was held for \(duration.nanoseconds / 1_000_000) ms: \(cause)")
    }
}
