import MeshCore

/// The batches that the database has applied, in `mesh_log` and `mesh_authors`, and the draft of its next one.
///
/// The log is in causal order, and the transaction's version vector covers all of it. A draft is published or rolled
/// back with its transaction.
final class BatchLog: DatabasePart, UsesClock {
    private var draft: ChangeWriter = ChangeWriter()
    private var committedProgress: SyncProgress = SyncProgress()
    /// How often the file was found to lack batches that it had held, as it does after a restore.
    private(set) var rewindCount: Int = 0

    override func resetForTransaction() { draft = ChangeWriter() }

    func didCommit() {
        invariant(draft.isEmpty, "a committed transaction has published all its writes")
        committedProgress = transaction.progress
    }

    func addToDraft(_ entries: [Entry], of row: Row, predecessor: EncodedKey? = nil) {
        draft.add(entries, to: row, predecessor: predecessor)
    }

    /// Makes the next batch describe a table, even if it has none of its rows.
    func announce(_ table: Table) { draft.describe(table) }

    /// Asks the receivers of the next batch to answer with their own state of each row that they know better.
    func markDraftAsRepair() { draft.isRepair = true }

    func loadProgress() throws(TablesError) {
        var rows = try connection.all("SELECT author, stamp FROM mesh_authors")
        rows += try file.overlay?.all("SELECT author, stamp FROM mesh_log ORDER BY n DESC LIMIT 1") ?? []
        transaction.progress = SyncProgress(rows)
        transaction.latest = transaction.progress.latest
        if !transaction.progress.covers(committedProgress) { rewindCount += 1 }
        committedProgress = transaction.progress
    }

    /// Appends a batch to the log.
    func append(_ batch: Batch) throws(TablesError) {
        try file.bookkeeping.run(Bookkeeping.logBatch, batch.version.values + [.blob(batch.bytes)])
        try advanceProgress(to: batch.version)
    }

    func advanceProgress(to version: WriteVersion) throws(TablesError) {
        transaction.progress.include(version)
        guard !transaction.isDeferred else { return }
        try connection.run(Bookkeeping.advanceAuthor, version.values)
    }

    /// Logs the writes since the last batch as a new one.
    func publish() throws(TablesError) {
        defer {
            draft = ChangeWriter()
            clock.endBatch()
        }
        guard !draft.isEmpty else { return }
        let progress = transaction.progress
        try append(
            Batch(clock.version(), previous: progress[clock.author], seen: progress.without(clock.author), draft))
    }

    typealias LogEntry = (log: Connection, number: Int64, stamp: HybridLogicalClock.Stamp)

    /// Returns where the logged batches are that another database lacks, in the order in which they were applied.
    @_optimize(none)
    func logEntries(after progress: SyncProgress) throws(TablesError) -> [LogEntry] {
        var entries: [LogEntry] = []
        for case let log? in [connection, file.overlay] {
            var rows: [[SQLValue]] = []
            for (author, stamp) in transaction.progress.stamps where stamp > progress[author] {
                let known = WriteVersion(stamp: progress[author], author: author)
                rows += try log.all("SELECT n, stamp FROM mesh_log WHERE stamp > ? AND author = ?", known.values)
            }
            rows.sort { $0[0].unsigned < $1[0].unsigned }
            entries += rows.map { (log, $0[0].integer ?? 0, HybridLogicalClock.Stamp($0[1].unsigned)) }
        }
        return entries
    }

    func compactedBatches() throws(TablesError) -> SyncProgress {
        SyncProgress(try connection.all("SELECT author, forgotten FROM mesh_authors WHERE forgotten > 0"))
    }
}
