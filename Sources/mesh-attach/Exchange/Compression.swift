import MeshCore

/// Compresses batches and snapshots for the channel, where every node signs or verifies, stores and encodes each byte.
///
/// A compressed value has a marker in place of the format version, then the original size, then an LZ4 block.
enum Compression {
    private static let marker: UInt8 = 255
    /// The size below which compression saves too little.
    private static let threshold: Int = 256

    static func compress(_ bytes: Bytes) -> Bytes {
        // Attachments of format 1 cannot decompress.
        guard bytes.count >= threshold, bytes[0] > 1, let block = LZ4.compress(bytes) else { return bytes }
        var writer = WireWriter()
        writer.byte(marker)
        writer.number(bytes.count)
        writer.block(block)
        return Bytes(writer.take())
    }

    static func decompress(_ bytes: Bytes) throws(WireError) -> Bytes {
        var reader = WireReader(bytes)
        guard try reader.byte() == marker else { return bytes }
        let size = try reader.number()
        guard size <= Int32.max else { throw .tooLong(size) }
        var result: [UInt8] = []
        try LZ4.decompress(reader.rest(), onto: &result, limit: Int(size))
        guard result.count == size else { throw .truncated }
        return Bytes(result)
    }
}
