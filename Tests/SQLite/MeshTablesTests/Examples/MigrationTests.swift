import MeshCore
import MeshTables
import Testing

/// Migrations that run on one computer after the other, while the others write.
@Suite struct MigrationTests {
    private static let schema: String =
        "CREATE TABLE t (id TEXT PRIMARY KEY, title, n); INSERT INTO t VALUES ('k', 'milk', 1), ('l', 'tea', 2);"
    private static let counted: [SharedTable] = [SharedTable("t", counters: ["n"])]

    /// The steps of a migration, and the query that shows the table afterwards.
    private static let migrations: [([String], String)] = [
        (["ALTER TABLE t RENAME title TO name", "ALTER TABLE t RENAME n TO m"], "SELECT id, name, m FROM t"),
        (["ALTER TABLE t RENAME TO u", "ALTER TABLE u RENAME TO v"], "SELECT * FROM v"),
        (
            [
                "CREATE TABLE new (id TEXT PRIMARY KEY, name, n); INSERT INTO new SELECT * FROM t; DROP TABLE t",
                "ALTER TABLE new RENAME TO u",
            ], "SELECT * FROM u"
        ),
        (["ALTER TABLE t ADD size", "UPDATE t SET size = 1", "ALTER TABLE t DROP size"], "SELECT * FROM t"),
        (
            [
                "CREATE TABLE new (id TEXT PRIMARY KEY, n, name)", "INSERT INTO new SELECT id, n, title FROM t",
                "DROP TABLE t", "ALTER TABLE new RENAME TO t",
            ], "SELECT id, name, n FROM t"
        ),
        (
            [
                "ALTER TABLE t RENAME TO old", "CREATE TABLE t (id TEXT PRIMARY KEY, title, n)",
                "INSERT INTO t SELECT * FROM old", "DROP TABLE old",
            ], "SELECT * FROM t"
        ),
        (
            [
                "CREATE TABLE copy AS SELECT * FROM t", "DROP TABLE t",
                "CREATE TABLE t (id TEXT PRIMARY KEY, title, n)",
                "INSERT INTO t SELECT * FROM copy", "DROP TABLE copy",
            ], "SELECT * FROM t"
        ),
    ]

    @Test(arguments: migrations, [false, true])
    func `A migration loses no concurrent write`(migration: ([String], String), syncsBetweenSteps: Bool) throws {
        let computers = try Computers(Self.schema, Self.counted)
        try computers.commit("a", "UPDATE t SET n = n + 10")
        for name in ["a", "b"] {
            if name == "b" { try computers.run("b", "UPDATE t SET title = 'oat', n = n + 100 WHERE id = 'k'") }
            for step in migration.0 {
                try computers.run(name, step)
                if syncsBetweenSteps { try computers.sync() }
            }
            try computers.sync()
        }
        try computers.expect(migration.1 + " ORDER BY id", "k|oat|111 l|tea|12")
        #expect(try computers["a"].blockedReasons == [] && computers["b"].blockedReasons == [])
    }

    @Test(arguments: ["", ", size"])
    func `An edit just before a rebuild that renames its column is a write`(added: String) throws {
        let computers = try Computers(Self.schema + "DELETE FROM t WHERE id = 'l'", ["t"])
        let rebuild = """
            CREATE TABLE new (id TEXT PRIMARY KEY, name, n\(added)); INSERT INTO new (id, name, n) SELECT * FROM t;
            DROP TABLE t; ALTER TABLE new RENAME TO t
            """
        try computers.run("b", "UPDATE t SET title = 'rye'")
        try computers.sync()
        try computers.run("a", "UPDATE t SET title = 'oat'; " + rebuild)
        try computers.sync()
        try computers.run("b", rebuild)
        try computers.expect("SELECT name FROM t", "oat")
        #expect(try computers["a"].conflicts == [])
    }

    @Test(arguments: ["NULL", "0"])
    func `Computers agree on a column that replaces one with a single value`(value: String) throws {
        let computers = try Computers(Self.schema + "UPDATE t SET n = \(value)", ["t"])
        let rebuild = """
            CREATE TABLE new (id TEXT PRIMARY KEY, title, public); INSERT INTO new SELECT id, title, \(value) FROM t;
            DROP TABLE t; ALTER TABLE new RENAME TO t
            """
        try computers.commit("a", rebuild)
        try computers.run("a", "UPDATE t SET public = 'P' WHERE id = 'k'")
        try computers.run("b", "UPDATE t SET n = 'private' WHERE id = 'l'")
        try computers.expect("SELECT count(*) FROM t", "2")
        #expect(computers.text("a", "SELECT count(*) FROM t WHERE public = 'private'") == "0")
        try computers.run("b", rebuild)
        try computers.expect("SELECT * FROM t ORDER BY id", "k|milk|P l|tea|" + (value == "0" ? "0" : ""))
    }

    @Test(arguments: [false, true])
    func `Neither an older copy of a dropped table nor a new one with other rows is shared`(isOlder: Bool) throws {
        let computers = try Computers(Self.schema, ["t"])
        let values = isOlder ? "*" : "id, 'other', 0"
        try computers.run("a", "CREATE TABLE u (id TEXT PRIMARY KEY, title, n); INSERT INTO u SELECT \(values) FROM t")
        if isOlder { try computers.sync() }
        try computers.run("a", "DROP TABLE t")
        #expect(try computers["a"].sharedTables == [])
    }

    @Test func `A new table with the columns of an empty one that is dropped is not shared`() throws {
        let computers = try Computers(Self.schema + "DELETE FROM t", ["t"])
        try computers.run("a", "DROP TABLE t; CREATE TABLE u (id TEXT PRIMARY KEY, title, n, secret)")
        #expect(try computers["a"].sharedTables == [])
    }

    @Test func `The values of dropped columns and tables are freed a week after the last peer has dropped them`() throws
    {
        let computers = try Computers(
            Self.schema + "CREATE TABLE gone (id PRIMARY KEY, v); INSERT INTO gone VALUES (1, 'milk')", ["t", "gone"])
        func count(afterDays days: Int) throws -> String {
            computers.advanceClock(by: .seconds(Int64(86_400 * days)))
            try computers["a"].freeValues(unusedBy: [computers["b"].unusedNames])
            return computers.text("a", "SELECT count(*) FROM mesh_rows WHERE instr(state, CAST('milk' AS BLOB))")
        }
        for name in ["a", "b"] {
            try computers.run(name, "ALTER TABLE t DROP title; DROP TABLE gone")
            try computers.sync()
            #expect(try [0, 7, 1].map(count) == ["2", "2", name == "a" ? "2" : "0"])
        }
        #expect(try computers["a"].wasShared("gone"))
        try computers.run("b", "UPDATE t SET n = 5 WHERE id = 'k'")
        try computers.expect("SELECT * FROM t ORDER BY id", "k|5 l|2")
    }

    /// Migrations that reuse a name, the final schema and tables, and a query with its result.
    private static let reuses: [(sql: String, schema: String, query: String, rows: String)] = [
        (
            "ALTER TABLE t RENAME title TO x; ALTER TABLE t RENAME n TO title; ALTER TABLE t RENAME x TO n",
            "CREATE TABLE t (id TEXT PRIMARY KEY, n, title)", "SELECT n, title FROM t", "oat|7 tea|2"
        ),
        (
            "ALTER TABLE t DROP n; ALTER TABLE t RENAME title TO n", "CREATE TABLE t (id TEXT PRIMARY KEY, n)",
            "SELECT n FROM t", "oat tea"
        ),
        (
            "ALTER TABLE t RENAME n TO old; ALTER TABLE t ADD n", "CREATE TABLE t (id TEXT PRIMARY KEY, title, old, n)",
            "SELECT title, old, n FROM t", "oat|7| tea|2|"
        ),
        (
            "ALTER TABLE t RENAME TO old; CREATE TABLE t (id TEXT PRIMARY KEY, title, n)",
            "CREATE TABLE t (id TEXT PRIMARY KEY, title, n); CREATE TABLE old (id TEXT PRIMARY KEY, title, n)",
            "SELECT title, (SELECT count(*) FROM t) FROM old", "oat|0 tea|0"
        ),
    ]

    @Test(arguments: reuses.indices, [false, true])
    func `A name that is reused confuses neither a late nor a new computer`(index: Int, getsSingleBatches: Bool) throws
    {
        let (sql, schema, query, rows) = Self.reuses[index]
        let computers = try Computers(Self.schema, ["t"])
        let tables: [SharedTable] = sql.contains("CREATE") ? ["t", "old"] : ["t"]
        for name in ["a", "b"] {
            if name == "b" { try computers.run("b", "UPDATE t SET title = 'oat', n = 7 WHERE id = 'k'") }
            try computers.sync()
            try computers.run(name, sql)
            try computers[name].share(tables)
        }
        try computers.expect(query + " ORDER BY id", rows)
        try computers.add("c", schema, tables)
        if getsSingleBatches {
            try computers["c"].match(reusedNames: computers["a"].reusedNames)
            for batch in try computers["a"].batches(after: SyncProgress()) { try computers["c"].apply([batch]) }
        }
        try computers.expect(query + " ORDER BY id", rows)
        #expect(try computers["c"].blockedReasons == [])
    }

    @Test func `Remote changes that a rebuild in several transactions undoes are listed`() throws {
        let computers = try Computers(Self.schema, ["t"])
        try computers.commit("a", "CREATE TABLE new (id TEXT PRIMARY KEY, title, n); INSERT INTO new SELECT * FROM t")
        try computers.run("b", "INSERT INTO t VALUES ('m', 'rye', 3); UPDATE t SET n = 99 WHERE id = 'k'")
        try computers.sync()
        try computers.run("a", "DROP TABLE t; ALTER TABLE new RENAME TO t")
        for conflict in try computers["a"].conflicts { try computers["a"].restore(conflict) }
        try computers.expect("SELECT * FROM t ORDER BY id", "k|milk|99 l|tea|2 m|rye|3")
    }

    @Test(arguments: [false, true])
    func `A write that a separate backfill or a new column of the same name overwrites is listed`(isReset: Bool) throws
    {
        let computers = try Computers(Self.schema, ["t"])
        try computers.commit("a", "ALTER TABLE t ADD size")
        try computers.run("a", "UPDATE t SET size = 'real' WHERE id = 'k'")
        try computers.run("b", "ALTER TABLE t ADD size")
        try computers.sync()
        if isReset { try computers.commit("b", "ALTER TABLE t DROP size") }
        try computers.run("b", isReset ? "ALTER TABLE t ADD size DEFAULT 0" : "UPDATE t SET size = 0")
        try computers.expect("SELECT size FROM t", "0 0")
        #expect(try computers["a"].conflicts.map { $0.lost } == [["real"]])
    }

    @Test func `A late backfill loses against an edit of the new column`() throws {
        let computers = try Computers(Self.schema, ["t"])
        let rebuild = """
            CREATE TABLE new (id TEXT PRIMARY KEY, title, n, done NOT NULL); INSERT INTO new SELECT *, 0 FROM t;
            DROP TABLE t; ALTER TABLE new RENAME TO t
            """
        try computers.commit("a", rebuild)
        try computers.run("a", "UPDATE t SET done = 1 WHERE id = 'k'")
        try computers.run("b", "INSERT INTO t VALUES ('m', 'rye', 3)")
        try computers.sync()
        try computers.run("b", rebuild)
        try computers.expect("SELECT id, done FROM t ORDER BY id", "k|1 l|0 m|0")
    }

    @Test func `A new computer reads batches from before the key was renamed`() throws {
        let computers = try Computers(Self.schema, ["t"])
        for name in ["a", "b"] { try computers.commit(name, "ALTER TABLE t RENAME id TO code") }
        try computers.add("c", "CREATE TABLE t (code TEXT PRIMARY KEY, title, n)", ["t"])
        try computers.expect("SELECT code FROM t ORDER BY code", "k l")
        #expect(try computers["c"].blockedReasons == [])
    }

    @Test func `A new computer with the final schema reads batches with old names`() throws {
        let computers = try Computers(Self.schema, ["t"])
        for name in ["a", "b"] {
            try computers.run(
                name, "ALTER TABLE t RENAME title TO name; ALTER TABLE t RENAME TO u; ALTER TABLE u DROP n")
        }
        try computers.add("c", "CREATE TABLE u (id TEXT PRIMARY KEY, name)", ["u"])
        try computers.expect("SELECT * FROM u ORDER BY id", "k|milk l|tea")
        #expect(try computers["c"].blockedReasons == [])
    }

    @Test func `A dropped or unshared table blocks no other, and catches up when it is shared again`() throws {
        let computers = try Computers(
            Self.schema + "CREATE TABLE other (id PRIMARY KEY); CREATE TABLE gone (id PRIMARY KEY)",
            ["t", "other", "gone"])
        try computers["a"].unshare("t")
        try computers.run("a", "DROP TABLE gone; UPDATE t SET title = 'rye' WHERE id = 'l'")
        try computers.run(
            "b", "DELETE FROM t WHERE id = 'k'; INSERT INTO gone VALUES (1); INSERT INTO other VALUES (1)")
        try computers.expect("SELECT * FROM other", "1")
        #expect(try computers["a"].blockedReasons == [])
        try computers["b"].unshare("t")
        for name in ["a", "b"] { try computers[name].share(Self.counted) }
        for name in ["a", "b"] { try computers.run(name, "UPDATE t SET n = n + 1") }
        try computers.expect("SELECT * FROM t", "l|rye|4")
    }

    @Test(arguments: [false, true])
    func `A computer that renames and rebuilds in one step catches up`(hasRows: Bool) throws {
        let computers = try Computers(Self.schema + (hasRows ? "" : "DELETE FROM t"), ["t"])
        let steps = [
            "CREATE TABLE new (id TEXT PRIMARY KEY, n); INSERT INTO new SELECT id, n FROM t; DROP TABLE t",
            "ALTER TABLE new RENAME TO t", "ALTER TABLE t RENAME n TO m", "ALTER TABLE t RENAME TO u",
        ]
        try computers.commit("a", "REPLACE INTO t VALUES ('k', 'oat', 5); DELETE FROM t WHERE id = 'l'")
        for step in steps { try computers.commit("a", step) }
        try computers.run("b", steps.joined(separator: "; "))
        // A table is only recognized by its rows.
        if !hasRows { try computers["b"].share(["u"]) }
        try computers.expect("SELECT * FROM u", "k|5")
    }

    @Test func `What arrived while a table was not shared is listed if a local change overrides it`() throws {
        let computers = try Computers(Self.schema, ["t"])
        try computers["a"].unshare("t")
        try computers.run("b", "UPDATE t SET title = 'b'")
        try computers.sync()
        try computers.run("a", "UPDATE t SET title = 'a'; DELETE FROM t WHERE id = 'l'")
        try computers["a"].share(["t"])
        try computers.expect("SELECT * FROM t", "k|a|1")
        #expect(Set(try computers["a"].conflicts.map { $0.lost }) == [["b"], ["l", "b", 2]])
    }

    @Test func `What is changed while a table is not shared conflicts with nothing that the table showed`() throws {
        let computers = try Computers(Self.schema, ["t"])
        try computers.run("b", "UPDATE t SET title = 'b'")
        try computers.sync()
        try computers["a"].unshare("t")
        try computers.run("a", "UPDATE t SET title = 'a'; DELETE FROM t WHERE id = 'l'")
        try computers["a"].share(["t"])
        try computers.expect("SELECT * FROM t", "k|a|1")
        #expect(try computers["a"].conflicts == [])
    }

    @Test func `A parked row returns when its index is dropped`() throws {
        let computers = try Computers(Self.schema, ["t"])
        try computers.run("a", "CREATE UNIQUE INDEX one ON t (title)")
        try computers.run("b", "INSERT INTO t VALUES ('m', 'tea', 3)")
        try computers.sync()
        #expect(try computers["a"].parkedRows.map { $0.reason } == ["the row 'm' excludes it"])
        try computers.run("a", "DROP INDEX one")
        try computers.expect("SELECT id FROM t ORDER BY id", "k l m")
    }

    @Test(arguments: ["notes", "rows", "log", "tables", "parked", "state"])
    func `A dropped bookkeeping table is created again`(name: String) throws {
        let computers = try Computers(Self.schema, Self.counted)
        try computers.commit("a", "UPDATE t SET n = n + 1")
        try computers.sync()
        try computers.commit("a", "DROP TABLE mesh_\(name)")
        try computers.sync()
        try computers.run("a", "UPDATE t SET n = n + 1")
        try computers.expect("SELECT n FROM t ORDER BY id", "3 4")
    }
}
