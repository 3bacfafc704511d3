import CSQLite
import MeshCore
import MeshTables

/// An external application that writes to a database through plain SQLite.
@safe final class ExternalWriter {
    private let handle: OpaquePointer
    /// The prepared queries, keyed by their SQL.
    private var statements: [String: OpaquePointer] = unsafe [:]
    /// The number of calls that may have changed the database.
    private var writeCount: Int64 = 0
    private var random: Random = Random(seed: 0)
    private var randomCount: UInt64 = 0

    init?(_ path: String) {
        var opened: OpaquePointer?
        guard unsafe sqlite3_open(path, &opened) == SQLITE_OK, let opened = unsafe opened else { return nil }
        unsafe self.handle = opened
        _ = unsafe sqlite3_busy_timeout(handle, 10_000)
    }

    deinit {
        unsafe statements.values.forEach { _ = unsafe sqlite3_finalize($0) }
        _ = unsafe sqlite3_close_v2(handle)
    }

    /// Makes the SQL function `random()` depend only on a seed.
    func replaceRandom(seed: UInt64) {
        random = Random(seed: seed)
        _ = unsafe sqlite3_create_function(
            handle, "random", 0, SQLITE_UTF8, Unmanaged.passUnretained(self).toOpaque(),
            { context, _, _ in
                let writer = unsafe Unmanaged<ExternalWriter>.fromOpaque(sqlite3_user_data(context))
                    .takeUnretainedValue()
                writer.randomCount += 1
                unsafe sqlite3_result_int64(context, Int64(bitPattern: writer.random.bits(1, writer.randomCount)))
            }, nil, nil)
    }

    /// A value that changes when another connection commits, or this one is used for anything but a query.
    var revision: [SQLValue] { [.integer(writeCount)] + (query("PRAGMA data_version")?.rows.first ?? []) }

    /// Runs statements, stopping at the first one that fails.
    @discardableResult
    func run(_ statements: String) -> Bool {
        writeCount += 1
        return unsafe sqlite3_exec(handle, statements, nil, nil, nil) == SQLITE_OK
    }

    /// Runs statements, and returns SQLite's message if one fails.
    func error(running statements: String) -> String? { run(statements) ? nil : lastError }

    var lastError: String { unsafe String(cString: sqlite3_errmsg(handle)) }

    var isInTransaction: Bool { unsafe sqlite3_get_autocommit(handle) == 0 }

    func enableTriggers(_ isEnabled: Bool) { unsafe mesh_enable_triggers(handle, isEnabled ? 1 : 0) }

    /// Replaces the contents of another database with this one's, through SQLite's backup API.
    func backUp(to target: ExternalWriter) -> Bool {
        target.writeCount += 1
        guard let backup = unsafe sqlite3_backup_init(target.handle, "main", handle, "main") else { return false }
        let code = unsafe sqlite3_backup_step(backup, -1)
        return unsafe sqlite3_backup_finish(backup) == SQLITE_OK && code == SQLITE_DONE
    }

    /// Overwrites the first byte of a text or blob through incremental I/O, and returns whether SQLite allowed it.
    func writeBlob(table: String, column: String, rowid: Int64, byte: UInt8) -> Bool {
        writeCount += 1
        var blob: OpaquePointer?
        guard unsafe sqlite3_blob_open(handle, "main", table, column, rowid, 1, &blob) == SQLITE_OK else {
            return false
        }
        let code = unsafe sqlite3_blob_write(blob, [byte], 1, 0)
        return unsafe sqlite3_blob_close(blob) == SQLITE_OK && code == SQLITE_OK
    }

    /// The column names and rows of a query; `nil` if it fails.
    func query(_ query: String, _ values: [SQLValue] = []) -> (columns: [String], rows: [[SQLValue]])? {
        var statement = unsafe statements[query]
        if unsafe statement == nil {
            guard unsafe sqlite3_prepare_v2(handle, query, -1, &statement, nil) == SQLITE_OK else { return nil }
            unsafe statements[query] = statement
        }
        defer { _ = unsafe sqlite3_reset(statement) }
        for (index, value) in zip(Int32(1)..., values) { unsafe Self.bind(value, to: statement, index) }
        var rows: [[SQLValue]] = []
        var code = unsafe sqlite3_step(statement)
        // The first step prepares the statement again if another connection has changed the schema.
        let indices = unsafe 0..<sqlite3_column_count(statement)
        while code == SQLITE_ROW {
            rows.append(indices.map { unsafe Self.value(statement, $0) })
            code = unsafe sqlite3_step(statement)
        }
        guard code == SQLITE_DONE else { return nil }
        return (indices.map { unsafe String(cString: sqlite3_column_name(statement, $0)) }, rows)
    }

    private static func bind(_ value: SQLValue, to statement: OpaquePointer?, _ index: Int32) {
        switch value {
        case .null: _ = unsafe sqlite3_bind_null(statement, index)
        case .integer(let integer): _ = unsafe sqlite3_bind_int64(statement, index, integer)
        case .real(let real): _ = unsafe sqlite3_bind_double(statement, index, real)
        case .text(let bytes): _ = unsafe mesh_bind_text(statement, index, bytes.storage, UInt64(bytes.count))
        case .blob(let bytes): _ = unsafe mesh_bind_blob(statement, index, bytes.storage, UInt64(bytes.count))
        }
    }

    private static func value(_ statement: OpaquePointer?, _ index: Int32) -> SQLValue {
        func bytes(_ start: UnsafeRawPointer?) -> Bytes {
            unsafe Bytes(
                Array(UnsafeRawBufferPointer(start: start, count: Int(sqlite3_column_bytes(statement, index)))))
        }
        switch unsafe sqlite3_column_type(statement, index) {
        case SQLITE_INTEGER: return unsafe .integer(sqlite3_column_int64(statement, index))
        case SQLITE_FLOAT: return unsafe .real(sqlite3_column_double(statement, index))
        case SQLITE_TEXT: return unsafe .text(bytes(sqlite3_column_text(statement, index)))
        case SQLITE_BLOB: return unsafe .blob(bytes(sqlite3_column_blob(statement, index)))
        case _: return .null
        }
    }

    /// The rows of a query as one string.
    func text(_ query: String) -> String {
        var text = ""
        _ = unsafe withUnsafeMutablePointer(to: &text) { pointer in
            unsafe sqlite3_exec(
                handle, query,
                { context, count, values, _ in
                    guard let text = unsafe context?.assumingMemoryBound(to: String.self) else { return 0 }
                    for index in 0..<Int(count) {
                        let value = unsafe values?[index]
                        unsafe text.pointee += (index > 0 ? "|" : "") + (value.map { unsafe String(cString: $0) } ?? "")
                    }
                    unsafe text.pointee += "\n"
                    return 0
                }, pointer, nil)
        }
        return text
    }
}
