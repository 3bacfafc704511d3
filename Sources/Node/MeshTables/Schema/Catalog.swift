import MeshCore

/// The records of `mesh_tables`, and how each maps to the application's current schema.
///
/// Records are never removed or renumbered, so a table ID in any other bookkeeping stays valid. They are cached between
/// transactions, and are loaded again after a rollback, a migration, or a change by another process.
final class Catalog: DatabasePart {
    private(set) var tables: [Table] = []
    /// By table ID: the stored form of each record.
    private(set) var storedTables: [Int64: Bytes] = [:]
    private(set) var foreignKeys: [ForeignKey] = []
    private(set) var links: [TableLink] = []
    /// SQLite's `schema_version` and the revision of `mesh_tables` when the records were loaded.
    private(set) var loadedSchema: (version: Int64, revision: SQLValue)?

    /// Makes the next transaction load the records again.
    func invalidate() { loadedSchema = nil }

    /// Replaces all records by ones that are not stored yet.
    func replaceTables(by new: [Table]) { (tables, storedTables) = (new, [:]) }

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
            guard try connection.hasAllBookkeeping, try connection.setting(ConflictLog.counterSetting) != .null,
                try connection.setting("schema") == SQLValue(unsigned: connection.schemaDigest())
            else { return false }
            try readTables()
            try loadLayouts()
            loadedSchema = (version, try connection.setting("revision"))
        }
        // The rows of a rebuilt table may have been copied back; it has no triggers yet that would say so.
        for table in tables where table.isRebuilding {
            if try connection.hasRow(in: table.name) { return false }
        }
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

    /// Digests of the last 64 schemas: of the names of all the application's tables and columns, shared or not.
    var schemaHistory: [UInt64] {
        get throws(TablesError) {
            try connection.setting("schemas").string?.split(separator: " ").compactMap { UInt64($0) } ?? []
        }
    }

    @_optimize(none)
    private func recordSchema() throws(TablesError) {
        guard tables.contains(where: { $0.layout != nil }) else { return }
        let query = """
            SELECT lower(s.name), lower(c.name) FROM sqlite_schema AS s, pragma_table_info(s.name, 'main') AS c
            WHERE s.type = 'table' AND s.rootpage > 0 AND s.name NOT GLOB 'sqlite_*' ORDER BY 1, 2
            """
        let names = try connection.all(query).filter { !Bookkeeping.hasTable($0[0].string ?? "") }.flatMap { $0 }
        let digest = (names + [.integer(try connection.integer("PRAGMA application_id"))]).digest
        let history = try schemaHistory.filter { $0 != digest }.suffix(63) + [digest]
        try connection.set("schemas", to: SQLValue(history.map { "\($0)" }.joined(separator: " ")))
    }

    @_optimize(none)
    func saveTables() throws(TablesError) {
        var isChanged = false
        for table in tables {
            invariant(table.records.count == table.columns.count, "each column has its record")
            let bytes = table.encoded
            guard storedTables[table.id] != bytes else { continue }
            (storedTables[table.id], isChanged) = (bytes, true)
            try connection.run(
                "INSERT OR REPLACE INTO mesh_tables VALUES (?, ?, ?)",
                [table.sqlID, SQLValue(table.name), .blob(bytes)])
        }
        guard isChanged || loadedSchema == nil else { return }
        if loadedSchema == nil { try recordSchema() }
        let revision = SQLValue.integer(.random(in: .min ... .max))
        try connection.set("revision", to: revision)
        try connection.set("schema", to: SQLValue(unsigned: try connection.schemaDigest()))
        try connection.set(Self.versionSetting, to: .integer(try otherSchemaChanges))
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
            guard table.isShared, table.isPresent,
                let definition = try TableDefinition(table.name, connection)
            else { continue }
            if let error = try definition.readError(connection) {
                table.obstacle = "a way to read \(table.name): \(error)"
                continue
            }
            let ids = table.presentColumns
            let layout = TableLayout(definition, ids: ids, rules: ids.map { table.columns[$0].rule })
            let (name, hadIDs) = (table.name.folded, try idSource(of: table) != nil)
            layout.isUTF8 = isUTF8
            layout.usesSequence = definition.isAutoincrement && hasSequences
            layout.hasAutomaticIDs = foreignKeys.hasOwnKey(definition) && (definition.hasRowidKey || hadIDs)
            let own = triggers.filter { $0.table.folded == name }.map { $0.sql.folded }
            layout.hasTriggers = !own.isEmpty
            let checks = own.filter { $0.includes("raise") && $0.includes("insert") }
            let checked = tables.filter { other in checks.contains { $0.includes(other.name.folded) } }
            layout.checkedTables = checked.map { $0.id }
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

    private func findIDSources() {
        for layout in tables.compactMap({ $0.layout }) {
            for (index, field) in layout.fields.enumerated() where field.rule == .lastWriterWins {
                let source = foreignKeys.source(of: field.name, in: layout.definition.name)
                // A parent that is missing for the moment, as in a rebuild, still has its stored rows.
                guard let parent = sharedTable(named: source.table), parent.key.count == 1,
                    parent.layout?.hasAutomaticIDs != false,
                    [parent.columns[parent.key[0]].names.folded, ""].contains(source.column)
                else { continue }
                layout.fields[index].idSource = parent.id
            }
        }
    }

    /// The tables, each after those to which it refers, because a renumbered parent tells its children apart.
    var tablesFromParents: [Table] {
        var (ordered, visited): ([Table], Set<Int64>) = ([], [])
        func visit(_ id: Int64?) {
            guard let id, visited.insert(id).inserted, let table = table(id) else { return }
            for field in table.layout?.fields ?? [] { visit(field.idSource) }
            for link in links where link.child === table { visit(link.parent.id) }
            // A foreign key decides where a trigger suggests the opposite order.
            for id in table.layout?.checkedTables ?? [] where !links.contains(where: { $0.child.id == id }) {
                visit(id)
            }
            ordered.append(table)
        }
        for table in tables { visit(table.id) }
        return ordered
    }

    @_optimize(none)
    private func findLinks() -> [TableLink] {
        foreignKeys.compactMap { key in
            guard let parent = sharedTable(named: key.parent), let child = sharedTable(named: key.child),
                let parentLayout = parent.writableLayout, let childLayout = child.writableLayout
            else { return nil }
            let parentFields = key.parentColumns.compactMap(parentLayout.definition.index)
            let childFields = key.childColumns.compactMap(childLayout.definition.index)
            guard parentFields.count + childFields.count == 2 * key.childColumns.count else { return nil }
            return TableLink(
                key: key, parent: parent, child: child, parentLayout: parentLayout, childLayout: childLayout,
                parentFields: parentFields, childFields: childFields)
        }
    }

    static let versionSetting: String = "other schema changes"

    /// The number of statements that have changed the schema, without those that have created a table or plain index.
    var otherSchemaChanges: Int64 {
        get throws(TablesError) {
            let query = """
                SELECT count(*) FROM sqlite_schema
                WHERE (sql GLOB 'CREATE TABLE *' OR sql GLOB 'CREATE INDEX *') AND name NOT GLOB 'sqlite_*'
                """
            return try connection.integer("PRAGMA schema_version") - connection.integer(query)
        }
    }

    var hasUnshownRows: Bool { tables.contains { $0.hasUnshownRows } }

    var hasUnsentFills: Bool { tables.contains { !$0.fills.isEmpty } }
}

/// Remembering which tables have automatic ids, because their rows keep their origins when the key gets another type.
///
/// In such a table, the ids that SQLite chose earlier or on another computer are still renumbered if they collide, and
/// references to them still carry their origins.
extension Catalog {
    /// How a table has come by automatic ids.
    private enum IDSource: Int64 {
        /// SQLite chose them when the schema was last seen.
        case rowid = 1
        /// SQLite chose them before a migration, or on another computer.
        case earlierRows
    }

    private func idSource(of table: Table) throws(TablesError) -> IDSource? {
        try connection.setting("ids \(table.id)").integer.flatMap { IDSource(rawValue: $0) }
    }

    private func setIDSource(_ source: IDSource, of table: Table) throws(TablesError) {
        try connection.set("ids \(table.id)", to: .integer(source.rawValue))
    }

    /// Records whether SQLite chooses the ids of a table, and returns whether a migration has just ended that.
    func updateIDSource(of table: Table) throws(TablesError) -> Bool {
        guard let layout = table.layout, layout.hasAutomaticIDs else { return false }
        let (old, new) = (try idSource(of: table), layout.choosesIDs ? IDSource.rowid : .earlierRows)
        if old != new { try setIDSource(new, of: table) }
        guard old == .rowid, new == .earlierRows else { return false }
        notify("SQLite no longer chooses the ids of \(table.name); those that it has chosen can still be renumbered")
        return true
    }

    /// Records that a table holds ids which SQLite chose on another computer.
    func adoptAutomaticIDs(in table: Table) throws(TablesError) {
        try setIDSource(.earlierRows, of: table)
        table.layout?.hasAutomaticIDs = true
        findIDSources()
        // Saving the record again makes other processes load it.
        storedTables[table.id] = nil
    }
}

/// The former names of renamed tables, which another table may have taken.
extension Catalog {
    /// The names that a table had since it was last named for sharing, oldest first.
    func namesBeforeRenames(of table: Table) throws(TablesError) -> [String] {
        try connection.names(inSetting: "renamed \(table.id)")
    }

    func setNamesBeforeRenames(_ names: [String], of table: Table) throws(TablesError) {
        try connection.set("renamed \(table.id)", toNames: names)
    }

    /// Returns the name of a table that is not shared, and has a former name and most columns of a shared one.
    ///
    /// A wrong guess only pauses the table, which the operator is told.
    @_optimize(none)
    func findRival(of table: Table) throws(TablesError) -> String? {
        guard !table.description.names.former.isEmpty else { return nil }
        for name in try namesBeforeRenames(of: table).reversed() {
            guard let other = try TableDefinition(name, connection),
                other.count(of: table.presentNames) * 2 >= table.presentColumns.count
            else { continue }
            return other.name
        }
        return nil
    }

    /// Returns the paused table whose rival has a name.
    func pausedTable(withRival name: String) -> Table? { tables.first { $0.rival?.folded == name.folded } }
}

extension Table {
    /// Returns the key under which the table holds an automatic id, which may be given in any storage class.
    func key(forID id: SQLValue) -> [SQLValue] {
        switch records[key[0]].affinity {
        case .text: [Affinity.text.convertingInteger(id)]
        case .real: [id.referencedID?.integer.map { .real(Double($0)) } ?? id]
        case .numeric, .blob: [id.referencedID ?? id]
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
