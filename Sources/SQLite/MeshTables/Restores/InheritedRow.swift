import MeshCore

/// A change that a restored or copied file has sent in the name of its original, which has yet to confirm it.
///
/// It is stored in `mesh_state`, under a name that identifies the row  .
struct InheritedRow {
    static let prefix: String = "inherited row "

    let table: Int64
    let id: EncodedKey
    let version: WriteVersion
    /// The entries that the original is not known to have written too.
    ///
    /// For a row that the file has deleted instead of sending it, this is a deletion with the tag of its insertion.
    var entries: [Entry]
    /// The row as the file held it, in the form of a conflict.
    let values: Bytes
    /// The day on which the change was listed as a conflict, or zero.
    var listingDay: Int64 = 0

    static func name(of row: Row) throws(TablesError) -> String {
        "\(prefix)\(row.table.id) \(try row.key.digest)"
    }

    /// Removes the entries whose values the original has written too.
    mutating func confirm(by others: [Entry]) {
        let later = others.filter { $0.isLive && $0.version.author == version.author && $0.version > version }
        entries.removeAll { entry in
            later.contains {
                $0.column == entry.column && $0.kind == entry.kind && $0.value.isEquivalent(to: entry.value)
            }
        }
    }
}

extension InheritedRow: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.signed(table)
        writer.values(id, version)
        entries.encodeEntries(into: &writer)
        writer.bytes(values)
        writer.signed(listingDay)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(
            table: try reader.signed(), id: try reader.field(), version: try reader.field(),
            entries: try [Entry](entriesFrom: &reader, columnCount: 32_768),
            values: try reader.sharedBytes(limit: Int(Int32.max)), listingDay: try reader.signed())
    }
}
