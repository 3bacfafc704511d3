import MeshCore

/// A part of a key, or a reference to it, as all replicas know it.
struct SharedID {
    var id: SQLValue
    var origin: UInt64 = 0
    /// Whether the row is new in this batch.
    var isNew: Bool = false
}

/// A primary key encoded as one value.
///
/// In the identity of a row, each part of the key also has an *origin*: a random number that tells apart equal ids that
/// SQLite chose on different computers, or zero.
struct EncodedKey: Hashable, Comparable, WireCodable {
    let value: SQLValue

    init(_ key: [SQLValue], origins: [UInt64] = []) {
        let hasOrigins = origins.contains { $0 != 0 }
        // A single integer stays an integer, so that consecutively inserted rows are adjacent in the index.
        if !hasOrigins, key.count == 1, case .integer = key[0] {
            self.value = key[0]
            return
        }
        var writer = WireWriter(appendingTo: Array(reserving: 48))
        for value in key { value.encode(into: &writer) }
        if hasOrigins { for origin in origins { writer.number(origin) } }
        self.value = .blob(Bytes(writer.take()))
    }

    init(parts: [SharedID]) { self.init(parts.map { $0.id }, origins: parts.map { $0.origin }) }

    /// Wraps an encoded key.
    init(_ value: SQLValue) { self.value = value }

    init(from reader: inout WireReader) throws(WireError) { self.value = try SQLValue(from: &reader) }

    func encode(into writer: inout WireWriter) { value.encode(into: &writer) }

    /// Orders keys arbitrarily, but identically on all replicas.
    static func < (left: EncodedKey, right: EncodedKey) -> Bool { left.value.precedes(right.value) }

    /// Whether a key of one column has an origin.
    var hasOrigin: Bool {
        get throws(TablesError) {
            // Only an integer can have one, and its encoding starts with 1.
            value.bytes.slice.first == 1 ? try !parts(count: 1).origins.isEmpty : false
        }
    }

    /// Decodes the key; `origins` is empty if all are zero.
    func parts(count: Int) throws(TablesError) -> (key: [SQLValue], origins: [UInt64]) {
        try decoded { () throws(WireError) in try validatedParts(count: count) }
    }

    func validatedParts(count: Int) throws(WireError) -> (key: [SQLValue], origins: [UInt64]) {
        if case .integer = value, count == 1 { return ([value], []) }
        guard case .blob(let bytes) = value else { throw .invalid("the key of a row") }
        var reader = WireReader(bytes)
        var (key, origins) = (try reader.key(count: count), [UInt64]())
        if reader.remaining > 0 { for _ in 0..<count { origins.append(try reader.number()) } }
        try reader.finish()
        return (key, origins)
    }
}
