import MeshCore

/// What a snapshot says about the deletions that its database no longer stores.
struct CompactionState {
    /// The batches that have left the log, which include all that the authors of these deletions had seen.
    var compacted: SyncProgress = SyncProgress()
    /// For each author, the latest write that belonged to a freed row.
    var freed: SyncProgress = SyncProgress()
    /// The hashes of the freed rows from before the sharing, of which any database may have its own copy.
    var deletedHashes: Set<UInt64> = []
    /// The hashes of the references that arrived after the deletion of their parent, which therefore had not seen them.
    var lateChildren: Set<UInt64> = []

    /// Returns a hash of a write to a row that is the same in all databases.
    static func hash(of write: Entry, to id: EncodedKey) -> UInt64 { (write.version.values + [id.value]).digest }

    /// Returns the hash of a row, given the ID of its table in the database that has freed it.
    static func hash(of id: EncodedKey, inTable table: Int64) -> UInt64 { [SQLValue.integer(table), id.value].digest }
}

extension CompactionState: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.values(compacted, freed)
        for hashes in [deletedHashes, lateChildren] {
            writer.number(hashes.count)
            for hash in hashes.sorted() { writer.fixed64(hash) }
        }
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(compacted: try SyncProgress(from: &reader), freed: try SyncProgress(from: &reader))
        for _ in 0..<(try reader.count(each: 8, limit: Int(Int32.max))) { deletedHashes.insert(try reader.fixed64()) }
        for _ in 0..<(try reader.count(each: 8, limit: Int(Int32.max))) { lateChildren.insert(try reader.fixed64()) }
    }
}
