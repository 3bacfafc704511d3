import MeshCore
import MeshTables
import Testing

/// Rebuilds that keep the original table, or change a default.
@Suite struct RebuildTests {
    private static let columns: String = "(id INT PRIMARY KEY NOT NULL, title TEXT, n INTEGER DEFAULT 0)"
    private static let counted: [SharedTable] = [SharedTable("t", counters: ["n"])]
    private static let keeping: String = """
        ALTER TABLE t RENAME TO old; CREATE TABLE t \(columns); INSERT INTO t SELECT * FROM old
        """

    private func computers() throws -> Computers {
        let computers = try Computers("CREATE TABLE t \(Self.columns)", Self.counted)
        try computers.run("a", "INSERT INTO t (id, title) VALUES (1, 'milk'), (2, 'tea'), (3, 'rye')")
        try computers.sync()
        return computers
    }

    @Test(arguments: [["b"], ["a", "b"]], [false, true])
    func `The new table stays shared if a rebuild keeps the original`(names: [String], isNamedAgain: Bool) throws {
        let computers = try computers()
        for name in names {
            try computers.commit(name, Self.keeping)
            if isNamedAgain { try computers[name].share(Self.counted) }
            #expect(try computers[name].sharedTables == ["t"])
        }
        try computers.run("a", "UPDATE t SET n = n + 5 WHERE id = 1; INSERT INTO t VALUES (4, 'oat', 0)")
        try computers.run("a", "DELETE FROM t WHERE id = 2")
        try computers.run("b", "UPDATE t SET n = n + 1 WHERE id = 1; DELETE FROM old WHERE id = 3")
        let rows = "1|milk|6 3|rye|0 4|oat|0"
        try computers.expect("SELECT * FROM t", rows)
        #expect(computers.text("b", "SELECT * FROM old") == "1|milk|0 2|tea|0")
        for name in names {
            try computers.run(name, "DROP TABLE old")
            try computers.expect("SELECT * FROM t", rows)
        }
        #expect(try computers["a"].conflicts.isEmpty)
    }

    @Test(arguments: [false, true])
    func `A rebuild in several transactions that keeps the original loses no remote change`(moves: Bool) throws {
        let computers = try computers()
        var steps = ["ALTER TABLE t RENAME TO old", "CREATE TABLE t \(Self.columns)"]
        for id in 1...3 {
            steps.append("INSERT INTO t SELECT * FROM old WHERE id = \(id)")
            if moves { steps.append("DELETE FROM old WHERE id = \(id)") }
        }
        for step in steps {
            try computers.commit("b", step)
            try computers.run("a", "UPDATE t SET n = n + 1")
            try computers.exchange()
        }
        // Mesh looks again at the next change of the schema.
        try computers.run("b", "DROP TABLE old")
        #expect(try computers["b"].sharedTables == ["t"] && computers["b"].blockedReasons == [])
        try computers.expect("SELECT id, n FROM t", "1|\(steps.count) 2|\(steps.count) 3|\(steps.count)")
        #expect(try computers["a"].conflicts == [] && computers["b"].conflicts == [])
    }

    @Test func `An empty table continues under its name`() throws {
        let computers = try Computers("CREATE TABLE t \(Self.columns)", Self.counted)
        try computers.commit("b", Self.keeping)
        try computers.run("a", "INSERT INTO t VALUES (1, 'milk', 0)")
        try computers.expect("SELECT title FROM t", "milk")
    }

    @Test(arguments: ["", "NOT NULL DEFAULT 'trial'"], [false, true])
    func `A row of an unmigrated database gets the default with which its column was added`(
        constraints: String, isOffline: Bool
    ) throws {
        let computers = try Computers("CREATE TABLE t (k TEXT PRIMARY KEY NOT NULL)", ["t"])
        func migrate(_ name: String) throws {
            try computers.commit(name, "ALTER TABLE t ADD tier TEXT DEFAULT 'paid'")
            try computers.commit(
                name,
                "CREATE TABLE n (k TEXT PRIMARY KEY NOT NULL, tier TEXT \(constraints)); INSERT INTO n SELECT * FROM t;"
                    + "DROP TABLE t; ALTER TABLE n RENAME TO t")
        }
        try migrate("a")
        try computers.run("b", "INSERT INTO t VALUES ('early')")
        try computers["a"].apply(computers["b"].batches(after: computers["a"].progress))
        if !isOffline { try computers.sync() }
        try migrate("b")
        try computers.expect("SELECT * FROM t", "early|paid")
    }
}
