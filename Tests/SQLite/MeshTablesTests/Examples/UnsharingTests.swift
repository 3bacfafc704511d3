import MeshCore
import MeshTables
import Testing

/// Tables that are not shared for a while, by choice or after a migration.
@Suite struct UnsharingTests {
    private static let parents: String = "SELECT t, name FROM p LEFT JOIN u ON u.id = p.u ORDER BY t"

    private func computers(_ columns: String) throws -> Computers {
        try Computers("CREATE TABLE u (id INT PRIMARY KEY NOT NULL, name); CREATE TABLE p (\(columns))", ["u", "p"])
    }

    @Test(arguments: ["ON DELETE CASCADE", ""])
    func `A deletion that waits for its table leaves its children as listed orphans`(action: String) throws {
        let computers = try computers("t PRIMARY KEY NOT NULL, u REFERENCES u \(action)")
        try computers.run("b", "INSERT INTO u VALUES (1, 'b'), (2, 'c'); INSERT INTO p VALUES ('known', 1)")
        try computers.sync()
        for table in ["p", "u"] { try computers["a"].unshare(table) }
        try computers.run("b", "DELETE FROM u")
        try computers.sync()
        try computers.commit("a", "INSERT INTO p VALUES ('new', 2)")
        try computers["a"].share(["u", "p"])
        try computers.expect(Self.parents, "known| new|")
        for name in ["a", "b"] { #expect(try Set(computers[name].orphans.map { $0.key }) == [["known"], ["new"]]) }
    }

    @Test func `Unsharing the parent of a shared table pauses, until it is shared again`() throws {
        let computers = try computers("t PRIMARY KEY NOT NULL, u REFERENCES u")
        try computers["a"].unshare("u")
        #expect(try computers["a"].pauseReason?.contains("it refers to u, which is not shared") == true)
        try computers.commit("a", "INSERT INTO u VALUES (1, 'ann'); INSERT INTO p VALUES ('child', 1)")
        try computers["a"].share(["u"])
        try computers.expect(Self.parents, "child|ann")
    }

    @Test(arguments: ["DROP TABLE p", "ALTER TABLE p DROP COLUMN u", ""], ["ON DELETE CASCADE", ""])
    func `A deletion reaches the children that were waiting for their table or column`(
        lack: String, action: String
    ) throws {
        let computers = try Computers()
        let reference = "u REFERENCES u \(action)"
        let child = "CREATE TABLE p (t PRIMARY KEY NOT NULL, \(reference));"
        let schema = "CREATE TABLE u (id INT PRIMARY KEY NOT NULL, name);" + child
        try computers.add("a", schema + lack, lack == "DROP TABLE p" ? ["u"] : ["u", "p"])
        try computers.add("b", schema, ["u", "p"])
        if lack.isEmpty { try computers["a"].unshare("p") }
        try computers.run("b", "INSERT INTO u VALUES (1, 'b'); INSERT INTO p VALUES ('b', 1)")
        try computers.sync()
        try computers.commit("a", "DELETE FROM u")
        try computers.commit("a", "INSERT INTO u VALUES (2, 'stranger')")
        try computers.sync()
        if !lack.isEmpty { try computers.run("a", lack == "DROP TABLE p" ? child : "ALTER TABLE p ADD \(reference)") }
        try computers["a"].share(["p"])
        try computers.expect(Self.parents, "")
        #expect(try computers["a"].conflicts.map { $0.key } == [["b"]])
    }

    @Test func `A write to an unshared table does not resolve a conflict that was hidden`() throws {
        let computers = try Computers("CREATE TABLE t (id PRIMARY KEY NOT NULL, v); INSERT INTO t VALUES (1, 0)", ["t"])
        for name in ["b", "a"] { try computers.commit(name, "UPDATE t SET v = '\(name)'") }
        try computers["a"].unshare("t")
        try computers["a"].apply(computers["b"].batches(after: computers["a"].progress))
        try computers.run("a", "UPDATE t SET v = 'later'")
        try computers["a"].share(["t"])
        try computers.resume("a", keeping: .local)
        try computers.expect("SELECT v FROM t", "later")
        for name in ["a", "b"] { #expect(try computers[name].conflicts.map { "\($0)" } == ["t 1: v was also 'b'"]) }
    }

    @Test func `A table without its primary key pauses, and catches up once it has it again`() throws {
        let schema = "CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL, v, w);"
        let computers = try Computers(schema + "INSERT INTO t VALUES ('k', 1, 1)", ["t"])
        try computers.commit("a", "CREATE TABLE x AS SELECT * FROM t; DROP TABLE t; ALTER TABLE x RENAME TO t")
        try computers.run("a", "UPDATE t SET v = 2")
        try computers.run("b", "UPDATE t SET w = 3")
        try computers.exchange()
        #expect(try computers["a"].pauseReason?.hasPrefix("the primary key of t has changed") == true)
        try computers.run("a", "ALTER TABLE t RENAME TO x; \(schema) INSERT INTO t SELECT * FROM x; DROP TABLE x")
        try computers.resume("a", keeping: .local)
        try computers.expect("SELECT * FROM t", "k|2|3")
        #expect(try computers["a"].blockedReasons == [])
    }
}
