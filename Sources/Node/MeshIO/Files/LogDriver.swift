public import MeshCore

/// Runs a write-ahead log in a folder: opens it, recovers it, and performs its file operations.
///
/// ```swift
/// var driver = try LogDriver<Raft.Stable>(opening: "/var/lib/node")
/// driver.append(record, ticket)              // once for each record
/// let durable = try driver.commit()          // one write and one sync for all of them
/// ```
///
/// Both calls are synchronous. An application with other work to do, such as appending the next records, can leave the
/// disk I/O to background threads:
///
/// ```swift
/// try driver.start()                         // starts writing the appended records
/// driver.append(next, ticket)                // encoded while the disk is busy
/// let durable = try driver.wait()            // the first batch is durable, and the next one has started
/// ```
public struct LogDriver<Stable: StableState>: ~Copyable {
    public private(set) var log: WriteAheadLog<Stable>
    /// The result of recovery; empty for a new log.
    public let report: Storage.RecoveryReport
    public let folder: FileDirectory
    private let logLane: BackgroundLane
    private let snapshotLane: BackgroundLane
    /// The bytes that were written to segments since the last commit.
    private var writtenByteCount: Int
    /// The size of the newest snapshot and of the records after it.
    private(set) var byteCount: Int64
    /// What the snapshot in progress has written, and the part of ``byteCount`` that it will replace.
    private var snapshotProgress: (written: Int64?, covered: Int64)

    var partialSnapshotBytes: Int64? { snapshotProgress.written }

    /// The bytes of log for each further step of a snapshot: a quarter of the default size of its writes.
    ///
    /// A snapshot thus outruns the log, however large the batches are.
    private static var bytesPerSnapshotStep: Int { 256 << 10 }

    /// Opens the log in a folder, creating the folder if necessary, and makes the recovered records durable again.
    ///
    /// - Throws: ``FileError/locked(folder:process:)`` if another process holds the lock,
    ///   ``FileError/storage(folder:_:)`` if the content is unreadable, or another file system error.
    public init(opening path: String, settings: Storage.Settings = Storage.Settings()) throws(FileError) {
        let (folder, found) = try Self.read(path, settings)
        self = try Self.prepared(LogDriver(folder, found.log, found.report))
    }

    /// Opens a damaged log with the records before the damage; see `WriteAheadLog.salvage(from:settings:)`.
    init(salvaging path: String, settings: Storage.Settings) throws(FileError) {
        let folder = try FileDirectory.locking(path)
        let found: (log: WriteAheadLog<Stable>, report: Storage.RecoveryReport)
        do throws(Storage.Failure) {
            if let salvaged = try WriteAheadLog<Stable>.salvage(from: folder, settings: settings) {
                found = (salvaged.log, salvaged.report.recovery)
            } else {
                let recovered = try WriteAheadLog<Stable>.recover(from: folder, settings: settings)
                found = (recovered.log, recovered.report)
            }
        } catch {
            throw .storage(folder: path, error)
        }
        self = try Self.prepared(LogDriver(folder, found.log, found.report))
    }

    private init(_ folder: FileDirectory, _ log: WriteAheadLog<Stable>, _ report: Storage.RecoveryReport) {
        self.log = log
        self.report = report
        self.folder = folder
        self.writtenByteCount = 0
        self.byteCount = folder.allocatedByteCount
        self.snapshotProgress = (written: nil, covered: 0)
        let sector = log.settings.sectorBytes
        self.logLane = BackgroundLane(folder, recycledSector: sector, name: "log")
        self.snapshotLane = BackgroundLane(folder, recycledSector: sector, name: "image")
    }

    /// Performs the operations that must finish before the node starts.
    private static func prepared(_ driver: consuming LogDriver) throws(FileError) -> LogDriver {
        while !driver.log.isReady { _ = try driver.perform(in: .log) }
        try driver.drainSnapshotLane()
        // The segments hold every record, so a state whose snapshot cannot be read back must not prevent the start.
        driver.log.skipRefusedSnapshot()
        return driver
    }

    private static func read(
        _ path: String, _ settings: Storage.Settings
    ) throws(FileError) -> (FileDirectory, WriteAheadLog<Stable>.Recovered) {
        do { try settings.check() } catch { throw .settings(error) }
        let folder = try FileDirectory.locking(path)
        try folder.dropPageCache()
        folder.releasePreallocatedSpace()
        try folder.removeSpares()
        do {
            return (folder, try WriteAheadLog<Stable>.recover(from: folder, settings: settings))
        } catch {
            throw .storage(folder: path, error)
        }
    }

    /// Appends a record; ``commit()`` makes it durable, or throws if the record could not be read back.
    ///
    /// - Complexity: O(size of the record).
    public mutating func append(_ record: consuming Stable.Record, _ ticket: Ticket) {
        log.append(record, ticket)
    }

    /// Makes all appended records durable with one write and one sync, and writes a part of a snapshot if one is due.
    ///
    /// - Returns: The last durable ticket; `nil` if no record was waiting.
    /// - Throws: The first error, after which the log must be opened again.
    public mutating func commit() throws(FileError) -> Ticket? {
        var last = try waitForLane(.log)
        while !log.isIdle { last = try perform(in: .log) ?? last }
        _ = try waitForLane(.image)
        #if MUTANTS
        if RuntimeMutant.snapshotFallsBehind.isEnabled { writtenByteCount = 0 }
        #endif
        for _ in 0...exchange(&writtenByteCount, with: 0) / Self.bytesPerSnapshotStep { _ = try perform(in: .image) }
        return last
    }

    /// Writes a snapshot of all durable records, so that older segments can be deleted.
    public mutating func writeSnapshot() throws(FileError) {
        try finishSnapshot()
        log.beginSnapshot()
        try finishSnapshot()
    }

    /// Makes everything durable and records a clean shutdown, so that the next recovery treats any loss as damage.
    ///
    /// - Throws: The first error, after which the log must be opened again.
    public mutating func close() throws(FileError) {
        _ = try commit()
        try checkFailure()
        log.close()
        while let operation = log.nextOperation(in: .log) { _ = try execute(operation, in: .log) }
    }

    /// The disk space that a purge would replace: that of all files, less the segment that it begins.
    var purgeableByteCount: Int64 { max(byteCount, folder.allocatedByteCount - Int64(log.settings.segmentBytes)) }

    /// Replaces all files by a snapshot and an empty segment, and frees their space.
    mutating func purge() throws(FileError) {
        _ = try commit()
        try finishSnapshot()
        log.beginSegment()
        while let operation = log.nextOperation(in: .log) { _ = try execute(operation, in: .log) }
        log.beginPurge()
        try finishSnapshot()
        try folder.removeSpares()
        byteCount = (try? folder.byteCount(of: .image(log.snapshotSequence))) ?? 0
    }

    mutating func finishSnapshot() throws(FileError) {
        try drainSnapshotLane()
        try checkFailure()
    }

    private mutating func drainSnapshotLane() throws(FileError) {
        _ = try waitForLane(.image)
        while let operation = log.nextOperation(in: .image) { _ = try execute(operation, in: .image) }
    }

    /// Performs the next operation of a lane, if there is one.
    private mutating func perform(in lane: Storage.Lane) throws(FileError) -> Ticket? {
        guard let operation = log.nextOperation(in: lane) else {
            try checkFailure()
            return nil
        }
        return try execute(operation, in: lane)
    }

    private func checkFailure() throws(FileError) {
        if let error = FileError(failureOf: log, in: folder.path) { throw error }
    }

    private mutating func execute(
        _ operation: consuming Storage.Operation, in lane: Storage.Lane
    ) throws(FileError) -> Ticket? {
        do {
            try (lane == .log ? logLane : snapshotLane).perform(operation)
        } catch {
            log.failed(error.failure)
            throw error
        }
        return didComplete(operation, in: lane)
    }

    /// Reports a completed operation to the log.
    private mutating func didComplete(_ operation: consuming Storage.Operation, in lane: Storage.Lane) -> Ticket? {
        if lane == .image { countSnapshot(operation) }
        if case .write(_, at: _, let bytes) = consume operation, lane == .log {
            byteCount &+= Int64(bytes.count)
            writtenByteCount &+= bytes.count
            log.reuse(consume bytes)
        }
        return log.completed(lane)
    }

    private mutating func countSnapshot(_ operation: Storage.Operation) {
        switch operation {
        case .create: snapshotProgress = (written: 0, covered: byteCount)
        case .write(_, at: let offset, let bytes): snapshotProgress.written = offset + Int64(bytes.count)
        case .rename: byteCount += (snapshotProgress.written.take() ?? 0) - snapshotProgress.covered
        case .sync, .delete, .syncDirectory: break
        }
    }
}

// MARK: - Background I/O

extension LogDriver {
    /// Whether the disk is writing a batch; ``wait()`` returns when it is durable.
    public var isBusy: Bool { logLane.isBusy }

    /// Starts writing the appended records in the background, unless a batch is already in progress.
    ///
    /// - Throws: The first error, after which the log must be opened again.
    public mutating func start() throws(FileError) {
        try checkFailure()
        if !logLane.isBusy { logLane.begin(operations(in: .log)) }
        if let completion = snapshotLane.finishIfDone() { _ = try reportCompletion(completion, in: .image) }
        if !snapshotLane.isBusy { snapshotLane.begin(operations(in: .image)) }
    }

    /// Waits until the current batch is durable, then starts the next one with the records appended meanwhile.
    ///
    /// - Returns: The last durable ticket; `nil` if no batch was in progress.
    /// - Throws: The first error, after which the log must be opened again.
    public mutating func wait() throws(FileError) -> Ticket? {
        try start()
        let ticket = try waitForLane(.log)
        try start()
        return ticket
    }

    /// Removes and returns all pending operations of a lane.
    private mutating func operations(in lane: Storage.Lane) -> [Storage.Operation] {
        var operations: [Storage.Operation] = []
        while let operation = log.nextOperation(in: lane) { operations.append(operation) }
        return operations
    }

    /// Waits for a lane's background batch, if there is one.
    private mutating func waitForLane(_ lane: Storage.Lane) throws(FileError) -> Ticket? {
        guard let completion = lane == .log ? logLane.finish() : snapshotLane.finish() else { return nil }
        return try reportCompletion(completion, in: lane)
    }

    /// Reports the result of a batch to the log.
    private mutating func reportCompletion(_ completion: consuming LaneThread.Completion, in lane: Storage.Lane)
        throws(FileError) -> Ticket?
    {
        var last: Ticket?
        let (count, failure) = (completion.count, completion.failure)
        // Move the operations out one by one, so that the log gets each buffer back uniquely referenced.
        var operations: [Storage.Operation] = []
        swap(&operations, &completion.operations)
        operations.reverse()
        for _ in 0..<count {
            guard let operation = operations.popLast() else { break }
            last = didComplete(operation, in: lane) ?? last
        }
        guard let failure else { return last }
        log.failed(failure.failure)
        throw failure
    }
}
