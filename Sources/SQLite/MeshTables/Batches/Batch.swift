public import MeshCore

/// A changeset that one database produced and that other databases apply atomically.
///
/// A transaction is never split across batches. Transactions that other applications commit in quick succession may be
/// combined into one batch.
public struct Batch: Hashable, Sendable {
    /// What follows the header and the context.
    enum Body {
        case changes(Changes)
        /// The operations of format 1, whose entries depend on the rows that they meet.
        case operations(LegacyBatch)
    }

    /// The database that made the changes; a copied or restored file counts as a different author.
    public let author: NodeID
    public let stamp: HybridLogicalClock.Stamp
    /// The timestamp of the author's previous batch, or zero for its first batch.
    public let previous: HybridLogicalClock.Stamp
    /// The encoded batch, to be sent to other databases.
    public let bytes: Bytes

    /// Formats 2 and 3 have the same layout, but their builds would merge differently.
    static let version: UInt8 = 4
    /// The year 4199; later timestamps would leave too little room for their successors.
    static let stampLimit = HybridLogicalClock.Stamp(1 << 62)

    /// Decodes the header of a batch, and throws if it is invalid.
    public init(_ bytes: [UInt8]) throws(TablesError) { try self.init(stored: Bytes(bytes)) }

    init(stored bytes: Bytes) throws(TablesError) {
        self = try decoded { () throws(WireError) in try Batch(bytes) }
    }

    init(_ bytes: Bytes) throws(WireError) {
        var reader = WireReader(bytes)
        let version = try reader.byte()
        guard (LegacyBatch.format...Self.version).contains(version) else { throw .unknownVersion(version) }
        self.bytes = bytes
        self.author = try reader.node()
        self.stamp = try HybridLogicalClock.Stamp(from: &reader)
        self.previous = try HybridLogicalClock.Stamp(from: &reader)
        guard author.rawValue < 1 << 63, stamp < Self.stampLimit, previous < stamp else {
            throw .invalid("the stamp of a batch")
        }
    }

    init(_ version: WriteVersion, previous: HybridLogicalClock.Stamp, seen: SyncProgress, _ changes: ChangeWriter) {
        var writer = WireWriter()
        writer.byte(Self.version)
        writer.values(version.author, version.stamp, previous, seen)
        self.author = version.author
        self.stamp = version.stamp
        self.previous = previous
        self.bytes = changes.encoded(after: writer)
    }

    /// Whether applying the batch again changes nothing, which does not hold for ``Body/operations(_:)``.
    var isIdempotent: Bool { bytes[0] != LegacyBatch.format }

    var version: WriteVersion { WriteVersion(stamp: stamp, author: author) }

    /// Returns the batches that the author had applied, including this one.
    func context() throws(TablesError) -> SyncProgress { try bytes.decoding(context(from:)) }

    func body() throws(TablesError) -> Body {
        if let changes = try changes() { return .changes(changes) }
        return .operations(try decodeBody(LegacyBatch.init(from:)))
    }

    /// Returns the tables and rows, or `nil` if the batch has ``Body/operations(_:)``.
    func changes() throws(TablesError) -> Changes? {
        guard isIdempotent else { return nil }
        return try decodeBody { reader throws(WireError) in try Changes(from: &reader, format: bytes[0]) }
    }

    private func decodeBody<Value>(_ decode: (inout WireReader) throws(WireError) -> Value) throws(TablesError) -> Value
    {
        try bytes.decoding { reader throws(WireError) in
            _ = try context(from: &reader)
            return try decode(&reader)
        }
    }

    private func context(from reader: inout WireReader) throws(WireError) -> SyncProgress {
        _ = (try reader.byte(), try reader.node(), try reader.number(), try reader.number())
        var context = try SyncProgress(from: &reader)
        context[author] = stamp
        return context
    }
}
