import CSQLite
import MeshCore

/// The pages of a database in WAL mode at one commit, and which of them have changed.
///
/// Invariant: one of the two readers is always in a read transaction, and the next begins before the last ends. No
/// checkpoint can then copy a frame that was not seen here, so the log is never reset with such a frame in it.
final class PageFile {
    /// The frames from which on the log is copied into the database, as SQLite does by default.
    private static let checkpointSize: Int = 1_000
    /// The frames from which on that is done under the write lock, because the writes leave no gap for it.
    private static let lockedCheckpointSize: Int = 10_000

    let pageSize: Int
    private(set) var pageCount: Int = 0
    /// The pages that may have changed since the owner has last reset this; `nil` for all.
    var changed: Set<UInt32>?
    let control: PageConnection
    /// The database, its log and its index, with the inodes that are open.
    private let files: [(path: String, inode: UInt64)]
    private let index: LogIndex
    private let log: OpenFile
    /// The first has the snapshot.
    private var readers: [PageConnection]
    private var snapshot: (header: LogIndex.Header, backfillCount: Int)?
    /// The latest frame of each page in the log, if that was not copied when the first snapshot was taken.
    private var frames: [UInt32: Int] = [:]
    /// The frames that the log has had before its resets, up to the snapshot.
    private var formerFrameCount: Int = 0
    /// When the database was last written, and the ``copiedCount`` at that time.
    private var lastWrite: (time: Int64, copiedCount: Int)?

    /// Opens or creates a database, and puts it into WAL mode.
    ///
    /// - Parameter newPageSize: Applies only to an empty file.
    init(_ path: String, newPageSize: Int = 4_096) throws(PageFailure) {
        control = try PageConnection(path)
        try control.run("PRAGMA page_size = \(newPageSize)")
        guard try control.run("PRAGMA journal_mode = WAL") == "wal" else {
            throw PageFailure("the database cannot be put into WAL mode")
        }
        readers = [try PageConnection(path), try PageConnection(path)]
        // A connection opens the log with its first read.
        for connection in readers + [control] { try connection.run("PRAGMA schema_version") }
        pageSize = try control.run("PRAGMA page_size").flatMap { Int($0) } ?? newPageSize
        index = try LogIndex(of: control.file(SQLITE_FCNTL_FILE_POINTER))
        log = try control.file(SQLITE_FCNTL_JOURNAL_POINTER)
        files = try [path, path + "-wal", path + "-shm"].map { path throws(PageFailure) in
            (path, try FileIdentity(of: path).inode)
        }
        try advance()
    }

    /// Throws if new connections would open other files than these, and so neither see nor cause the commits here.
    func checkIsInPlace() throws(PageFailure) {
        for (path, inode) in files where (try? FileIdentity(of: path))?.inode != inode {
            var failure: PageFailure = PageFailure("\(path) was moved, replaced or deleted; start the attachment again")
            failure.isFinal = true
            throw failure
        }
    }

    /// Whether the database has been written since the last call, although no checkpoint has run.
    func wasTouched() throws(PageFailure) -> Bool {
        try checkIsInPlace()
        // In this order, because a checkpoint counts its frames after it has written them.
        guard let count = copiedCount else { return false }
        let time: Int64 = try FileIdentity.modificationTime(of: files[0].path)
        guard let last = lastWrite, last.copiedCount == count else {
            lastWrite = (time, count)
            return false
        }
        // A checkpoint that is still running has the lock.
        guard time != last.time, index.database.lock(LogIndex.checkpointLock) else { return false }
        defer { index.database.unlock(LogIndex.checkpointLock) }
        lastWrite?.time = time
        return copiedCount == count
    }

    /// The frames that checkpoints have copied, also before the resets of the log; `nil` while a writer commits.
    private var copiedCount: Int? {
        guard let header = index.header, let seen = snapshot?.header else { return nil }
        return formerFrameCount + (header.salt == seen.salt ? 0 : seen.frameCount) + index.backfillCount
    }

    /// Moves the snapshot to the latest commit, unless the header keeps changing while it is read.
    ///
    /// - Returns: Whether it is at that commit.
    @discardableResult
    func advance() throws(PageFailure) -> Bool {
        if let snapshot, snapshot.header == index.header, snapshot.backfillCount == index.backfillCount { return true }
        // SQLite itself gives up after as many attempts.
        for _ in 0..<100 {
            let before: LogIndex.Header? = index.header
            try readers[1].beginReading()
            // In this order, as in SQLite: a checkpoint of later commits may skip frames that it counts as copied.
            let backfillCount: Int = index.backfillCount
            guard let header = before, header == index.header else { continue }
            try noteFrames(upTo: header, backfillCount: backfillCount)
            snapshot = (header, backfillCount)
            readers.swapAt(0, 1)
            try readers[1].endReading()
            try notePageCount(in: header)
            return true
        }
        try readers[1].endReading()
        guard snapshot != nil else { throw PageFailure("the write-ahead log keeps changing; try again") }
        return false
    }

    /// Counts all pages as changed, and reads their number again, which is another if the file was overwritten.
    func forgetPages() throws(PageFailure) {
        if let snapshot { try notePageCount(in: snapshot.header) }
        changed = nil
    }

    private func noteFrames(upTo header: LogIndex.Header, backfillCount: Int) throws(PageFailure) {
        var known: Int = snapshot?.header.frameCount ?? backfillCount
        if let former = snapshot?.header, former.salt != header.salt || former.frameCount > header.frameCount {
            // Only a recovery from a damaged log has fewer frames with the same salt.
            if former.salt == header.salt { changed = nil }
            (known, frames) = (0, [:])
            formerFrameCount += former.frameCount
        }
        for frame in stride(from: known + 1, through: header.frameCount, by: 1) {
            let page: UInt32 = try index.page(in: frame)
            frames[page] = frame
            changed?.insert(page)
        }
    }

    private func notePageCount(in header: LogIndex.Header) throws(PageFailure) {
        let stored: Int = header.frameCount > 0 ? header.pageCount : try index.database.size() / pageSize
        let new: Int = Page.statedPageCount(in: try read(1)) ?? stored
        guard new <= stored else { throw PageFailure("the database is damaged: it is shorter than it says") }
        // SQLite does not write every page by which a file grows.
        if changed != nil { for page in stride(from: pageCount, to: new, by: 1) { changed?.insert(UInt32(page + 1)) } }
        pageCount = new
    }

    func read(_ number: UInt32) throws(PageFailure) -> [UInt8] {
        var page: [UInt8] = [UInt8](repeating: 0, count: pageSize)
        if let frame = frames[number], frame > snapshot?.backfillCount ?? 0 {
            try log.read(
                into: &page, at: LogWriter.offset(ofFrame: frame, pageSize: pageSize) + LogWriter.frameHeaderSize)
        } else {
            try index.database.read(into: &page, at: (Int(number) - 1) * pageSize)
        }
        return page
    }

    /// Visits the pages of the database without its log, and then those of each commit up to the snapshot.
    ///
    /// A checkpoint may have copied later pages into the database, which then is in no state that it has ever had.
    func replay(_ visit: (_ number: UInt32, _ page: [UInt8], _ committedCount: Int?) -> Void) throws(PageFailure) {
        guard let frameCount = snapshot?.header.frameCount, frameCount > 0 else { return }
        var page: [UInt8] = [UInt8](repeating: 0, count: pageSize)
        let count: Int = try index.database.size() / pageSize
        for number in stride(from: 1, through: count, by: 1) {
            try index.database.read(into: &page, at: (number - 1) * pageSize)
            visit(UInt32(number), page, number == count ? count : nil)
        }
        var head: [UInt8] = [UInt8](repeating: 0, count: LogWriter.frameHeaderSize)
        for frame in 1...frameCount {
            let offset: Int = LogWriter.offset(ofFrame: frame, pageSize: pageSize)
            try log.read(into: &head, at: offset)
            try log.read(into: &page, at: offset + head.count)
            visit(head.word(at: 0), page, head.word(at: 4) == 0 ? nil : Int(head.word(at: 4)))
        }
    }

    /// Copies the log into the database, and returns whether that has all commits of the snapshot.
    func checkpoint() throws(PageFailure) -> Bool {
        guard let header = snapshot?.header, header.salt == index.header?.salt, index.backfillCount < header.frameCount
        else { return true }
        // A backup may hold the write lock while it copies the file.
        guard index.database.lock(LogIndex.writeLock) else { return false }
        index.database.unlock(LogIndex.writeLock)
        try readers[1].checkpoint()
        return index.backfillCount >= header.frameCount
    }

    /// Takes the write lock, with the snapshot at the latest commit; `nil` if an application keeps it.
    func beginWriting() throws(PageFailure) -> LogWriter? {
        // A recovery needs the lock.
        try advance()
        guard let writer = LogWriter(index, log: log, pageSize: pageSize), index.header != nil, try advance() else {
            return nil
        }
        return writer
    }

    /// Lets a long log be reset.
    ///
    /// The snapshot keeps the checkpoints of applications from ever reaching its end.
    func checkpointIfDue() throws(PageFailure) {
        guard let (header, backfillCount) = snapshot, header.frameCount >= Self.checkpointSize,
            backfillCount < header.frameCount
        else { return }
        try readers[1].checkpoint()
        try advance()
        // If a reader of the application is in the way, the lock would not help.
        guard let (later, copied) = snapshot, later.frameCount >= Self.lockedCheckpointSize,
            copied >= header.frameCount, copied < later.frameCount, let writer = try beginWriting()
        else { return }
        try readers[1].checkpoint()
        try advance()
        _ = consume writer
    }

    /// Empties the file if no other connection has it open; this value is unusable afterwards in any case.
    func removeAll() throws(PageFailure) -> Bool {
        readers = []
        guard try control.checkpoint(SQLITE_CHECKPOINT_TRUNCATE), index.database.lockExclusively() else { return false }
        try index.database.removeAll()
        return true
    }
}
