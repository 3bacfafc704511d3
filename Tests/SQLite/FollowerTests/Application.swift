import CSQLite

/// A connection of an application, which knows nothing of Mesh.
@safe final class Application {
    struct Failure: Error {
        let code: Int32
        let text: String
    }

    private var handle: OpaquePointer?

    init(_ path: String) {
        unsafe sqlite3_open(path, &handle)
        // Neither Mesh nor the other machines have this collation.
        unsafe sqlite3_create_collation(handle, "shortest", SQLITE_UTF8, nil) { _, first, _, second, _ in first - second
        }
    }

    deinit { unsafe sqlite3_close(handle) }

    /// Runs statements, and returns the values of all their rows.
    @discardableResult
    func run(_ sql: String) throws(Failure) -> [String] {
        var table: UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>?
        var (rows, columns): (Int32, Int32) = (0, 0)
        let code = unsafe sqlite3_get_table(handle, sql, &table, &rows, &columns, nil)
        defer { unsafe sqlite3_free_table(table) }
        guard code == SQLITE_OK else { throw Failure(code: code, text: unsafe String(cString: sqlite3_errmsg(handle))) }
        return (Int(columns)..<Int((rows + 1) * columns)).map { index in
            unsafe table?[index].map { unsafe String(cString: $0) } ?? "NULL"
        }
    }

    /// The schema and all rows, as SQLite shows them.
    func contents() throws(Failure) -> [String] {
        let tables = try run("SELECT name FROM sqlite_schema WHERE type = 'table' AND rootpage > 0 ORDER BY name")
        var result = try run("SELECT sql FROM sqlite_schema ORDER BY name")
        for table in tables { result += try run("SELECT * FROM '\(table)'") }
        return result
    }
}
