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
            SELECT CASE type WHEN 'true' THEN 'true' WHEN 'false' THEN 'false' WHEN 'null' THEN 'null'
            WHEN 'array' THEN value WHEN 'object' THEN value ELSE json_quote(value) END, typeof(value) FROM json_each(?)
            """
        var elements: Set<Bytes> = []
        for (row, text) in zip(try all(query, [value]), Self.spellings(inArray: value.bytes)) {
            // SQLite rounds other numbers than 64-bit integers, and ends a string at NUL.
            let isLossy = row[1] == "real" || String(decoding: text, as: UTF8.self).includes("\\u0000")
            elements.insert(isLossy ? Bytes(text) : row[0].bytes)
        }
        return elements.sorted()
    }

    /// Returns the elements of a valid JSON array as they are written, without white space.
    private static func spellings(inArray array: Bytes) -> [[UInt8]] {
        var (elements, depth, isInString, isEscaped): ([[UInt8]], Int, Bool, Bool) = ([[]], 0, false, false)
        for byte in array.slice where isInString || byte > UInt8(ascii: " ") {
            let wasInside = depth > 0
            if isInString {
                isInString = isEscaped || byte != UInt8(ascii: "\"")
                isEscaped = !isEscaped && byte == UInt8(ascii: "\\")
            } else if byte == UInt8(ascii: ","), depth == 1 {
                elements.append([])
                continue
            } else {
                isInString = byte == UInt8(ascii: "\"")
                depth += "[{".utf8.contains(byte) ? 1 : "]}".utf8.contains(byte) ? -1 : 0
            }
            if wasInside, depth > 0 { elements[elements.count - 1].append(byte) }
        }
        return elements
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
