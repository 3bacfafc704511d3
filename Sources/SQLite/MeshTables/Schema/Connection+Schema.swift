import MeshCore

/// Reading the schema of the application.
extension Connection {
    struct Trigger {
        let name: String
        let table: String
        let sql: String
        /// `nil` for a trigger of the application.
        let captureName: CaptureTriggers.Name?

        /// The ID of the shared table whose changes the trigger captures.
        var owner: Int64? { captureName?.table }

        var isInterim: Bool { owner != nil && sql.includes(CaptureTriggers.interimMark) }
    }

    /// The names of all tables.
    var tableNames: [String] {
        get throws(TablesError) { try strings("SELECT name FROM sqlite_schema WHERE type = 'table'") }
    }

    /// The names of the tables that are neither virtual, nor part of a virtual table, nor SQLite's own.
    var ordinaryTables: [String] {
        get throws(TablesError) {
            try strings("SELECT name FROM pragma_table_list WHERE schema = 'main' AND type = 'table'")
                .filter { !$0.hasPrefix("sqlite_") }
        }
    }

    func triggers() throws(TablesError) -> [Trigger] {
        try all("SELECT name, tbl_name, sql FROM sqlite_schema WHERE type = 'trigger'").map { row in
            let name = row[0].string ?? ""
            return Trigger(
                name: name, table: row[1].string ?? "", sql: row[2].string ?? "",
                captureName: CaptureTriggers.Name(name)
            )
        }
    }

    /// Returns a digest of the schema, or of one table with its indices and triggers.
    ///
    /// It includes root pages, which tell a rebuilt table from the original even if the triggers were copied. It also
    /// includes the order of the triggers, because one that was created again runs before those of this module,
    /// and the version of the capture triggers.
    func schemaDigest(of table: String? = nil) throws(TablesError) -> UInt64 {
        let query = """
            SELECT name, rootpage, sql FROM sqlite_schema
            WHERE (?1 IS NULL OR tbl_name = ?1 COLLATE NOCASE) AND name NOT LIKE 'sqlite_stat_'
            ORDER BY CASE type WHEN 'trigger' THEN rowid END, name, type
            """
        let objects = try all(query, [table.map { SQLValue($0) } ?? .null]).flatMap { $0 }
        return (objects + [.integer(CaptureTriggers.version)]).digest
    }
}
