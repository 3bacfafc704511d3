import MeshTables
import Testing

/// Counters in rows that are restored, copied, inserted again, or written by triggers.
@Suite struct CounterTests {
    private static let schema: String = "CREATE TABLE t (k TEXT PRIMARY KEY NOT NULL, n INT, v);"
    private static let tables: [SharedTable] = [SharedTable("t", counters: ["n"])]

    /// Returns two databases with the row `x`, whose counter is 10.
    private func computers() throws -> Computers {
        let computers = try Computers(Self.schema, Self.tables)
        try computers.run("a", "INSERT INTO t VALUES ('x', 10, 'old')")
        try computers.sync()
        return computers
    }

    private func restoreOnBoth(_ computers: Computers) throws {
        try computers.sync()
        for name in ["a", "b"] { try computers[name].restore(try #require(try computers[name].conflicts.first)) }
    }

    /// Returns two databases that both list the row `x` as deleted.
    private func computersWithLostRow() throws -> Computers {
        let computers = try computers()
        try computers.run("a", "DELETE FROM t")
        try computers.run("b", "UPDATE t SET v = 'new'")
        return computers
    }

    @Test(arguments: [0, 1])
    func `A row that two computers restore has its count once, and the increments since`(step: Int) throws {
        let computers = try computersWithLostRow()
        try restoreOnBoth(computers)
        for name in ["a", "b"] { try computers.run(name, "UPDATE t SET n = n + \(step)") }
        try computers.expect("SELECT * FROM t", "x|\(10 + 2 * step)|new")
        #expect(try computers["a"].conflicts == [] && computers["b"].conflicts == [])
        for name in ["a", "b"] { try computers.run(name, "UPDATE t SET n = n + 100") }
        try computers.expect("SELECT n FROM t", "\(210 + 2 * step)")
    }

    @Test func `A value of a counter that two computers restore counts once`() throws {
        let computers = try Computers()
        try computers.add("a", Self.schema + "INSERT INTO t VALUES ('x', 5, 'v')", Self.tables)
        try computers.add("b", Self.schema + "INSERT INTO t VALUES ('x', 70, 'v')", Self.tables)
        try computers.run("a", "UPDATE t SET n = n + 10")
        try computers.run("b", "UPDATE t SET n = n + 1")
        try computers.expect("SELECT n FROM t", "16")
        for name in ["a", "b"] { #expect(try computers[name].conflicts.map { $0.lost } == [[71]]) }
        try restoreOnBoth(computers)
        try computers.expect("SELECT n FROM t", "71")
        #expect(try computers["a"].conflicts == [] && computers["b"].conflicts == [])
    }

    @Test(arguments: [false, true])
    func `A copy of a counter's current value is no conflict`(isInserted: Bool) throws {
        let (computers, insertion) = (try Computers(), "INSERT INTO t VALUES ('x', 5, 'v')")
        try computers.add("a", Self.schema + (isInserted ? "" : insertion), Self.tables)
        if isInserted { try computers.commit("a", insertion) }
        try computers.commit("a", "UPDATE t SET n = n + 10")
        try computers.add("b", Self.schema + "INSERT INTO t VALUES ('x', 15, 'v')", Self.tables)
        try computers.expect("SELECT n FROM t", "15")
        try computers.run("a", "UPDATE t SET n = n + 1")
        try computers.expect("SELECT n FROM t", "16")
        #expect(try computers["a"].conflicts == [] && computers["b"].conflicts == [])
    }

    @Test(arguments: [[], ["a"], ["a", "b"]], [0, 2])
    func `A row that two computers delete and insert again counts from zero`(watchers: [String], start: Int) throws {
        let computers = try computers()
        for name in ["a", "b"] {
            try computers.run(name, "DELETE FROM t")
            if watchers.contains(name) { _ = try computers[name].progress }
            try computers.run(name, "INSERT INTO t VALUES ('x', \(start), 'old')")
        }
        try computers.expect("SELECT * FROM t", "x|\(2 * start)|old")
        #expect(try computers["a"].conflicts == [] && computers["b"].conflicts == [])
    }

    /// A writer's file and its follower's are copies of each other, and have no triggers until they share again.
    @Test(arguments: [false, true], [(0, 2), (1, 2), (2, 0), (0, -5)])
    func `An increment in a detached copy counts or is listed`(wasShared: Bool, increments: (a: Int, b: Int)) throws {
        let computers = try Computers()
        let tables = [SharedTable("t", counters: ["n"])]
        try computers.run("a", "CREATE TABLE t (id INT PRIMARY KEY NOT NULL, n INT); INSERT INTO t VALUES (1, 5)")
        if wasShared {
            try computers["a"].share(tables)
            try computers["a"].unshare("t")
        }
        try computers.copy("a", over: "b")
        for (name, increment) in [("a", increments.a), ("b", increments.b)] {
            try computers.run(name, "UPDATE t SET n = n + \(increment)")
            try computers[name].share(tables)
            if wasShared, increment != 0 { try computers.resume(name, keeping: .local) }
        }
        try computers.sync()
        let value = try #require(Int(computers.text("a", "SELECT n FROM t")))
        try computers.expect("SELECT n FROM t", "\(value)")
        guard value != 5 + increments.a + increments.b else { return }
        let listed = try ["a", "b"].flatMap { try computers[$0].conflicts }.compactMap { $0.lost.last }
        for increment in [increments.a, increments.b] where increment != 0 && value != 5 + increment {
            #expect(listed.contains(SQLValue(5 + increment)), "\(value) has won, and \(listed) are listed")
        }
    }

    @Test func `An increment is listed if its row was deleted and inserted again`() throws {
        let computers = try computers()
        try computers.run("a", "DELETE FROM t; INSERT INTO t VALUES ('x', 0, 'old')")
        try computers.run("b", "UPDATE t SET n = n + 5")
        try computers.expect("SELECT n FROM t", "0")
        #expect(try computers["b"].conflicts.map { $0.lost } == [["x", 15, "old"]])
    }

    @Test(arguments: [
        ("DELETE FROM t; INSERT INTO t VALUES ('x', 11, 'old')", 16), ("REPLACE INTO t VALUES ('x', 1, 'old')", 6),
    ])
    func `Saving a row again keeps concurrent increments`(sql: String, count: Int) throws {
        let computers = try computers()
        try computers.run("a", sql)
        try computers.run("b", "UPDATE t SET n = n + 5")
        try computers.expect("SELECT n FROM t", "\(count)")
    }

    /// Returns three databases whose triggers count the tasks with a project, of which `b` and `c` have one.
    private func computersWithTask(action: String) throws -> Computers {
        let schema = """
            \(Self.schema) CREATE TABLE project (id PRIMARY KEY NOT NULL);
            CREATE TABLE task (id PRIMARY KEY NOT NULL, project REFERENCES project ON DELETE \(action));
            CREATE TRIGGER i AFTER INSERT ON task BEGIN UPDATE t SET n = n + 1 WHERE k = 'x'; END;
            CREATE TRIGGER u AFTER UPDATE ON task WHEN new.project IS NULL BEGIN
                UPDATE t SET n = n - 1 WHERE k = 'x'; END;
            CREATE TRIGGER d AFTER DELETE ON task BEGIN UPDATE t SET n = n - 1 WHERE k = 'x'; END
            """
        let tables = Self.tables + ["project", "task"]
        let computers = try Computers(schema, tables)
        try computers.add("c", schema, tables)
        try computers.run("a", "INSERT INTO t VALUES ('x', 0, 'v'); INSERT INTO project VALUES ('p')")
        try computers.sync()
        try computers.run("b", "INSERT INTO task VALUES ('new', 'p')")
        try computers["c"].apply(computers["b"].batches(after: computers["c"].progress))
        try computers.run("a", "DELETE FROM project")
        return computers
    }

    @Test(arguments: ["CASCADE", "SET NULL"])
    func `Triggers count an action on a concurrent child once, although two computers run it`(action: String) throws {
        let computers = try computersWithTask(action: action)
        for name in ["b", "c"] {
            try computers[name].apply(computers["a"].batches(after: computers[name].progress))
        }
        try computers.expect("SELECT n, (SELECT count(project) FROM task) FROM t", "0|0")
    }

    @Test func `A computer that runs an action on another's child reports the writes that it skips`() throws {
        let computers = try computersWithTask(action: "CASCADE")
        try computers["c"].apply(computers["a"].batches(after: computers["c"].progress))
        #expect(try computers["c"].takeNotices().contains { $0.hasSuffix("a count that they maintain may be wrong") })
    }
}
