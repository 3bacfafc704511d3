import CommandArguments
import Glibc
import MeshCore
import MeshRuntime

/// The file `DATABASE-mesh-lock`, which one attachment has locked until it exits.
///
/// It holds the Unix time at which the database has last had the writer's contents. That changes every second, and is
/// only advice for the operator, so it is not synced.
struct LockFile {
    static let suffix: String = "-mesh-lock"

    private let database: String
    private let descriptor: Int32

    /// Returns `nil` if another process has the lock.
    init?(beside database: String) throws(UsageError) {
        self.database = database
        let path: String = database + Self.suffix
        descriptor = unsafe open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw UsageError("\(path): \(unsafe String(cString: strerror(errno)))") }
        guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else { return nil }
    }

    static func syncTime(of database: String) -> UInt64? {
        var reader: WireReader = WireReader((try? WholeFile.read(database + suffix)) ?? [])
        return (try? reader.fixed64()).flatMap { $0 == 0 ? nil : $0 }
    }

    /// - Parameter syncTime: 0 if it is unknown.
    func note(syncTime: UInt64) {
        var output: WireWriter = WireWriter()
        output.fixed64(syncTime)
        _ = unsafe pwrite(descriptor, output.bytes, output.bytes.count, 0)
    }

    /// Removes the file if its database has no role, because it was refused or is detached.
    func removeUnlessAttached() { if !RoleFile.exists(beside: database) { _ = unsafe unlink(database + Self.suffix) } }
}
