/// Finding out whether replacing a file loses a row.
extension PageConnection {
    /// The quoted names of the tables with rows of the application, which includes the parts of virtual tables.
    func tables(in schema: String = "main") throws(PageFailure) -> [String] {
        try column(
            "SELECT printf('\"%w\"', name) FROM \(schema).sqlite_schema "
                + "WHERE type = 'table' AND rootpage > 0 AND name NOT GLOB 'sqlite_*'")
    }

    func hasRows() throws(PageFailure) -> Bool {
        acceptCollations()
        for table in try tables() where try run("SELECT 1 FROM \(table) NOT INDEXED") != nil { return true }
        return false
    }

    /// Whether this database is sound, and has every row of another one as often, in that one's columns.
    func hasAllRows(of path: String) throws(PageFailure) -> Bool {
        func literal(_ text: String) -> String { "'" + text.map { $0 == "'" ? "''" : String($0) }.joined() + "'" }
        acceptCollations()
        guard try run("PRAGMA integrity_check(1)") == "ok" else { return false }
        try run("ATTACH \(literal(path)) AS other")
        for table in try tables(in: "other") where try run("SELECT 1 FROM other.\(table) NOT INDEXED") != nil {
            // An unknown name in quotation marks would be a string, unless it is qualified.
            let columns: String = try column(
                "SELECT printf('t.\"%w\" COLLATE BINARY', c.name) FROM other.sqlite_schema AS s, "
                    + "pragma_table_info(s.name, 'other') AS c "
                    + "WHERE printf('\"%w\"', s.name) = \(literal(table)) AND s.type = 'table'"
            ).joined(separator: ", ")
            let rows: [String] = ["other", "main"].map {
                "SELECT \(columns), row_number() OVER (PARTITION BY \(columns)) FROM \($0).\(table) AS t NOT INDEXED"
            }
            if try run("SELECT 1 FROM (\(rows[0]) EXCEPT \(rows[1]))") != nil { return false }
        }
        return true
    }
}
