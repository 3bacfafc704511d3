import MeshCore

/// A table for which a database stores rows, as `mesh_tables` records it.
///
/// The record outlives the application's table, so that a table that is dropped, unshared or not yet created never
/// blocks a batch.
final class Table {
    /// What the last look at the application's table showed of a column.
    struct ColumnRecord {
        var position: Int = 0
        var affinity: Affinity = .blob
        /// The latest timestamp at which the column was dropped here, or zero.
        var dropTime: HybridLogicalClock.Stamp = .zero
        /// Whether the last remote description had another merge rule.
        var hasOtherRule: Bool = false
    }

    /// The ID of the table in this database.
    let id: Int64
    var description: TableDescription
    /// The local facts about each column, by ID.
    var records: [ColumnRecord]
    /// Whether the application wants the table shared; it is present once the request has been followed.
    var isShared: Bool = false
    /// Whether the table's rows were ever captured here; until then they are rows from before the sharing.
    var wasCaptured: Bool = false
    var isAppendOnly: Bool = false
    /// Whether stored rows may differ from the table, because it could not be written when they changed.
    var isBehind: Bool = false { didSet { rowsBehind = nil } }
    /// The only rows that may differ, if that is known.
    private(set) var rowsBehind: Set<EncodedKey>?
    /// Whether ``UnshownRows`` holds rows that have yet to be written to the table.
    var hasUnshownRows: Bool = false
    /// A digest of the table's definition when its triggers were installed, or zero.
    var signature: UInt64 = 0
    /// The first values of columns that have yet to be sent, and the identity of the last row for which they were.
    var fills: [ColumnFill] = []
    var lastFilledRow: EncodedKey?

    /// How to access the application's table; `nil` unless it is shared, exists and can be read.
    var layout: TableLayout?
    /// Why this connection cannot write the table.
    var obstacle: String?

    init(id: Int64, _ description: TableDescription) {
        self.id = id
        self.description = description
        self.records = description.columns.map { _ in ColumnRecord() }
    }

    var name: String { description.names.current }
    var key: [Int] { description.key }
    var sqlID: SQLValue { .integer(id) }

    var columns: [TableDescription.Column] {
        get { description.columns }
        set { description.columns = newValue }
    }

    /// Whether the application may not have seen what is stored for a row.
    var mayBeOutdated: Bool { isBehind || hasUnshownRows }

    /// The layout, if remote changes can be written to the table.
    var writableLayout: TableLayout? { obstacle == nil ? layout : nil }

    /// The IDs of the present columns, in the order of the application's table.
    var presentColumns: [Int] {
        columns.indices.filter { columns[$0].presence == .present }.sorted {
            records[$0].position < records[$1].position
        }
    }

    var isPresent: Bool { description.presence == .present }

    /// The names of the present columns in the order of the application's table, and those of the key.
    var presentNames: [String] { presentColumns.map(name(of:)) }
    var keyNames: [String] { key.map(name(of:)) }

    func name(of column: Int) -> String { columns[column].names.current }

    /// Returns the name of a column with that of its table, as in `notes.views`.
    func fullName(of column: Int) -> String { "\(name).\(name(of: column))" }

    /// Returns the ID of the column that has or had a name, even if only a peer has it.
    func column(everNamed name: String) -> Int? {
        let ids: [Int] = columns.indices.filter { columns[$0].presence != .retired }
        return description.column(named: name) ?? ids.first { columns[$0].names.folded == name.folded }
            ?? ids.first { columns[$0].names.follows(Names(name)) }
    }

    /// Whether the application's table has or had a column, so that the stored rows say what it held.
    func hadColumn(_ id: Int) -> Bool { columns[id].presence == .present || records[id].dropTime > .zero }

    /// Returns the other keys that `OR REPLACE` deletes for one, because a column without a type equates 1 and 1.0.
    func keys(equalTo values: [SQLValue]) -> [[SQLValue]] {
        var all: [[SQLValue]] = [values]
        for (position, value) in values.enumerated() where value.isNumber && records[key[position]].affinity == .blob {
            guard let other = value.integer.map({ SQLValue.real(Double($0)) }) ?? value.asInteger else { continue }
            all += all.map { $0[..<position] + [other] + $0[(position + 1)...] }
        }
        return Array(all.dropFirst())
    }

    /// Records that some rows may differ from the table.
    func markBehind(_ ids: [EncodedKey]) {
        let earlier = isBehind ? rowsBehind : []
        isBehind = true
        rowsBehind = earlier?.union(ids)
    }

    /// Adds a column and returns its ID.
    func add(_ column: TableDescription.Column) -> Int {
        columns.append(column)
        records.append(ColumnRecord())
        return records.count - 1
    }

    func setRule(_ rule: MergeRule, of id: Int) {
        (columns[id].rule, records[id].hasOtherRule) = (rule, false)
        if let index = layout?.fields.firstIndex(where: { $0.id == id }) { layout?.fields[index].rule = rule }
    }

    // MARK: - Stored form

    var encoded: Bytes {
        var writer = WireWriter()
        description.encode(into: &writer)
        // The last flag and the second timestamp are unused.
        for flag in [isShared, wasCaptured, isAppendOnly, isBehind, false] { writer.flag(flag) }
        writer.number(signature)
        for record in records {
            writer.number(record.position)
            writer.byte(record.affinity.rawValue)
            writer.fields(record.dropTime, HybridLogicalClock.Stamp.zero, record.hasOtherRule)
        }
        if !fills.isEmpty { (lastFilledRow?.value ?? .null).encode(into: &writer) }
        for fill in fills { fill.encode(into: &writer) }
        return Bytes(writer.take())
    }

    convenience init(id: Int64, stored bytes: Bytes) throws(WireError) {
        var reader = WireReader(bytes)
        self.init(id: id, try TableDescription(from: &reader))
        (isShared, wasCaptured) = (try reader.flag(), try reader.flag())
        (isAppendOnly, isBehind) = (try reader.flag(), try reader.flag())
        _ = try reader.flag()
        signature = try reader.number()
        for id in records.indices {
            records[id].position = Int(truncatingIfNeeded: try reader.number())
            records[id].affinity = Affinity(rawValue: try reader.byte()) ?? .blob
            (records[id].dropTime, _) = (try reader.field(), try reader.number())
            records[id].hasOtherRule = try reader.flag()
        }
        if reader.remaining > 0, case let id = try SQLValue(from: &reader), id != .null {
            lastFilledRow = EncodedKey(id)
        }
        while reader.remaining > 0 { fills.append(try ColumnFill(from: &reader, columnCount: columns.count)) }
    }
}
