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

extension WireReader {
    mutating func key(count: Int) throws(WireError) -> [SQLValue] {
        var key: [SQLValue] = []
        for _ in 0..<count { key.append(try SQLValue(from: &self)) }
        guard !key.contains(.null) else { throw .invalid("the key of a row") }
        return key
    }
}

extension SharedDatabase {
    /// Applies the operations of a batch of format 1, as the entries that have the same effect.
    @_optimize(none)
    func merge(_ batch: LegacyBatch, version: WriteVersion, context: SyncProgress) throws(TablesError) {
        var mappings: [TableMapping] = []
        for table in batch.tables { mappings.append(try mapping(for: table)) }
        for change in batch.changes {
            let row = try row(EncodedKey(change.key), of: mappings[change.table].table)
            let life = LegacyRow.version(ofCausalLength: change.causalLength)
            let current = row.state[Entry.wholeRow].filter { $0.version.author == .legacyWriter }.map { $0.version }
                .max()
            if let current, current > life, row.state.isAlive { continue }
            guard change.causalLength & 1 == 1 else {
                let seen = row.state.deletion { context.includes($0.version) }
                try merge([Entry(kind: .deletion, version: life, tag: 1)] + seen, into: row, context: context)
                continue
            }
            var entries = change.isWhole ? LegacyRow.insertion(change.causalLength, by: version) : []
            let isNewLife = current.map { $0 < life } ?? false
            for (column, write) in change.cells {
                guard let id = mappings[change.table].columns[column] else { continue }
                let seen = row.state[id].filter { $0.isLive && (isNewLife || context.includes($0.version)) }
                entries += Self.entries(for: write, id, seen: seen, row.state, life: change.causalLength, version)
            }
            try merge(entries, into: row, context: context)
        }
    }

    @_optimize(none)
    private static func entries(
        for write: LegacyBatch.Write, _ column: Int, seen: [Entry], _ state: RowState, life: UInt64,
        _ version: WriteVersion
    ) -> [Entry] {
        switch write {
        case .value(let value):
            return seen.filter { $0.kind == .value }.map { $0.overwritten }
                + [Entry(column: column, kind: .value, version: version, value: value)]
        case .sum(let amount):
            let old = state[column].first {
                $0.kind == .count && $0.version.author == .implicitWriter && $0.tag == life
            }
            let stamp = max(version.stamp, HybridLogicalClock.Stamp((old?.version.stamp.rawValue ?? 0) + 1))
            return LegacyRow.counter(column, sum: (old?.value.integer ?? 0) &+ amount, life: life, stamp: stamp)
        case .elements(let added, let removed):
            let touched = Set(added + removed)
            return seen.filter { $0.kind == .element && touched.contains($0.value.bytes) }.map { $0.overwritten }
                + LegacyRow.set(column, added.map { (version, .text($0)) }, life: life)
        }
    }
}
