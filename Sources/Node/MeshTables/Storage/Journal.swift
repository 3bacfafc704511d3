import Glibc
import MeshCore

/// A second database that holds the bookkeeping of local changes until the application's file can be written.
///
/// Any write by another connection makes a transaction fail that has read and then writes, whatever its busy timeout.
/// The journal lets changes be sent from a read transaction. It overlays the file's bookkeeping tables, and every
/// transaction of this module holds its lock.
final class Journal {
    /// What is appended to the path of the database.
    static let suffix: String = "-mesh-pending"
    /// That of earlier releases, which SQLite takes for the rollback journal of the ``Sidecar``, and deletes.
    static let formerSuffix: String = "-mesh-journal"
    /// The unused pages that an empty journal may keep; 4 MB, as for SQLite's write-ahead log.
    private static let keptPageCount: Int64 = 1_000
    /// The rows that are read at once; enough to make up for the system calls of a read transaction.
    private static let pageLength: Int = 256

    let connection: Connection
    let inode: UInt64
    /// The number of the last note that was collected into the journal; zero if the journal is empty.
    private(set) var lastNote: Int64 = 0
    private var wasCleared: Bool = false

    init(_ path: String) throws(TablesError) {
        self.connection = try Connection(path)
        self.inode = Sidecar.inode(of: path)
        // Its rollback journal is then not created and deleted for every capture.
        if path.hasSuffix(Self.suffix) { try connection.run("PRAGMA journal_mode = TRUNCATE") }
        guard try !connection.hasRows("SELECT 1 FROM sqlite_schema WHERE name = 'mesh_rows_aliases'") else { return }
        try connection.run("BEGIN IMMEDIATE; \(Bookkeeping.overlaidTables) COMMIT")
    }

    var isEmpty: Bool { lastNote == 0 }

    /// A hash of the last collected note; zero if the journal is empty.
    var mark: UInt64 {
        get throws(TablesError) { isEmpty ? 0 : [.integer(lastNote), try connection.setting("time")].digest }
    }

    func lock() throws(TablesError) {
        guard connection.isIdle else { return }
        try connection.run("BEGIN IMMEDIATE")
        try reload()
    }

    /// Reads the journal's state, which undoes ``clear()``.
    func reload() throws(TablesError) {
        (lastNote, wasCleared) = (try connection.setting("note").integer ?? 0, false)
    }

    func commit() throws(TablesError) {
        guard !connection.isIdle else { return }
        // The application's file is no longer locked, so it does not matter how long this takes.
        if wasCleared { for table in ["state", "rows", "log"] { try connection.run("DELETE FROM mesh_\(table)") } }
        try connection.run("COMMIT")
        guard wasCleared, try connection.integer("PRAGMA freelist_count") > Self.keptPageCount else { return }
        // It only fails if another process is at work, and the next time then frees the space.
        try? connection.run("VACUUM")
    }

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

    /// Empties the journal as of its commit.
    func clear() { (lastNote, wasCleared) = (0, true) }

    /// Visits the writes that move the content into the file, without keeping other processes from the journal.
    func forEachWrite(_ body: (BookkeepingWrite) throws(TablesError) -> Void) throws(TablesError) {
        func forEachRow(_ selection: String, _ visit: ([SQLValue]) throws(TablesError) -> Void) throws(TablesError) {
            let query = "SELECT rowid, \(selection) WHERE rowid > ? ORDER BY rowid LIMIT \(Self.pageLength)"
            var last: SQLValue? = 0
            while let start = last {
                let rows = try connection.all(query, [start])
                for row in rows { try visit(Array(row.dropFirst())) }
                last = rows.count == Self.pageLength ? rows.last?[0] : .none
            }
        }
        try forEachRow("t, k, alias, deleted, state FROM mesh_rows") { row throws(TablesError) in try body(.row(row)) }
        try forEachRow("stamp, author, batch FROM mesh_log") { row throws(TablesError) in
            try body(.logEntry(row))
            try body(.progress(Array(row.prefix(2))))
        }
        for prefix in ["rows ", "orphans ", "doubtful ", "waiting ", "unshown "] {
            for row in try connection.settings(startingWith: prefix) { try body(.setting(row)) }
        }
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
        let isFormer = Sidecar.inode(of: database + Journal.formerSuffix) != 0
        let path = database + (isFormer ? Journal.formerSuffix : Journal.suffix)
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

    /// Replaces the journal of an earlier release, which only the process that defers the bookkeeping may do.
    package func renameFormerJournal() throws(TablesError) {
        let former = sidecar.database + Journal.formerSuffix
        guard Sidecar.inode(of: former) != 0 else { return }
        try withTransaction {}
        // The locks of this transaction keep other processes from filling it again.
        try withTransaction { _ = unsafe unlink(former) }
    }

    /// Moves the journal's content into the file, or discards it if the file was restored.
    func takeJournal(hasLostNotes: Bool) throws(TablesError) {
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

    /// Like ``takeJournal(hasLostNotes:)``, by a ``RedoLog``; this does nothing if another process is faster.
    func moveJournalInSlices() throws(TablesError) {
        func markOfJournal() throws(TablesError) -> UInt64? {
            try begin("BEGIN", Transaction())
            defer { end() }
            guard let journal, !journal.isEmpty, try !hasPartsToReplay else { return nil }
            if try journal.matches(connection) { return try journal.mark }
            journal.clear()
            try journal.commit()
            return nil
        }
        guard let mark = try markOfJournal(), let moved = journal else { return }
        let log = try RedoLog(in: self)
        try moved.forEachWrite(log.add)
        try log.deleteNotes(upTo: moved.lastNote)
        try log.commit { () throws(TablesError) in
            try journal?.mark == mark ? moved.matches(connection) : false
        } then: { () throws(TablesError) in
            journal?.clear()
            try journal?.commit()
        }
        try replayRedoLog()
    }
}

extension Connection {
    /// Whether the file has the note up to which a journal had collected, and so all that this journal had.
    func hasNote(markedAs mark: UInt64) throws(TablesError) -> Bool {
        var isFound = false
        if mark != 0 { try rows("SELECT n, time FROM mesh_notes") { if $0.row.digest == mark { isFound = true } } }
        return isFound
    }
}
