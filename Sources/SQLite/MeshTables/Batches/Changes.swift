import MeshCore

/// The rows of a batch or snapshot, which are decoded one block at a time.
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
    /// The rows that are decoded already, as those of a snapshot of format 1 are.
    var rows: [Change] = []
    private var blocks: [(isCompressed: Bool, bytes: Bytes)] = []

    init() {}

    /// Reads the rest of a batch or snapshot.
    init(from reader: inout WireReader, format: UInt8) throws(WireError) {
        isRepair = try reader.flag()
        for _ in 0..<(try reader.count(each: 5, limit: 32_768)) {
            let id = try reader.signed()
            tables[id] = try TableDescription(from: &reader)
            // Up to format 3, this list holds names of tables.
            if format < 4 { tables[id]?.versions = [] }
        }
        for _ in 0..<(try reader.count(each: 2, limit: 1 << 20)) {
            blocks.append((try reader.flag(), try reader.sharedBytes(limit: Int(Int32.max))))
        }
        try reader.finish()
    }

    /// Returns the same tables with only some of the rows.
    func with(_ rows: [Change]) -> Changes {
        var part = self
        (part.rows, part.blocks) = (rows, [])
        return part
    }

    /// Decodes, validates and visits the rows.
    func forEachRow(_ body: (Change) throws(TablesError) -> Void) throws(TablesError) {
        for row in rows { try body(row) }
        for (isCompressed, bytes) in blocks {
            var reader = try decoded { () throws(WireError) in
                WireReader(isCompressed ? try Compression.decompress(bytes) : bytes)
            }
            while reader.remaining > 0 { try body(try decoded { () throws(WireError) in try row(from: &reader) }) }
        }
    }

    /// Throws if a row is malformed, which must be known before the rows are stored, or they would block the file.
    func validate() throws(TablesError) { try forEachRow { _ in } }

    private func row(from reader: inout WireReader) throws(WireError) -> Change {
        let tableID = try reader.signed()
        guard let table = tables[tableID] else { throw .invalid("the table of a change") }
        let id = try EncodedKey(from: &reader)
        _ = try id.validatedParts(count: table.key.count)
        let predecessor = try reader.flag() ? try EncodedKey(from: &reader) : nil
        let entries = try [Entry](entriesFrom: &reader, columnCount: table.columns.count)
        return Change(table: tableID, id: id, predecessor: predecessor, entries: entries)
    }
}

/// Encodes the rows of a batch or snapshot as they are added.
struct ChangeWriter {
    /// The sizes of the blocks of rows that are compressed; a block ends when it has reached the upper one.
    private static let blockSizes: ClosedRange<Int> = 512...(256 << 10)

    var isRepair: Bool = false
    private var tables: [Table] = []
    private var blocks: [(isCompressed: Bool, bytes: Bytes)] = []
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
        if rows.count >= Self.blockSizes.upperBound { blocks.append(Self.block(rows.take())) }
    }

    private static func block(_ rows: [UInt8]) -> (isCompressed: Bool, bytes: Bytes) {
        let compressed = rows.count < blockSizes.lowerBound ? Bytes(rows) : Compression.compress(rows)
        return compressed.count < rows.count ? (true, compressed) : (false, Bytes(rows))
    }

    func encoded(after header: consuming WireWriter) -> Bytes {
        var writer = header
        writer.flag(isRepair)
        writer.number(tables.count)
        for table in tables {
            writer.signed(table.id)
            table.description.encode(into: &writer)
        }
        let all = blocks + [Self.block(rows.bytes)]
        var bytes = writer.take()
        bytes.reserveCapacity(all.reduce(bytes.count + 8) { $0 + $1.bytes.count + 8 })
        writer = WireWriter(appendingTo: bytes)
        writer.number(all.count)
        for block in all {
            writer.flag(block.isCompressed)
            writer.bytes(block.bytes)
        }
        return Bytes(writer.take())
    }
}
