import Foundation
import MeshTables
import Testing

/// Restored and copied files, rows from before the sharing, automatic ids and foreign keys.
@Suite struct IdentityTests {
    private static let stock: String =
        "CREATE TABLE t (id TEXT PRIMARY KEY, n, note); INSERT INTO t VALUES ('k', 10, 'old')"
    private static let counted: [SharedTable] = [SharedTable("t", counters: ["n"])]
    private static let orders: String = """
        CREATE TABLE orders (id INTEGER PRIMARY KEY, who);
        CREATE TABLE lines (orders REFERENCES orders ON DELETE CASCADE, item, PRIMARY KEY (orders, item));
        CREATE TABLE notes (id TEXT PRIMARY KEY, orders REFERENCES orders);
        CREATE TABLE private (orders REFERENCES orders ON DELETE CASCADE, who);
        """

    private static func order(_ who: String) -> String {
        """
        INSERT INTO orders (who) VALUES ('\(who)'); INSERT INTO lines SELECT max(id), '\(who)' FROM orders;
        INSERT INTO private SELECT max(id), '\(who)' FROM orders
        """
    }

    @Test(arguments: [false, true])
    func `A restored backup continues, and its uncollected changes count once`(defers: Bool) throws {
        let computers = try Computers(Self.stock, Self.counted)
        try computers["a"].defersBookkeeping = defers
        try computers.commit("a", "UPDATE t SET n = n + 1")
        try computers.run("a", "UPDATE t SET n = n + 1, note = 'in the backup'")
        try computers.copy("a", over: "backup")
        try computers.sync()
        try computers.commit("a", "UPDATE t SET n = n + 1, note = 'after the backup'")
        try computers.sync()
        let author = try computers["a"].author
        try computers.copy("backup", over: "a")
        try computers.run("a", "INSERT INTO t VALUES ('l', 1, 'after the restore')")
        #expect(try computers["a"].author != author)
        try computers.expect("SELECT * FROM t ORDER BY id", "k|13|after the backup l|1|after the restore")
    }

    @Test(
        arguments: ["UPDATE t SET n = n + 1 WHERE id = 'k'", "REPLACE INTO t VALUES ('k', 11, 'old')"], [false, true])
    func `A counter that is written before a backup and after its restore counts each change once`(
        change: String, isNewRow: Bool
    ) throws {
        let computers = try Computers(Self.stock + (isNewRow ? "; DELETE FROM t" : ""), Self.counted)
        try computers.run("a", (isNewRow ? "INSERT INTO t VALUES ('k', 10, 'old');" : "") + change)
        try computers.copy("a", over: "backup")
        try computers.commit("a", "UPDATE t SET n = n + 100")
        try computers.sync()
        try computers.copy("backup", over: "a")
        try computers.run("a", "UPDATE t SET note = 'new'; UPDATE t SET n = n + 1000; UPDATE t SET n = n + 1000")
        _ = try computers["a"]
        try computers.expect("SELECT * FROM t", "k|2111|new")
        try computers.run("a", "ALTER TABLE t RENAME n TO m; UPDATE t SET m = 0; ALTER TABLE t DROP m")
    }

    @Test(arguments: [false, true])
    func `Different rows with one id from before the sharing stay apart, and their copies count once`(
        isChildFirst: Bool
    ) throws {
        func file(_ name: String) -> String {
            """
            CREATE TABLE users (id INTEGER PRIMARY KEY, name); CREATE TABLE roles (id INTEGER PRIMARY KEY, name);
            CREATE TABLE grants (id INTEGER PRIMARY KEY, user REFERENCES users, role REFERENCES roles);
            INSERT INTO users (name) VALUES ('\(name)'), ('both'); INSERT INTO roles (name) VALUES ('\(name)''s');
            INSERT INTO grants VALUES (1, 1, 1)
            """
        }
        let computers = try Computers()
        let tables: [SharedTable] = isChildFirst ? ["grants", "roles", "users"] : ["users", "roles", "grants"]
        let query = "SELECT u.id, u.name, r.name FROM grants JOIN users u ON u.id = user JOIN roles r ON r.id = role"
        try computers.add("a", file("ann"), tables)
        try computers.add("b", file("bob"), tables)
        try computers.expect(query + " ORDER BY 1", "3|ann|ann's 4|bob|bob's")
        try computers.run("a", "UPDATE users SET name = 'rob' WHERE id = 4")
        try computers.add("c", file("bob"), tables)
        try computers.run("d", file("bob"))
        _ = try computers["d"]
        try computers.sync()
        try computers["d"].share(tables)
        try computers.expect(query + " ORDER BY 1", "3|ann|ann's 4|rob|bob's")
        try computers.expect("SELECT count(*) FROM users", "3")
        #expect(Set(try computers["c"].conflicts.map { $0.lost }) == [["bob"]])
    }

    @Test func `Copies that differ are one row if they have the same unique text`() throws {
        let schema = "CREATE TABLE t (id INTEGER PRIMARY KEY, name UNIQUE, seen); INSERT INTO t VALUES (1, 'ann', "
        let computers = try Computers(schema + "1)", ["t"])
        try computers.add("c", schema + "2)", ["t"])
        try computers.expect("SELECT * FROM t", "1|ann|1")
        #expect(try computers["c"].conflicts.map { $0.lost } == [[2]] && computers["c"].parkedRows.isEmpty)
    }

    @Test func `Restoring a row does not delete another that has taken its unique value`() throws {
        let computers = try Computers(
            "CREATE TABLE t (id TEXT PRIMARY KEY, name UNIQUE, v); INSERT INTO t VALUES ('k', 'ann', 1)", ["t"])
        try computers.commit("a", "DELETE FROM t; INSERT INTO t VALUES ('l', 'ann', 1)")
        try computers.commit("b", "UPDATE t SET v = 2")
        try computers.sync()
        let conflict = try #require(try computers["a"].conflicts.first)
        #expect(throws: TablesError.self) { try computers["a"].restore(conflict) }
        try computers.expect("SELECT * FROM t", "l|ann|1")
    }

    @Test func `A file that is set back together with its sidecar gets its later changes again`() throws {
        let computers = try Computers(Self.stock, ["t"])
        let sidecar = URL(fileURLWithPath: computers.path("a") + "-mesh")
        let content = try Data(contentsOf: sidecar)
        try computers.copy("a", over: "backup")
        try computers.run("a", "DELETE FROM t")
        try computers.sync()
        try computers.copy("backup", over: "a")
        try content.write(to: sidecar)
        try computers.commit("a", "INSERT INTO t VALUES ('l', 1, 'new')")
        try computers.expect("SELECT * FROM t", "l|1|new")
    }

    @Test func `Rows from before the sharing count once, and lose against edits and deletions`() throws {
        let schema = Self.stock + ", ('gone', 1, 'old')"
        let computers = try Computers(schema, Self.counted)
        try computers.run("a", "UPDATE t SET n = n + 1, note = 'new'; DELETE FROM t WHERE id = 'gone'")
        try computers.sync()
        try computers.compact()
        try computers.add("c", schema + ", ('own', 5, 'c')", Self.counted)
        try computers.expect("SELECT * FROM t ORDER BY id", "k|11|new own|5|c")
    }

    @Test func `Rows that SQLite numbered on three computers stay apart, each with its children`() throws {
        let tables: [SharedTable] = ["orders", "lines"]
        let computers = try Computers(Self.orders, tables)
        try computers.add("c", Self.orders, tables)
        for name in ["a", "b", "c"] { try computers.commit(name, Self.order(name) + "; " + Self.order(name + name)) }
        try computers.expect("SELECT count(*), sum(who = item) FROM orders JOIN lines ON id = orders", "6|6")
        for name in ["a", "b", "c"] {
            #expect(computers.text(name, "SELECT * FROM orders") == computers.text("a", "SELECT * FROM orders"))
            #expect(
                computers.text(name, "SELECT sum(o.who = p.who) FROM orders o JOIN private p ON id = orders") == "2")
        }
        #expect(computers.text("a", "SELECT * FROM orders WHERE id <= 2").isEmpty)
    }

    @Test func `A file that was filled from a dump does not duplicate numbered rows`() throws {
        let computers = try Computers(Self.orders, ["orders", "lines"])
        try computers.commit("a", Self.order("a"))
        try computers.add("c", Self.orders + Self.order("a"), ["orders", "lines"])
        try computers.expect("SELECT * FROM orders, lines", "1|a|1|a")
        #expect(try computers["c"].parkedRows.isEmpty && computers.text("c", "SELECT * FROM private") == "1|a")
    }

    @Test func `A deletion cascades to unshared and to concurrent children, and other orphans are listed`() throws {
        let computers = try Computers(Self.orders, ["orders", "lines", "notes"])
        try computers.run("a", Self.order("a"))
        try computers.sync()
        try computers.commit("a", "PRAGMA foreign_keys = ON; DELETE FROM orders")
        try computers.commit(
            "b",
            "INSERT INTO lines VALUES (1, 'b'); INSERT INTO private VALUES (1, 'b'); INSERT INTO notes VALUES ('n', 1)")
        try computers.expect("SELECT count(*) FROM (SELECT * FROM lines UNION SELECT * FROM private)", "0")
        #expect(
            try computers["b"].conflicts.map { [SQLValue($0.table)] + $0.lost } == [
                ["private", 1, "b"], ["lines", 1, "b"],
            ])
        #expect(
            try computers["a"].orphans.map { "\($0)" } == ["notes 'n' refers to a row of orders that does not exist"])
    }

    @Test(arguments: ["1", "NULL"], [false, true])
    func `A row that reuses the id of a deleted one does not adopt concurrent children`(id: String, isLater: Bool)
        throws
    {
        let computers = try Computers(Self.orders, ["orders", "notes"])
        try computers.run("a", "INSERT INTO orders VALUES (\(id), 'first')")
        try computers.sync()
        try computers.commit("b", "INSERT INTO notes VALUES ('n', 1)")
        try computers.run("a", "DELETE FROM orders")
        if isLater { try computers["b"].apply(computers["a"].batches(after: computers["b"].progress)) }
        try computers.commit("a", "INSERT INTO orders (who) VALUES ('second')")
        try computers.expect("SELECT * FROM orders, notes", "1|second|n|8000000000000001")
    }

    @Test func `A row that was deleted and changed is restored whole where it was deleted`() throws {
        let computers = try Computers(Self.stock, ["t"])
        try computers.commit("a", "DELETE FROM t")
        try computers.commit("b", "UPDATE t SET note = 'new'")
        try computers.expect("SELECT * FROM t", "")
        try computers["a"].restore(try #require(try computers["a"].conflicts.first))
        try computers.expect("SELECT * FROM t", "k|10|new")
        #expect(try computers["b"].conflicts == [])
    }

    @Test func `Deleted rows are freed, and a backup does not bring them back`() throws {
        let computers = try Computers(Self.stock, ["t"])
        try computers.commit("a", "INSERT INTO t VALUES ('l', 1, 1), ('m', 1, 1)")
        try computers.sync()
        try computers.copy("a", over: "backup")
        try computers.commit("a", "DELETE FROM t WHERE id <> 'm'")
        try computers.sync()
        try computers.compact()
        try computers.expect("SELECT count(*) FROM mesh_rows", "1")
        try computers.copy("backup", over: "a")
        try computers.commit("a", "INSERT INTO t VALUES ('n', 1, 1)")
        try computers.expect("SELECT id FROM t ORDER BY id", "m n")
        try computers.run("b", "INSERT INTO t VALUES ('k', 2, 2), ('l', 2, 2)")
        try computers.expect("SELECT id FROM t ORDER BY id", "k l m n")
    }

    @Test(arguments: [false, true])
    func `A database that returns after a row was freed deletes it, even if it has changed it`(isReinserted: Bool)
        throws
    {
        let computers = try Computers(Self.stock, ["t"])
        try computers.commit("a", "INSERT INTO t VALUES ('l', 1, 1), ('m', 1, 1)")
        try computers.copy("a", over: "c")

        try computers.sync()
        try computers.commit("a", "DELETE FROM t WHERE id = 'l'")
        try computers.sync()
        try computers.compact()
        try computers.commit("c", "UPDATE t SET note = 'late' WHERE id = 'l'")
        try computers["b"].apply(computers["c"].batches(after: computers["b"].progress))
        if isReinserted { try computers.commit("b", "INSERT INTO t VALUES ('l', 2, 2)") }
        try computers["c"].resync(with: computers["b"].snapshot())
        try computers.expect("SELECT * FROM t WHERE id = 'l'", isReinserted ? "l|2|2" : "")
        if isReinserted { try computers.run("b", "DELETE FROM t WHERE id = 'l'") }
        try computers.expect("SELECT id FROM t ORDER BY id", "k m")
    }

    @Test func `A file that is replaced while it is open says so`() throws {
        let computers = try Computers(Self.stock, ["t"])
        try computers["a"].copy(to: computers.path("copy"))
        try FileManager.default.removeItem(atPath: computers.path("a"))
        try FileManager.default.moveItem(atPath: computers.path("copy"), toPath: computers.path("a"))
        #expect(throws: TablesError.replaced) { try computers["a"].progress }
    }

    @Test(arguments: ["TEXT", "REAL", "INT"], [false, true])
    func `References of any type follow a parent, even one that is shared later`(type: String, isLate: Bool) throws {
        let computers = try Computers(
            "CREATE TABLE p (id INTEGER PRIMARY KEY, u); CREATE TABLE c (k TEXT PRIMARY KEY, p \(type) REFERENCES p)",
            isLate ? ["c"] : ["c", "p"])
        for name in ["a", "b"] {
            try computers.commit(name, "INSERT INTO p (u) VALUES ('\(name)'); INSERT INTO c VALUES ('\(name)', 1)")
        }
        for name in ["b", "a"] {
            try computers.sync()
            try computers[name].share(["p"])
        }
        try computers.expect("SELECT k, u FROM c JOIN p ON p.id = c.p ORDER BY k", "a|a b|b")
        #expect(try computers["a"].digests().tables == computers["b"].digests().tables)
    }

    @Test func `The conflict of a deleted child does not refer to the row that has taken its parent's id`() throws {
        let computers = try Computers(
            """
            CREATE TABLE p (id INTEGER PRIMARY KEY, u); INSERT INTO p VALUES (1, 'old');
            CREATE TABLE c (k TEXT PRIMARY KEY, p REFERENCES p ON DELETE CASCADE)
            """, ["p", "c"])
        try computers.commit("a", "DELETE FROM p; INSERT INTO p (u) VALUES ('new')")
        try computers.commit("b", "INSERT INTO c VALUES ('k', 1)")
        try computers.expect("SELECT count(*) FROM c", "0")
        // The first computer that has both changes runs the action.
        #expect(
            try (computers["a"].conflicts + computers["b"].conflicts).map { $0.lost } == [["k", 8_000_000_000_000_001]])
    }

    @Test func `A row that replaces one of an append-only table is listed`() throws {
        let computers = try Computers(
            "CREATE TABLE t (id INT PRIMARY KEY, v); INSERT INTO t VALUES (1, 'old')",
            [SharedTable("t", isAppendOnly: true)])
        try computers.run("a", "REPLACE INTO t VALUES (1, 'new')")
        try computers.expect("SELECT v FROM t", "old")
        #expect(try computers["a"].conflicts.map { $0.lost } == [[1, "new"]])
    }

    @Test(arguments: ["UPDATE t SET id = 1 WHERE id = 3", "UPDATE t SET id = id - 1"])
    func `A row that moves to a free id does not get the writes to the row that had it`(move: String) throws {
        let computers = try Computers(
            "CREATE TABLE t (id INTEGER PRIMARY KEY, url UNIQUE, tag); INSERT INTO t (url) VALUES ('x'), ('y'), ('z')",
            ["t"])
        try computers.commit("a", "DELETE FROM t WHERE id = 1; " + move)
        try computers.commit("b", "UPDATE t SET tag = 'about x' WHERE url = 'x'")
        try computers.expect("SELECT url, tag, id < 3 FROM t ORDER BY url", "y||1 z||1")
        #expect(try computers["a"].conflicts.map { $0.lost } == [[1, "x", "about x"]])
    }
}
