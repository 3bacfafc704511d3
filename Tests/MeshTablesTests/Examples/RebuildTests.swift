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

    @Test func `A renamed table stays shared if the one with its name has other rows`() throws {
        let computers = try computers()
        try computers.commit("b", Self.keeping + " WHERE id = 1")
        #expect(try computers["b"].sharedTables == ["old"])
        try computers.sync()
        #expect(computers.text("a", "SELECT title FROM t") == "milk tea rye")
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

    @Test(arguments: ["INT", "TEXT"])
    func `A row is parked if its id collides when no computer has automatic ids any more`(type: String) throws {
        let computers = try collision(["a", "b"], isSeen: true)
        for name in ["a", "b"] { try computers.run(name, Self.rebuild(as: type)) }
        try computers.expect("SELECT count(*) FROM t", "1")
        for name in ["a", "b"] { #expect(try computers[name].parkedRows.count == 1) }
    }
}
