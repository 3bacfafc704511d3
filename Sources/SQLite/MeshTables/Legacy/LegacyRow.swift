import MeshCore

/// A row as format 1 stored it, and the entries that stand for it.
///
/// Replicas upgrade at different points, so whatever they derive from the same history must be the same entry.
struct LegacyRow {
    /// The number of insertions and deletions of the row, which is odd while it exists.
    let causalLength: UInt64
    /// The version of the last whole-row write, followed by that of each column.
    private var versions: [WriteVersion] = []
    /// By column: the sum of a counter, the elements of a set, or the concurrent values of a custom rule.
    var elements: [Int: [(version: WriteVersion, value: SQLValue)]] = [:]

    /// Decodes the run-length encoded versions of a row.
    init(_ bytes: Bytes) throws(WireError) {
        var reader = WireReader(bytes)
        self.causalLength = try reader.number()
        guard causalLength > 0, causalLength < 1 << 62 else { throw .invalid("the causal length of a row") }
        while reader.remaining > 0 {
            let count = try reader.number()
            guard count <= 32_768 else { throw .invalid("the number of a row's columns") }
            versions += repeatElement(try WriteVersion(legacy: &reader), count: Int(count))
        }
    }

    var isAlive: Bool { causalLength & 1 == 1 }

    static func version(ofCausalLength length: UInt64) -> WriteVersion {
        WriteVersion(stamp: HybridLogicalClock.Stamp(length), author: .legacyWriter)
    }

    /// The real version is kept beside the insertion, to tell later whether a database has seen the row.
    static func insertion(_ life: UInt64, by author: WriteVersion) -> [Entry] {
        [Entry(kind: .insertion, version: version(ofCausalLength: life), tag: life)]
            + (author == .none ? [] : [Entry(kind: .insertion, isLive: false, version: author)])
    }

    /// Format 1 kept no sum per author, so all its increments share one entry.
    static func counter(_ column: Int, sum: Int64, life: UInt64, stamp: HybridLogicalClock.Stamp) -> [Entry] {
        let version = WriteVersion(stamp: max(stamp, WriteVersion.implicit.stamp), author: .implicitWriter)
        return [
            Entry(column: column, kind: .value, rank: .preexisting, version: .implicit, value: 0),
            Entry(column: column, kind: .count, version: version, tag: life, value: .integer(sum)),
        ]
    }

    static func set(_ column: Int, _ elements: [(version: WriteVersion, value: SQLValue)], life: UInt64) -> [Entry] {
        [Entry(column: column, kind: .value, rank: .preexisting, version: .implicit, value: "[]")]
            + elements.map { Entry(column: column, kind: .element, version: $0.version, tag: life, value: $0.value) }
    }

    /// Returns the entries of the row, given its last shared values by column.
    @_optimize(none)
    func entries(_ values: [Int: SQLValue], _ table: TableDescription) throws(WireError) -> [Entry] {
        guard isAlive else {
            return [Entry(kind: .deletion, version: Self.version(ofCausalLength: causalLength), tag: 1)]
        }
        var entries = Self.insertion(causalLength, by: versions.first ?? .none)
        for (column, value) in values.sorted(by: { $0.key < $1.key }) where !table.key.contains(column) {
            let version = column + 1 < versions.count ? versions[column + 1] : .none
            let elements = elements[column] ?? []
            guard version != .none else {
                entries.append(
                    Entry(column: column, kind: .value, rank: .declaredDefault, version: .implicit, value: value))
                continue
            }
            switch table.columns[column].rule {
            case .counter:
                entries += Self.counter(
                    column, sum: elements.first?.value.integer ?? 0, life: causalLength, stamp: version.stamp)
            case .set: entries += Self.set(column, elements.filter { $0.version != .none }, life: causalLength)
            case .custom where !elements.isEmpty:
                for element in elements where element.version != .none {
                    var reader = WireReader(element.value.bytes)
                    entries.append(
                        Entry(
                            column: column, kind: .value, version: element.version, value: try SQLValue(from: &reader)))
                }
            case .lastWriterWins, .custom:
                entries.append(Entry(column: column, kind: .value, version: version, value: value))
            }
        }
        return entries
    }
}

extension WriteVersion {
    /// Decodes a version of format 1, which is all zeros if there is none.
    fileprivate init(legacy reader: inout WireReader) throws(WireError) {
        self.init(stamp: try HybridLogicalClock.Stamp(from: &reader), author: NodeID(try reader.number()))
        guard stamp < Batch.stampLimit, author.rawValue < 1 << 63, author.rawValue > 0 || stamp == .zero else {
            throw .invalid("the version of a write")
        }
    }
}

extension Changes {
    /// Decodes the tables of a snapshot of format 1.
    @_optimize(none)
    init(legacySnapshot reader: inout WireReader) throws(WireError) {
        for id in 0..<Int64(try reader.count(each: 5, limit: 32_768)) {
            let table = try TableDescription(legacy: &reader)
            let cells = 0..<(table.columns.count - table.key.count)
            tables[id] = table
            for _ in 0..<(try reader.count(each: 3, limit: Int(Int32.max))) {
                let key = try reader.key(count: table.key.count)
                var row = try LegacyRow(try SQLValue(from: &reader).bytes)
                var values: [Int: SQLValue] = [:]
                if row.isAlive {
                    let (isParked, isVisible) = (try reader.flag(), try reader.flag())
                    guard isParked || isVisible else { continue }
                    for column in cells { values[column] = .some(try SQLValue(from: &reader)) }
                    for column in cells where table.columns[column].rule != .lastWriterWins {
                        for _ in 0..<(try reader.count(each: 3, limit: Int(Int32.max))) {
                            let version = try WriteVersion(legacy: &reader)
                            row.elements[column, default: []].append((version, try SQLValue(from: &reader)))
                        }
                    }
                }
                rows.append(Change(table: id, id: EncodedKey(key), entries: try row.entries(values, table)))
            }
        }
        try reader.finish()
    }
}
