import CSQLite
import MeshCore

/// A prepared statement.
@safe final class Statement {
    private let handle: OpaquePointer
    private let database: OpaquePointer
    let text: String
    private let isASCII: Bool
    /// Whether the statement's rows are currently being read.
    var isBusy = false

    fileprivate init(_ handle: OpaquePointer, _ database: OpaquePointer, _ text: String) {
        unsafe self.handle = handle
        unsafe self.database = database
        self.text = text
        self.isASCII = text.utf8.allSatisfy { $0 < 0x80 }
    }

    deinit { _ = unsafe sqlite3_finalize(handle) }

    /// Prepares the first statement in a string, and returns the rest of the string.
    static func prepare(
        _ text: String, _ database: OpaquePointer
    ) throws(TablesError) -> (statement: Statement?, rest: String) {
        var made: OpaquePointer?
        var rest = ""
        let code = unsafe text.withCString { start in
            var tail: UnsafePointer<CChar>?
            let code = unsafe sqlite3_prepare_v3(database, start, -1, UInt32(SQLITE_PREPARE_PERSISTENT), &made, &tail)
            if let tail = unsafe tail, unsafe tail.pointee != 0 { rest = unsafe String(cString: tail) }
            return code
        }
        guard code == SQLITE_OK else { throw unsafe TablesError(code, database, text) }
        if rest.allSatisfy(\.isWhitespace) { rest = "" }
        guard let made = unsafe made else { return (nil, rest) }
        return (unsafe Statement(made, database, text), rest)
    }

    /// Whether this is the statement of some SQL, byte for byte; `==` would ignore the Unicode normalization.
    func has(_ sql: String) -> Bool {
        text.utf8.count == sql.utf8.count && text == sql && (isASCII || text.utf8.elementsEqual(sql.utf8))
    }

    /// Throws unless the statement has this number of parameters; SQLite would take a missing value for NULL.
    func expect(parameterCount: Int) throws(TablesError) {
        let count = Int(unsafe sqlite3_bind_parameter_count(handle))
        guard count != parameterCount else { return }
        let reason = "the number of values is \(parameterCount), but that of the parameters is \(count)"
        throw .sqlite(code: SQLITE_RANGE, reason, statement: text)
    }

    func bind(_ values: [SQLValue]) throws(TablesError) {
        for (index, value) in values.enumerated() {
            let code = bind(value, at: Int32(index + 1))
            guard code == SQLITE_OK || code == SQLITE_RANGE else { throw unsafe TablesError(code, database, text) }
        }
    }

    private func bind(_ value: SQLValue, at number: Int32) -> Int32 {
        switch value {
        case .null: unsafe sqlite3_bind_null(handle, number)
        case .integer(let value): unsafe sqlite3_bind_int64(handle, number, value)
        case .real(let value): unsafe sqlite3_bind_double(handle, number, value)
        case .text(let value):
            unsafe value.slice.withUnsafeBytes {
                unsafe mesh_bind_text(handle, number, $0.baseAddress, UInt64($0.count))
            }
        case .blob(let value):
            unsafe value.slice.withUnsafeBytes {
                unsafe mesh_bind_blob(handle, number, $0.baseAddress, UInt64($0.count))
            }
        }
    }

    /// Advances to the next row, and returns `false` after the last one.
    func step() throws(TablesError) -> Bool {
        switch unsafe sqlite3_step(handle) {
        case SQLITE_ROW: return true
        case SQLITE_DONE: return false
        case let code: throw unsafe TablesError(code, database, text)
        }
    }

    func reset() {
        _ = unsafe sqlite3_reset(handle)
        _ = unsafe sqlite3_clear_bindings(handle)
    }

    var columnCount: Int { Int(unsafe sqlite3_column_count(handle)) }

    func integer(_ column: Int) -> Int64 { unsafe sqlite3_column_int64(handle, Int32(column)) }

    subscript(column: Int) -> SQLValue { unsafe SQLValue(sqlite3_column_value(handle, Int32(column))) }

    /// All columns of the current row.
    var row: [SQLValue] { (0..<columnCount).map { self[$0] } }
}

extension SQLValue {
    /// Copies a `sqlite3_value`.
    init(_ value: OpaquePointer?) {
        switch unsafe sqlite3_value_type(value) {
        case SQLITE_INTEGER: self = .integer(unsafe sqlite3_value_int64(value))
        case SQLITE_FLOAT: self = .real(unsafe sqlite3_value_double(value))
        case SQLITE_TEXT:
            let start = unsafe sqlite3_value_text(value)
            let bytes = unsafe UnsafeBufferPointer(start: start, count: Int(sqlite3_value_bytes(value)))
            self = .text(Bytes(unsafe Array(bytes)))
        case SQLITE_BLOB:
            let start = unsafe sqlite3_value_blob(value)
            let bytes = unsafe UnsafeRawBufferPointer(start: start, count: Int(sqlite3_value_bytes(value)))
            self = .blob(Bytes(unsafe Array(bytes)))
        case _: self = .null
        }
    }
}
