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
        #expect(computers.text("a", "SELECT * FROM orders LIMIT 2") == "1|a 2|aa")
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
        #expect(try computers["b"].conflicts.map { $0.lost } == [[1, "b"]])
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
        try computers.expect("SELECT * FROM orders, notes", "1|second|n|-1")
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
}
