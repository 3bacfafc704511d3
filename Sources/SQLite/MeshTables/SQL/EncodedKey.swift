import MeshCore

/// A primary key encoded as one value.
struct EncodedKey: Hashable, Comparable, WireCodable {
    let value: SQLValue

    init(_ key: [SQLValue]) {
        // A single integer stays an integer, so that consecutively inserted rows are adjacent in the index.
        if key.count == 1, case .integer = key[0] {
            self.value = key[0]
            return
        }
        var writer = WireWriter(appendingTo: Array(reserving: 48))
        for value in key { value.encode(into: &writer) }
        self.value = .blob(Bytes(writer.take()))
    }

    /// Wraps an encoded key.
    init(_ value: SQLValue) { self.value = value }

    init(from reader: inout WireReader) throws(WireError) { self.value = try SQLValue(from: &reader) }

    func encode(into writer: inout WireWriter) { value.encode(into: &writer) }

    /// Orders keys arbitrarily, but identically on all replicas.
    static func < (left: EncodedKey, right: EncodedKey) -> Bool { left.value.precedes(right.value) }

    func parts(count: Int) throws(TablesError) -> [SQLValue] {
        try decoded { () throws(WireError) in try validatedParts(count: count) }
    }

    func validatedParts(count: Int) throws(WireError) -> [SQLValue] {
        if case .integer = value, count == 1 { return [value] }
        guard case .blob(let bytes) = value else { throw .invalid("the key of a row") }
        var reader = WireReader(bytes)
        let key = try reader.key(count: count)
        // Up to format 3, an origin may follow for each part; see `AutomaticIDs`.
        if reader.remaining > 0 { for _ in 0..<count { _ = try reader.number() } }
        try reader.finish()
        return key
    }
}
