import CSQLite
import Glibc
public import MeshCore

/// A SQLite database whose shared tables are CRDTs that converge with those of other databases, as in cr-sqlite.
///
/// ```swift
/// let database = try SharedDatabase("app.db")
/// try database.share(["notes", "tags"])
/// try database.write { database in
///     try database.run("INSERT INTO notes VALUES (?, ?)", "k7f3", "milk")
/// }
/// try other.apply(database.batches(after: other.progress))
/// ```
///
/// Other applications may write to the file concurrently, with any SQLite library. An instance must be used by one
/// thread at a time; several instances may open the same file.
public final class SharedDatabase {
    let parts: DatabaseParts
    /// SQLite's `data_version` at the last call of ``hasChanged()``.
    private var polledDataVersion: Int64?

    /// The author ID of this file's batches; a copied or restored file gets a new one, even while it is open.
    public var author: NodeID { clock.author }
    /// How often the file was found to lack batches that it had held, as it does after a restore.
    package var rewindCount: Int { batchLog.rewindCount }

    package var pace: Pace {
        get { file.pace }
        set { file.pace = newValue }
    }
    package var timeOfWrite: (_ note: Instant, _ now: Instant) -> Instant {
        get { clock.timeOfWrite }
        set { clock.timeOfWrite = newValue }
    }

    /// Opens a database, or creates an empty one.
    ///
    /// - Parameter clock: The clock that orders concurrent writes; the system clock by default.
    public convenience init(
        _ path: String, clock: @escaping () -> Instant = SharedDatabase.systemTime
    ) throws(TablesError) {
        let connection: Connection = try Connection(path)
        try self.init(connection, lost: try LostSidecar(connection), clock: clock)
    }

    /// Opens a database for which the caller has already looked for the copy of a ``LostSidecar``.
    ///
    /// - Parameter randomNumber: The source of its author IDs.
    package convenience init(recovered path: String, clock: (() -> Instant)? = nil, randomNumber: (() -> UInt64)? = nil)
        throws(TablesError)
    {
        try self.init(try Connection(path), clock: clock, randomNumber: randomNumber)
    }

    /// Opens a temporary copy of a database, on which something can be tried.
    package convenience init(copyOf path: String) throws(TablesError) {
        let copy = try Connection("")
        try Connection(path, isReadOnly: true).backUp(to: copy)
        try self.init(copy)
    }

    /// Whether a file has bookkeeping, which opening it would add.
    package static func hasBookkeeping(_ path: String) throws(TablesError) -> Bool {
        try !Connection(path, isReadOnly: true).bookkeepingTables().isEmpty
    }

    private init(
        _ connection: Connection, lost: LostSidecar? = nil, clock: (() -> Instant)? = nil,
        randomNumber: (() -> UInt64)? = nil
    ) throws(TablesError) {
        self.parts = try DatabaseParts(connection)
        if let clock { self.clock.wallClock = clock }
        if let randomNumber { self.clock.randomNumber = randomNumber }
        // Large batches with random keys touch most pages of two indices; the memory is released afterwards.
        try connection.run("PRAGMA temp_store = MEMORY; PRAGMA cache_size = -65536")

        guard try runner.withReadTransaction(collects: false, { () }) == nil else { return }
        let notes: [(table: Int64, values: [SQLValue])] = try lost?.counterNotes() ?? []
        try transactions.withTransaction(whilePaused: true) { () throws(TablesError) in
            try conflictLog.listRepeatableIncrements(notes)
        }
    }

    /// Makes SQLite's allocations cheaper in a program that has not used it yet, and that reads no memory statistics.
    package static func disableMemoryStatistics() { mesh_disable_memory_statistics() }

    /// Returns the current Unix time.
    public static func systemTime() -> Instant {
        var time = timespec()
        _ = unsafe clock_gettime(CLOCK_REALTIME, &time)
        return Instant(nanoseconds: Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec))
    }

    /// Runs a transaction whose changes other databases apply atomically.
    ///
    /// If `body` throws, the transaction is rolled back.
    public func write<Result>(_ body: (SharedDatabase) throws -> Result) throws -> Result {
        try transactions.withApplicationWrite { try body(self) }
    }

    /// Runs a statement, in its own transaction unless it is called within ``write(_:)``.
    ///
    /// It throws unless there is one value for each parameter.
    public func run(_ statement: String, _ values: SQLValue...) throws {
        try write { database in try database.connection.rows(statement, values, checksCount: true) { _ in } }
    }

    /// Returns the rows of a query, or of a statement with a `RETURNING` clause.
    public func rows(_ query: String, _ values: SQLValue...) throws(TablesError) -> [[SQLValue]] {
        connection.enableTriggers(true)
        var all: [[SQLValue]] = []
        try connection.rows(query, values, checksCount: true) { all.append($0.row) }
        return all
    }

    /// Whether another connection, in this process or another, has written to the file since the last call.
    ///
    /// This is cheap enough to call many times per second.
    public func hasChanged() throws(TablesError) -> Bool {
        try file.sidecar.checkDatabase()
        let version = try connection.integer("PRAGMA data_version")
        defer { polledDataVersion = version }
        return version != polledDataVersion
    }
}

extension SharedDatabase: PartsUser, UsesClock, UsesBatchLog, UsesCatalog, UsesStore, UsesConflictLog, UsesEditor,
    UsesParking, UsesCapture, UsesAgreement, UsesSnapshots, UsesRunner, UsesTransactions
{}
