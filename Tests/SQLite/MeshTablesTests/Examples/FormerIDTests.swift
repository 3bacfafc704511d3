import MeshTables
import Testing

/// Both databases have chosen the id 1, and the application on `a` still holds it for Ann.
struct FormerIDTests {
    private let computers: Computers
    private let orders = "SELECT item, name, note FROM orders JOIN people ON person = people.id ORDER BY 1"

    init() throws {
        computers = try Computers(
            """
            CREATE TABLE people (id INTEGER PRIMARY KEY, name TEXT, note TEXT);
            CREATE TABLE orders (item TEXT PRIMARY KEY, person INT REFERENCES people ON DELETE CASCADE);
            CREATE TABLE drafts (person INT REFERENCES people ON DELETE CASCADE)
            """, ["people", "orders"])
        try computers.commit("a", "INSERT INTO people (name) VALUES ('ann'); INSERT INTO orders VALUES ('tea', 1)")
        try computers.commit("b", "INSERT INTO people (name) VALUES ('bob')")
        try computers.expect("SELECT count(*) FROM people WHERE id > 1", "2")
    }

    private func commit(_ sql: String, defers: Bool) throws {
        try computers["a"].defersBookkeeping = defers
        try computers["a"].flushBookkeeping()
        try computers.commit("a", sql)
    }

    @Test(arguments: [false, true]) func `A new reference reaches the row`(defers: Bool) throws {
        try commit("INSERT INTO orders VALUES ('milk', 1)", defers: defers)
        try computers.expect(orders, "milk|ann| tea|ann|")
    }

    @Test(arguments: [false, true]) func `Saving the row again updates it`(defers: Bool) throws {
        try commit(
            """
            INSERT INTO people VALUES (1, 'ann', 'moved');
            INSERT INTO orders VALUES ('milk', 1); INSERT INTO drafts VALUES (1)
            """, defers: defers)
        try computers.expect(orders, "milk|ann|moved tea|ann|moved")
        try computers.expect("SELECT name FROM people ORDER BY 1", "ann bob")
        #expect(computers.text("a", "SELECT name FROM drafts JOIN people ON person = id") == "ann")
        #expect(try computers["a"].conflicts.map { Array($0.lost.suffix(2)) } == [["ann", .null]])
    }

    @Test func `A deletion that follows such a save at once is listed`() throws {
        try computers.commit("a", "INSERT INTO people VALUES (1, 'ann', NULL); DELETE FROM people WHERE id = 1")
        try computers.expect(orders, "tea|ann|")
        #expect(
            try computers["a"].conflicts.map { $0.explanation } == ["it was deleted under its former id 1, and stays"])
    }

    @Test func `An id that SQLite chooses again in an emptied table names the new row`() throws {
        try computers.commit(
            "a",
            """
            PRAGMA foreign_keys = ON; DELETE FROM people; INSERT INTO people (name) VALUES ('cy'), ('di'), ('ed');
            INSERT INTO orders VALUES ('milk', 1)
            """)
        try computers.expect(orders, "milk|cy|")
        try computers.expect("SELECT name FROM people ORDER BY 1", "cy di ed")
    }
}
