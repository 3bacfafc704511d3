import Glibc
import MeshCore

/// Appends one transaction to a write-ahead log, as SQLite would, while it holds the write lock.
///
/// Readers are not blocked, and see all of the transaction or nothing. After a crash, SQLite's recovery does the same.
struct LogWriter: ~Copyable {
    static let headerSize: Int = 32
    static let frameHeaderSize: Int = 24
    /// How many milliseconds to wait for a gap between the transactions of an application.
    private static let timeout: Int = 100

    private let index: LogIndex
    private let log: OpenFile
    private let pageSize: Int
    private var header: LogIndex.Header?
    private var checksum: LogChecksum = LogChecksum(0, 0, isBigEndian: false)
    private var frameCount: Int = 0

    /// Takes the write lock; `nil` if another connection keeps it.
    init?(_ index: LogIndex, log: OpenFile, pageSize: Int) {
        var attempts: Int = 0
        while !index.database.lock(LogIndex.writeLock) {
            attempts += 1
            guard attempts <= Self.timeout else { return nil }
            usleep(1_000)
        }
        self.index = index
        self.log = log
        self.pageSize = pageSize
    }

    deinit { index.database.unlock(LogIndex.writeLock) }

    static func offset(ofFrame frame: Int, pageSize: Int) -> Int {
        headerSize + (frame - 1) * (frameHeaderSize + pageSize)
    }

    /// Adds a page; with the size of the database after the transaction, it is the last one and commits.
    mutating func append(_ page: [UInt8], number: UInt32, committing pageCount: Int?) throws(PageFailure) {
        invariant(page.count == pageSize, "a frame holds one page")
        var current: LogIndex.Header = if let header { header } else { try begin() }
        let start: [UInt8] = number.bigEndianBytes + UInt32(pageCount ?? 0).bigEndianBytes
        checksum.add(start)
        checksum.add(page)
        frameCount += 1
        let offset: Int = Self.offset(ofFrame: frameCount, pageSize: pageSize)
        try log.write(start + current.salt + checksum.bytes + page, at: offset)
        try index.add(number, in: frameCount)
        guard let pageCount else { return }
        try log.sync()
        current.commit(frameCount: frameCount, pageSize: pageSize, pageCount: pageCount, checksum: checksum)
        index.publish(current)
        header = nil
    }

    private mutating func begin() throws(PageFailure) -> LogIndex.Header {
        guard var current = index.header else { throw PageFailure("the write-ahead log needs to be recovered") }
        index.resetIfUnused(&current)
        (frameCount, checksum) = (current.frameCount, current.checksum)
        if frameCount == 0 {
            current.reset()
            // The magic number of a log with little-endian checksums, the version, the page size and a sequence number.
            let fields: [UInt32] = [0x377f_0682, LogIndex.Header.version, UInt32(pageSize), 0]
            let start: [UInt8] = fields.flatMap(\.bigEndianBytes) + current.salt
            checksum = LogChecksum(0, 0, isBigEndian: false)
            checksum.add(start)
            try log.removeAll()
            try log.write(start + checksum.bytes, at: 0)
            // Otherwise a power failure could leave the former header with only the first of its frames.
            try log.sync()
        }
        header = current
        return current
    }
}
