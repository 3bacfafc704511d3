import CSQLite
import MeshCore

/// SQL functions that are written in Swift, and SQLite's JSON parser.
extension Connection {
    /// Registers an SQL function; an `argumentCount` of -1 allows any number.
    func define(
        _ name: String, argumentCount: Int32, isDeterministic: Bool = false,
        _ function: @escaping ([SQLValue]) -> SQLValue
    ) throws(TablesError) {
        final class Function {
            let body: ([SQLValue]) -> SQLValue
            init(_ body: @escaping ([SQLValue]) -> SQLValue) { self.body = body }
        }
        let function = unsafe Unmanaged.passRetained(Function(function)).toOpaque()
        let flags = SQLITE_UTF8 | SQLITE_INNOCUOUS | (isDeterministic ? SQLITE_DETERMINISTIC : 0)
        let code = unsafe sqlite3_create_function_v2(
            handle, name, argumentCount, flags, function,
            { context, count, values in
                guard let data = unsafe sqlite3_user_data(context) else { return }
                let function = unsafe Unmanaged<Function>.fromOpaque(data).takeUnretainedValue()
                var arguments: [SQLValue] = []
                for index in 0..<Int(count) { arguments.append(unsafe SQLValue(values?[index])) }
                unsafe function.body(arguments).setResult(for: context)
            }, nil, nil, { data in if let data = unsafe data { unsafe Unmanaged<Function>.fromOpaque(data).release() } }
        )
        guard code == SQLITE_OK else { throw unsafe TablesError(code, handle, name) }
    }

    /// Returns the distinct elements of a JSON array as JSON in ascending order, or `nil` for any other value.
    func elements(of value: SQLValue) throws(TablesError) -> [Bytes]? {
        guard value.startsArray, try integer("SELECT json_valid(?)", [value]) == 1 else { return nil }
        let query = """
            SELECT DISTINCT CASE type WHEN 'true' THEN 'true' WHEN 'false' THEN 'false' WHEN 'null' THEN 'null'
            WHEN 'array' THEN value WHEN 'object' THEN value ELSE json_quote(value) END FROM json_each(?)
            """
        return try all(query, [value]).map { $0[0].bytes }.sorted()
    }
}

extension SQLValue {
    /// Sets this value as the result of an SQL function.
    fileprivate func setResult(for context: OpaquePointer?) {
        switch self {
        case .null: unsafe sqlite3_result_null(context)
        case .integer(let value): unsafe sqlite3_result_int64(context, value)
        case .real(let value): unsafe sqlite3_result_double(context, value)
        case .text(let value):
            unsafe value.slice.withUnsafeBytes {
                unsafe mesh_result_text(context, $0.baseAddress, UInt64($0.count))
            }
        case .blob(let value):
            unsafe value.slice.withUnsafeBytes {
                unsafe mesh_result_blob(context, $0.baseAddress, UInt64($0.count))
            }
        }
    }
}
