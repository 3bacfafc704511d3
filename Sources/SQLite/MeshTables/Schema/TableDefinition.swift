import MeshCore

/// The storage class that SQLite prefers for a column.
enum Affinity: UInt8 {
    case blob, text, numeric, real

    /// Source: "Datatypes In SQLite", section 3.1.
    init(type: String, isStrict: Bool) {
        let type = type.folded
        func has(_ words: String...) -> Bool { words.contains { type.includes($0) } }
        if has("int") {
            self = .numeric
        } else if has("char", "clob", "text") {
            self = .text
        } else if has("blob") || type.isEmpty || isStrict && type == "any" {
            self = .blob
        } else {
            self = has("real", "floa", "doub") ? .real : .numeric
        }
    }

    /// Converts between an integer and its digits as SQLite would, and returns any other value as it is.
    func convertingInteger(_ value: SQLValue) -> SQLValue {
        if self == .text, let integer = value.integer { return SQLValue("\(integer)") }
        guard self == .numeric, case .text = value else { return value }
        return value.asInteger ?? value
    }

    /// Whether SQLite certainly stores a value unchanged.
    func preserves(_ value: SQLValue) -> Bool {
        switch value {
        case .null, .blob: true
        case .integer: self == .blob || self == .numeric
        case .real(let number):
            !number.isNaN
                && (self == .blob || self == .real && number != 0 || self == .numeric && Int64(exactly: number) == nil)
        case .text: self == .blob || self == .text
        }
    }
}

/// An application's table as SQLite describes it.
struct TableDefinition {
    struct Column {
        let name: String
        let affinity: Affinity
        let isNotNull: Bool
        /// The default value as SQL.
        let defaultValue: String?

        /// The SQL that reads the column.
        ///
        /// In rows that are older than a text column, SQLite 3.40 reads a default of `TRUE` or `FALSE` as an integer.
        /// No statement could store that in another database, and any update of the row turns it into text.
        var selection: String {
            guard affinity == .text, let sql = defaultValue?.folded, sql.includes("true") || sql.includes("false")
            else {
                return quoted(name)
            }
            return "iif(typeof(\(quoted(name))) = 'integer', CAST(\(quoted(name)) AS TEXT), \(quoted(name)))"
        }
    }

    /// A `UNIQUE` constraint or index, or that of the primary key.
    struct UniqueIndex {
        let name: String
        /// The folded names of its columns, which are empty for expressions.
        let parts: [(column: String, isBinary: Bool)]
        /// `pk`, `u` for a constraint, or `c` for `CREATE INDEX`.
        let origin: String
    }

    let name: String
    /// The `CREATE TABLE` statement.
    let sql: String
    let isVirtual: Bool
    /// The columns that are not generated.
    private(set) var columns: [Column] = []
    private(set) var generatedColumns: [String] = []
    /// The indices of the primary key columns, in key order.
    private(set) var key: [Int] = []
    /// Whether the key is the rowid.
    private(set) var hasRowidKey: Bool = false
    /// A name of the rowid, if the table has one besides its key.
    private(set) var hiddenRowid: String?
    /// Whether a constraint may have an `ON CONFLICT` clause.
    let hasConflictClause: Bool
    private(set) var uniqueIndices: [UniqueIndex] = []
    /// By column name: the collation of the primary key, or else of a unique index, which may differ from the column's.
    private var collations: [String: String] = [:]

    /// Reads the definition of a table, or returns `nil` if there is none.
    @_optimize(none)
    init?(_ table: String, _ connection: Connection) throws(TablesError) {
        let query = "SELECT name, sql FROM sqlite_schema WHERE type = 'table' AND name = ? COLLATE NOCASE"
        guard let found = try connection.all(query, [SQLValue(table)]).first else { return nil }
        let sql = (found[1].string ?? "").folded
        (self.name, self.sql) = (found[0].string ?? table, found[1].string ?? "")
        self.isVirtual = sql.hasPrefix("create virtual")
        self.hasConflictClause = sql.includes("conflict")
        guard !isVirtual else { return }
        let options = try connection.all(
            "SELECT wr, strict FROM pragma_table_list(?) WHERE schema = 'main'", [found[0]])
        let all = try connection.all(
            "SELECT name, type, \"notnull\", dflt_value, pk, hidden FROM pragma_table_xinfo(?, 'main')", [found[0]])
        let stored = all.filter { $0[5] == 0 }
        generatedColumns = all.filter { $0[5] != 0 }.map { $0[0].string ?? "" }
        columns = stored.map { row in
            let type: String = (row[1].string ?? "").folded
            return Column(
                name: row[0].string ?? "", affinity: Affinity(type: type, isStrict: options.first?[1] == 1),
                isNotNull: row[2] != 0, defaultValue: row[3].string)
        }
        key = stored.indices.filter { stored[$0][4] != 0 }.sorted { stored[$0][4].unsigned < stored[$1][4].unsigned }
        hasRowidKey = key.count == 1
        try readIndices(connection)
        if options.first?[0] == 0, !hasRowidKey {
            hiddenRowid = ["rowid", "_rowid_", "oid"].first { name in !all.contains { $0[0].string?.folded == name } }
        }
    }

    @_optimize(none)
    private mutating func readIndices(_ connection: Connection) throws(TablesError) {
        let query = "SELECT name, origin FROM pragma_index_list(?, 'main') WHERE \"unique\""
        for index in try connection.all(query, [SQLValue(name)]) {
            let parts = try connection.all("SELECT name, coll FROM pragma_index_xinfo(?, 'main') WHERE key", [index[0]])
                .map { (name: $0[0].string ?? "", collation: $0[1].string ?? "") }
            for part in parts where index[1] == "pk" || collations[part.name] == nil && !keyNames.contains(part.name) {
                collations[part.name] = part.collation
            }
            if index[1] == "pk" { hasRowidKey = false }
            uniqueIndices.append(
                UniqueIndex(
                    name: index[0].string ?? "", parts: parts.map { ($0.name.folded, $0.collation.folded == "binary") },
                    origin: index[1].string ?? ""))
        }
    }

    var keyNames: [String] { key.map { columns[$0].name } }

    /// Returns the SQL that reads some columns.
    func selection(_ names: [String]) -> String {
        names.map { name in columns.first { $0.name == name }?.selection ?? quoted(name) }.joined(separator: ", ")
    }

    /// An SQL condition that compares the key with parameters.
    var keyCondition: String { condition(on: keyNames, comparedAs: key) }

    /// Returns an SQL condition that compares columns with parameters, as the index on some of this table's does.
    func condition(on names: [String], comparedAs indices: [Int]) -> String {
        zip(names, indices).map { name, index in
            "\(quoted(name)) = ?" + (collations[columns[index].name].map { " COLLATE \(quoted($0))" } ?? "")
        }.joined(separator: " AND ")
    }

    func index(of column: String) -> Int? {
        let folded = column.folded
        return columns.firstIndex { $0.name.folded == folded }
    }

    /// Returns a name that SQLite tells from that of another column or table, and Swift's `==` does not.
    func ambiguousName(_ connection: Connection) throws(TablesError) -> String? {
        let tables = try connection.tableNames
        let names = columns.map { $0.name } + generatedColumns
        // Folding changes the letter of a decomposed É and not the composed one, so it can also part two spellings.
        func isAmbiguous(_ name: String, among names: [String]) -> Bool {
            let folded = name.folded
            return names.count { $0 == name || $0.folded == folded } > 1
        }
        let hasTwins = Set(names).count < names.count || Set(names.map { $0.folded }).count < names.count
        if hasTwins { return names.first { isAmbiguous($0, among: names) } }
        return isAmbiguous(name, among: tables) ? name : nil
    }

    /// Returns why a connection cannot read rows by their key, such as a missing collation.
    func readError(_ connection: Connection) throws(TablesError) -> String? {
        if let name = try ambiguousName(connection) { return "\(name) has two Unicode spellings; rename one" }
        let list = columns.map { $0.name }.quotedList
        return try connection.compilationError("SELECT \(list) FROM main.\(quoted(name)) WHERE \(keyCondition)")
    }

    /// Returns why a connection cannot write rows, such as a missing function in a trigger, index or constraint.
    func writeError(_ connection: Connection, withTriggers: Bool = true) throws(TablesError) -> String? {
        let (table, names) = ("main.\(quoted(name))", columns.map { $0.name })
        let statements = [
            "INSERT INTO \(table) (\(names.quotedList)) VALUES (\(placeholders(names.count)))",
            "UPDATE \(table) SET \(names.assignments) WHERE \(keyCondition)",
            "DELETE FROM \(table) WHERE \(keyCondition)",
        ]
        connection.enableTriggers(withTriggers)
        for statement in statements {
            // The table that the capture triggers write to is created again when it is missing.
            if let error = try connection.compilationError(statement), !error.includes("mesh_notes") { return error }
        }
        return nil
    }
}
