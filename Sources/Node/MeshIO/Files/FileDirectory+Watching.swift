import Glibc
import MeshCore
import Synchronization

// Detection of a log that is deleted, moved or replaced while it is open. Writes to the open files would still
// succeed, but the next start would not find them.
extension FileDirectory {
    /// Starts to expect the current segments and snapshots, and those that lanes add, under ``path``.
    func beginWatching() throws(FileError) {
        watchedSizes.withLock { $0 = [:] }
        let found: [Storage.File]
        do { found = try files() } catch { throw .storage(folder: path, error) }
        for file in found { watch(file) }
    }

    /// Expects a file that has got its final name.
    func watch(_ file: Storage.File) {
        switch file {
        case .segment, .image: watchedSizes.withLock { $0?[file] = (try? byteCount(of: file)) ?? 0 }
        case _: break
        }
    }

    func unwatch(_ file: Storage.File) { watchedSizes.withLock { $0?[file] = nil } }

    /// Throws if the next start would not find what was written to a descriptor of a watched file.
    func checkIsInPlace(_ file: Storage.File, at path: String, _ descriptor: Int32) throws(FileError) {
        guard let size = watchedSizes.withLock({ $0?[file] }) else { return }
        try Self.check(path, is: descriptor, size: size)
    }

    /// Throws if the folder or a watched file is gone.
    ///
    /// - Complexity: O(files of the log).
    func checkIsInPlace() throws(FileError) {
        guard let sizes = watchedSizes.withLock({ $0 }) else { return }
        try Self.check(path, is: descriptor, size: 0)
        // Some file systems keep the inode number of a file only while it is open, so it is not compared here.
        for (file, size) in sizes { try Self.check("\(path)/\(file)", is: nil, size: size) }
    }

    private static func check(_ path: String, is descriptor: Int32?, size: Int64) throws(FileError) {
        var (found, open) = (stat(), stat())
        guard unsafe fstatat(AT_FDCWD, path, &found, 0) == 0 else {
            // Other errors, such as a missing permission, do not show that data is gone.
            guard errno == ENOENT || errno == ENOTDIR else { return }
            throw loss(of: path, "deleted or moved")
        }
        if let descriptor, unsafe fstat(descriptor, &open) == 0,
            (open.st_dev, open.st_ino) != (found.st_dev, found.st_ino)
        {
            throw loss(of: path, "replaced")
        }
        guard Int64(found.st_size) >= size else { throw loss(of: path, "truncated") }
    }

    private static func loss(of path: String, _ cause: String) -> FileError {
        .explained(
            "\(path): was \(cause) while the node was running, so further writes would be lost; put it back if you "
                + "can, and start the node again")
    }
}
