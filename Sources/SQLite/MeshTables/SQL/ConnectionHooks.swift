import CSQLite
import MeshCore

/// The state that SQLite's callbacks share with a ``SharedDatabase``.
final class ConnectionHooks {
    /// Which writes to shared tables the temporary triggers let through while remote changes are applied.
    enum Filter { case all, next, none }

    /// Whether the application is inside ``SharedDatabase/write(_:)``, where it must not commit.
    var isInWrite: Bool = false
    /// Whether remote changes are being applied, which append-only tables accept.
    var isApplying: Bool = false
    var filter: Filter = .all
    /// Whether the filter has skipped a write since this was last reset.
    var hasSkippedWrite: Bool = false

    /// Installs the callbacks; the connection's functions keep this object alive.
    init(_ connection: Connection) throws(TablesError) {
        // Triggers in the file can only call functions that every connection has.
        let sourceID = SQLValue(unsafe String(cString: sqlite3_sourceid()))
        try connection.define("sqlite_source_id", argumentCount: 0) { _ in self.isApplying ? "mesh" : sourceID }
        try connection.define("mesh_skips_write", argumentCount: 0) { _ in
            defer { if self.filter == .next { self.filter = .none } }
            guard self.filter == .none else { return 0 }
            self.hasSkippedWrite = true
            return 1
        }
        _ = unsafe sqlite3_commit_hook(
            connection.handle,
            { context in
                guard let context = unsafe context else { return 0 }
                return unsafe Unmanaged<ConnectionHooks>.fromOpaque(context).takeUnretainedValue().isInWrite ? 1 : 0
            }, Unmanaged.passUnretained(self).toOpaque())
    }
}
