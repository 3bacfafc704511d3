import MeshCore

/// The layout of a backup file: a header line with the version, and then blocks.
///
/// A block consists of its length and the complement of that (32 bits each, little-endian), its items with their
/// lengths, and the SHA-256 of the previous hash followed by these items. The first hash covers the header. The chain
/// locates damage, and also reveals blocks that are missing, repeated or from another file.
enum BackupFormat {
    static let magic: String = "mesh backup "
    static let version: Int = 1
    /// The size after which a block ends; an item is never split.
    static let blockBytes: Int = 256 << 10
    static let hashBytes: Int = 32

    /// The first line, whose checksum distinguishes a newer version from a damaged digit.
    static func header(version: Int) -> [UInt8] {
        let text = "\(magic)\(version)"
        return Array("\(text) \(Checksum.crc32c(Array(text.utf8)))\n".utf8)
    }
}

/// Encodes the items of a backup, and passes on one block at a time.
struct BackupWriter {
    /// Receives the next bytes of the file.
    typealias Output = ([UInt8]) async throws -> Void

    private var summarizer: BackupSummarizer = BackupSummarizer()
    /// The bytes that precede the next block.
    private var pending: [UInt8] = BackupFormat.header(version: BackupFormat.version)
    /// The previous hash, followed by the items of the next block.
    private var block: WireWriter = WireWriter(
        appendingTo: SHA256.digest(of: BackupFormat.header(version: BackupFormat.version)))

    var summary: Backup { summarizer.summary }

    mutating func add(_ item: BackupItem, to output: Output) async throws {
        try summarizer.add(item)
        block.bytes(item.bytes)
        guard block.bytes.count >= BackupFormat.blockBytes || summarizer.hasEnded else { return }
        try Task.checkCancellation()
        let content = block.take()
        let hash = SHA256.digest(of: content)
        let length = UInt32(content.count - BackupFormat.hashBytes)
        var frame = WireWriter(appendingTo: pending)
        frame.fixed32(length)
        frame.fixed32(~length)
        let bytes = frame.take() + content[BackupFormat.hashBytes...] + hash
        (pending, block) = ([], WireWriter(appendingTo: hash))
        summarizer.summary.byteCount += bytes.count
        try await output(bytes)
    }
}
