import Glibc
import MeshCore

/// A second database that holds the bookkeeping of local changes until the application's file can be written.
///
/// Any write by another connection makes a transaction fail that has read and then writes, whatever its busy timeout.
/// The journal lets changes be sent from a read transaction. It overlays the file's bookkeeping tables, and every
/// transaction of this module holds its lock.
final class Journal {
    let connection: Connection
    /// The number of the last note that was collected into the journal; zero if the journal is empty.
    private(set) var lastNote: Int64 = 0

    init(_ path: String) throws(TablesError) {
        self.connection = try Connection(path)
        guard try !connection.hasRows("SELECT 1 FROM sqlite_schema WHERE name = 'mesh_rows_aliases'") else { return }
        try connection.run("BEGIN IMMEDIATE; \(Bookkeeping.overlaidTables) COMMIT")
    }

    var isEmpty: Bool { lastNote == 0 }

    func lock() throws(TablesError) {
        guard connection.isIdle else { return }
        try connection.run("BEGIN IMMEDIATE")
        lastNote = try connection.setting("note").integer ?? 0
    }

    func commit() throws(TablesError) { if !connection.isIdle { try connection.run("COMMIT") } }

    /// Records which state of the file an empty journal continues.
    func start(author: NodeID, after stamp: HybridLogicalClock.Stamp) throws(TablesError) {
        guard isEmpty else { return }
        try connection.set("author", to: SQLValue(unsigned: author.rawValue))
        try connection.set("base", to: SQLValue(unsigned: stamp.rawValue))
    }

    func record(note: Int64, time: SQLValue) throws(TablesError) {
        lastNote = note
        try connection.set("note", to: .integer(note))
        try connection.set("time", to: time)
    }

    /// Whether the journal continues this file, which is not so after a restore.
    func matches(_ file: Connection, hasLostNotes: Bool = false) throws(TablesError) -> Bool {
        guard !isEmpty else { return true }
        let author = try connection.setting("author")
        let stamp = try file.integer("SELECT stamp FROM mesh_authors WHERE author = ?", [author])
        guard try file.setting("author") == author, try connection.setting("base") == .integer(stamp) else {
            return false
        }
        let time = try file.value("SELECT time FROM mesh_notes WHERE n = ?", [.integer(lastNote)])
        return try time == .some(connection.setting("time")) || hasLostNotes
    }

    func clear() throws(TablesError) {
        lastNote = 0
        for table in ["state", "rows", "log"] { try connection.run("DELETE FROM mesh_\(table)") }
    }
}

extension SharedDatabase {
    /// The journal's connection, if it holds anything.
    var overlay: Connection? { journal?.isEmpty == false ? journal?.connection : nil }

    /// The connection to which bookkeeping is written.
    var store: Connection { transaction.isDeferred ? journal?.connection ?? connection : connection }

    /// Whether bookkeeping waits for ``flushBookkeeping()``, as of the last transaction.
    package var hasDeferredBookkeeping: Bool { overlay != nil }

    /// Writes deferred bookkeeping to the file, which takes the write lock.
    package func flushBookkeeping() throws(TablesError) {
        // The journal is created under the write lock, which the application's next commit should not have to wait for.
        let hasWork = try withCurrentState {
            hasDeferredBookkeeping || defersBookkeeping && journal == nil && !sidecar.database.isEmpty
        }
        if hasWork { try withTransaction {} }
    }

    func lockJournal(creates: Bool) throws(TablesError) {
        let database = sidecar.database
        guard !database.isEmpty else { return }
        let path = database + "-mesh-journal"
        if unsafe access(path, F_OK) != 0 {
            journal = nil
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

    /// Moves the journal's content into the file.
    func takeJournal(hasLostNotes: Bool) throws(TablesError) {
        guard let journal, !journal.isEmpty else { return }
        let isContinuation = try journal.matches(connection, hasLostNotes: hasLostNotes)
        for row in try journal.connection.all("SELECT batch FROM mesh_log ORDER BY n") {
            let batch = try Batch(stored: row[0].bytes)
            // A restored file lacks these changes, and receives them like those of a peer.
            if isContinuation { try log(batch) } else { try buffer(batch) }
        }
        if isContinuation {
            try journal.connection.rows("SELECT t, k, alias, deleted, state FROM mesh_rows") {
                row throws(TablesError) in
                transaction.touchedTables.insert(row.integer(0))
                try connection.run(Bookkeeping.saveRow, row.row)
            }
            let settings = """
                SELECT name, value FROM mesh_state
                WHERE name LIKE 'rows %' OR name LIKE 'orphans %' OR name LIKE 'doubtful %'
                """
            for row in try journal.connection.all(settings) {
                try connection.set(row[0].string ?? "", to: row[1])
            }
            if !hasLostNotes { try connection.run("DELETE FROM mesh_notes WHERE n <= ?", [.integer(journal.lastNote)]) }
        }
        try journal.clear()
    }
}
