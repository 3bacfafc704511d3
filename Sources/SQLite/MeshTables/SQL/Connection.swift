import CSQLite
import Glibc
import MeshCore

/// A SQLite connection with a cache of prepared statements.
@safe final class Connection {
    let handle: OpaquePointer
    /// Recently used statements, keyed by their SQL.
    private var statements: [String: Statement] = [:]
    /// The last few of them, which a loop over rows finds without hashing their SQL.
    private var recent: [Statement] = []
    /// The merge expressions that have passed validation.
    var validatedRules: Set<String> = []
    private var areTriggersEnabled: Bool = true

    init(_ path: String, isReadOnly: Bool = false) throws(TablesError) {
        guard sqlite3_libversion_number() >= MESH_OLDEST_SQLITE else {
            let advice = """
                SQLite \(unsafe String(cString: sqlite3_libversion())) is older than 3.37; \
                use a binary package of mesh, or a newer SQLite
                """
            throw .sqlite(code: SQLITE_ERROR, advice, statement: "open \(path)")
        }
        var opened: OpaquePointer?
        let access = isReadOnly ? SQLITE_OPEN_READONLY : SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE
        let flags = access | SQLITE_OPEN_NOMUTEX
        let code = unsafe sqlite3_open_v2(path, &opened, flags, nil)
        guard code == SQLITE_OK, let opened = unsafe opened else {
            let error = unsafe TablesError(code, opened, "open \(path)")
            _ = unsafe sqlite3_close_v2(opened)
            throw error
        }
        unsafe self.handle = opened
        _ = unsafe sqlite3_extended_result_codes(handle, 1)
        _ = unsafe sqlite3_busy_timeout(handle, 10_000)
    }

    deinit {
        (statements, recent) = ([:], [])
        _ = unsafe sqlite3_close_v2(handle)
    }

    /// Runs one or more statements, binding the values to the first.
    func run(_ text: String, _ values: [SQLValue] = []) throws(TablesError) {
        try rows(text, values) { _ in }
    }

    /// Runs one or more statements, and visits the rows of the first one.
    ///
    /// - Parameter checksCount: Whether to refuse values that do not match the parameters in number.
    func rows(
        _ text: String, _ values: [SQLValue] = [], checksCount: Bool = false,
        _ body: (Statement) throws(TablesError) -> Void
    ) throws(TablesError) {
        if let statement = cachedStatement(text), !statement.isBusy {
            if checksCount { try statement.expect(parameterCount: values.count) }
            return try visit(statement, values, body)
        }
        var (first, rest) = unsafe try Statement.prepare(text, handle)
        if let first {
            if checksCount { try first.expect(parameterCount: values.count) }
            if rest.isEmpty {
                // Bound the cache, because an application that inlines values into its SQL never reuses statements.
                if statements.count >= 256 { statements = [:] }
                statements[text] = first
            }
            try visit(first, values, body)
        }
        while !rest.isEmpty {
            (first, rest) = unsafe try Statement.prepare(rest, handle)
            if checksCount { try first?.expect(parameterCount: 0) }
            if let first { while try first.step() {} }
        }
    }

    private func cachedStatement(_ text: String) -> Statement? {
        for statement in recent where statement.has(text) { return statement }
        guard let statement = statements[text], statement.has(text) else { return nil }
        if recent.count == 4 { recent.removeFirst() }
        recent.append(statement)
        return statement
    }

    private func visit(
        _ statement: Statement, _ values: [SQLValue], _ body: (Statement) throws(TablesError) -> Void
    ) throws(TablesError) {
        statement.isBusy = true
        defer {
            statement.reset()
            statement.isBusy = false
        }
        try statement.bind(values)
        while try statement.step() { try body(statement) }
    }

    /// Returns the first column of the first row.
    func value(_ text: String, _ values: [SQLValue] = []) throws(TablesError) -> SQLValue? {
        var found: SQLValue?
        try rows(text, values) { if found == nil { found = $0[0] } }
        return found
    }

    /// Returns all rows.
    func all(_ text: String, _ values: [SQLValue] = []) throws(TablesError) -> [[SQLValue]] {
        var all: [[SQLValue]] = []
        try rows(text, values) { all.append($0.row) }
        return all
    }

    /// Returns the first column of all rows as strings.
    func strings(_ text: String, _ values: [SQLValue] = []) throws(TablesError) -> [String] {
        try all(text, values).map { $0[0].string ?? "" }
    }

    /// Returns why SQLite cannot compile a statement, or `nil` if it can.
    func compilationError(_ text: String) throws(TablesError) -> String? {
        do throws(TablesError) {
            _ = unsafe try Statement.prepare(text, handle)
            return nil
        } catch {
            guard case .sqlite(let code, let message, _) = error, code & 0xff == SQLITE_ERROR else { throw error }
            return message
        }
    }

    /// The absolute path of the database; empty if it has no file.
    var path: String { unsafe sqlite3_db_filename(handle, "main").map { unsafe String(cString: $0) } ?? "" }

    func integer(_ text: String, _ values: [SQLValue] = []) throws(TablesError) -> Int64 {
        try value(text, values)?.integer ?? 0
    }

    /// Whether a query returns any rows.
    func hasRows(_ text: String, _ values: [SQLValue] = []) throws(TablesError) -> Bool {
        try value(text, values) != nil
    }

    /// Whether a table has a row with these values in these columns; without columns, whether it has any.
    func hasRow(in table: String, _ columns: [String] = [], _ values: [SQLValue] = []) throws(TablesError) -> Bool {
        let condition = columns.isEmpty ? "1" : columns.condition
        return try hasRows("SELECT 1 FROM main.\(quoted(table)) WHERE \(condition) LIMIT 1", values)
    }

    /// Whether no transaction is open.
    var isIdle: Bool { unsafe sqlite3_get_autocommit(handle) != 0 }

    /// The number of rows that the last statement changed, not counting changes made by triggers.
    var changeCount: Int { Int(unsafe sqlite3_changes(handle)) }

    /// Turns the database's triggers on or off; a change makes SQLite compile all statements again.
    func enableTriggers(_ isOn: Bool) {
        if isOn != areTriggersEnabled { unsafe mesh_enable_triggers(handle, isOn ? 1 : 0) }
        areTriggersEnabled = isOn
    }

    var checksForeignKeys: Bool {
        get { unsafe mesh_enable_foreign_keys(handle, -1) != 0 }
        set { _ = unsafe mesh_enable_foreign_keys(handle, newValue ? 1 : 0) }
    }

    /// Releases the page cache if it has grown beyond 8 MB.
    func trimCache() {
        var (used, peak): (Int32, Int32) = (0, 0)
        _ = unsafe sqlite3_db_status(handle, SQLITE_DBSTATUS_CACHE_USED, &used, &peak, 0)
        if used > 8 << 20 { _ = unsafe sqlite3_db_release_memory(handle) }
    }

    /// Copies the database page by page to a new file.
    ///
    /// `VACUUM INTO` of SQLite 3.40 damages unique indices of a table without a rowid that has a descending key.
    func backUp(to target: Connection) throws(TablesError) {
        let statement = "copy to \(target.path)"
        guard try target.integer("PRAGMA page_count") == 0 else {
            throw .sqlite(code: SQLITE_ERROR, "output file already exists", statement: statement)
        }
        guard let backup = unsafe sqlite3_backup_init(target.handle, "main", handle, "main") else {
            throw unsafe TablesError(sqlite3_errcode(target.handle), target.handle, statement)
        }
        let code = unsafe sqlite3_backup_step(backup, -1)
        _ = unsafe sqlite3_backup_finish(backup)
        guard code == SQLITE_DONE else { throw unsafe TablesError(code, target.handle, statement) }
    }

    /// Rolls back the open transaction, if any.
    func rollBack() { if !isIdle { try? run("ROLLBACK") } }
}

/// Quotes a table or column name as an SQL identifier.
func quoted(_ name: String) -> String { "\"" + name.doubling(UInt8(ascii: "\"")) + "\"" }

/// Returns a list of parameters for SQL.
func placeholders(_ count: Int) -> String { repeatElement("?", count: count).joined(separator: ", ") }

extension String {
    /// The form in which SQLite compares names, which ignores the case of ASCII letters only.
    package var folded: String { String(decoding: utf8.map { (65...90).contains($0) ? $0 + 32 : $0 }, as: UTF8.self) }

    /// Returns the string with each occurrence of a quotation mark doubled, as SQL escapes it.
    func doubling(_ mark: UInt8) -> String {
        guard utf8.contains(mark) else { return self }
        var bytes: [UInt8] = []
        for byte in utf8 { bytes += repeatElement(byte, count: byte == mark ? 2 : 1) }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// Whether the string contains the bytes of another, which is much faster than comparing characters.
    func includes(_ part: String) -> Bool { unsafe strstr(self, part) != nil }
}

extension [String] {
    /// The names, quoted for SQL and separated by commas.
    var quotedList: String { map(quoted).joined(separator: ", ") }

    /// An SQL condition that compares each of these columns with a parameter.
    var condition: String { map { "\(quoted($0)) = ?" }.joined(separator: " AND ") }

    /// The SQL that assigns a parameter to each of these columns.
    var assignments: String { map { "\(quoted($0)) = ?" }.joined(separator: ", ") }
}
