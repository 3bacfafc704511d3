import MeshCore
import MeshTables
import Testing

/// Migrations that fill a new column from an old one, which a computer edits before it has migrated.
@Suite struct ConversionTests {
    private static let schema: String = "CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL, price, title)"
    private static let cents: String = "SELECT quote(cents) FROM t ORDER BY id"
    private static let fill: String = "ALTER TABLE t ADD cents INT DEFAULT 0; UPDATE t SET cents = price * 100;"
    private static let conversion: String = fill + "ALTER TABLE t DROP price"
    private static let rebuild: String = """
        CREATE TABLE new (id TEXT PRIMARY KEY NOT NULL, title, cents INT);
        INSERT INTO new SELECT id, title, price * 100 FROM t; DROP TABLE t; ALTER TABLE new RENAME TO t
        """

    /// The order of the edit in `b`, the migrations of `a` and `b`, and the exchanges.
    private static let orders: [String] = [
        "a sync edit sync b", "edit a sync b", "edit b a", "edit a b", "a edit b", "edit sync a b", "edit b sync a",
    ]

    private func computers() throws -> Computers {
        let computers = try Computers(Self.schema, ["t"])
        try computers.run("a", "INSERT INTO t VALUES ('k', 1, 'milk'), ('l', 1, 'tea'), ('m', 3, 'rye')")
        try computers.sync()
        return computers
    }

    private func lost(_ computers: Computers) throws -> [[SQLValue]] {
        let lost = try computers["a"].conflicts.map { $0.key + $0.lost }
        #expect(try computers["b"].conflicts.map { $0.key + $0.lost } == lost)
        return lost
    }

    @Test(arguments: orders, [("NULL", "NULL"), ("0", "0"), ("2", "200")])
    func `The value that is converted from an edit wins`(order: String, edit: (price: String, cents: String)) throws {
        for migration in [Self.conversion, Self.rebuild] {
            let computers = try computers()
            for step in order.split(separator: " ") {
                switch step {
                case "sync": try computers.exchange()
                case "edit": try computers.commit("b", "UPDATE t SET price = \(edit.price) WHERE id = 'k'")
                default: try computers.commit(String(step), migration)
                }
            }
            try computers.expect(Self.cents, "\(edit.cents) 100 300")
            #expect(try lost(computers).allSatisfy { $0 == ["k", 100] })
        }
    }

    @Test func `An edit wins through two conversions`() throws {
        let computers = try computers()
        let second = "ALTER TABLE t ADD mills; UPDATE t SET mills = cents * 10; ALTER TABLE t DROP cents"
        try computers.commit("b", "UPDATE t SET price = NULL WHERE id = 'k'")
        for name in ["a", "b"] { for step in [Self.conversion, second] { try computers.commit(name, step) } }
        try computers.expect("SELECT quote(mills) FROM t ORDER BY id", "NULL 1000 3000")
    }

    @Test(arguments: [(conversion, false), (rebuild, false), (fill, true)])
    func `An edit that cannot be told from the backfill is listed`(migration: String, isSeen: Bool) throws {
        let computers = try computers()
        let isRebuild = migration == Self.rebuild
        try computers.run("a", migration)
        try computers.exchange()
        try computers.run("b", "UPDATE t SET price = \(isRebuild ? "NULL" : "0") WHERE id = 'k'")
        if isSeen { try computers.exchange() }
        try computers.run("b", migration)
        try computers.expect(Self.cents, "100 100 300")
        #expect(try lost(computers) == [["k", isRebuild ? .null : 0]])
    }

    @Test func `A write to the new column wins, and the converted edits are listed`() throws {
        let computers = try computers()
        try computers.commit("a", "UPDATE t SET price = 0 WHERE id = 'l'")
        try computers.exchange()
        try computers.commit("b", "UPDATE t SET price = 0 WHERE id = 'k'")
        try computers.commit("a", Self.conversion)
        try computers.run("a", "UPDATE t SET cents = 5 WHERE id < 'm'")
        try computers.exchange()
        try computers.run("b", Self.conversion)
        try computers.expect(Self.cents, "5 5 300")
        #expect(try lost(computers) == [["k", 0], ["l", 0]])
    }

    @Test(arguments: [conversion, rebuild, fill])
    func `An unsent edit that becomes the default is listed if a write beats it`(migration: String) throws {
        let computers = try computers()
        let isRebuild = migration == Self.rebuild
        try computers.run("a", "UPDATE t SET price = \(isRebuild ? "NULL" : "0") WHERE id = 'l'")
        try computers.exchange()
        try computers.commit("a", migration)
        try computers.run("a", "UPDATE t SET cents = 5 WHERE id < 'm'")
        try computers.exchange()
        try computers.run("b", "UPDATE t SET price = \(isRebuild ? "NULL" : "0") WHERE id = 'k'; " + migration)
        try computers.expect(Self.cents, "5 5 300")
        #expect(try lost(computers) == (isRebuild ? [["k", .null]] : [["k", 0], ["l", 0]]))
    }

    @Test func `An edit of a kept column that becomes the default is listed if a write beats it`() throws {
        let computers = try computers()
        try computers.commit("a", "UPDATE t SET price = 0 WHERE id = 'l'")
        try computers.exchange()
        try computers.commit("a", Self.fill)
        try computers.commit("b", "UPDATE t SET price = 0 WHERE id = 'k'")
        try computers.exchange()
        try computers.run("a", "UPDATE t SET cents = 5 WHERE id < 'm'")
        try computers.exchange()
        try computers.run("b", Self.fill)
        try computers.expect(Self.cents, "5 5 300")
        #expect(try lost(computers) == [["k", 0], ["l", 0]])
    }

    @Test func `An edit of a column that stays does not replace a generated value`() throws {
        let computers = try computers()
        for name in ["a", "b"] {
            try computers.commit(name, "UPDATE t SET title = '\(name)'")
            try computers.run(name, "ALTER TABLE t ADD token; UPDATE t SET token = '\(name)'; ALTER TABLE t DROP price")
            try computers.exchange()
        }
        try computers.expect("SELECT DISTINCT title, token FROM t", "b|a")
    }
}
