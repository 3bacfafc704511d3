import MeshCore

/// The decoded rows of a batch or snapshot.
struct Changes {
    /// Entries to join into one row.
    struct Change {
        /// The ID of the table in the sender's database.
        let table: Int64
        let id: EncodedKey
        /// The row whose key was changed to this one.
        var predecessor: EncodedKey?
        /// The entries, with the sender's column IDs.
        var entries: [Entry]
    }

    /// Whether the rows are whole states, and a receiver that knows more should answer with its own.
    var isRepair: Bool = false
    var tables: [Int64: TableDescription] = [:]
    var rows: [Change] = []

    /// Decodes and validates the rest of a batch or snapshot.
    init(from reader: inout WireReader) throws(WireError) {
        isRepair = try reader.flag()
        for _ in 0..<(try reader.count(each: 5, limit: 32_768)) {
            let id = try reader.signed()
            tables[id] = try TableDescription(from: &reader)
        }
        while reader.remaining > 1 {
            let tableID = try reader.signed()
            guard let table = tables[tableID] else { throw .invalid("the table of a change") }
            let id = EncodedKey(try SQLValue(from: &reader))
            _ = try id.validatedParts(count: table.key.count)
            let predecessor = try reader.flag() ? EncodedKey(try SQLValue(from: &reader)) : nil
            let entries = try [Entry](entriesFrom: &reader, columnCount: table.columns.count)
            rows.append(Change(table: tableID, id: id, predecessor: predecessor, entries: entries))
        }
        guard try reader.byte() == ChangeWriter.endMarker else { throw .truncated }
    }
}

/// Encodes the rows of a batch or snapshot as they are added.
struct ChangeWriter {
    /// The last byte, which differs from the first byte of any row so that truncation is noticed.
    fileprivate static let endMarker: UInt8 = 0

    var isRepair: Bool = false
    private var tables: [Table] = []
    private var rows: WireWriter = WireWriter()

    var isEmpty: Bool { tables.isEmpty }

    /// Includes the description of a table, even if none of its rows follow.
    mutating func describe(_ table: Table) {
        if !tables.reversed().contains(where: { $0 === table }) { tables.append(table) }
    }

    mutating func add(_ entries: [Entry], to row: Row, predecessor: EncodedKey? = nil) {
        describe(row.table)
        rows.signed(row.table.id)
        row.id.value.encode(into: &rows)
        rows.flag(predecessor != nil)
        predecessor?.value.encode(into: &rows)
        entries.encodeEntries(into: &rows)
    }

    func encoded(after header: consuming WireWriter) -> Bytes {
        var writer = header
        writer.flag(isRepair)
        writer.number(tables.count)
        for table in tables {
            writer.signed(table.id)
            table.description.encode(into: &writer)
        }
        var bytes = writer.take()
        bytes.reserveCapacity(bytes.count + rows.count + 1)
        bytes += rows.bytes
        bytes.append(Self.endMarker)
        return Bytes(bytes)
    }
}
