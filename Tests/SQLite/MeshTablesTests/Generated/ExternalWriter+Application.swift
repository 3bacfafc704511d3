import MeshCore
import MeshTables

/// The contents of a table that a scenario shares.
struct TableContents: Equatable {
    var name: String
    var columns: [String]
    /// The id of each column in ``SyncScenario/ids``.
    var columnIDs: [Int?]
    var rows: Set<[SQLValue]>

    func values(of column: Int) -> [SQLValue] {
        columnIDs.firstIndex(of: column).map { index in rows.map { $0[index] } } ?? []
    }

    func difference(from other: TableContents?) -> String {
        func list(_ rows: Set<[SQLValue]>) -> String {
            rows.map { "(\($0.map { $0.literal }.joined(separator: ", ")))" }.sorted().joined(separator: " ")
        }
        guard let other else { return "\(name) is missing" }
        guard columns == other.columns else { return "\(name) has the columns \(columns), not \(other.columns)" }
        let (extra, missing) = (rows.subtracting(other.rows), other.rows.subtracting(rows))
        return "\(name)(\(columns.joined(separator: ", "))) has [\(list(extra))] instead of [\(list(missing))]"
    }
}

/// Reads the tables through a connection only if they may have changed, which most steps of a run do not do.
struct ContentsCache {
    private weak var source: ExternalWriter?
    private var revision: [SQLValue] = []
    private var tables: [Int: TableContents] = [:]

    mutating func contents(of connection: ExternalWriter, ids: [String: Int]) throws -> [Int: TableContents] {
        let current = connection.revision
        if source !== connection || revision != current {
            (tables, source, revision) = (try connection.contents(ids: ids), connection, current)
        }
        return tables
    }
}

extension SQLValue {
    /// The value in SQL notation, with the start of a blob.
    var literal: String {
        guard case .blob(let bytes) = self else { return description }
        return "x'\(bytes.slice.prefix(8).map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined())'"
    }
}

/// What a scenario's application does with its database, whether or not the database is shared.
extension ExternalWriter {
    /// The number of migrations that the database has run.
    var version: Int { Int(query("PRAGMA user_version")?.rows.first?.first?.integer ?? 0) }

    /// The contents of the tables that have an id, by that id.
    func contents(ids: [String: Int]) throws -> [Int: TableContents] {
        var tables: [Int: TableContents] = [:]
        let query = "SELECT name, instr(sql, 'TRUE') FROM sqlite_schema WHERE type = 'table'"
        for found in try read(query).rows {
            guard let name = found[0].string, let id = ids[name] else { continue }
            var (columns, rows) = try read("SELECT * FROM \(name.quotedIdentifier)")
            for column in found[1] != 0 ? try misreadColumns(of: name) : [] {
                guard let index = columns.firstIndex(of: column) else { continue }
                for row in rows.indices where rows[row][index] == 1 { rows[row][index] = "1" }
            }
            tables[id] = TableContents(
                name: name, columns: columns, columnIDs: columns.map { ids[$0] }, rows: Set(rows))
        }
        return tables
    }

    /// The text columns in whose older rows SQLite 3.40 reads the default `'1'` as an integer, until they are updated.
    func misreadColumns(of table: String) throws -> [String] {
        let query = """
            SELECT name FROM pragma_table_info(?)
            WHERE dflt_value = 'TRUE' AND (type = 'TEXT' OR type LIKE '%CHAR%' OR type = 'CLOB')
            """
        return self.query(query, [SQLValue(table)])?.rows.compactMap { $0[0].string } ?? []
    }

    func integrityErrors() throws -> Set<String> {
        Set(try read("PRAGMA integrity_check(10000)").rows.compactMap { $0[0].string }).subtracting(["ok"])
    }

    /// What `integrity_check` reports for a new database, into which plain SQLite has accepted the rows of this one.
    ///
    /// SQLite 3.40 checks the types of the wrong column in some tables without a rowid.
    func falseIntegrityErrors() throws -> Set<String> {
        guard let plain = ExternalWriter(":memory:") else { throw SyncFailure(.application, "no database in memory") }
        var errors: Set<String> = []
        for table in try tableNames() {
            errors.formUnion(try misreadColumns(of: table).map { "NUMERIC value in \(table).\($0)" })
            let definition = query("SELECT sql FROM sqlite_schema WHERE name = ?", [SQLValue(table)])?.rows[0][0].string
            guard let definition, definition.contains("WITHOUT ROWID"), plain.run(definition) else { continue }
            let names = query("SELECT name FROM pragma_table_info(?)", [SQLValue(table)])?.rows ?? []
            let list = names.compactMap { $0[0].string?.quotedIdentifier }.joined(separator: ", ")
            let parameters = names.map { _ in "?" }.joined(separator: ", ")
            for row in try read("SELECT \(list) FROM \(table.quotedIdentifier)").rows
            where plain.query("INSERT OR ABORT INTO \(table.quotedIdentifier) VALUES (\(parameters))", row) == nil {
                throw SyncFailure(.integrity, "plain SQLite refuses \(row): \(plain.lastError)")
            }
        }
        return errors.union(try plain.integrityErrors().filter { $0.contains(" value in ") })
    }

    /// Whether `VACUUM` damages a plain copy, as SQLite 3.40 does to unique indices of tables with a descending key.
    func isDamagedByVacuum() throws -> Bool {
        let query = "SELECT 1 FROM sqlite_schema WHERE instr(sql, 'WITHOUT ROWID') AND instr(sql, ' DESC')"
        guard try !read(query).rows.isEmpty else { return false }
        let copy = try plainCopy()
        let before = try copy.integrityErrors()
        return try !copy.run("VACUUM") || !copy.integrityErrors().isSubset(of: before)
    }

    /// Whether a transaction damages a plain copy.
    ///
    /// SQLite 3.40 corrupts an index if an update replaces the row's own parent, and an action changes its reference.
    func isDamaged(by transaction: SyncScenario.Transaction) throws -> Bool {
        let query = """
            SELECT sql FROM sqlite_schema, pragma_foreign_key_list(name) WHERE "table" = name AND on_delete LIKE 'SET %'
            """
        guard case let definitions = text(query), !definitions.isEmpty,
            (transaction.statements + [definitions]).contains(where: { $0.contains("REPLACE") })
        else { return false }
        let copy = try plainCopy()
        let before = try copy.integrityErrors()
        copy.run("PRAGMA foreign_keys = ON")
        let errors = copy.run(transaction)
        return try errors.contains { $0.contains("malformed") }
            || copy.integrityErrors().subtracting(before).contains { $0.contains(" index ") }
    }

    /// Whether a conflict clause may make SQLite skip a row before it checks the types of a strict table.
    func mayIgnoreWrongTypes(in transaction: SyncScenario.Transaction) -> Bool {
        let definitions = text("SELECT sql FROM sqlite_schema WHERE type = 'table' AND instr(sql, 'STRICT')")
        return !definitions.isEmpty && (transaction.statements + [definitions]).contains { $0.contains("IGNORE") }
    }

    /// Gives each table `BEFORE` triggers that do nothing.
    func addIdleTriggers() throws {
        for (index, table) in try tableNames().enumerated() where !table.hasPrefix("sqlite_") {
            for event in ["INSERT", "UPDATE"] {
                let head = "CREATE TRIGGER idle_\(event)_\(index) BEFORE \(event) ON \(table.quotedIdentifier)"
                if let error = error(running: "\(head) BEGIN SELECT 0; END") { throw SyncFailure(.application, error) }
            }
        }
    }

    func tableNames() throws -> [String] {
        let query = "SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT GLOB 'mesh_*' ORDER BY name"
        return try read(query).rows.compactMap { $0[0].string }
    }

    func read(_ statement: String) throws -> (columns: [String], rows: [[SQLValue]]) {
        guard let result = query(statement) else { throw SyncFailure(.application, "\(lastError), in: \(statement)") }
        return result
    }

    /// A copy in memory, without the library's triggers.
    func plainCopy() throws -> ExternalWriter {
        guard let copy = ExternalWriter(":memory:"), backUp(to: copy) else {
            throw SyncFailure(.application, "the database cannot be copied")
        }
        // This is much faster than dropping the triggers one by one.
        let removal = "DELETE FROM sqlite_schema WHERE type = 'trigger' AND name GLOB 'mesh_*'"
        if let error = copy.error(running: "PRAGMA writable_schema = ON; \(removal); PRAGMA writable_schema = RESET") {
            throw SyncFailure(.application, error)
        }
        return copy
    }

    /// Runs a transaction, and returns the errors of its statements.
    func run(_ transaction: SyncScenario.Transaction) -> [String] {
        var errors: [String] = []
        if transaction.route == .withoutTriggers { enableTriggers(false) }
        defer { if transaction.route == .withoutTriggers { enableTriggers(true) } }
        run("BEGIN IMMEDIATE")
        for statement in transaction.statements where isInTransaction {
            guard let error = error(running: statement) else { continue }
            errors.append(error)
            if transaction.route == .library { run("ROLLBACK") }
        }
        if isInTransaction, !transaction.isRolledBack, let error = error(running: "COMMIT") {
            errors.append("\(error) at the commit")
        }
        if isInTransaction { run("ROLLBACK") }
        return errors
    }

    /// Runs the statements of a migration with foreign keys off, as SQLite recommends, and returns the first error.
    ///
    /// - Parameter pause: Runs between the statements, unless the migration is atomic.
    func migrate(_ statements: [String], to version: Int, isAtomic: Bool, pause: () throws -> Void = {}) rethrows
        -> String?
    {
        let enforcesForeignKeys = text("PRAGMA foreign_keys") == "1\n"
        run("PRAGMA foreign_keys = OFF")
        defer {
            if isInTransaction { run("ROLLBACK") }
            if enforcesForeignKeys { run("PRAGMA foreign_keys = ON") }
        }
        if isAtomic { run("BEGIN IMMEDIATE") }
        for statement in statements {
            if let error = error(running: statement) { return "\(error), in: \(statement)" }
            if !isAtomic { try pause() }
        }
        return error(running: "PRAGMA user_version = \(version)" + (isAtomic ? "; COMMIT" : ""))
    }
}
