import Glibc
import MeshCore

/// A temporary copy of a database, which records what is written to it.
final class PrivateCopy {
    let connection: Connection
    let hooks: ConnectionHooks
    /// What the original had: its capture triggers, and the number and time of its last note.
    let triggers: [Connection.Trigger]
    let lastNote: [SQLValue]?
    private let lastLogEntry: Int64
    /// By folded name: the digest of each table's schema.
    private var digests: [String: UInt64] = [:]

    /// Whether a copy and its changes leave room for the application, in case they get the same file system.
    static func hasRoom(for original: Connection) throws(TablesError) -> Bool {
        var status = statvfs()
        guard unsafe statvfs(original.path, &status) == 0, status.f_frsize > 0 else { return true }
        let size = try original.integer("PRAGMA page_count") * original.integer("PRAGMA page_size")
        return UInt64(status.f_bavail) > 4 * UInt64(size) / UInt64(status.f_frsize)
    }

    /// Copies a database that is in a read transaction.
    @_optimize(none)
    init(of original: Connection) throws(TablesError) {
        self.connection = try Connection("")
        try original.backUp(to: connection)
        // Trigger names and the detection of migrations use `schema_version`, which a backup does not copy.
        try connection.run("PRAGMA schema_version = \(try original.integer("PRAGMA schema_version"))")
        try connection.run("PRAGMA cache_size = \(try original.integer("PRAGMA cache_size"))")
        connection.checksForeignKeys = false
        self.hooks = try ConnectionHooks(connection)
        self.triggers = try connection.triggers()
        self.lastNote = try connection.lastNote
        self.lastLogEntry = try connection.integer("SELECT max(n) FROM mesh_log")
        // If this removal were recorded, the redo log would delete its own commit mark while it is replayed.
        try connection.remove(RedoLog.setting)
        try recordWrites()
    }

    @_optimize(none)
    private func recordWrites() throws(TablesError) {
        try connection.run("CREATE TEMP TABLE mesh_written (target, k0, k1)")
        for (number, name) in try connection.ordinaryTables.enumerated() {
            digests[name.folded] = try connection.schemaDigest(of: name)
            let target = BookkeepingWrite.targets.firstIndex { $0.name == name }
            let key = target.map { BookkeepingWrite.targets[$0].key } ?? []
            // No statement changes a key of the bookkeeping.
            for (event, row) in [("INSERT", "NEW"), ("UPDATE", "NEW"), ("DELETE", "OLD")] {
                if (name, event) == ("mesh_notes", "DELETE") { continue }
                let condition = (name, event) == ("mesh_log", "INSERT") ? "WHEN NEW.stamp IS NULL" : ""
                let values = (key.map { "\(row).\($0)" } + ["NULL", "NULL"]).prefix(2).joined(separator: ", ")
                try connection.run(
                    """
                    CREATE TEMP TRIGGER mesh_written_\(number)_\(event) AFTER \(event) ON main.\(quoted(name))
                    \(condition) BEGIN INSERT INTO mesh_written VALUES (\(target ?? -1), \(values)); END
                    """)
            }
        }
    }

    /// Whether a ``RedoLog`` can hold all that was written, which it cannot for a table of the application.
    var hasOnlyBookkeepingWrites: Bool {
        get throws(TablesError) { try !connection.hasRows("SELECT 1 FROM mesh_written WHERE target < 0 LIMIT 1") }
    }

    /// Whether the original still has the schema of these tables, and of all that had capture triggers.
    func matches(_ original: Connection, in tables: [Table]) throws(TablesError) -> Bool {
        let names = tables.compactMap { $0.layout?.definition.name } + triggers.filter { $0.owner != nil }.map(\.table)
        for name in Set(names + ["mesh_notes"]) where try original.schemaDigest(of: name) != digests[name.folded] {
            return false
        }
        return true
    }

    func addWrites(to log: RedoLog) throws(TablesError) {
        for (index, target) in BookkeepingWrite.targets.enumerated() {
            let key = target.key.indices.map { "k\($0)" }.joined(separator: ", ")
            let query = """
                SELECT \(key), \(target.cells.quotedList), \(target.key[0]) IS NULL
                FROM (SELECT \(key) FROM mesh_written WHERE target = \(index) GROUP BY \(key))
                LEFT JOIN \(target.name) ON (\(target.key.quotedList)) = (\(key))
                """
            try connection.rows(query) { found throws(TablesError) in
                var values = found.row
                guard values.removeLast() == 1 else { return try log.add(.saving(values, inTarget: index)) }
                try log.add(.deleting(Array(values.prefix(target.key.count)), inTarget: index))
            }
        }
        try connection.rows("SELECT stamp, author, batch FROM mesh_log WHERE n > ?", [.integer(lastLogEntry)]) {
            found throws(TablesError) in try log.add(.logEntry(found.row))
        }
    }
}
