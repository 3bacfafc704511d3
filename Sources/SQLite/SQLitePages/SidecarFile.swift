import Glibc

/// A file that Mesh keeps beside a database.
package enum SidecarFile {
    /// Gives it the owner and the mode of the database, as SQLite does for its own files, as far as this process may.
    ///
    /// An application's backup may read everything in the folder.
    package static func inheritPermissions(_ path: String, from database: String) {
        var (wanted, present): (stat, stat) = (stat(), stat())
        let file: Int32 = unsafe open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC)
        guard file >= 0 else { return }
        defer { close(file) }
        guard unsafe stat(database, &wanted) == 0, unsafe fstat(file, &present) == 0, present.st_nlink == 1 else {
            return
        }
        if (wanted.st_uid, wanted.st_gid) != (present.st_uid, present.st_gid) {
            _ = fchown(file, wanted.st_uid, wanted.st_gid)
        }
        if case let mode = wanted.st_mode & 0o666 | 0o600, mode != present.st_mode & 0o777 { _ = fchmod(file, mode) }
    }
}
