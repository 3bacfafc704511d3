import MeshCore
import MeshTables
import Testing

/// Rebuilds that keep the original table, or change the type of its automatic ids.
@Suite struct RebuildTests {
    private static let columns: String = "(id INTEGER PRIMARY KEY, title TEXT, n INTEGER DEFAULT 0)"
    private static let counted: [SharedTable] = [SharedTable("t", counters: ["n"])]
    private static let keeping: String = """
        ALTER TABLE t RENAME TO old; CREATE TABLE t \(columns); INSERT INTO t SELECT * FROM old
        """

    private func computers() throws -> Computers {
        let computers = try Computers("CREATE TABLE t \(Self.columns)", Self.counted)
        try computers.run("a", "INSERT INTO t (title) VALUES ('milk'), ('tea'), ('rye')")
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
        try computers.run("a", "UPDATE t SET n = n + 5 WHERE id = 1; INSERT INTO t (title) VALUES ('oat')")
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
            try computers.sync()
        }
        #expect(try computers["b"].sharedTables == ["t"] && computers["b"].blockedReasons == [])
        try computers.run("b", "DROP TABLE old")
        try computers.expect("SELECT id, n FROM t", "1|\(steps.count) 2|\(steps.count) 3|\(steps.count)")
        #expect(try computers["a"].conflicts == [] && computers["b"].conflicts == [])
    }

    @Test(arguments: ["drop", "unshare", "keep"])
    func `A renamed table is paused while one with its name has other rows`(decision: String) throws {
        let computers = try computers()
        try computers.commit("b", Self.keeping + " WHERE id = 1")
        try computers.run("a", "UPDATE t SET n = 5 WHERE id = 1; INSERT INTO t (title) VALUES ('oat')")
        try computers.sync()
        computers.close("b")
        try computers["b"].share(Self.counted)
        #expect(try computers["b"].blockedReasons.map { $0.hasPrefix("a decision whether t replaces old") } == [true])
        #expect(try computers["b"].unreadableTables == ["old"] && computers["b"].digests().tables == [])
        #expect(computers.text("b", "SELECT sum(n), count(*) FROM old") == "0|3")
        if decision == "drop" { try computers.run("b", "DROP TABLE old") }
        if decision == "unshare" { try computers["b"].unshare("old") }
        try computers["b"].share([SharedTable(decision == "keep" ? "old" : "t", counters: ["n"])])
        try computers.sync()
        let rows = decision == "keep" ? "1|milk|5 2|tea|0 3|rye|0 4|oat|0" : "1|milk|5 4|oat|0"
        #expect(computers.text("a", "SELECT * FROM t") == rows)
        #expect(computers.text("b", "SELECT * FROM \(decision == "keep" ? "old" : "t")") == rows)
        #expect(try computers["b"].blockedReasons == [])
    }

    @Test func `A copy under the former name does not replace a table that was renamed long before`() throws {
        let computers = try computers()
        try computers.commit("b", "ALTER TABLE t RENAME TO u")
        computers.advanceClock(by: .seconds(7_200))
        try computers.commit("b", "CREATE TABLE t \(Self.columns); INSERT INTO t SELECT * FROM u")
        #expect(try computers["b"].pausedTables.map { $0.table } == ["u"])
        try computers.commit("b", "DROP TABLE t")
        #expect(try computers["b"].sharedTables == ["u"] && computers["b"].blockedReasons == [])
    }

    @Test func `An empty table continues under its name once that is shared again`() throws {
        let computers = try Computers("CREATE TABLE t \(Self.columns)", Self.counted)
        try computers.commit("b", Self.keeping)
        try computers.run("a", "INSERT INTO t (title) VALUES ('milk')")
        try computers.sync()
        try computers["b"].share(Self.counted)
        try computers.expect("SELECT title FROM t", "milk")
    }

    @Test(arguments: ["", "AUTOINCREMENT"])
    func `A row that takes the id of one deleted before a rebuild is another row`(option: String) throws {
        let columns = "(id INTEGER PRIMARY KEY \(option), title, shop, note)"
        let computers = try Computers("CREATE TABLE t \(columns)", ["t"])
        try computers.run("a", "INSERT INTO t (title, shop) VALUES ('milk', 'farm'), ('tea', 'market')")
        try computers.sync()
        try computers.run(
            "a", "DELETE FROM t WHERE id = 2; CREATE TABLE new \(columns); INSERT INTO new SELECT * FROM t")
        try computers.run("a", "DROP TABLE t; ALTER TABLE new RENAME TO t")
        try computers.run("a", "INSERT INTO t (title, shop) VALUES ('rye', 'market')")
        try computers.run("b", "UPDATE t SET note = 'green' WHERE id = 2")
        try computers.expect("SELECT id, title, note FROM t", "1|milk| 2|rye|")
        #expect(try computers["b"].conflicts.map { $0.lost } == [[2, "tea", "market", "green"]])
    }

    @Test(arguments: ["", "AUTOINCREMENT"], ["UPDATE t SET n = 1 WHERE id = 2", "INSERT INTO c VALUES ('tea', 2)"])
    func `A change is listed if it is concurrent with what may be the reuse of an id`(option: String, change: String)
        throws
    {
        let columns = "(id INTEGER PRIMARY KEY \(option), title, n)"
        let computers = try Computers(
            "CREATE TABLE t \(columns); CREATE TABLE c (k PRIMARY KEY, t REFERENCES t)", ["t", "c"])
        try computers.run("a", "INSERT INTO t (title) VALUES ('milk'), ('tea')")
        try computers.sync()
        try computers.run("a", "DROP TABLE t; CREATE TABLE t \(columns); INSERT INTO t (title) VALUES ('rye'), ('oat')")
        try computers.run("b", change)
        try computers.sync()
        try computers.run("b", "UPDATE t SET n = 2 WHERE id = 1; INSERT INTO c VALUES ('rye', 1)")
        try computers.expect("SELECT title FROM t", "rye oat")
        let table = change.hasPrefix("UPDATE") ? "t" : "c"
        #expect(
            try computers["a"].conflicts.map { "\($0)" } == [
                "t 2: a concurrent change in \(table) may mean a deleted row that had its id"
            ])
    }

    @Test(arguments: ["", "AUTOINCREMENT"], [false, true])
    func `Rows that all differ after a rebuild are new ones, unless their texts were only converted`(
        option: String, isConverted: Bool
    ) throws {
        let columns = "(id INTEGER PRIMARY KEY \(option), name, mail)"
        let computers = try Computers(
            "CREATE TABLE t \(columns); CREATE TABLE c (k PRIMARY KEY, t REFERENCES t)", ["t", "c"])
        try computers.run("a", "INSERT INTO t (name, mail) VALUES ('ann', 'a@x'), ('bob', 'b@x')")
        try computers.sync()
        let rows = isConverted ? "('Ann', 'a@x.org'), ('Bob', 'b@x.org')" : "('eve', 'e@x'), ('dan', 'd@x')"
        try computers.run("a", "DROP TABLE t; CREATE TABLE t \(columns); INSERT INTO t (name, mail) VALUES \(rows)")
        try computers.run("b", "INSERT INTO c VALUES ('bob', 2)")
        try computers.expect("SELECT k, name FROM c LEFT JOIN t ON t.id = c.t", isConverted ? "bob|Bob" : "bob|")
    }

    private static let parents: String = "SELECT k, title FROM c LEFT JOIN t ON t.id = c.t ORDER BY k"

    private static func rebuild(as type: String) -> String {
        """
        CREATE TABLE new (id \(type) PRIMARY KEY, title); INSERT INTO new SELECT * FROM t;
        DROP TABLE t; ALTER TABLE new RENAME TO t
        """
    }

    /// Lets each computer insert a row with the id 1 and its child, in the given order.
    private func collision(_ names: [String], isSeen: Bool) throws -> Computers {
        let schema = """
            CREATE TABLE t (id INTEGER PRIMARY KEY, title); CREATE TABLE c (k TEXT PRIMARY KEY, t INTEGER REFERENCES t)
            """
        let computers = try Computers(schema, ["t", "c"])
        for name in names {
            try computers.run(name, "INSERT INTO t (title) VALUES ('\(name)'); INSERT INTO c VALUES ('\(name)', 1)")
            if isSeen { _ = try computers[name].progress }
        }
        return computers
    }

    @Test(arguments: ["INT", "TEXT"], [false, true])
    func `A child follows its renumbered parent after the key has got another type`(type: String, isSeen: Bool) throws {
        for names in [["a", "b"], ["b", "a"]] {
            let computers = try collision(names, isSeen: isSeen)
            for name in ["a", "b"] {
                try computers.run(name, Self.rebuild(as: type))
                try computers.expect(Self.parents, "a|a b|b")
            }
        }
    }

    @Test(arguments: ["INT", "TEXT", "REAL"], [false, true])
    func `Ids that collide are renumbered although no computer chooses them any more`(type: String, isSeen: Bool)
        throws
    {
        let computers = try collision(["a", "b"], isSeen: isSeen)
        for name in ["a", "b"] {
            try computers.commit(name, Self.rebuild(as: type))
            try computers.run(name, "INSERT INTO c VALUES ('\(name)2', 1)")
        }
        try computers.expect(Self.parents, "a|a a2|a b|b b2|b")
        // An id that the application gives means the same row everywhere.
        for name in ["a", "b"] { try computers.run(name, "INSERT INTO t VALUES (7, 'given')") }
        try computers.expect("SELECT count(*) FROM t", "3")
        #expect(try computers["a"].parkedRows.isEmpty && computers["a"].conflicts.isEmpty)
    }

    @Test(arguments: ["INT", "TEXT"])
    func `A new computer with the final type of the key keeps colliding rows apart`(type: String) throws {
        let computers = try collision(["a", "b"], isSeen: true)
        let children = "CREATE TABLE c (k TEXT PRIMARY KEY, t INTEGER REFERENCES t)"
        try computers.add("n", "CREATE TABLE t (id \(type) PRIMARY KEY, title); \(children)", ["t", "c"])
        try computers["n"].apply(computers["b"].batches(after: SyncProgress()))
        try computers.run("n", "INSERT INTO c VALUES ('n', 1)")
        try computers["n"].apply(computers["a"].batches(after: SyncProgress()))
        #expect(computers.text("n", Self.parents) == "a|a b|b n|b")
        try computers.expect(Self.parents, "a|a b|b n|b")
    }

    @Test func `A child follows a parent that was inserted while its table was not shared`() throws {
        let computers = try collision(["a"], isSeen: true)
        try computers["b"].unshare("t")
        try computers.commit("b", "INSERT INTO t (title) VALUES ('b'); INSERT INTO c VALUES ('b', 1)")
        try computers.sync()
        try computers["b"].share(["t"])
        try computers.expect(Self.parents, "a|a b|b")
    }

    @Test(arguments: ["", "NOT NULL DEFAULT 'trial'"], [false, true])
    func `A row of an unmigrated database gets the default with which its column was added`(
        constraints: String, isOffline: Bool
    ) throws {
        let computers = try Computers("CREATE TABLE t (k TEXT PRIMARY KEY)", ["t"])
        func migrate(_ name: String) throws {
            try computers.commit(name, "ALTER TABLE t ADD tier TEXT DEFAULT 'paid'")
            try computers.commit(
                name,
                "CREATE TABLE n (k TEXT PRIMARY KEY, tier TEXT \(constraints)); INSERT INTO n SELECT * FROM t;"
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
