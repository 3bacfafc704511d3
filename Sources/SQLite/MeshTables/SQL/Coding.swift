import MeshCore

/// Runs a decoder, and converts its errors to ``TablesError/malformed(_:)``.
func decoded<Value>(_ body: () throws(WireError) -> Value) throws(TablesError) -> Value {
    do {
        return try body()
    } catch {
        throw .malformed(error)
    }
}

extension Bytes {
    /// Returns what a closure writes.
    static func encoding(_ body: (inout WireWriter) -> Void) -> Bytes {
        var writer = WireWriter()
        body(&writer)
        return Bytes(writer.take())
    }

    func decoding<Value>(_ body: (inout WireReader) throws(WireError) -> Value) throws(TablesError) -> Value {
        var reader = WireReader(self)
        return try decoded { () throws(WireError) in try body(&reader) }
    }

    /// Decodes values that follow each other without a count.
    func decodingAll<Value: WireCodable>(_ type: Value.Type) throws(TablesError) -> [Value] {
        try decoding { reader throws(WireError) in
            var values: [Value] = []
            while reader.remaining > 0 { values.append(try Value(from: &reader)) }
            return values
        }
    }
}

extension SQLValue {
    /// Returns a blob with what a closure writes.
    static func encoding(_ body: (inout WireWriter) -> Void) -> SQLValue { .blob(.encoding(body)) }

    /// Decodes a blob, and returns `nil` for any other value.
    func decoding<Value>(_ body: (inout WireReader) throws(WireError) -> Value) throws(TablesError) -> Value? {
        if case .blob(let bytes) = self { try bytes.decoding(body) } else { nil }
    }
}

extension WireWriter {
    mutating func values(_ values: any WireCodable...) { for value in values { value.encode(into: &self) } }

    /// Writes a count and the elements.
    mutating func list(_ elements: [some WireCodable]) {
        number(elements.count)
        for element in elements { element.encode(into: &self) }
    }

    mutating func strings(_ strings: [String]) { field(strings.map { Bytes($0) }) }
}

extension WireReader {
    mutating func strings() throws(WireError) -> [String] {
        try sharedByteStrings(limit: 65_536).map { String(decoding: $0.slice, as: UTF8.self) }
    }

    /// Reads the values of a primary key.
    mutating func key(count: Int) throws(WireError) -> [SQLValue] {
        var key: [SQLValue] = []
        for _ in 0..<count { key.append(try SQLValue(from: &self)) }
        guard !key.contains(.null) else { throw .invalid("the key of a row") }
        return key
    }
}
