import CSQLite
import Glibc

/// Why a database or a file beside it cannot be read or written.
package struct PageFailure: Error, CustomStringConvertible {
    package let description: String
    /// Whether the path no longer names the file that is open, so that no retry can succeed.
    ///
    /// The process must then exit without closing the database, which would copy the old log into it and delete the new
    /// one.
    package var isFinal: Bool = false

    package init(_ description: String) { self.description = description }

    /// The failure of the last system call.
    init(errnoAt path: String) { description = "\(path): \(unsafe String(cString: strerror(errno)))" }

    static func check(_ status: Int32) throws(PageFailure) {
        guard status == SQLITE_OK else { throw PageFailure(unsafe String(cString: sqlite3_errstr(status))) }
    }
}
