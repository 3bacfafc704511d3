import MeshCore

/// What all parts of a database need to know about one attempt at a transaction; each keeps its own work itself.
final class Transaction {
    /// Whether the transaction only reads the file, and writes its bookkeeping to the ``Journal``.
    var isDeferred: Bool = false
    /// Whether a deferred transaction or a rehearsal has met work that needs the write lock.
    var needsLock: Bool = false

    /// Whether the file is being upgraded from format 1, whose notes of unsent changes are gone.
    var isUpgrade: Bool = false

    var progress: SyncProgress = SyncProgress()
    /// The progress before any remote change of this transaction.
    var earlierProgress: SyncProgress = SyncProgress()
    /// The latest timestamp that the database has seen or used.
    var latest: HybridLogicalClock.Stamp = .zero

    /// Whether the batch has changes that a migration made without notes.
    var hasUnnotedChanges: Bool = false
    /// The Unix time in milliseconds of the last collected note.
    var lastNoteTime: Int64?

    /// The IDs of the tables whose parked rows may fit now.
    var touchedTables: Set<Int64> = []
    /// The references that the deletions in a snapshot had not seen, although its version vector includes them.
    var lateChildren: Set<UInt64> = []

    /// The writes for which an application's trigger rolled back an earlier attempt at this transaction.
    var rollbacks: [(table: String, values: [SQLValue])] = []
    /// By table ID: what a migration has just done.
    var migrations: [Int64: Migration] = [:]

    /// What the sidecar held before the file took a new author ID, which the next attempt needs again.
    var formerSidecar: Sidecar.Content?
    var notices: [String] = []
    /// How many stored rows were read or written.
    var rowCount: Int = 0
    /// The count at which the attempt ends for a ``Rehearsal``; `nil` during work that cannot be rehearsed.
    var rowLimit: Int?
    /// The detour for which this attempt ends.
    var detour: Detour?
    /// Why the attempt must keep the write lock however long it takes; `nil` if it may take a detour.
    var reasonForLongLock: String?
    /// In a rehearsal: the triggers of the file when it was copied.
    var triggersOfOriginal: [Connection.Trigger]?
    /// The statements that have changed the schema.
    var schemaChanges: [String] = []

    var isRehearsal: Bool { triggersOfOriginal != nil }

    /// Whether this database had one of the writes of a row before a remote change whose author had not seen it.
    func isAnyConcurrent(_ writes: [Entry], of row: Row, with context: SyncProgress) -> Bool {
        let known: [Entry] = writes.filter { earlierProgress.includes($0.version) }
        let unseen: [Entry] = row.writes(among: writes, unseenBy: context)
        return known.contains {
            unseen.contains($0) || lateChildren.contains(CompactionState.hash(of: $0, to: row.id))
        }
    }
}

/// Work without the write lock, for which an attempt at a transaction ends.
enum Detour {
    case replayRedoLog
    case moveJournal
    /// The transaction has exceeded its ``Transaction/rowLimit``.
    case rehearse
}

extension Optional {
    /// Returns the wrapped value of a cache, after computing it if there is none.
    mutating func cached(_ compute: @autoclosure () throws(TablesError) -> Wrapped) throws(TablesError) -> Wrapped {
        if let value = self { return value }
        let value = try compute()
        self = value
        return value
    }
}
