import Glibc
import MeshCore

/// The write-ahead log of one channel.
///
/// A node may have thousands of channels, so unlike ``LogDriver`` it creates no segment before the first write, starts
/// with small segments, and can close its files while it is idle. After an error it must be opened again.
final class ChannelLog {
    /// The size of a small log's segments.
    private static let smallSegmentBytes: Int = 16 << 10
    /// The size beyond which a log uses large segments, which take fewer syncs.
    private static let smallLogBytes: Int = 128 << 10
    private static let largeSegmentBytes: Int = 1 << 20

    /// The descriptors and the lock of the folder.
    private final class OpenFolder {
        let directory: FileDirectory
        var logLane: FileLane
        var snapshotLane: FileLane
        /// The segment that was last committed to.
        var segment: (file: Storage.File, path: String, inode: ino_t)?

        init(_ path: String) throws(FileError) {
            let directory = try FileDirectory.locking(path)
            self.directory = directory
            self.logLane = FileLane(directory)
            self.snapshotLane = FileLane(directory)
        }
    }

    private let path: String
    private let settings: Storage.Settings
    private var log: WriteAheadLog<Channel.Stable>
    private var folder: OpenFolder?
    /// The segments and snapshots, each with its `ctime` after this log last read or wrote it.
    private var files: [Storage.File: Instant] = [:]
    /// Whether something else has changed a segment between two writes.
    private var wasTouched: Bool = false
    /// The disk space of the files when they were read, plus the bytes written since.
    private var byteCount: Int = 0
    /// Whether any record has ever discarded data.
    private(set) var hasDiscardedData: Bool = false
    /// Whether the files hold data that a later record has discarded.
    private(set) var hasStaleData: Bool = false

    /// Reads the log in a folder, which it creates if necessary.
    init(opening path: String, settings: Storage.Settings) throws(FileError) {
        do { try settings.check() } catch { throw .settings(error) }
        self.path = path
        self.settings = settings
        self.log = WriteAheadLog(settings: settings)
        let report = try recover()
        hasDiscardedData = stable.hasDiscardedData
        if hasDiscardedData { hasStaleData = try findStaleData(after: report) }
    }

    /// The state that results from the durable records.
    var stable: Channel.Stable { log.stable }

    /// The number of the last durable record.
    var sequence: UInt64 { log.durableSequence }

    /// Whether the folder has a segment or a snapshot.
    var hasFiles: Bool { !files.isEmpty }

    /// Makes records durable with one write and one sync.
    func commit(_ records: [Channel.Stable.Record]) throws(FileError) {
        do throws(FileError) {
            if byteCount > Self.smallLogBytes, log.settings.segmentBytes < segmentBytes(isSmall: false) {
                try finish(.image)
                try recover()
            }
            if !log.isReady { try start() }
            // The snapshot comes first, so that its failure is never reported for records that are durable.
            if let operation = log.nextOperation(in: .image) { try perform(operation, in: .image) }
            for record in records { log.append(record, Ticket(0)) }
            try finish(.log)
            if !hasStaleData, records.contains(where: \.discardsData) {
                (hasDiscardedData, hasStaleData) = (true, true)
            }
        } catch {
            abandon()
            throw error
        }
    }

    /// Replaces all files by a snapshot and an empty segment, so that nothing but the current state remains.
    func erase() throws(FileError) {
        do throws(FileError) {
            if log.isReady {
                try finish(.image)
                log.beginSegment()
            }
            try start()
            for path in try repairLeftovers() { try ChannelDirectory.remove(path) }
            log.beginPurge()
            byteCount = 0
            try finish(.image)
            hasStaleData = false
        } catch {
            abandon()
            throw error
        }
    }

    /// Replaces the files by a snapshot if they are mostly unused, as they are after many restarts.
    func shrink() throws(FileError) {
        guard byteCount > 2 * segmentBytes(isSmall: true) else { return }
        var content = WireWriter.counting()
        for record in stable.records where 2 * content.count < byteCount { record.encode(into: &content) }
        let isSmall = 2 * content.count < Self.smallLogBytes
        guard byteCount > 2 * (content.count + segmentBytes(isSmall: isSmall)) else { return }
        do throws(FileError) {
            if segmentBytes(isSmall: isSmall) != log.settings.segmentBytes { try recover(isSmall: isSmall) }
            try start()
            log.beginSnapshot()
            byteCount = content.count
            try finish(.image)
        } catch {
            abandon()
            throw error
        }
    }

    /// Whether the files are present and writable, and nobody else has changed them.
    var isUntouched: Bool {
        guard !wasTouched, unsafe access(path, R_OK | W_OK | X_OK) == 0 else { return false }
        return files.allSatisfy { file, time in
            (try? Self.status(of: "\(path)/\(file)")).map { Self.changeTime($0) == time } ?? false
        }
    }

    var isOpen: Bool { folder != nil }

    /// Closes the descriptors and releases the lock until the next commit.
    func release() { folder = nil }

    /// Records a clean shutdown, so that the next recovery treats any loss as damage.
    func close() throws(FileError) {
        defer { release() }
        guard log.isReady else { return }
        try finish(.image)
        log.close()
        try finish(.log)
    }

    // MARK: - Reading

    private func segmentBytes(isSmall: Bool) -> Int {
        let wanted = isSmall ? Self.smallSegmentBytes : Self.largeSegmentBytes
        return min(settings.segmentBytes, max(wanted, 4 * settings.sectorBytes))
    }

    /// - Parameter isSmall: Whether to use small segments; `nil` decides by the size of the files.
    @discardableResult
    private func recover(isSmall: Bool? = nil) throws(FileError) -> Storage.RecoveryReport {
        let directory = try opened().directory
        guard unsafe access(path, R_OK | W_OK | X_OK) == 0 else { throw FileError(errno, at: path) }
        directory.releasePreallocatedSpace()
        try directory.removeSpares()
        (files, byteCount) = ([:], 0)
        for entry in try ChannelDirectory.entries(of: path) {
            guard let file = Storage.File(name: Bytes(entry)), Self.holdsRecords(file) else { continue }
            let filePath = "\(path)/\(entry)"
            guard unsafe access(filePath, R_OK | W_OK) == 0 else { throw FileError(errno, at: filePath) }
            let status = try Self.status(of: filePath)
            files[file] = Self.changeTime(status)
            // Some file systems count blocks late, or compress them.
            byteCount += max(Int(status.st_blocks) * 512, min(Int(status.st_size), Self.smallSegmentBytes))
        }
        try directory.dropPageCache()
        var settings = settings
        settings.segmentBytes = segmentBytes(isSmall: isSmall ?? (byteCount <= Self.smallLogBytes))
        let found: WriteAheadLog<Channel.Stable>.Recovered
        do { found = try WriteAheadLog.recover(from: directory, settings: settings) } catch {
            throw .storage(folder: path, error)
        }
        // Keep the state in memory if the files have lost part of it.
        guard found.log.durableSequence >= sequence else { throw .missing(path: path) }
        log = found.log
        return found.report
    }

    /// Returns whether an earlier process stopped before it had erased what a record discards.
    ///
    /// Erasing removes the segment with that record, so the files need no other marker.
    private func findStaleData(after report: Storage.RecoveryReport) throws(FileError) -> Bool {
        guard report.leftovers.isEmpty, try repairLeftovers().isEmpty else { return true }
        let directory = try opened().directory
        do throws(Storage.Failure) {
            for case .segment(let number) in files.keys {
                var scanner = try Storage.FileScanner(.segment(number), in: directory, settings: settings)
                while let finding = try scanner.next() {
                    // Decoding the many batches, which have the tag 0, would slow down the start.
                    guard case .frame(_, let payload, at: _) = finding, payload.first != 0 else { continue }
                    var reader = WireReader(payload)
                    if (try? Channel.Stable.Record(from: &reader))?.discardsData == true { return true }
                }
            }
        } catch {
            throw .storage(folder: path, error)
        }
        return false
    }

    /// Returns the paths of the folders in which `mesh wal repair` has set files aside.
    private func repairLeftovers() throws(FileError) -> [String] {
        try ChannelDirectory.entries(of: path).filter { $0.hasPrefix("aside-") }.map { "\(path)/\($0)" }
    }

    private static func holdsRecords(_ file: Storage.File) -> Bool {
        switch file {
        case .segment, .image: true
        case .newSegment, .newImage, .damagedSegment, .damagedImage, .closed: false
        }
    }

    private static func status(of path: String) throws(FileError) -> stat {
        var status = stat()
        guard unsafe stat(path, &status) == 0 else { throw FileError(errno, at: path) }
        return status
    }

    private static func changeTime(_ status: stat) -> Instant {
        Instant(nanoseconds: Int64(status.st_ctim.tv_sec) * 1_000_000_000 + Int64(status.st_ctim.tv_nsec))
    }

    // MARK: - Writing

    private func opened() throws(FileError) -> OpenFolder {
        if let folder { return folder }
        let opened = try OpenFolder(path)
        folder = opened
        return opened
    }

    /// Creates the first segment of this process, and removes obsolete files.
    private func start() throws(FileError) {
        try finish(.log)
        try finish(.image)
    }

    private func finish(_ lane: Storage.Lane) throws(FileError) {
        while let operation = log.nextOperation(in: lane) { try perform(operation, in: lane) }
        if let error = FileError(failureOf: log, in: path) { throw error }
    }

    private func perform(_ operation: Storage.Operation, in lane: Storage.Lane) throws(FileError) {
        let folder = try opened()
        if case .write(let file, at: _, _) = operation, Self.holdsRecords(file) {
            // The write is about to hide the time of any other change.
            if try changeTime(ofCurrent: file, in: folder) != files[file] { wasTouched = true }
        }
        if lane == .log { try folder.logLane.perform(operation) } else { try folder.snapshotLane.perform(operation) }
        switch operation {
        case .write(_, at: _, let bytes): byteCount += bytes.count
        case .sync(let file) where file == folder.segment?.file:
            files[file] = try changeTime(ofCurrent: file, in: folder)
        case .rename(_, to: let file): files[file] = Self.changeTime(try Self.status(of: "\(path)/\(file)"))
        case .delete(let file): files[file] = nil
        case .create, .sync, .syncDirectory: break
        }
        _ = log.completed(lane)
    }

    /// Throws if the current segment was deleted or replaced, because writing to its descriptor still succeeds.
    private func changeTime(ofCurrent file: Storage.File, in folder: OpenFolder) throws(FileError) -> Instant {
        let known = folder.segment?.file == file ? folder.segment : nil
        let filePath = known?.path ?? "\(path)/\(file)"
        let status = try Self.status(of: filePath)
        if let known, known.inode != status.st_ino { throw .missing(path: filePath) }
        folder.segment = (file, filePath, status.st_ino)
        return Self.changeTime(status)
    }

    /// Stops the log after an error, and removes its unfinished files, so that retries do not accumulate them.
    private func abandon() {
        log.failed(.device)
        guard folder != nil else { return }
        for entry in (try? ChannelDirectory.entries(of: path)) ?? [] {
            switch Storage.File(name: Bytes(entry)) {
            case .newSegment, .newImage: _ = unsafe unlink("\(path)/\(entry)")
            case _: break
            }
        }
        release()
    }
}
