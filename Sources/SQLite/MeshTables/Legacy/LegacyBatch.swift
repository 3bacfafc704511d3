import MeshCore

/// The changes of a batch of format 1, which are operations that must be applied once and in causal order.
struct LegacyBatch {
    static let format: UInt8 = 1

    enum Write {
        case value(SQLValue)
        /// The amount added to a counter.
        case sum(Int64)
        /// The added and removed elements of a set, as JSON.
        case elements(added: [Bytes], removed: [Bytes])
    }

    struct Change {
        /// The index of the table in the batch.
        let table: Int
        let key: [SQLValue]
        /// The number of insertions and deletions of the row, which is odd while it exists.
        let causalLength: UInt64
        /// Whether the whole row was written, as by an insertion.
        var isWhole: Bool = false
        /// The written cells, each with the ID of its column in the table's description.
        var cells: [(column: Int, write: Write)] = []
    }

    var tables: [TableDescription] = []
    var changes: [Change] = []

    @_optimize(none)
    init(from reader: inout WireReader) throws(WireError) {
        for _ in 0..<(try reader.count(each: 5, limit: 32_768)) { tables.append(try TableDescription(legacy: &reader)) }
        for _ in 0..<(try reader.count(each: 2, limit: Int(Int32.max))) {
            let (index, causalLength) = (try reader.number(), try reader.number())
            guard index < tables.count, causalLength > 0, causalLength < 1 << 62 else {
                throw .invalid("the row of a change")
            }
            let table = tables[Int(index)]
            var change = Change(
                table: Int(index), key: try reader.key(count: table.key.count), causalLength: causalLength)
            if causalLength & 1 == 1 {
                change.isWhole = try reader.flag()
                let cellCount = table.columns.count - table.key.count
                for _ in 0..<(try reader.count(each: 2, limit: cellCount)) {
                    let column = try reader.number()
                    guard column < cellCount else { throw .invalid("the column of a change") }
                    change.cells.append((Int(column), try Self.write(from: &reader)))
                }
            }
            changes.append(change)
        }
        try reader.finish()
    }

    private static func write(from reader: inout WireReader) throws(WireError) -> Write {
        let limit = SQLValue.byteLimit
        switch try reader.byte() {
        case 0, 3: return .value(try SQLValue(from: &reader))
        case 1: return .sum(try reader.signed())
        case 2:
            return .elements(
                added: try reader.sharedByteStrings(limit: limit), removed: try reader.sharedByteStrings(limit: limit))
        case let tag: throw .unknownTag(UInt64(tag))
        }
    }
}

extension TableDescription {
    /// Decodes a table of format 1, whose key columns get the last IDs.
    init(legacy reader: inout WireReader) throws(WireError) {
        let name = String(decoding: try reader.bytes(limit: 65_536).slice, as: UTF8.self)
        self.init(names: Names(name), presence: .present)
        _ = try reader.flag()
        let (keyNames, names) = (try reader.strings(), try reader.strings())
        guard !keyNames.isEmpty else { throw .invalid("a table without a key") }
        for name in names {
            columns.append(Column(names: Names(name), presence: .present, rule: try MergeRule(from: &reader)))
        }
        columns += keyNames.map { Column(names: Names($0), presence: .present) }
        key = Array(names.count..<columns.count)
    }
}
