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
        try connection.run("PRAGMA journal_mode = TRUNCATE")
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
        for prefix in ["orphans ", "unshown "] {
            for row in try connection.settings(startingWith: prefix) { try body(.setting(row)) }
        }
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
