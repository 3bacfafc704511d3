import MeshCore
import MeshTables
import Testing

/// What works in plain SQLite also works in a shared table.
struct ApplicationTests {
    private static let schema = "CREATE TABLE t (id INT PRIMARY KEY NOT NULL DEFAULT 1, name, n INT)"

    private func computers() throws -> Computers { try Computers(Self.schema, [SharedTable("t", counters: ["n"])]) }

    @Test(arguments: [false, true]) func `A migration can restore saved triggers one by one`(rebuilds: Bool) throws {
        let computers = try computers()
        try computers.commit("a", "INSERT INTO t (name, n) VALUES ('p', 1)")
        let saved = try computers["a"].rows("SELECT name, sql FROM sqlite_schema WHERE type = 'trigger'")
        if rebuilds {
            let copy = Self.schema.replacing(" t ", with: " new ") + "; INSERT INTO new SELECT * FROM t"
            try computers.commit("a", copy + "; DROP TABLE t; ALTER TABLE new RENAME TO t")
        } else {
            for trigger in saved { try computers.commit("a", "DROP TRIGGER \(trigger[0].string ?? "")") }
        }
        for trigger in saved { try computers.commit("a", trigger[1].string ?? "") }
        try computers.commit("a", "UPDATE t SET n = n + 1; INSERT INTO t VALUES (2, 'q', 5)")
        try computers.expect("SELECT * FROM t", "1|p|2 2|q|5")
        #expect(try computers["a"].rows("SELECT 1 FROM sqlite_schema WHERE type = 'trigger'").count == saved.count)
    }

    @Test func `A table can be written after a rename under legacy_alter_table`() throws {
        let computers = try Computers(Self.schema, ["t"])
        let rename = "PRAGMA legacy_alter_table = ON; ALTER TABLE t RENAME TO u"
        try computers.commit("a", rename + "; INSERT INTO u (name, n) VALUES ('p', 1); UPDATE u SET name = 'q', n = 2")
        try computers.run("b", rename)
        for name in ["a", "b"] { try computers.resume(name, keeping: .local) }
        try computers.expect("SELECT * FROM u", "1|q|2")
    }

    @Test func `A wrong number of values is refused`() throws {
        let computers = try computers()
        defer { withExtendedLifetime(computers) {} }
        let database = try computers["a"]
        for _ in 0..<2 {
            #expect(throws: TablesError.self) { try database.run("INSERT INTO t (name, n) VALUES (?, ?)", "p") }
            #expect(throws: TablesError.self) { try database.rows("SELECT ?", 1, 2) }
            #expect(throws: TablesError.self) { try database.run("INSERT INTO t (name) VALUES (?); SELECT ?", "p") }
            #expect(try database.rows("SELECT ?", 1) == [[1]])
        }
        #expect(try database.rows("SELECT * FROM t").isEmpty)
    }

    @Test func `Statements that differ only in their Unicode normalization are different`() throws {
        let database = try SharedDatabase(":memory:")
        #expect(try database.rows("SELECT length('\u{e9}')") == [[1]])
        #expect(try database.rows("SELECT length('e\u{301}')") == [[2]])
    }
}
