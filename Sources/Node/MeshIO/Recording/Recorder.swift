import Glibc
public import MeshCore
import Synchronization

/// Records the inputs of a node for deterministic replay; see `Recording`.
///
/// ```swift
/// let recorder = try Recorder(path)
/// recorder.begin(
///     Recording.Start(configuration, seed: seed, restored: stable, at: now, uptime: SystemClock.uptime))
/// driver.witness = recorder
/// ```
///
/// The inputs that cause an effect are written before the effect leaves the node, so a recording that ends with a
/// killed process explains all of its effects. The file is not synced, so its tail may be missing after a power
/// failure. A file error stops the recording but not the node; see ``failure``.
public final class Recorder: StepObserver {
    private let state: Mutex<State>

    fileprivate struct State: ~Copyable {
        let path: String
        let byteLimit: Int
        var file: Int32
        var byteCount: Int
        /// The offset of this incarnation's first input.
        var incarnationStart = 0
        var writer = Recording.Writer()
        var failure: FileError?
        /// Whether recording stopped only because the file is full, which a new file fixes.
        var isFull = false

        /// Whether this incarnation's inputs have used a quarter of the limit.
        var hasUsedQuarter: Bool { byteCount - incarnationStart > byteLimit / 4 }

        deinit { if file >= 0 { _ = close(file) } }
    }

    /// Opens a recording and continues after its last complete frame, or creates it.
    ///
    /// - Parameters:
    ///   - path: The file.
    ///   - byteLimit: The maximum size of the recording, 256 MiB by default. An incarnation that starts when half of it
    ///     is used rotates the file; the previous file is kept with the suffix `.old`. ``fullness`` indicates when to
    ///     start one.
    /// - Throws: The system's error, or ``FileError/notARecording(path:)`` for a file that is not a recording.
    public init(_ path: String, byteLimit: Int = 256 << 20) throws(FileError) {
        let (file, count) = try Self.open(path)
        self.state = Mutex(State(path: path, byteLimit: byteLimit, file: file, byteCount: count))
    }

    /// The reason why recording has stopped; `nil` while it works.
    public var failure: FileError? { state.withLock { $0.failure } }

    /// The used part of the limit in eighths; 0 while a new incarnation would not help.
    ///
    /// From 4 on, a new incarnation rotates the file. The value stays 0 until inputs have used a quarter of the limit,
    /// so that a state that alone fills half of it does not cause repeated restarts. It is also 0 for a failed
    /// recording, unless the file is merely full.
    public var fullness: Int {
        state.withLock { state in
            guard !state.isFull else { return 8 }
            guard state.failure == nil, state.hasUsedQuarter, state.byteCount > state.byteLimit / 2 else { return 0 }
            return state.byteCount * 8 / max(1, state.byteLimit)
        }
    }

    /// Records the start of an incarnation.
    public func begin(_ start: Recording.Start) {
        state.withLock { state in
            let isFull = state.isFull
            if isFull { state.failure = nil }
            if isFull || state.byteCount > state.byteLimit / 2 { state.rotateFile() }
            state.writer.start(start)
            state.flush()
            // A state that is too large for one file will not fit another.
            state.isFull = false
            state.incarnationStart = state.byteCount
        }
    }

    /// Records an input.
    public func willStep(_ input: Input<MeshNode>, at now: ClockReading) {
        state.withLock { state in
            if state.failure == nil { state.writer.willStep(input, at: now) }
        }
    }

    /// Records a digest of the effects, with which a replay is compared.
    public func didStep(_ effects: borrowing Outbox<Effect<MeshNode>>) {
        state.withLock { state in
            if state.failure == nil { state.writer.didStep(effects) }
        }
    }

    /// Writes the buffered events to the file.
    public func willCommit() { state.withLock { $0.flush() } }

    /// Records a clean shutdown.
    public func end(at now: ClockReading) {
        state.withLock { state in
            if state.failure == nil { state.writer.stop(at: now) }
            state.flush()
        }
    }
}

// MARK: - The file

extension Recorder.State {
    mutating func flush() {
        guard failure == nil, !writer.isEmpty else { return }
        let frame = writer.takeFrame()
        guard byteCount + frame.count <= byteLimit else {
            // Count the events that do not fit as used, because one burst may be larger than all earlier ones.
            isFull = byteCount + frame.count - incarnationStart > byteLimit / 4
            return fail(EFBIG)
        }
        if let number = Recorder.write(frame, to: file) { return fail(number) }
        byteCount += frame.count
        writer.reuse(frame)
    }

    private mutating func fail(_ number: Int32) { failure = FileError(number, at: path) }

    /// Renames the file with the suffix `.old`, replacing an earlier one, and starts a new file.
    mutating func rotateFile() {
        guard failure == nil else { return }
        guard unsafe rename(path, path + ".old") == 0 else { return fail(errno) }
        do throws(FileError) {
            let fresh = try Recorder.open(path)
            _ = close(file)
            (file, byteCount) = (fresh.file, fresh.byteCount)
        } catch {
            failure = error
        }
    }
}

extension Recorder {
    /// Appends bytes to a file.
    ///
    /// - Returns: The system's error, if any.
    fileprivate static func write(_ bytes: [UInt8], to file: Int32) -> Int32? {
        var offset = 0
        while offset < bytes.count {
            let written = unsafe bytes.withUnsafeBytes { buffer in
                unsafe Glibc.write(file, buffer.baseAddress?.advanced(by: offset), buffer.count - offset)
            }
            if written < 0 && errno != EINTR { return errno }
            offset += max(written, 0)
        }
        return nil
    }

    /// Opens a file and truncates an incomplete last frame; a recording of another version is renamed.
    fileprivate static func open(_ path: String) throws(FileError) -> (file: Int32, byteCount: Int) {
        let file = unsafe Glibc.open(path, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0o600)
        guard file >= 0 else { throw FileError(errno, at: path) }
        // Older builds left recordings readable for other users.
        var status = stat()
        if unsafe fstat(file, &status) == 0, status.st_mode & S_IFMT == S_IFREG, status.st_mode & 0o077 != 0 {
            _ = fchmod(file, status.st_mode & 0o700)
        }
        do throws(FileError) {
            if let count = try prepare(file, path) { return (file, count) }
        } catch {
            _ = close(file)
            throw error
        }
        _ = close(file)
        guard unsafe rename(path, path + ".old") == 0 else { throw FileError(errno, at: path) }
        return try open(path)
    }

    /// - Returns: The size of the file; `nil` if another version of this library has written it.
    private static func prepare(_ file: Int32, _ path: String) throws(FileError) -> Int? {
        let head = try bytes(1 << 20, of: file, at: 0, path)
        if head.isEmpty {
            let header = Recording.fileHeader
            if let number = write(header, to: file) { throw FileError(number, at: path) }
            return header.count
        }
        var reader: Recording.Reader
        do throws(Recording.Damage) {
            reader = try Recording.Reader(head)
        } catch {
            if case .version = error { return nil }
            throw .notARecording(path: path)
        }
        guard reader.version == Recording.version else { return nil }
        // Read in chunks: the whole file may exceed a container's memory.
        var end = head.count
        while true {
            do throws(Recording.Damage) { while try reader.skipFrame() {} } catch { break }
            let more = try bytes(max(1 << 20, end - reader.offset), of: file, at: end, path)
            if more.isEmpty { break }
            end += more.count
            reader.append(more)
        }
        guard ftruncate(file, off_t(reader.offset)) == 0 else { throw FileError(errno, at: path) }
        return reader.offset
    }

    /// Reads bytes from an offset; fewer only at the end of the file.
    private static func bytes(
        _ size: Int, of file: Int32, at offset: Int, _ path: String
    ) throws(FileError) -> [UInt8] {
        var number: Int32 = 0
        let bytes = unsafe [UInt8](unsafeUninitializedCapacity: size) { buffer, count in
            while count < size {
                let found = unsafe pread(
                    file, buffer.baseAddress?.advanced(by: count), size - count, off_t(offset + count))
                if found == 0 { return }
                if found < 0 && errno != EINTR {
                    number = errno
                    return
                }
                count += max(found, 0)
            }
        }
        guard number == 0 else { throw FileError(number, at: path) }
        return bytes
    }
}
