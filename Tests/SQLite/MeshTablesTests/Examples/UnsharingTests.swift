import MeshCore
import MeshTables
import Testing

/// Tables that are not shared for a while, by choice or after a migration.
@Suite struct UnsharingTests {
    private static let children: [String] = [
        "id INTEGER PRIMARY KEY, u INTEGER UNIQUE REFERENCES u, t", "u REFERENCES u, t, PRIMARY KEY (u, t)",
        "u INTEGER PRIMARY KEY REFERENCES u, t",
    ]
    private static let parents: String = "SELECT t, name FROM p LEFT JOIN u ON u.id = p.u ORDER BY t"

    private func computers(_ columns: String) throws -> Computers {
        try Computers("CREATE TABLE u (id INTEGER PRIMARY KEY, name); CREATE TABLE p (\(columns))", ["u", "p"])
    }

    private func parent(_ name: String) -> String { "INSERT INTO u (name) VALUES ('\(name)');" }
    private func child(_ name: String) -> String { "INSERT INTO p (u, t) VALUES (1, '\(name)');" }

    @Test(arguments: children, [["a", "b"], ["b", "a"]])
    func `A child that is inserted while its parent is unshared keeps that parent`(columns: String, order: [String])
        throws
    {
        for (isSynced, isParentOlder) in [(false, false), (false, true), (true, false), (true, true)] {
            let computers = try computers(columns)
            if !isParentOlder { try computers["a"].unshare("u") }
            for name in order { try computers.commit(name, parent(name)) }
            if isParentOlder { try computers["a"].unshare("u") }
            for name in order { try computers.commit(name, child(name)) }
            if isSynced { try computers.sync() }
            try computers["a"].share(["u"])
            try computers.expect(Self.parents, "a|a b|b")
            #expect(try computers["a"].conflicts.isEmpty && computers["b"].conflicts.isEmpty)
        }
    }

    @Test(arguments: children.prefix(2))
    func `Children keep their parents while no computer shares those`(columns: String) throws {
        let computers = try computers(columns)
        for name in ["a", "b"] {
            try computers[name].unshare("u")
            try computers.commit(name, parent(name) + child(name))
        }
        try computers.sync()
        for name in ["a", "b"] { try computers[name].share(["u"]) }
        try computers.expect(Self.parents, "a|a b|b")
    }

    @Test(arguments: [("ON DELETE CASCADE", "known|"), ("", "known| new|")])
    func `A deletion that waits for its table reaches the children that it had not seen`(
        action: String, expected: String
    ) throws {
        let computers = try computers("id INTEGER PRIMARY KEY, u REFERENCES u \(action), t")
        try computers.run("b", parent("b") + child("known") + parent("c"))
        try computers.sync()
        try computers["a"].unshare("u")
        try computers.run("b", "DELETE FROM u")
        try computers.sync()
        try computers.commit("a", "INSERT INTO p (u, t) VALUES (2, 'new')")
        try computers["a"].share(["u"])
        try computers.run("a", "INSERT INTO u VALUES (1, NULL); " + parent("stranger"))
        try computers.expect(Self.parents, expected)
    }

    @Test(arguments: ["DROP TABLE p", "ALTER TABLE p DROP COLUMN u", ""], [("ON DELETE CASCADE", ""), ("", "b|")])
    func `A deletion reaches the children that were waiting for their table or column`(
        lack: String, action: (sql: String, expected: String)
    ) throws {
        let computers = try Computers()
        let reference = "u REFERENCES u \(action.sql)"
        let child = "CREATE TABLE p (id INTEGER PRIMARY KEY, t, \(reference));"
        let schema = "CREATE TABLE u (id INTEGER PRIMARY KEY, name);" + child
        try computers.add("a", schema + lack, lack == "DROP TABLE p" ? ["u"] : ["u", "p"])
        try computers.add("b", schema, ["u", "p"])
        if lack.isEmpty { try computers["a"].unshare("p") }
        try computers.run("b", parent("b") + self.child("b"))
        try computers.sync()
        try computers.commit("a", "DELETE FROM u")
        try computers.commit("a", parent("stranger"))
        try computers.sync()
        if !lack.isEmpty { try computers.run("a", lack == "DROP TABLE p" ? child : "ALTER TABLE p ADD \(reference)") }
        try computers["a"].share(["p"])
        try computers.expect(Self.parents, action.expected)
    }

    @Test func `A remote child of an id that was reused in an unshared table is listed`() throws {
        let computers = try computers(Self.children[0])
        try computers.run("a", parent("old"))
        try computers.sync()
        try computers["a"].unshare("u")
        try computers.run("a", "DELETE FROM u;" + parent("new"))
        try computers.run("b", child("old"))
        try computers.sync()
        try computers["a"].share(["u"])
        #expect(
            try computers["a"].conflicts.map { "\($0)" } == [
                "u 1: rows of p that refer to it may mean a deleted row that had its id"
            ])
    }

    @Test func `A write to an unshared table does not resolve a conflict that was hidden`() throws {
        let computers = try Computers("CREATE TABLE t (id PRIMARY KEY, v); INSERT INTO t VALUES (1, 0)", ["t"])
        for name in ["b", "a"] { try computers.commit(name, "UPDATE t SET v = '\(name)'") }
        try computers["a"].unshare("t")
        try computers["a"].apply(computers["b"].batches(after: computers["a"].progress))
        try computers.run("a", "UPDATE t SET v = 'later'")
        try computers["a"].share(["t"])
        try computers.expect("SELECT v FROM t", "later")
        for name in ["a", "b"] { #expect(try computers[name].conflicts.map { "\($0)" } == ["t 1: v was also 'b'"]) }
    }

    @Test func `New rows of an unshared table stay apart if their equal references mean different parents`() throws {
        let computers = try computers(Self.children[0])
        for name in ["a", "b"] {
            try computers[name].unshare("p")
            try computers.run(name, parent(name) + child("same"))
            try computers[name].share(["p"])
        }
        try computers.expect(Self.parents + ", name", "same|a same|b")
        #expect(try computers["a"].conflicts.isEmpty)
    }

    @Test func `Equal new rows of an unshared table are listed, because they count as one`() throws {
        let computers = try computers(Self.children[0])
        for name in ["a", "b"] {
            try computers[name].unshare("u")
            try computers.run(name, parent("same"))
            try computers[name].share(["u"])
        }
        try computers.expect("SELECT * FROM u", "1|same")
        let conflict = "u 1: two computers inserted equal rows that no trigger saw, which count as one"
        for name in ["a", "b"] { #expect(try computers[name].conflicts.map { "\($0)" } == [conflict]) }
    }

    @Test func `A table without its primary key is reported, and catches up once it has it again`() throws {
        let schema = "CREATE TABLE t (id TEXT PRIMARY KEY, v, w);"
        let computers = try Computers(schema + "INSERT INTO t VALUES ('k', 1, 1)", ["t"])
        try computers.commit("a", "CREATE TABLE x AS SELECT * FROM t; DROP TABLE t; ALTER TABLE x RENAME TO t")
        try computers.run("a", "UPDATE t SET v = 2")
        try computers.run("b", "UPDATE t SET w = 3")
        try computers.sync()
        #expect(try computers["a"].blockedReasons == ["a primary key of t, without which it is not shared"])
        #expect(try computers["a"].unreadableTables == ["t"])
        try computers.run("a", "ALTER TABLE t RENAME TO x; \(schema) INSERT INTO t SELECT * FROM x; DROP TABLE x")
        try computers.expect("SELECT * FROM t", "k|2|3")
        #expect(try computers["a"].blockedReasons == [])
    }

    @Test func `A counter that loses its integer type is reported`() throws {
        let computers = try Computers("CREATE TABLE t (id PRIMARY KEY, n INT)", [SharedTable("t", counters: ["n"])])
        try computers.commit("a", "DROP TABLE t; CREATE TABLE t (id PRIMARY KEY, n REAL)")
        #expect(try computers["a"].takeNotices().contains("the counter t.n has no integer type; its last writer wins"))
    }
}
