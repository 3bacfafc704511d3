import Glibc
import MeshCore

/// The application's file, the ``Journal`` and ``Sidecar`` beside it, and the transaction that is open on them.
///
/// At most one transaction is open, from ``begin(_:_:)`` to ``end()``, and it holds the journal's lock. A *deferred*
/// transaction only reads the file, and writes its bookkeeping to the journal. This type knows nothing about rows.
final class DatabaseFile {
    private static let noticeLimit: Int = 1_000

    // Only a `Rehearsal` replaces these four, and for its duration.
    var connection: Connection
    var hooks: ConnectionHooks
    var sidecar: Sidecar
    var journal: Journal?
    var pace: Pace = Pace()
    /// The current transaction, or the last one.
    var transaction: Transaction = Transaction() { didSet { transactionDidChange() } }
    /// Lets the other parts discard what they keep for one transaction.
    var transactionDidChange: () -> Void = {}
    /// The events of committed transactions that nobody has taken yet.
    var notices: [String] = []

    init(_ connection: Connection) throws(TablesError) {
        self.connection = connection
        self.hooks = try ConnectionHooks(connection)
        self.sidecar = Sidecar(database: connection.path)
        for suffix in ["-journal", ""] where !connection.path.isEmpty {
            _ = unsafe rename(
                connection.path + Journal.formerSuffix + suffix, connection.path + Journal.suffix + suffix)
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

    func end() {
        connection.rollBack()
        journal?.connection.rollBack()
        (hooks.isApplying, hooks.filter) = (false, .all)
        connection.trimCache()
    }

    func publishNotices() {
        notices = Array((notices + transaction.notices).suffix(Self.noticeLimit))
        transaction.notices = []
    }

    /// Records an event for ``SharedDatabase/takeNotices()``, unless the transaction is rolled back.
    func notify(_ text: @autoclosure () -> String) {
        if transaction.notices.count < Self.noticeLimit - 1 {
            transaction.notices.append(text())
        } else if transaction.notices.count < Self.noticeLimit {
            transaction.notices.append("further events of this transaction are not listed")
        }
    }

    /// Returns a setting that a deferred transaction may have written to the journal.
    func setting(_ name: String) throws(TablesError) -> SQLValue {
        if let value = try overlay?.setting(name), value != .null { return value }
        return try connection.setting(name)
    }

    func set(_ name: String, to value: SQLValue) throws(TablesError) { try bookkeeping.set(name, to: value) }

    /// Whether triggers have noted rows that were not collected yet.
    func hasNotes() throws(TablesError) -> Bool {
        try connection.hasRows("SELECT 1 FROM mesh_notes WHERE n > ? LIMIT 1", [.integer(journal?.lastNote ?? 0)])
    }

    /// Adds a note, as a trigger would.
    func addNote(_ event: CaptureTriggers.Event, _ values: [SQLValue], of table: Table) throws(TablesError) {
        let columns = values.indices.map { "k\($0)" }.joined(separator: ", ")
        let parameters = placeholders(values.count + 2)
        try connection.run(
            "INSERT INTO mesh_notes (time, t, event, \(columns)) VALUES (julianday(), \(parameters))",
            [table.sqlID, .integer(event.rawValue)] + values)
    }

    /// Runs a statement that a ``Rehearsal`` has to repeat in the file.
    func changeSchema(_ statement: String) throws(TablesError) {
        invariant(!transaction.isDeferred, "the schema changes under the write lock")
        try connection.run(statement)
        transaction.schemaChanges.append(statement)
    }

    func widenNotes(to width: Int) throws(TablesError) {
        let count = Int(try connection.integer("SELECT count(*) FROM pragma_table_info('mesh_notes')")) - 4
        for index in count..<max(count, width) { try changeSchema("ALTER TABLE mesh_notes ADD COLUMN k\(index)") }
    }

    var hasPartsToReplay: Bool {
        get throws(TablesError) {
            guard try connection.hasAllBookkeeping else { return false }
            return try connection.hasRows(
                "SELECT 1 FROM mesh_log WHERE author = ? LIMIT 1", [connection.committedRedoLog])
        }
    }

    /// The position in `mesh_log` of what is being merged; a snapshot has no author there.
    static let mergeSetting: String = "merging"

    var hasUnfinishedMerge: Bool {
        get throws(TablesError) { try connection.setting(Self.mergeSetting) != .null }
    }

    /// Tells the process that collects a restored row that these values of its counters are not increments.
    func noteRestoration(of counters: [Int: Int64], at key: [SQLValue], in table: Table) throws(TablesError) {
        for (column, value) in counters.sorted(by: { $0.key < $1.key }) {
            try addNote(.restoration, key + [SQLValue(column), .integer(value)], of: table)
        }
    }
}

/// The ``Journal``, which holds the bookkeeping of deferred transactions.
extension DatabaseFile {
    /// The journal's connection, if it holds anything.
    var overlay: Connection? { journal?.isEmpty == false ? journal?.connection : nil }

    /// Whether a query returns any rows from the file or from the journal.
    func hasBookkeeping(_ query: String, _ values: [SQLValue]) throws(TablesError) -> Bool {
        try connection.hasRows(query, values) ? true : overlay?.hasRows(query, values) == true
    }

    /// The connection to which bookkeeping is written.
    var bookkeeping: Connection { transaction.isDeferred ? journal?.connection ?? connection : connection }

    func lockJournal(creates: Bool) throws(TablesError) {
        let database = sidecar.database
        guard !database.isEmpty else { return }
        let path = database + Journal.suffix
        let inode = Sidecar.inode(of: path)
        if journal?.inode != inode { journal = nil }
        if inode == 0 {
            guard creates else { return }
            // Whoever can write the database must be able to write its journal.
            var status = stat()
            let file = unsafe open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
            if unsafe stat(database, &status) == 0, file >= 0 {
                _ = fchmod(file, status.st_mode & 0o666)
                _ = fchown(file, status.st_uid, status.st_gid)
            }
            guard file >= 0 else { return }
            _ = close(file)
        }
        if journal == nil { journal = try Journal(path) }
        try journal?.lock()
    }

    /// Moves the journal's content into the file, or discards it if the file was restored.
    func takeJournal(hasLostNotes: Bool) throws(TablesError) {
        invariant(!transaction.isDeferred, "the journal is moved under the write lock")
        guard let journal, !journal.isEmpty else { return }
        guard try journal.matches(connection, hasLostNotes: hasLostNotes) else { return journal.clear() }
        try journal.forEachWrite { write throws(TablesError) in transaction.rowCount += try write.run(on: connection) }
        try journal.connection.rows("SELECT DISTINCT t FROM mesh_rows") {
            transaction.touchedTables.insert($0.integer(0))
        }
        if !hasLostNotes { try BookkeepingWrite.deletingNotes(upTo: journal.lastNote).run(on: connection) }
        journal.clear()
    }

    /// Whether the journal has more than one slice can move.
    var hasLongJournal: Bool {
        get throws(TablesError) {
            guard let journal, !journal.isEmpty else { return false }
            let query = """
                SELECT 1 WHERE (SELECT max(rowid) FROM mesh_rows) > ?1 OR (SELECT max(rowid) FROM mesh_log) > ?1
                OR (SELECT total(length(state)) FROM mesh_rows) + (SELECT total(length(batch)) FROM mesh_log) > ?2
                """
            let isLong = try journal.connection.hasRows(query, [SQLValue(pace.rowCount), SQLValue(pace.partSize)])
            let hasManyNotes = journal.lastNote > pace.rowCount * BookkeepingWrite.notesPerRow
            return isLong || hasManyNotes ? try connection.hasAllBookkeeping : false
        }
    }
}

/// Ending an attempt at a transaction whose work is too long for the write lock.
extension DatabaseFile {
    /// Whether long work ends this attempt; it does not on a private copy or in memory, where it blocks nobody.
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

}
