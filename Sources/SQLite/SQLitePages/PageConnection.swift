import CSQLite

/// A connection that is used for its locks, its open files and for checks, and never writes to a table.
@safe final class PageConnection {
    /// How long to wait for a lock while the file is opened or recovered, in milliseconds; a common busy timeout.
    private static let timeout: Int32 = 5_000

    private var handle: OpaquePointer?

    init(_ path: String) throws(PageFailure) {
        try PageFailure.check(unsafe sqlite3_open_v2(path, &handle, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, nil))
        guard unsafe sqlite3_db_readonly(handle, "main") == 0 else { throw PageFailure("the file is not writable") }
        unsafe sqlite3_busy_timeout(handle, Self.timeout)
    }

    deinit { unsafe sqlite3_close(handle) }

    /// Runs a statement, and returns the first value of its result.
    @discardableResult
    func run(_ sql: String) throws(PageFailure) -> String? { try column(sql, limit: 1).first }

    /// Returns the first values of the rows of a query, without NULLs.
    func column(_ sql: String, limit: Int = .max) throws(PageFailure) -> [String] {
        var statement: OpaquePointer?
        var values: [String] = []
        defer { unsafe sqlite3_finalize(statement) }
        var status: Int32 = unsafe sqlite3_prepare_v2(handle, sql, -1, &statement, nil)
        while status == SQLITE_OK || status == SQLITE_ROW, values.count < limit {
            status = unsafe sqlite3_step(statement)
            if status == SQLITE_ROW, let text = unsafe sqlite3_column_text(statement, 0) {
                values.append(unsafe String(cString: text))
            }
        }
        guard status == SQLITE_ROW || status == SQLITE_DONE else {
            throw PageFailure(unsafe String(cString: sqlite3_errmsg(handle)))
        }
        return values
    }

    /// Lets tables be read from end to end, which compares no keys, but needs the application's collations to exist.
    func acceptCollations() {
        unsafe sqlite3_collation_needed(handle, nil) { _, handle, encoding, name in
            unsafe sqlite3_create_collation(handle, name, encoding, nil) { _, _, _, _, _ in 0 }
        }
    }

    /// Whether SQLite has read all pages of the tables and indices, and has found their structure sound.
    func passesQuickCheck() -> Bool {
        acceptCollations()
        _ = try? run("PRAGMA ignore_check_constraints = ON")
        return (try? run("PRAGMA quick_check(1)")) == "ok"
    }

    /// Begins a read transaction, without the need to parse the schema.
    func beginReading() throws(PageFailure) {
        try endReading()
        try run("BEGIN")
        try run("PRAGMA schema_version")
    }

    func endReading() throws(PageFailure) { if unsafe sqlite3_get_autocommit(handle) == 0 { try run("ROLLBACK") } }

    /// Copies as much of the log into the database as the readers allow, and returns whether nothing was in its way.
    @discardableResult
    func checkpoint(_ mode: Int32 = SQLITE_CHECKPOINT_PASSIVE) throws(PageFailure) -> Bool {
        let status: Int32 = unsafe sqlite3_wal_checkpoint_v2(handle, "main", mode, nil, nil)
        if status != SQLITE_BUSY { try PageFailure.check(status) }
        return status == SQLITE_OK
    }

    /// Returns the database or the log, which are valid for as long as the connection.
    func file(_ operation: Int32) throws(PageFailure) -> OpenFile {
        var pointer: UnsafeMutablePointer<sqlite3_file>?
        try PageFailure.check(unsafe sqlite3_file_control(handle, "main", operation, &pointer))
        guard let file = unsafe pointer, let methods = unsafe file.pointee.pMethods else {
            throw PageFailure("SQLite has not opened the file")
        }
        return unsafe OpenFile(owner: self, file: file, methods: methods.pointee)
    }
}

/// A file that SQLite has open.
///
/// Closing a descriptor of our own would release all of SQLite's locks on it.
@safe struct OpenFile {
    fileprivate let owner: PageConnection
    fileprivate let file: UnsafeMutablePointer<sqlite3_file>
    fileprivate let methods: sqlite3_io_methods

    /// Reads zeros beyond the end.
    func read(into bytes: inout [UInt8], at offset: Int) throws(PageFailure) {
        let status: Int32 = unsafe methods.xRead(file, &bytes, Int32(bytes.count), Int64(offset))
        // The second is SQLITE_IOERR_SHORT_READ.
        if status != SQLITE_IOERR | 2 << 8 { try PageFailure.check(status) }
    }

    /// Writes less than 128 KiB.
    func write(_ bytes: [UInt8], at offset: Int) throws(PageFailure) {
        try PageFailure.check(unsafe methods.xWrite(file, bytes, Int32(bytes.count), Int64(offset)))
    }

    func sync() throws(PageFailure) { try PageFailure.check(unsafe methods.xSync(file, SQLITE_SYNC_NORMAL)) }

    func removeAll() throws(PageFailure) { try PageFailure.check(unsafe methods.xTruncate(file, 0)) }

    func size() throws(PageFailure) -> Int {
        var size: sqlite3_int64 = 0
        try PageFailure.check(unsafe methods.xFileSize(file, &size))
        return Int(size)
    }

    /// Takes the lock that no other connection to a database in WAL mode allows; only closing the file releases it.
    func lockExclusively() -> Bool { unsafe methods.xLock(file, SQLITE_LOCK_EXCLUSIVE) == SQLITE_OK }

    /// Takes some locks of the WAL index exclusively, without waiting.
    func lock(_ slots: Range<Int32>) -> Bool {
        let flags: Int32 = SQLITE_SHM_LOCK | SQLITE_SHM_EXCLUSIVE
        return unsafe methods.xShmLock(file, slots.lowerBound, Int32(slots.count), flags) == SQLITE_OK
    }

    func unlock(_ slots: Range<Int32>) {
        _ = unsafe methods.xShmLock(
            file, slots.lowerBound, Int32(slots.count), SQLITE_SHM_UNLOCK | SQLITE_SHM_EXCLUSIVE)
    }

    /// Orders the accesses to the WAL index.
    func barrier() { unsafe methods.xShmBarrier(file) }

    /// Returns a region of the WAL index.
    func region(_ number: Int, byteCount: Int, creating: Bool) throws(PageFailure) -> UnsafeMutableRawPointer {
        var pointer: UnsafeMutableRawPointer?
        try PageFailure.check(unsafe methods.xShmMap(file, Int32(number), Int32(byteCount), creating ? 1 : 0, &pointer))
        guard let region = unsafe pointer else { throw PageFailure("the index of the write-ahead log is incomplete") }
        return unsafe region
    }
}
