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

    /// Why nothing is captured or merged; it holds until the ``schemaSignature`` or the records change.
    var pause: String?
    /// The ``ApplicationVersion``s since a migration has last changed a row, the current one last.
    var versions: [String] = []
    private var versionQuery: String = ""
    private var hasRequests: Bool = false

    override func resetForTransaction() { hasRequests = false }

    /// Makes the next transaction review the schema, as it does after a migration.
    func requestReview() { hasRequests = true }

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
            version == loadedSchema?.version && pause == nil
            ? try connection.setting("revision") == loadedSchema?.revision : false
        if !isLoaded {
            loadedSchema = nil
            guard try connection.hasAllBookkeeping, try connection.setting("schema") == schemaSignature else {
                return false
            }
            try readTables()
            try loadLayouts()
            loadedSchema = (version, try connection.setting("revision"))
        }
        return pause != nil ? true : try connection.value(versionQuery)?.string == versions.last
    }

    /// A digest of the whole schema, which differs from that of the formats whose rules were other ones.
    ///
    /// During a pause it also says which tables are empty, because a rebuild may fill one in a later transaction.
    private var schemaSignature: SQLValue {
        get throws(TablesError) {
            var parts: [SQLValue] = [SQLValue(unsigned: try connection.schemaDigest()), .integer(Bookkeeping.format)]
            let query: String = "SELECT s.name FROM mesh_tables JOIN sqlite_schema AS s USING (name) WHERE rootpage > 0"
            for name in try connection.setting("paused") == .null ? [] : connection.strings(query) {
                parts.append((try? connection.hasRow(in: name)) == true ? 1 : 0)
            }
            return SQLValue(unsigned: parts.digest)
        }
    }

    func readTables() throws(TablesError) {
        (tables, storedTables) = ([], [:])
        (pause, versions) = (try connection.setting("paused").string, try connection.names(inSetting: "versions"))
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
            invariant(table.records.count == table.columns.count, "each column has its record")
            let bytes = table.encoded
            guard storedTables[table.id] != bytes else { continue }
            (storedTables[table.id], isChanged) = (bytes, true)
            try connection.run(
                "INSERT OR REPLACE INTO mesh_tables VALUES (?, ?, ?)",
                [table.sqlID, SQLValue(table.name), .blob(bytes)])
        }
        guard isChanged || loadedSchema == nil || hasRequests else { return }
        let revision = SQLValue.integer(.random(in: .min ... .max))
        try connection.set("revision", to: revision)
        try connection.set("paused", to: pause.map { SQLValue($0) } ?? .null)
        try connection.set("schema", to: hasRequests ? .null : try schemaSignature)
        try connection.set("versions", toNames: versions)
        if pause == nil {
            try connection.set(Self.versionSetting, to: .integer(try otherSchemaChanges))
            try connection.raiseFormat(to: Bookkeeping.format)
        }
        loadedSchema = hasRequests ? nil : (try connection.integer("PRAGMA schema_version"), revision)
    }

    /// Finds out how to access each shared table, and what prevents this connection from writing it.
    @_optimize(none)
    func loadLayouts() throws(TablesError) {
        foreignKeys = try ForeignKey.all(connection)
        let triggers = try connection.triggers().filter { $0.owner == nil }
        let isUTF8 = try connection.value("PRAGMA encoding") == "UTF-8"
        versionQuery = try ApplicationVersion.query(in: connection)
        for table in tables {
            (table.layout, table.obstacle) = (nil, nil)
            // The columns only differ while a migration waits for the operator.
            guard table.isShared, table.isPresent, let definition = try TableDefinition(table.name, connection),
                definition.columns.map({ $0.name }) == table.presentNames, definition.keyNames == table.keyNames
            else { continue }
            if let error = try definition.readError(connection) {
                table.obstacle = "a way to read \(table.name): \(error)"
                continue
            }
            let ids = table.presentColumns
            let layout = TableLayout(definition, ids: ids, rules: ids.map { table.columns[$0].rule })
            let name = table.name.folded
            layout.isUTF8 = isUTF8
            layout.hasTriggers = triggers.contains { $0.table.folded == name }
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
        }
        links = findLinks()
    }

    /// The tables, each after those to which it refers.
    var tablesFromParents: [Table] {
        var (ordered, visited): ([Table], Set<Int64>) = ([], [])
        func visit(_ id: Int64?) {
            guard let id, visited.insert(id).inserted, let table = table(id) else { return }
            for link in links where link.child === table { visit(link.parent.id) }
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
