import CLinux
import Glibc
public import MeshCore
import Synchronization

/// The folder of a write-ahead log on a real disk.
///
/// At most one process has a folder open for writing: it locks the file `lock` and writes its process id into it. The
/// system releases the lock when the process exits. Reading needs no lock.
///
/// Every read opens and closes the file, so that no descriptor stays open or becomes stale.
public final class FileDirectory: StorageDirectory, Sendable {
    /// The path as the caller gave it.
    public let path: String
    /// The descriptor of the folder, which stays valid if the folder is moved.
    let descriptor: Int32
    /// The descriptor of the lock file; -1 if the folder is open only for reading.
    private let lock: Int32
    /// The names of removed segment files that new segments may reuse.
    private let spares = Mutex<[String]>([])
    /// The size of each file that must stay in place; `nil` unless the folder is watched.
    let watchedSizes: Mutex<[Storage.File: Int64]?> = Mutex(nil)

    public var isLocked: Bool { lock >= 0 }

    private init(path: String, descriptor: Int32, lock: Int32) {
        self.path = path
        self.descriptor = descriptor
        self.lock = lock
    }

    deinit {
        if lock >= 0 {
            // Unlock explicitly: a child process that is being spawned shares the descriptor, and with it the lock.
            _ = flock(lock, LOCK_UN)
            _ = close(lock)
        }
        _ = close(descriptor)
    }

    /// Opens a folder for reading.
    public static func reading(_ path: String) throws(FileError) -> FileDirectory {
        FileDirectory(path: path, descriptor: try openFolder(path), lock: -1)
    }

    /// Opens and locks a folder for writing; creates it if necessary.
    ///
    /// The files of the log become private to their owner. An existing folder keeps its mode, because it may be shared.
    ///
    /// - Throws: ``FileError/locked(folder:process:)`` if another process, or another instance of this type, holds the
    ///   lock.
    public static func locking(_ path: String) throws(FileError) -> FileDirectory {
        if unsafe mkdir(path, 0o700) == 0 {
            // The name of a new folder must be durable as well.
            let parent = try openFolder(path + "/..")
            defer { _ = close(parent) }
            guard fsync(parent) == 0 else { throw FileError(errno, at: path) }
        } else if errno != EEXIST {
            throw FileError(errno, at: path)
        }
        let folder = try openFolder(path)
        do {
            let directory = FileDirectory(path: path, descriptor: folder, lock: try takeLock(in: folder, path))
            directory.makeContentPrivate()
            return directory
        } catch {
            _ = close(folder)
            throw error
        }
    }

    /// Removes other users' access to the log, its channels and its repaired parts, as far as this user can.
    private func makeContentPrivate() {
        for name in (try? names()) ?? []
        where Storage.File(name: Bytes(name)) != nil || name == "channels" || name.hasPrefix("aside-") {
            var status = stat()
            guard unsafe fstatat(descriptor, name, &status, 0) == 0, status.st_mode & 0o077 != 0 else { continue }
            _ = unsafe fchmodat(descriptor, name, status.st_mode & 0o7700, 0)
        }
    }

    /// Syncs the folder of a new or renamed file, so that a power failure cannot restore the old name.
    package static func syncName(of path: String) throws(FileError) {
        let end = path.lastIndex(of: "/")
        let folder = try openFolder(end.map { String(path[...$0]) } ?? ".")
        defer { _ = close(folder) }
        guard fsync(folder) == 0 else { throw FileError(errno, at: path) }
    }

    private static func openFolder(_ path: String) throws(FileError) -> Int32 {
        let folder = unsafe open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard folder >= 0 else { throw FileError(errno, at: path) }
        return folder
    }

    private static func takeLock(in folder: Int32, _ path: String) throws(FileError) -> Int32 {
        let file = unsafe openat(folder, "lock", O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard file >= 0 else { throw FileError(errno, at: path) }
        guard flock(file, LOCK_EX | LOCK_NB) == 0 else {
            let reason = errno
            defer { _ = close(file) }
            guard reason == EWOULDBLOCK else { throw FileError(reason, at: path) }
            throw .locked(folder: path, process: lockOwnerID(in: file))
        }
        let text = Array("\(getpid())\n".utf8)
        _ = ftruncate(file, 0)
        _ = unsafe text.withUnsafeBytes { bytes in unsafe pwrite(file, bytes.baseAddress, bytes.count, 0) }
        return file
    }

    /// The process id in a lock file.
    private static func lockOwnerID(in file: Int32) -> Int32? {
        let bytes = unsafe [UInt8](unsafeUninitializedCapacity: 16) { buffer, count in
            let found = unsafe pread(file, buffer.baseAddress, 16, 0)
            count = found > 0 ? found : 0
        }
        return Int32(String(decoding: bytes.prefix { $0 != 10 }, as: UTF8.self))
    }

    /// The id of the process that holds this folder's lock; `nil` if there is none, or if it is this process.
    public var lockOwner: Int32? {
        guard lock < 0 else { return nil }
        let file = unsafe openat(descriptor, "lock", O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return nil }
        defer { _ = close(file) }
        guard flock(file, LOCK_SH | LOCK_NB) != 0 else { return nil }
        return Self.lockOwnerID(in: file)
    }
}

// MARK: - Recycling segment files

extension FileDirectory {
    /// The maximum number of removed segment files kept for reuse, 4, which is space that the log already occupied.
    private static var spareLimit: Int { 4 }

    private static var sparePrefix: String { "spare-" }

    /// The name of a removed segment's file.
    static func spareName(_ number: UInt64) -> String { sparePrefix + String(number, radix: 16) }

    /// Whether another file should be kept, counting `count` files that are about to be added.
    func wantsSpares(besides count: Int) -> Bool { spares.withLock { $0.count + count < Self.spareLimit } }

    /// Keeps a file for reuse once a crash cannot restore its old name.
    func addSpare(_ name: String) { spares.withLock { $0.append(name) } }

    /// Removes and returns a file to reuse.
    func takeSpare() -> String? { spares.withLock { $0.popLast() } }

    /// Deletes the spare files.
    ///
    /// Those of an earlier process are never reused: a crash may have left one with two names, and reuse would
    /// overwrite a segment of the log.
    func removeSpares() throws(FileError) {
        spares.withLock { $0 = [] }
        let found: [String]
        do { found = try names() } catch { throw .storage(folder: path, error) }
        for name in found where name.utf8.starts(with: Self.sparePrefix.utf8) {
            guard unsafe unlinkat(descriptor, name, 0) == 0 || errno == ENOENT else {
                throw FileError(errno, at: "\(path)/\(name)")
            }
        }
    }
}

// MARK: - Preparing for recovery

extension FileDirectory {
    /// Releases the disk space that earlier processes preallocated after the content of their files.
    ///
    /// Nothing is written there again. The files keep their size and read as zeros there, so the log is unchanged.
    /// Otherwise each restart would waste up to a segment. File systems without sparse files keep the space.
    func releasePreallocatedSpace() {
        guard let found = try? files() else { return }
        for file in found {
            let descriptor = unsafe openat(self.descriptor, file.description, O_RDWR | O_CLOEXEC)
            guard descriptor >= 0 else { continue }
            defer { _ = close(descriptor) }
            // Copying tools and file systems also turn zeros within the content into holes, so only the space after the
            // last data is certainly unused.
            var end: off_t = 0
            while case let data = lseek(descriptor, end, Int32(SEEK_DATA)), data >= 0 {
                end = lseek(descriptor, data, Int32(SEEK_HOLE))
                guard end > data else { break }
            }
            guard errno == ENXIO, end >= 0 else { continue }
            end = off_t(startOfZeros(in: file, before: Int64(end)))
            let size = lseek(descriptor, 0, Int32(SEEK_END))
            guard end < size else { continue }
            _ = fallocate(descriptor, Int32(FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE), end, size - end)
        }
    }

    /// Returns the page boundary from which a file has only zeros up to `end`, such as those that a lane wrote ahead.
    private func startOfZeros(in file: Storage.File, before end: Int64) -> Int64 {
        let page: Int64 = 4_096
        var start: Int64 = end
        while start > 0 {
            let offset: Int64 = max(0, (start / page - 16) * page)
            let count: Int = Int(start - offset)
            guard let bytes = try? read(file, at: offset, count: count), bytes.count == count else { break }
            if let last = bytes.lastIndex(where: { $0 != 0 }) {
                return min(start, offset + (Int64(last) / page + 1) * page)
            }
            start = offset
        }
        return start
    }

    /// Syncs every file of the log and drops it from the page cache, so that later reads come from the disk.
    ///
    /// After a failed sync, the page cache still contains data that the disk lacks, and marks it as clean. A restarted
    /// process that read it would rely on data that is not durable.
    ///
    /// Source: Rebello et al., "Can Applications Recover from fsync Failures?", ATC 2020, section 3.
    ///
    /// - Complexity: O(bytes that are not durable).
    public func dropPageCache() throws(FileError) {
        let found: [Storage.File]
        do { found = try files() } catch { throw .storage(folder: path, error) }
        for file in found {
            let filePath = "\(path)/\(file)"
            let source = unsafe openat(descriptor, file.description, O_RDONLY | O_CLOEXEC)
            guard source >= 0 else { throw FileError(errno, at: filePath) }
            defer { _ = close(source) }
            guard fdatasync(source) == 0 else { throw FileError(errno, at: filePath) }
            let reason = posix_fadvise(source, 0, 0, POSIX_FADV_DONTNEED)
            guard reason == 0 else { throw FileError(reason, at: filePath) }
        }
    }
}

// MARK: - Reading

extension FileDirectory {
    /// The files of the log; other files in the folder are ignored.
    public func files() throws(Storage.Failure) -> [Storage.File] {
        try names().compactMap { Storage.File(name: Bytes($0)) }
    }

    /// The names of all files in the folder, sorted.
    public func names() throws(Storage.Failure) -> [String] {
        let copy = unsafe openat(descriptor, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard copy >= 0 else { throw .device }
        guard let stream = unsafe fdopendir(copy) else {
            _ = close(copy)
            throw .device
        }
        defer { unsafe closedir(stream) }
        var names: [String] = []
        errno = 0
        while let entry = unsafe readdir(stream) {
            let name = unsafe withUnsafePointer(to: &entry.pointee.d_name) { pointer in
                unsafe pointer.withMemoryRebound(to: CChar.self, capacity: 256) { unsafe String(cString: $0) }
            }
            if name != "." && name != ".." { names.append(name) }
            errno = 0
        }
        guard errno == 0 else { throw .device }
        return names.sorted()
    }

    /// The disk space of the log's files and of the spare ones.
    var allocatedByteCount: Int64 {
        (((try? files()) ?? []).map(\.description) + spares.withLock { $0 }).reduce(0) { sum, name in
            var status: stat = stat()
            return unsafe fstatat(descriptor, name, &status, 0) == 0 ? sum + Int64(status.st_blocks) * 512 : sum
        }
    }

    /// The size of a file in bytes.
    public func byteCount(of file: Storage.File) throws(Storage.Failure) -> Int64 {
        var status = stat()
        guard unsafe fstatat(descriptor, file.description, &status, 0) == 0 else {
            throw errno == ENOENT ? .missing(file) : .device
        }
        return Int64(status.st_size)
    }

    /// Reads bytes from an offset; fewer only at the end of the file.
    public func read(_ file: Storage.File, at offset: Int64, count: Int) throws(Storage.Failure) -> [UInt8] {
        let source = unsafe openat(descriptor, file.description, O_RDONLY | O_CLOEXEC)
        guard source >= 0 else { throw errno == ENOENT ? .missing(file) : .device }
        defer { _ = close(source) }
        var failed = false
        let bytes = unsafe [UInt8](unsafeUninitializedCapacity: count) { buffer, filled in
            while filled < count {
                let found = unsafe pread(
                    source, buffer.baseAddress?.advanced(by: filled), count - filled, off_t(offset) + off_t(filled))
                if found == 0 { return }
                if found > 0 {
                    filled += found
                } else if errno != EINTR {
                    failed = true
                    return
                }
            }
        }
        guard !failed else { throw .device }
        return bytes
    }
}
