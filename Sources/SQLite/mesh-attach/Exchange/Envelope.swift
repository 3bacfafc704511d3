import MeshCore

/// One value in the sync channel: several small batches, or one part of a large batch or snapshot.
struct Envelope: Equatable, WireCodable {
    /// Identifies a batch.
    struct BatchID: Hashable {
        let author: NodeID
        let stamp: UInt64
    }

    /// A batch or snapshot, or a fragment of one.
    struct Part: Hashable, WireCodable {
        /// The author and `stamp` identify the batch or snapshot that the part belongs to.
        let author: NodeID
        let stamp: UInt64
        let index: Int
        let count: Int
        let bytes: Bytes

        init(of bytes: Bytes, _ index: Int, _ count: Int, _ author: NodeID, _ stamp: UInt64) {
            let start = index * Envelope.byteLimit
            self.author = author
            self.stamp = stamp
            self.index = index
            self.count = count
            self.bytes = bytes.part(start..<min(bytes.count, start + Envelope.byteLimit))
        }

        func encode(into writer: inout WireWriter) {
            writer.node(author)
            writer.number(stamp)
            writer.number(index)
            writer.number(count)
            writer.bytes(bytes)
        }

        init(from reader: inout WireReader) throws(WireError) {
            self.author = try reader.node()
            self.stamp = try reader.number()
            let index = try reader.number()
            let count = try reader.number()
            guard index < count, count <= 1 << 20 else { throw .invalid("the index of a part") }
            (self.index, self.count) = (Int(index), Int(count))
            self.bytes = try reader.sharedBytes(limit: Envelope.byteLimit)
        }
    }

    /// The maximum size of an envelope's parts, chosen so that it fits in one channel batch after Base64 encoding.
    static let byteLimit = 18 << 10

    var parts: [Part] = []
    /// The batches whose last part is in this envelope.
    var completedBatchIDs: [BatchID] { Envelope(parts.filter { $0.index == $0.count - 1 }).batchIDs }
    var batchIDs: [BatchID] { parts.map { BatchID(author: $0.author, stamp: $0.stamp) } }
    var byteCount: Int { parts.reduce(0) { $0 + $1.bytes.count + 32 } }

    init(_ parts: [Part]) { self.parts = parts }

    /// Splits a batch or snapshot into parts.
    static func parts(of bytes: Bytes, _ author: NodeID, _ stamp: UInt64) -> [Part] {
        let count = max(1, (bytes.count + byteLimit - 1) / byteLimit)
        return (0..<count).map { Part(of: bytes, $0, count, author, stamp) }
    }

    func encode(into writer: inout WireWriter) {
        writer.number(parts.count)
        for part in parts { part.encode(into: &writer) }
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.parts = try reader.list(each: 5, limit: Self.byteLimit)
    }
}
