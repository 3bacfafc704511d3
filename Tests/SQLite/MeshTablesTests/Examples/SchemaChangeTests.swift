import MeshCore
import MeshTables
import Testing

/// The changes of a schema that every computer makes in turn, while all of them write.
@Suite struct SchemaChangeTests {
    struct Change: CustomTestStringConvertible {
        let testDescription: String
        let sql: String
        /// The names of the table and of its first cell afterwards, and the columns that follow the counter.
        var table: String = "t"
        var title: String = "title"
        var others: String = ", price"
        /// The values of those columns in the rows `early`, `k`, `l` and `late`.
        var values: [String] = ["|", "|1", "|5", "|6"]
        var isHeld: Bool = true
        var version: Int = 0

        var schema: String {
            """
            CREATE TABLE \(table) (\(key), \(title), n INT\(others)); PRAGMA user_version = \(version);
            """
        }
    }

    private static let key: String = "id TEXT PRIMARY KEY NOT NULL"
    private static let changes: [Change] = [
        Change(
            testDescription: "adding a column", sql: "ALTER TABLE t ADD size DEFAULT 7",
            others: ", price, size DEFAULT 7", values: ["||7", "|1|7", "|5|7", "|6|7"], isHeld: false),
        Change(
            testDescription: "adding a column by a rebuild",
            sql: rebuilding("t", as: "\(key), title, n INT, price, size", copying: "*, upper(id)"),
            others: ", price, size", values: ["||", "|1|K", "|5|L", "|6|LATE"], isHeld: false),
        Change(testDescription: "renaming a column", sql: "ALTER TABLE t RENAME title TO name", title: "name"),
        Change(
            testDescription: "renaming a column by a rebuild", sql: rebuilding("t", as: "\(key), name, n INT, price"),
            title: "name"),
        Change(
            testDescription: "dropping a column", sql: "ALTER TABLE t DROP price", others: "",
            values: ["", "", "", ""]),
        Change(
            testDescription: "changing rows with the version",
            sql: "BEGIN; UPDATE t SET price = price * 100; PRAGMA user_version = 2; COMMIT",
            values: ["|", "|100", "|500", "|600"], version: 2),
        Change(testDescription: "renaming a table", sql: "ALTER TABLE t RENAME TO u", table: "u"),
    ]

    /// The computer that migrates first, the other one, and whether they have only snapshots to send.
    private static let courses: [(String, String, Bool)] = [
        ("a", "b", false), ("b", "a", false), ("a", "b", true), ("b", "a", true),
    ]

    private func computers() throws -> Computers {
        let computers = try Computers(
            "CREATE TABLE t (\(Self.key), title, n INT, price)", [SharedTable("t", counters: ["n"])])
        try computers.run("a", "INSERT INTO t VALUES ('k', 'milk', 1, 1), ('l', 'tea', 2, 2), ('m', 'rye', 3, 3)")
        try computers.sync()
        return computers
    }

    @Test(arguments: changes, courses)
    func `The edits of both sides reach all computers, also a new one`(change: Change, course: (String, String, Bool))
        throws
    {
        let (computers, (early, late, usesSnapshots)) = (try computers(), course)
        func migrate(_ name: String) throws {
            try computers.commit(name, change.sql)
            if change.table != "t" { try computers.resume(name, keeping: .local) }
            #expect(try computers[name].pauseReason == nil)
        }
        try migrate(early)
        try computers.commit(
            early,
            """
            UPDATE \(change.table) SET \(change.title) = 'oat', n = n + 10 WHERE id = 'k';
            INSERT INTO \(change.table) (id, \(change.title), n) VALUES ('early', 'egg', 4)
            """)
        try computers.commit(
            late,
            """
            UPDATE t SET title = 'mint', price = 5 WHERE id = 'l'; UPDATE t SET n = n + 100;
            DELETE FROM t WHERE id = 'm'; INSERT INTO t VALUES ('late', 'jam', 5, 6)
            """)
        if usesSnapshots { try computers.forgetBatches() }
        try computers.exchange()
        #expect(computers.text(late, "SELECT n FROM t WHERE id = 'k'") == (change.isHeld ? "101" : "111"))
        #expect(
            computers.text(early, "SELECT n FROM \(change.table) WHERE id = 'k'") == (change.isHeld ? "11" : "111"))
        try migrate(late)
        if usesSnapshots { try computers.forgetBatches() }
        let query = "SELECT * FROM \(change.table) ORDER BY id"
        let rows = zip(["early|egg|4", "k|oat|111", "l|mint|102", "late|jam|5"], change.values).map { $0 + $1 }
        try computers.expect(query, rows.joined(separator: " "))
        try computers.add("c", change.schema, [SharedTable(change.table, counters: ["n"])])
        try computers.expect(query, rows.joined(separator: " "))
        try computers.run("c", "UPDATE \(change.table) SET n = n + 1000")
        try computers.expect("SELECT sum(n) FROM \(change.table)", "4222")
        try computers.expectNoWaiting()
    }

    @Test(arguments: courses) func `The rows of a new table wait where it is missing`(course: (String, String, Bool))
        throws
    {
        let (computers, (early, late, usesSnapshots)) = (try computers(), course)
        let schema = "CREATE TABLE tags (\(Self.key), t REFERENCES t);"
        try computers.add(early, schema, ["tags"])
        try computers.commit(early, "INSERT INTO tags VALUES ('early', 'k'); UPDATE t SET n = n + 10")
        try computers.commit(late, "UPDATE t SET n = n + 100")
        if usesSnapshots { try computers.forgetBatches() }
        try computers.expect("SELECT sum(n) FROM t", "336")
        #expect(try computers[late].blockedReasons == ["the table tags"])
        try computers.add(late, schema + "INSERT INTO tags VALUES ('late', 'l')", ["tags"])
        try computers.add(
            "c", "CREATE TABLE t (\(Self.key), title, n INT, price);" + schema,
            [SharedTable("t", counters: ["n"]), "tags"])
        try computers.expect("SELECT * FROM tags ORDER BY id", "early|k late|l")
        try computers.expectNoWaiting()
    }

    @Test(arguments: courses) func `Other merge rules need the table to be shared again`(course: (String, String, Bool))
        throws
    {
        let (computers, (early, late, usesSnapshots)) = (try computers(), course)
        let table = SharedTable("t", counters: ["n", "price"])
        for name in [early, late] {
            #expect(throws: TablesError.otherRules(table: "t")) { try computers[name].share([table]) }
            try computers[name].unshare("t")
            try computers[name].share([table])
            for writer in [early, late] { try computers.commit(writer, "UPDATE t SET n = n + 10") }
            if usesSnapshots { try computers.forgetBatches() }
            try computers.sync()
        }
        try computers.add("c", "CREATE TABLE t (\(Self.key), title, n INT, price)", [table])
        try computers.sync()
        for name in ["a", "b", "c"] { try computers.run(name, "UPDATE t SET price = price + 1") }
        try computers.expect("SELECT n, price FROM t ORDER BY id", "41|4 42|5 43|6")
        try computers.expectNoWaiting()
    }
}
