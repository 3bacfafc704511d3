import CSQLite
import Glibc

/// What tells a file from its copies, and from a later one at its path.
package struct FileIdentity: Sendable {
    package let inode: UInt64
    /// 0 if the file system does not record it.
    package let creationTime: Int64

    package init(inode: UInt64, creationTime: Int64) { (self.inode, self.creationTime) = (inode, creationTime) }

    /// - Parameter path: An absolute path.
    package init(of path: String) throws(PageFailure) {
        var status: stat = stat()
        guard unsafe fstatat(AT_FDCWD, path, &status, 0) == 0 else { throw PageFailure(errnoAt: path) }
        let created: Int64 = unsafe mesh_creation_time(path)
        // Some systems, virtual hosts among them, give the time of the last change instead.
        let changed: Int64 = Int64(status.st_mtim.tv_sec) * 1_000 + Int64(status.st_mtim.tv_nsec) / 1_000_000
        self.init(inode: UInt64(status.st_ino), creationTime: created == changed ? 0 : created)
    }

    /// Returns when a file was last written, in nanoseconds.
    static func modificationTime(of path: String) throws(PageFailure) -> Int64 {
        var status: stat = stat()
        guard unsafe fstatat(AT_FDCWD, path, &status, 0) == 0 else { throw PageFailure(errnoAt: path) }
        return Int64(status.st_mtim.tv_sec) &* 1_000_000_000 &+ Int64(status.st_mtim.tv_nsec)
    }

    package func isSameFile(as other: FileIdentity) -> Bool {
        inode == other.inode && (creationTime == other.creationTime || creationTime == 0 || other.creationTime == 0)
    }
}
