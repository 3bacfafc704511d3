import MeshCore
import MeshTables
import Testing

/// References to a row that is deleted or parked, and whose id another row takes.
@Suite struct OrphanTests {
    private static let parents: String = "SELECT t, name FROM p LEFT JOIN u ON u.id = p.u ORDER BY t"
    private static let plain: String = "id INTEGER PRIMARY KEY, u INTEGER REFERENCES u, t, v"
    private static let insertion: String = "INSERT INTO u (name) VALUES ('cy');"

    private func computers(_ columns: String, shared: [SharedTable] = ["u", "p"]) throws -> Computers {
        let computers = try Computers(
            "CREATE TABLE u (id INTEGER PRIMARY KEY, name UNIQUE); CREATE TABLE p (\(columns))", shared)
        try computers.run("a", "INSERT INTO u (name) VALUES ('ann'), ('bob'); INSERT INTO u VALUES (-2, 'bot')")
        try computers.sync()
        return computers
    }

    private func makeOrphan(_ computers: Computers) throws {
        try computers.commit("a", "DELETE FROM u WHERE id = 2")
        try computers.commit("b", "INSERT INTO p (u, t) VALUES (2, 'old')")
    }

    @Test(arguments: [plain, "u INTEGER REFERENCES u, t, v, PRIMARY KEY (u, t)"], ["a", "b"])
    func `A later insertion does not become the parent of an orphan`(columns: String, name: String) throws {
        for edit in ["", "UPDATE p SET v = 1;"] {
            let computers = try computers(columns)
            try makeOrphan(computers)
            try computers.sync()
            try computers.run(name, Self.insertion + edit + "INSERT INTO p (u, t) VALUES (2, 'new')")
            try computers.expect(Self.parents, "new|cy old|")
            #expect(try computers["a"].orphans.count == 1 && computers["b"].orphans.count == 1)
        }
    }

    @Test(arguments: [["a", "b"], ["b", "a"], ["a"], ["b"]], ["a", "b"])
    func `An orphan keeps a concurrent update when its key gets a placeholder`(order: [String], editor: String) throws {
        let schema = """
            CREATE TABLE u (id INTEGER PRIMARY KEY, name);
            CREATE TABLE p (u INTEGER REFERENCES u, t, v, n, PRIMARY KEY (u, t))
            """
        let tables = ["u", SharedTable("p", counters: ["n"])]
        let computers = try Computers(schema, tables)
        try computers.add("c", schema, tables)
        try computers.run("a", "INSERT INTO u (name) VALUES ('ann')")
        try computers.sync()
        try computers.commit("a", "INSERT INTO p VALUES (1, 'old', 'first', 1)")
        try send(computers, from: "a", to: "b")
        try computers.commit("c", "DELETE FROM u;" + Self.insertion)
        try computers.commit(editor, "UPDATE p SET v = 'second', n = n + 2")
        // Each of these gives the orphan a placeholder before it hears of the other.
        for name in order { try send(computers, from: "c", to: name) }
        try send(computers, from: order[0], to: order[0] == "a" ? "b" : "a")
        try computers.expect("SELECT u > 1, v, n FROM p", "1|second|3")
    }

    @Test(arguments: [false, true], ["b", "c"])
    func `A deletion in a snapshot cascades only to the children that it had not seen`(isFreed: Bool, sender: String)
        throws
    {
        let schema = "CREATE TABLE u (id PRIMARY KEY); CREATE TABLE p (t PRIMARY KEY, u REFERENCES u ON DELETE CASCADE)"
        let computers = try Computers(schema, ["u", "p"])
        try computers.add("c", schema, ["u", "p"])
        try computers.run("a", "INSERT INTO u VALUES (1); INSERT INTO p VALUES ('seen', 1)")
        try computers.sync()
        try computers.commit("a", "INSERT INTO p VALUES ('unseen', 1)")
        try computers.commit("b", "PRAGMA foreign_keys = OFF; DELETE FROM u")
        try send(computers, from: "a", to: "b")
        // A database frees no row while a peer has batches that it lacks.
        if !isFreed { try computers.commit("c", "INSERT INTO u VALUES (2)") }
        try computers["b"].compact(heldBy: [computers["b"].progress.union(with: computers["c"].progress)])
        try computers["c"].resync(with: computers["b"].snapshot())
        try computers["a"].resync(with: computers[sender].snapshot())
        try computers.expect("SELECT t FROM p", "seen")
        #expect(try computers["a"].conflicts.map { $0.key } == [["unseen"]])
    }

    private func send(_ computers: Computers, from source: String, to target: String) throws {
        try computers[target].apply(computers[source].batches(after: computers[target].progress))
    }

    @Test func `The only row of a table is not confused with one that takes its id after a rebuild`() throws {
        let columns = "(id INTEGER PRIMARY KEY, name, team)"
        let computers = try Computers("CREATE TABLE u \(columns); CREATE TABLE p (\(Self.plain))", ["u", "p"])
        try computers.run("a", "INSERT INTO u (name, team) VALUES ('ann', 'red')")
        try computers.sync()
        try computers.run("b", "INSERT INTO p (u, t) VALUES (1, 'old')")
        try computers.run(
            "a",
            "DELETE FROM u; CREATE TABLE x \(columns); DROP TABLE u; ALTER TABLE x RENAME TO u;"
                + "INSERT INTO u (name, team) VALUES ('cy', 'red')")
        try computers.expect(Self.parents, "old|")
    }

    @Test(arguments: [
        ("UPDATE u SET name = 'c' WHERE id = 1; UPDATE u SET name = 'a' WHERE id = 2", true),
        ("UPDATE u SET name = 'A' WHERE id = 1", false),
    ])
    func `A child is listed if another row takes the unique value to which it refers`(edit: String, isListed: Bool)
        throws
    {
        let schema = """
            CREATE TABLE u (id INTEGER PRIMARY KEY, name TEXT COLLATE NOCASE UNIQUE);
            CREATE TABLE p (id TEXT PRIMARY KEY, u TEXT REFERENCES u (name) ON UPDATE CASCADE)
            """
        let computers = try Computers(schema, ["u", "p"])
        try computers.run("a", "INSERT INTO u VALUES (1, 'a'), (2, 'b'); INSERT INTO p VALUES ('seen', 'a')")
        try computers.sync()
        try computers.run("a", edit)
        try computers.run("b", "INSERT INTO p VALUES ('new', 'a')")
        try computers.sync()
        #expect(try computers["b"].conflicts.map { $0.key } == (isListed ? [["new"]] : []))
    }

    @Test(arguments: [("'rye', 'bread'", true), ("'milk', 'warm'", false)], [false, true])
    func `A change is listed if an application has given the id of its row to another`(
        insertion: (values: String, isListed: Bool), isDeferred: Bool
    ) throws {
        let computers = try Computers("CREATE TABLE t (id INTEGER PRIMARY KEY, name, kind, flag)", ["t"])
        try computers["a"].defersBookkeeping = isDeferred
        try computers.run("a", "INSERT INTO t (name, kind, flag) VALUES ('milk', 'drink', 0)")
        try computers.sync()
        try computers["a"].flushBookkeeping()
        try computers.commit("a", "DELETE FROM t; INSERT INTO t VALUES (1, \(insertion.values), 0)")
        #expect(try computers["a"].hasDeferredBookkeeping == isDeferred)
        try computers.run("b", "UPDATE t SET flag = 1")
        try computers.sync()
        #expect(try computers["a"].conflicts.map { $0.key } == (insertion.isListed ? [[1]] : []))
    }

    @Test func `Inserting the missing id on purpose gives an orphan a parent`() throws {
        let computers = try computers(Self.plain)
        try makeOrphan(computers)
        try computers.sync()
        try computers.run("b", "INSERT INTO u VALUES (2, 'robert')")
        try computers.expect(Self.parents, "old|robert")
    }

    @Test(arguments: ["", ", CHECK (u >= 0)", ", CHECK (u < 100)"])
    func `An orphan gets an id that no row has`(check: String) throws {
        let computers = try computers(Self.plain + check)
        try makeOrphan(computers)
        try computers.run("a", Self.insertion + "INSERT INTO u VALUES (8000000000000002, 'far')")
        try computers.expect(Self.parents, "old|")
    }

    @Test(arguments: [false, true])
    func `An orphan that a constraint keeps at its id is listed`(isLater: Bool) throws {
        let computers = try computers(Self.plain + ", CHECK (u BETWEEN 0 AND 100)")
        try makeOrphan(computers)
        if isLater { try computers.sync() }
        try computers.run("a", Self.insertion)
        try computers.expect(Self.parents, "old|cy")
        for name in ["a", "b"] { #expect(try computers[name].conflicts.map { $0.table } == ["p"]) }
    }

    @Test(arguments: ["a", "b"])
    func `An unshared orphan whose id is reused is listed`(name: String) throws {
        let computers = try computers(Self.plain, shared: ["u"])
        try makeOrphan(computers)
        try computers.sync()
        try computers.run(name, Self.insertion)
        try computers.sync()
        #expect(try computers["b"].conflicts.map { $0.key } == [[2]] && computers["a"].conflicts.isEmpty)
    }

    @Test func `Parking leaves the references to a negative id alone`() throws {
        let computers = try computers(Self.plain, shared: ["u"])
        for name in ["a", "b"] { try computers.run(name, "INSERT INTO p (u, t) VALUES (2, 'x'), (-2, 'y')") }
        try computers.commit("a", "UPDATE u SET name = 'z' WHERE id = 2")
        try computers.commit("b", "UPDATE u SET name = 'z' WHERE id = 1")
        try computers.expect(Self.parents, "x| y|bot")
        try computers.run("a", "UPDATE u SET name = 'ann' WHERE id = 1")
        try computers.expect(Self.parents, "x|z y|bot")
    }

    @Test func `A deleted row is restored once although its id was reused, and its restored child follows it`() throws {
        let schema = """
            CREATE TABLE n (id INTEGER PRIMARY KEY, t UNIQUE, v);
            CREATE TABLE k (id PRIMARY KEY, n REFERENCES n ON DELETE CASCADE)
            """
        let computers = try Computers(schema, ["n", "k"])
        try computers.run("a", "INSERT INTO n (t) VALUES ('old')")
        try computers.sync()
        try computers.commit("a", "DELETE FROM n")
        try computers.run("a", "INSERT INTO n (t) VALUES ('old')")
        try computers.run("b", "UPDATE n SET v = 5; INSERT INTO k VALUES ('child', 1)")
        try computers.sync()
        let parent = try #require(try computers["b"].conflicts.first { $0.table == "n" })
        #expect(throws: TablesError.self) { try computers["b"].restore(parent) }
        try computers.run("b", "UPDATE n SET t = 'new'")
        try computers["b"].restore(parent)
        try computers.sync()
        try computers["a"].restore(try #require(try computers["a"].conflicts.first { $0.table == "k" }))
        try computers.expect("SELECT n.*, k.id FROM n LEFT JOIN k ON k.n = n.id ORDER BY 1", "1|new|| 2|old|5|child")
        #expect(try computers["a"].conflicts == [] && computers["b"].conflicts == [])
    }
}
