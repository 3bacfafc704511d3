import MeshCore
import MeshTables
import Testing

/// Migrations that run on one computer after the other, while the others write.
@Suite struct MigrationTests {
    private static let schema: String = """
        CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL, title, n); INSERT INTO t VALUES ('k', 'milk', 1), ('l', 'tea', 2);
        """
    private static let counted: [SharedTable] = [SharedTable("t", counters: ["n"])]

    /// The steps of a migration, and the query that shows the table afterwards.
    private static let migrations: [([String], String)] = [
        (["ALTER TABLE t RENAME title TO name", "ALTER TABLE t RENAME n TO m"], "SELECT id, name, m FROM t"),
        (["ALTER TABLE t RENAME TO u", "ALTER TABLE u RENAME TO v"], "SELECT * FROM v"),
        (["ALTER TABLE t ADD size", "UPDATE t SET size = 1", "ALTER TABLE t DROP size"], "SELECT * FROM t"),
        (
            [
                "CREATE TABLE new (id TEXT PRIMARY KEY NOT NULL, n, name)",
                "INSERT INTO new SELECT id, n, title FROM t",
                "DROP TABLE t", "ALTER TABLE new RENAME TO t",
            ], "SELECT id, name, n FROM t"
        ),
        (
            [
                "ALTER TABLE t RENAME TO old", "CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL, title, n)",
                "INSERT INTO t SELECT * FROM old", "DROP TABLE old",
            ], "SELECT * FROM t"
        ),
        (
            [
                "CREATE TABLE copy AS SELECT * FROM t", "DROP TABLE t",
                "CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL, title, n)",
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
            // An unseen edit would be a part of the fill of the new column.
            if migration.0[0].contains("n, name)") { _ = try computers[name].progress }
            for step in migration.0 {
                try computers.run(name, step)
                if syncsBetweenSteps { try computers.exchange() }
            }
            if migration.1.hasSuffix("FROM v") { try computers.resume(name, keeping: .local) }
            try computers.exchange()
        }
        try computers.expect(migration.1 + " ORDER BY id", "k|oat|111 l|tea|12")
        #expect(try computers["a"].blockedReasons == [] && computers["b"].blockedReasons == [])
    }

    @Test(arguments: ["", ", size"])
    func `An edit just before a rebuild that renames its column is a write`(added: String) throws {
        let computers = try Computers(Self.schema + "DELETE FROM t WHERE id = 'l'", ["t"])
        let rebuild = """
            CREATE TABLE new (id TEXT PRIMARY KEY NOT NULL, name, n\(added));
            INSERT INTO new (id, name, n) SELECT * FROM t;
            DROP TABLE t; ALTER TABLE new RENAME TO t
            """
        try computers.run("b", "UPDATE t SET title = 'rye'")
        try computers.sync()
        try computers.run("a", "UPDATE t SET title = 'oat'; " + rebuild)
        try computers.exchange()
        try computers.run("b", rebuild)
        try computers.expect("SELECT name FROM t", "oat")
        #expect(try computers["a"].conflicts.allSatisfy { $0.lost == ["rye"] })
    }

    @Test(arguments: ["NULL", "0"])
    func `Computers agree on a column that replaces one with a single value`(value: String) throws {
        let computers = try Computers(Self.schema + "UPDATE t SET n = \(value)", ["t"])
        let rebuild = """
            CREATE TABLE new (id TEXT PRIMARY KEY NOT NULL, title, public);
            INSERT INTO new SELECT id, title, \(value) FROM t;
            DROP TABLE t; ALTER TABLE new RENAME TO t
            """
        try computers.commit("a", rebuild)
        try computers.run("a", "UPDATE t SET public = 'P' WHERE id = 'k'")
        try computers.run("b", "UPDATE t SET n = 'private' WHERE id = 'l'")
        try computers.exchange()
        #expect(computers.text("a", "SELECT count(*) FROM t WHERE public = 'private'") == "0")
        try computers.run("b", rebuild)
        try computers.expect("SELECT * FROM t ORDER BY id", "k|milk|P l|tea|" + (value == "0" ? "0" : ""))
    }

    @Test func `The values of dropped columns and tables are freed a week after the last peer has dropped them`() throws
    {
        let computers = try Computers(
            Self.schema + "CREATE TABLE gone (id PRIMARY KEY NOT NULL, v); INSERT INTO gone VALUES (1, 'milk')",
            ["t", "gone"])
        func count(afterDays days: Int) throws -> String {
            computers.advanceClock(by: .seconds(Int64(86_400 * days)))
            try computers["a"].freeValues(unusedBy: [computers["b"].unusedNames])
            return computers.text("a", "SELECT count(*) FROM mesh_rows WHERE instr(state, CAST('milk' AS BLOB))")
        }
        for name in ["a", "b"] {
            try computers.run(name, "ALTER TABLE t DROP title; DROP TABLE gone")
            try computers[name].unshare("gone")
            try computers.exchange()
            #expect(try [0, 7, 1].map(count) == ["2", "2", name == "a" ? "2" : "0"])
        }
        #expect(try computers["a"].wasShared("gone"))
        try computers.run("b", "UPDATE t SET n = 5 WHERE id = 'k'")
        try computers.expect("SELECT * FROM t ORDER BY id", "k|5 l|2")
    }

    @Test(arguments: [KeptRows.local, .shared])
    func `A column that is dropped and added again overwrites its values only on request`(answer: KeptRows) throws {
        let computers = try Computers(Self.schema, ["t"])
        for name in ["a", "b"] { try computers.commit(name, "ALTER TABLE t ADD size") }
        try computers.run("a", "UPDATE t SET size = 'real' WHERE id = 'k'")
        try computers.sync()
        try computers.commit("b", "ALTER TABLE t DROP size")
        try computers.run("b", "ALTER TABLE t ADD size DEFAULT 0")
        try computers.resume("b", keeping: answer)
        try computers.expect("SELECT size FROM t WHERE id = 'k'", answer == .local ? "0" : "real")
    }

    @Test func `A late backfill loses against an edit of the new column`() throws {
        let computers = try Computers(Self.schema, ["t"])
        let rebuild = """
            CREATE TABLE new (id TEXT PRIMARY KEY NOT NULL, title, n, done NOT NULL);
            INSERT INTO new SELECT *, 0 FROM t;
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
        try computers.add("c", "CREATE TABLE t (code TEXT PRIMARY KEY NOT NULL, title, n)", ["t"])
        try computers.expect("SELECT code FROM t ORDER BY code", "k l")
        #expect(try computers["c"].blockedReasons == [])
    }

    @Test func `A new computer with the final schema reads batches with old names`() throws {
        let computers = try Computers(Self.schema, ["t"])
        for name in ["a", "b"] {
            try computers.run(
                name, "ALTER TABLE t RENAME title TO name; ALTER TABLE t RENAME TO u; ALTER TABLE u DROP n")
            try computers.resume(name, keeping: .local)
        }
        try computers.add("c", "CREATE TABLE u (id TEXT PRIMARY KEY NOT NULL, name)", ["u"])
        try computers.expect("SELECT * FROM u ORDER BY id", "k|milk l|tea")
        #expect(try computers["c"].blockedReasons == [])
    }

    @Test func `A dropped or unshared table blocks no other, and catches up when it is shared again`() throws {
        let computers = try Computers(
            Self.schema + "CREATE TABLE other (id PRIMARY KEY NOT NULL); CREATE TABLE gone (id PRIMARY KEY NOT NULL)",
            ["t", "other", "gone"])
        try computers["a"].unshare("t")
        try computers.run("a", "DROP TABLE gone; UPDATE t SET title = 'rye' WHERE id = 'l'")
        try computers["a"].unshare("gone")
        try computers.run(
            "b", "DELETE FROM t WHERE id = 'k'; INSERT INTO gone VALUES (1); INSERT INTO other VALUES (1)")
        try computers.expect("SELECT * FROM other", "1")
        #expect(try computers["a"].blockedReasons == [])
        try computers["b"].unshare("t")
        for name in ["a", "b"] { try computers[name].share(Self.counted) }
        try computers.resume("a", keeping: .local)
        for name in ["a", "b"] { try computers.run(name, "UPDATE t SET n = n + 1") }
        try computers.expect("SELECT * FROM t", "l|rye|4")
    }

    @Test func `What arrived while a table was not shared is listed if a local change overrides it`() throws {
        let computers = try Computers(Self.schema, ["t"])
        try computers["a"].unshare("t")
        try computers.run("b", "UPDATE t SET title = 'b'")
        try computers.sync()
        try computers.run("a", "UPDATE t SET title = 'a'; DELETE FROM t WHERE id = 'l'")
        try computers["a"].share(["t"])
        try computers.resume("a", keeping: .local)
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
        try computers.resume("a", keeping: .local)
        try computers.expect("SELECT * FROM t", "k|a|1")
        #expect(try computers["a"].conflicts == [])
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
