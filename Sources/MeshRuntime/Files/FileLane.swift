import Glibc
public import MeshCore

/// Performs the operations of one lane of a log on real files, in order.
///
/// Each lane has its own, so that two threads can work on both: they never use the same open file. Every call blocks
/// until the system has answered. The first error stops the lane permanently, because a failed sync leaves unknown data
/// on the disk, and a repeated one may falsely succeed.
///
/// A sync is cheap if the file's blocks were written before, because the file system then has no metadata to make
/// durable. So space is filled with zeros ahead of small writes, and new segments reuse the files of removed ones.
/// Their old content is harmless: the checksum of a record contains its segment's number, and no number is reused. Each
/// write into such a file is followed by a sector of zeros, so that an undamaged log ends as in a new file.
///
/// Source: "fsyncgate" (PostgreSQL, 2018); Rebello et al., "Can Applications Recover from fsync Failures?", ATC 2020.
public struct FileLane: ~Copyable {
    private let folder: FileDirectory
    /// The size of the log's sectors if files are reused; `nil` otherwise.
    private let recycledSector: Int?
    /// Files that were created here and are still being written, usually one.
    private var open: [OpenFile] = []
    /// Files of removed segments whose old names may return until the folder is synced.
    private var removed: [String] = []
    /// The error that ended this lane.
    public private(set) var failure: FileError?

    private struct OpenFile {
        var file: Storage.File
        let descriptor: Int32
        /// The size at its creation; 0 if the space may not be reserved.
        var room: Int64 = 0
        /// The position up to which the blocks have been written before.
        var writtenUpTo = Int64.max
        /// Whether it has old content.
        var isRecycled = false
    }

    /// The number of zeros ahead of small writes, 1 MiB; writes up to 96 KiB are small, and above that the zeros cost
    /// more than they save.
    private static var aheadBytes: Int64 { 1 << 20 }
    private static var smallBytes: Int { 96 << 10 }

    /// Creates a lane on a folder that this process holds.
    ///
    /// - Parameter recycledSector: The size of the log's sectors, to reuse the files of removed segments; `nil` removes
    ///   them.
    public init(_ folder: FileDirectory, recycledSector: Int? = nil) {
        invariant(folder.isHeld, "only who holds a folder writes to it")
        self.folder = folder
        self.recycledSector = recycledSector
    }

    deinit {
        for entry in open { _ = close(entry.descriptor) }
    }

    /// Does one operation.
    ///
    /// - Throws: The system's error, which is repeated for every later operation.
    public mutating func perform(_ operation: Storage.Operation) throws(FileError) {
        if let failure { throw failure }
        do {
            switch operation {
            case .create(let file, let byteCount): try create(file, byteCount)
            case .write(let file, at: let offset, let bytes): try write(bytes, to: file, at: offset)
            case .sync(let file): try sync(file)
            case .rename(let file, to: let other): try rename(file, to: other)
            case .delete(let file): try delete(file)
            case .syncDirectory: try syncDirectory()
            }
        } catch {
            failure = error
            throw error
        }
    }

    private func check(_ result: Int32, _ path: @autoclosure () -> String) throws(FileError) {
        guard result == 0 else { throw FileError(errno, at: path()) }
    }

    private func path(of file: Storage.File) -> String { "\(folder.path)/\(file)" }

    /// The index of an open file; opens it if necessary.
    private mutating func place(of file: Storage.File) throws(FileError) -> Int {
        if let place = open.firstIndex(where: { $0.file == file }) { return place }
        let descriptor = unsafe openat(folder.descriptor, file.description, O_RDWR | O_CLOEXEC)
        guard descriptor >= 0 else { throw FileError(errno, at: path(of: file)) }
        open.append(OpenFile(file: file, descriptor: descriptor))
        return open.count - 1
    }

    /// Closes a file after its last write.
    private mutating func release(_ file: Storage.File) {
        guard let place = open.firstIndex(where: { $0.file == file }) else { return }
        _ = close(open[place].descriptor)
        open.remove(at: place)
    }

    private mutating func sync(_ file: Storage.File) throws(FileError) {
        #if MUTANTS
        if RuntimeMutant.answersBeforeSync.isPlanted { return }
        #endif
        let wasOpen = open.contains { $0.file == file }
        // An interruption counts as a failure, because it may hide an error.
        try check(fdatasync(open[try place(of: file)].descriptor), path(of: file))
        if !wasOpen { release(file) }
    }

    private mutating func rename(_ file: Storage.File, to other: Storage.File) throws(FileError) {
        try check(
            unsafe renameat(folder.descriptor, file.description, folder.descriptor, other.description),
            path(of: file))
        // A segment is renamed before its first record, an image after its last.
        if case .newSegment = file, let place = open.firstIndex(where: { $0.file == file }) {
            open[place].file = other
        } else {
            release(file)
        }
    }
}

// MARK: - Making and removing files

extension FileLane {
    private mutating func create(_ file: Storage.File, _ byteCount: Int64) throws(FileError) {
        // All earlier writes in this lane are synced by now.
        for entry in open { _ = close(entry.descriptor) }
        open.removeAll(keepingCapacity: true)
        if case .newSegment = file, recycledSector != nil, let spare = folder.takeSpare() {
            return try recycle(spare, as: file, byteCount)
        }
        let flags = O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC
        let descriptor = unsafe openat(folder.descriptor, file.description, flags, 0o644)
        guard descriptor >= 0 else { throw FileError(errno, at: path(of: file)) }
        open.append(OpenFile(file: file, descriptor: descriptor))
        guard byteCount > 0, try reserve(byteCount, in: descriptor, of: file) else { return }
        open[0].room = byteCount
        open[0].writtenUpTo = 0
    }

    /// Reserves space; `false` if the file system cannot, and only sets the size.
    private func reserve(_ byteCount: Int64, in descriptor: Int32, of file: Storage.File) throws(FileError) -> Bool {
        var reason = posix_fallocate(descriptor, 0, off_t(byteCount))
        while reason == EINTR { reason = posix_fallocate(descriptor, 0, off_t(byteCount)) }
        switch reason {
        case 0: return true
        case EOPNOTSUPP, EINVAL:
            try check(ftruncate(descriptor, off_t(byteCount)), path(of: file))
            return false
        case _: throw FileError(reason, at: path(of: file))
        }
    }

    /// Reuses a removed segment's file for a new one.
    private mutating func recycle(_ spare: String, as file: Storage.File, _ byteCount: Int64) throws(FileError) {
        let place = "\(folder.path)/\(spare)"
        let descriptor = unsafe openat(folder.descriptor, spare, O_RDWR | O_CLOEXEC)
        guard descriptor >= 0 else { throw FileError(errno, at: place) }
        open.append(OpenFile(file: file, descriptor: descriptor))
        var status = stat()
        try check(unsafe fstat(descriptor, &status), place)
        let found = Int64(status.st_size)
        if found > byteCount { try check(ftruncate(descriptor, off_t(byteCount)), place) }
        var isReserved = true
        if found < byteCount { isReserved = try reserve(byteCount, in: descriptor, of: file) }
        try check(unsafe renameat(folder.descriptor, spare, folder.descriptor, file.description), place)
        open[0].isRecycled = true
        open[0].room = byteCount
        if isReserved && found < byteCount { open[0].writtenUpTo = found }
    }

    private mutating func delete(_ file: Storage.File) throws(FileError) {
        release(file)
        if case .segment(let number) = file, recycledSector != nil, folder.wantsSpares(besides: removed.count) {
            let spare = FileDirectory.spareName(number)
            if unsafe renameat(folder.descriptor, file.description, folder.descriptor, spare) == 0 {
                removed.append(spare)
                return
            }
        } else if unsafe unlinkat(folder.descriptor, file.description, 0) == 0 {
            return
        }
        // An earlier attempt may have removed the file already.
        guard errno != ENOENT else { return }
        throw FileError(errno, at: path(of: file))
    }

    private mutating func syncDirectory() throws(FileError) {
        #if MUTANTS
        if RuntimeMutant.namesNotSynced.isPlanted { return }
        #endif
        try check(fsync(folder.descriptor), folder.path)
        // Until this sync a crash could have restored the old names, with which the old content belongs.
        for spare in removed { folder.addSpare(spare) }
        removed.removeAll(keepingCapacity: true)
    }
}

// MARK: - Writing

extension FileLane {
    private mutating func write(_ bytes: [UInt8], to file: Storage.File, at offset: Int64) throws(FileError) {
        let place = try place(of: file)
        try Self.writeAll(bytes, to: open[place].descriptor, at: offset, path(of: file))
        let end = offset + Int64(bytes.count)
        let entry = open[place]
        var zeroEnd = end
        if end > entry.writtenUpTo {
            if bytes.count <= Self.smallBytes { zeroEnd = min(end + Self.aheadBytes, entry.room) }
            open[place].writtenUpTo = max(zeroEnd, end)
        } else if entry.isRecycled, let recycledSector {
            zeroEnd = min(end + Int64(recycledSector), entry.room)
        }
        guard zeroEnd > end else { return }
        try Self.writeZeros(to: entry.descriptor, from: end, upTo: zeroEnd, path(of: file))
    }

    private static let zeros = [UInt8](repeating: 0, count: 64 << 10)

    /// Writes zeros over a range.
    static func writeZeros(
        to descriptor: Int32, from start: Int64, upTo end: Int64, _ path: @autoclosure () -> String
    ) throws(FileError) {
        var offset = start
        while offset < end {
            let count = min(Int(end - offset), zeros.count)
            try writeAll(zeros, count: count, to: descriptor, at: offset, path())
            offset += Int64(count)
        }
    }

    /// Writes all bytes, or the first `count` of them, in as many calls as the system needs.
    static func writeAll(
        _ bytes: [UInt8], count wanted: Int? = nil, to descriptor: Int32, at offset: Int64,
        _ path: @autoclosure () -> String
    ) throws(FileError) {
        let wanted = wanted ?? bytes.count
        var written = 0
        while written < wanted {
            let count = unsafe bytes.withUnsafeBytes { buffer in
                unsafe pwrite(
                    descriptor, buffer.baseAddress?.advanced(by: written), wanted - written,
                    off_t(offset) + off_t(written))
            }
            #if MUTANTS
            if RuntimeMutant.shortWriteForgotten.isPlanted { return }
            #endif
            if count > 0 {
                written += count
            } else if count == 0 {
                throw FileError(EIO, at: path())
            } else if errno != EINTR {
                throw FileError(errno, at: path())
            }
        }
    }
}
