import Glibc
package import MeshCore

/// A backup file under construction, which gets its name only when it is whole and durable.
package final class BackupFile {
    /// The name of the file until ``commit(_:)``; it is removed if that is never called.
    package let temporaryPath: String
    package private(set) var byteCount: Int = 0
    private let path: String
    private let descriptor: Int32

    /// - Throws: ``BackupError`` if something other than a backup is at `path`.
    package init(_ path: String) throws {
        _ = try Self.holdsBackup(path)
        self.path = Self.followingLink(path)
        temporaryPath = "\(self.path).partial-\(String(UInt32.random(in: 0 ... .max), radix: 16))"
        descriptor = unsafe open(temporaryPath, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw Self.failure(FileError(errno, at: path), path) }
    }

    deinit {
        guard descriptor >= 0 else { return }
        _ = close(descriptor)
        _ = unsafe unlink(temporaryPath)
    }

    package func append(_ bytes: ArraySlice<UInt8>) throws(BackupError) {
        do { try FileLane.writeAll(Array(bytes), to: descriptor, at: Int64(byteCount), path) } catch {
            throw Self.failure(error, path)
        }
        byteCount += bytes.count
    }

    /// Makes the file durable under its name, or under another if it must not replace the backup there.
    ///
    /// - Parameters:
    ///   - summary: What the file contains.
    ///   - uptime: How long the node that made the backup has been running; `nil` if that is unknown.
    /// - Returns: The summary with the path that was used.
    package func commit(_ summary: Backup, uptime: Interval? = nil) throws -> Backup {
        var summary = summary
        summary.path = try Self.holdsBackup(path) && !summary.gaps.isEmpty ? path + ".unconfirmed" : path
        if try Self.holdsBackup(summary.path) { try keepPreviousIfNeeded(&summary, uptime) }
        guard fsync(descriptor) == 0, unsafe rename(temporaryPath, summary.path) == 0 else {
            throw Self.failure(FileError(errno, at: summary.path), summary.path)
        }
        try FileDirectory.syncName(of: summary.path)
        return summary
    }

    /// Gives the backup that is about to be replaced a second name, if it has something that the new one lacks.
    private func keepPreviousIfNeeded(_ summary: inout Backup, _ uptime: Interval?) throws {
        let path = summary.path
        let start = uptime.map { SystemClock.now.wall - $0 }
        do {
            let (old, new) = (try Backup.verify(path).outline, summary.outline)
            summary.keptReason =
                try new.shortfall(against: old) ?? BackupComparison.shortfall(of: temporaryPath, against: path)
            if summary.keptReason == nil, !new.continuesLog(of: old, nodeStart: start) {
                summary.keptReason = try BackupLog(reading: temporaryPath).shortfall(against: BackupLog(reading: path))
            }
        } catch {
            summary.keptReason = "it cannot be compared: \(error)"
        }
        guard summary.keptReason != nil else { return }
        var number = 1
        while try ChannelDirectory.exists("\(path).kept-\(number)") { number += 1 }
        let kept = "\(path).kept-\(number)"
        // Some file systems have no hard links.
        guard unsafe link(path, kept) == 0 || (errno != EEXIST && rename(path, kept) == 0) else {
            throw Self.failure(FileError(errno, at: kept), kept)
        }
        try FileDirectory.syncName(of: kept)
        summary.keptPath = kept
    }

    /// Returns `true` for a backup, `false` for a missing or empty file, and throws for anything else.
    static func holdsBackup(_ path: String) throws -> Bool {
        var status = stat()
        guard unsafe stat(path, &status) == 0 else {
            guard errno == ENOENT, !path.isEmpty else { throw failure(FileError(errno, at: path), path) }
            return false
        }
        guard status.st_mode & S_IFMT == S_IFREG else {
            throw BackupError("\(path) is not a regular file; name the file that the backup should become")
        }
        guard status.st_size > 0 else { return false }
        let file = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw failure(FileError(errno, at: path), path) }
        defer { _ = close(file) }
        var start = [UInt8](repeating: 0, count: BackupFormat.magic.utf8.count)
        guard unsafe read(file, &start, start.count) == start.count, start.elementsEqual(BackupFormat.magic.utf8) else {
            throw BackupError("\(path) exists and is not a backup; choose another name")
        }
        return true
    }

    /// The target of a symbolic link, which renaming would otherwise replace; any other path is unchanged.
    private static func followingLink(_ path: String) -> String {
        var status = stat()
        guard unsafe lstat(path, &status) == 0, status.st_mode & S_IFMT == S_IFLNK,
            let target = unsafe realpath(path, nil)
        else { return path }
        defer { unsafe free(target) }
        return unsafe String(cString: target)
    }

    /// Describes a system error without the advice of ``FileError``, which is meant for a node's log.
    private static func failure(_ error: FileError, _ path: String) -> BackupError {
        let reason =
            switch error {
            case .missing, .notAFolder: "its folder does not exist"
            case .full: "the disk or the quota is full"
            case .tooLarge: "it exceeds the file size limit (ulimit -f)"
            case .permission: "permission denied"
            case .readOnly: "the file system is read-only"
            case _: error.description
            }
        return BackupError("\(path) cannot be written: \(reason); no backup was saved")
    }
}
