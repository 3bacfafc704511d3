import MeshCore

/// Loading and saving the records of `mesh_tables`.
extension SharedDatabase {
    func table(_ id: Int64) -> Table? { tables.first { $0.id == id } }

    /// Returns the shared table with a name, whether or not it exists.
    func sharedTable(named name: String) -> Table? {
        let folded = name.folded
        let named = tables.filter { $0.isShared && $0.description.names.folded == folded }
        return named.first { $0.layout != nil } ?? named.first
    }

    func addTable(_ description: TableDescription) -> Table {
        let table = Table(id: (tables.map { $0.id }.max() ?? 0) + 1, description)
        tables.append(table)
        return table
    }

    /// Brings `tables` up to date, or returns false if the schema has changed since the bookkeeping was last written.
    func loadTables() throws(TablesError) -> Bool {
        let version = try connection.integer("PRAGMA schema_version")
        let isLoaded =
            version == loadedSchema?.version ? try connection.setting("revision") == loadedSchema?.revision : false
        if !isLoaded {
            loadedSchema = nil
            guard try connection.hasAllBookkeeping,
                try connection.setting("schema") == SQLValue(unsigned: connection.schemaDigest())
            else { return false }
            try readTables()
            try loadLayouts()
            loadedSchema = (version, try connection.setting("revision"))
        }
        // The rows of a rebuilt table may have been copied back; it has no triggers yet that would say so.
        for table in tables where table.isRebuilding {
            if try connection.hasRows("SELECT 1 FROM main.\(quoted(table.name)) LIMIT 1") { return false }
        }
        for table in tables where try isCopiedToRival(table) { return false }
        return true
    }

    func readTables() throws(TablesError) {
        (tables, storedTables) = ([], [:])
        for row in try connection.all("SELECT t, definition FROM mesh_tables ORDER BY t") {
            let id = row[0].integer ?? 0
            tables.append(try decoded { () throws(WireError) in try Table(id: id, stored: row[1].bytes) })
            storedTables[id] = row[1].bytes
        }
    }

    @_optimize(none)
    func saveTables() throws(TablesError) {
        var isChanged = false
        for table in tables {
            let bytes = table.encoded
            guard storedTables[table.id] != bytes else { continue }
            (storedTables[table.id], isChanged) = (bytes, true)
            try connection.run(
                "INSERT OR REPLACE INTO mesh_tables VALUES (?, ?, ?)",
                [table.sqlID, SQLValue(table.name), .blob(bytes)])
        }
        guard isChanged || loadedSchema == nil else { return }
        let revision = SQLValue.integer(.random(in: .min ... .max))
        try connection.set("revision", to: revision)
        try connection.set("schema", to: SQLValue(unsigned: try connection.schemaDigest()))
        try saveSchemaVersion()
        loadedSchema = (try connection.integer("PRAGMA schema_version"), revision)
    }

    /// Finds out how to access each shared table, and what prevents this connection from writing it.
    @_optimize(none)
    func loadLayouts() throws(TablesError) {
        foreignKeys = try ForeignKey.all(connection)
        let triggers = try connection.triggers().filter { $0.owner == nil }
        let isUTF8 = try connection.value("PRAGMA encoding") == "UTF-8"
        let hasSequences = try connection.hasRows("SELECT 1 FROM sqlite_schema WHERE name = 'sqlite_sequence'")
        for table in tables {
            (table.layout, table.obstacle, table.rival, table.rivalRowCount) = (nil, nil, nil, 0)
            table.isRivalComplete = false
            if table.isShared, table.description.presence == .dropped,
                try TableDefinition(table.name, connection)?.key.isEmpty == true
            {
                table.obstacle = "a primary key of \(table.name), without which it is not shared"
            }
            guard table.isShared, table.description.presence == .present,
                let definition = try TableDefinition(table.name, connection)
            else { continue }
            if let error = try definition.readError(connection) {
                table.obstacle = "a way to read \(table.name): \(error)"
                continue
            }
            let ids = table.presentColumns
            let layout = TableLayout(definition, ids: ids, rules: ids.map { table.columns[$0].rule })
            let name = table.name.folded
            layout.isUTF8 = isUTF8
            layout.usesSequence = definition.isAutoincrement && hasSequences
            layout.hasAutomaticIDs = try hasAutomaticIDs(table, definition)
            layout.hasTriggers = triggers.contains { $0.table.folded == name }
            let checks = triggers.filter { $0.table.folded == name }.map { $0.sql.folded }
                .filter { $0.includes("raise") && $0.includes("insert") }
            layout.checkedTables = tables.filter { other in checks.contains { $0.includes(other.name.folded) } }.map {
                $0.id
            }
            // A name with a quotation mark is spelled differently in SQL.
            let word = name.prefix { !"\"'`".contains($0) }
            layout.isTriggerTarget = triggers.contains { word.isEmpty || $0.sql.folded.includes(String(word)) }
            table.layout = layout
            // A trigger that this connection cannot run is skipped like one that fails.
            let error = try definition.writeError(connection, withTriggers: false)
            table.obstacle = error.map { "a way to write \(table.name): \($0)" }
            for field in layout.fields {
                guard case .custom(let expression) = field.rule,
                    let error = try connection.validationError(for: expression)
                else { continue }
                table.obstacle = "the rule of \(table.name).\(field.name): \(error)"
            }
            table.rival = try findRival(of: table)
            table.obstacle = table.pauseReason ?? table.obstacle
        }
        findIDSources()
        links = findLinks()
    }

    func findIDSources() {
        for table in tables { if let layout = table.layout { findIDSources(layout) } }
    }

    private func findIDSources(_ layout: TableLayout) {
        for index in layout.fields.indices where layout.fields[index].rule == .lastWriterWins {
            let source = foreignKeys.source(of: layout.fields[index].name, in: layout.definition.name)
            // A parent that is missing for the moment, as in a rebuild, still has its stored rows.
            guard let parent = sharedTable(named: source.table), parent.key.count == 1,
                parent.layout?.hasAutomaticIDs != false,
                [parent.columns[parent.key[0]].names.folded, ""].contains(source.column)
            else { continue }
            layout.fields[index].idSource = parent.id
        }
    }
}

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
