import MeshCore

/// What a ``SharedDatabase`` knows and has yet to do within one transaction.
final class Transaction {
    /// What a copy or a backup knows about the changes that it has in common with its original.
    ///
    /// The file's own changes may be in a backup too, which would send them in the former author's name. So an own
    /// increment or insertion *closes* that slot, by an entry that is not live and thus wins against the backup's.
    struct Inheritance {
        /// The Unix time in milliseconds up to which the notes are the original's.
        let until: Int64
        /// The version that their changes get.
        let version: WriteVersion
        /// The version of their increments; it replaces the original's if the file has all that those contain.
        let countVersion: WriteVersion
        /// Whether the original may also have sent changes that have no notes.
        let includesUnnoted: Bool
        /// The last batch of the former author, if the file has only lost the journal that recorded it.
        let lastSentVersion: WriteVersion?
    }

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

    /// The next batch and its version.
    var draft: ChangeWriter = ChangeWriter()
    var version: WriteVersion?
    /// The lowest timestamp that its writes may have, and the time at which it was begun.
    var earliestStamp: HybridLogicalClock.Stamp = .zero
    var captureTime: Instant = .zero
    /// Set if the file turned out to be a copy or a backup.
    var inheritance: Inheritance?
    /// Whether inherited changes wait for their confirmation; `nil` until it is needed.
    var hasInheritedRows: Bool?
    /// Whether one of them was added.
    var reviewsInheritedRows: Bool = false
    /// The origins of inherited rows that were duplicates, and of the rows that have taken their place.
    var replacedOrigins: [UInt64: UInt64] = [:]
    /// Whether the batch has changes that a migration made without notes.
    var hasUnnotedChanges: Bool = false
    /// The Unix time in milliseconds of the last collected note.
    var lastNoteTime: Int64?

    /// The rows whose state may differ from their table, and which are not saved yet.
    private(set) var changedRows: [Row] = []
    private var changedByReference: [Row.Reference: Row] = [:]
    /// The IDs of the tables whose parked rows may fit now.
    var touchedTables: Set<Int64> = []
    /// The rows that are no longer parked, whose parents may have been deleted meanwhile.
    var returnedRows: [Row] = []
    /// The rows whose parents were merged into others.
    var redirectedRows: Set<Row.Reference> = []
    /// The parked rows that a merge has given the values of the visible ones.
    var promotedRows: Set<Row.Reference> = []
    /// Whether the remote changes include a snapshot.
    var hasSnapshot: Bool = false
    /// The references that the deletions in a snapshot had not seen, although its version vector includes them.
    var lateChildren: Set<UInt64> = []
    /// By their new key: copies of the orphans whose key has just got a placeholder.
    var movedOrphans: [Row.Reference: Row] = [:]
    /// The names of the settings for the ids to which orphans refer; `nil` until they are needed.
    var missingIDs: Set<String>?
    /// Those of the ids that rows have just taken.
    var reusedIDs: [(table: Table, id: SQLValue)] = []
    /// By version vector: the identities of the rows that the logged batches outside it delete.
    var unseenDeletions: [SyncProgress: Set<EncodedKey>] = [:]
    /// The rows that got an id while their table was unshared, which a peer had given to another row meanwhile.
    var rowsWithUsedIDs: Set<Row.Reference> = []
    /// The ids that renumbered rows had before.
    var formerNumbers: [(table: Table, number: SQLValue)] = []
    /// By table ID: the rows that may have reused ids, if any; no entry until it is needed.
    var doubtfulRows: [Int64: DoubtfulRows?] = [:]
    /// Whether any row was ever renumbered; `nil` until it is needed.
    var hasNumbers: Bool?
    /// Whether `mesh_deleted` has rows; `nil` until it is needed.
    var hasDeletedHashes: Bool?

    /// By table ID: how many rows were added since the row count was stored, and how many were just counted.
    var countChanges: [Int64: Int64] = [:]
    var measuredCounts: [Int64: Int64] = [:]

    /// The writes for which an application's trigger rolled back an earlier attempt at this transaction.
    var rollbacks: [(table: String, values: [SQLValue])] = []
    /// Whether the transaction is following a migration or sharing a table, and may be rolled back for a scan.
    var usesScans: Bool = false
    /// What was found out after earlier attempts were rolled back: scans by table ID, and overlaps by their basis.
    var scans: [Int64: TableScan] = [:]
    var overlaps: [[SQLValue]: SharedDatabase.Overlap] = [:]
    /// The long read for which this attempt ends; it releases the lock, and leaves its result to the next attempt.
    var longRead: ((_ next: Transaction) throws(TablesError) -> Void)?
    /// By table ID: what interim triggers have noted.
    var interimRows: [Int64: TouchedRows] = [:]
    /// What the sidecar held before the file took a new author ID, which the next attempt needs again.
    var formerSidecar: Sidecar.Content?
    var notices: [String] = []
    /// How many stored rows were read or written.
    var rowCount: Int = 0
    /// The count at which the attempt ends for a ``Rehearsal``; `nil` during work that cannot be rehearsed.
    var rowLimit: Int?
    /// Whether the caller has another way to apply a batch that joins two long columns or tables.
    var refusesLongJoins: Bool = false
    /// Whether the caller's own work has begun.
    var hasCaughtUp: Bool = false
    /// The detour for which this attempt ends.
    var detour: SharedDatabase.Detour?
    /// Why it takes none.
    var reasonForLongLock: String?
    /// In a rehearsal: the triggers of the file when it was copied.
    var triggersOfOriginal: [Connection.Trigger]?
    /// The statements that have changed the schema.
    var schemaChanges: [String] = []

    var isRehearsal: Bool { triggersOfOriginal != nil }

    func changedRow(_ id: EncodedKey, of table: Table) -> Row? {
        changedRows.isEmpty ? nil : changedByReference[Row.Reference(table: table.id, id: id)]
    }

    func markChanged(_ row: Row) {
        if changedByReference.updateValue(row, forKey: row.reference) == nil { changedRows.append(row) }
    }

    /// Returns the changed rows that meet a condition, which no longer count as changed.
    @discardableResult
    func takeChangedRows(where condition: (Row) -> Bool) -> [Row] {
        let taken = changedRows.filter(condition)
        if taken.count == changedRows.count {
            (changedRows, changedByReference) = ([], [:])
        } else if !taken.isEmpty {
            changedRows.removeAll(where: condition)
            for row in taken { changedByReference[row.reference] = nil }
        }
        return taken
    }
}
