import Glibc
import MeshCore

/// Making the file an ordinary database.
extension SharedDatabase {
    /// The ordinary table that then has the conflicts and the parked rows, with the columns of `mesh_lost_values`.
    package static var keptValuesTable: String { "mesh_kept_values" }

    /// Removes the triggers and the bookkeeping, after copying the file with both; the instance is unusable afterwards.
    ///
    /// - Returns: The number of rows in ``keptValuesTable``.
    @_optimize(none)
    package func detach(backingUpTo backup: String) throws(TablesError) -> Int {
        try copy(to: backup)
        let parked: [(table: String, row: [SQLValue], reason: String)] = try parkedRows
        let kept: String = Self.keptValuesTable
        try file.begin("BEGIN IMMEDIATE", Transaction())
        defer { file.end() }
        try connection.run(
            "CREATE TABLE IF NOT EXISTS \(kept) (conflict, table_name, row_key, column_name, lost_value, reason)")
        try connection.run("INSERT INTO \(kept) SELECT * FROM \(Bookkeeping.lostValues)")
        for (name, row, reason) in parked {
            guard let layout = catalog.sharedTable(named: name)?.layout else { continue }
            let key: SQLValue = try connection.readableKey(layout.key(of: row))
            for (field, value) in zip(layout.fields, row) {
                try connection.run(
                    "INSERT INTO \(kept) VALUES (NULL, ?, ?, ?, ?, ?)",
                    [SQLValue(name), key, SQLValue(field.name), value, SQLValue("parked: \(reason)")])
            }
        }
        let count: Int = Int(try connection.integer("SELECT count(*) FROM \(kept)"))
        for trigger in try connection.triggers() where trigger.owner != nil {
            try connection.run("DROP TRIGGER main.\(quoted(trigger.name))")
        }
        for table in Bookkeeping.columns.map(\.table) + [Bookkeeping.lostValues] + (count == 0 ? [kept] : []) {
            try connection.run("DROP TABLE \(table)")
        }
        try connection.run("COMMIT")
        for suffix in ["-mesh", Journal.suffix, Journal.suffix + "-journal"] {
            _ = unsafe unlink(file.sidecar.database + suffix)
        }
        return count
    }
}
