import MeshCore
import MeshTables
import Testing

/// Migrations that convert the values of a column, together with a new version.
@Suite struct VersionTests {
    private static let prices: String = "SELECT price FROM t ORDER BY id"
    private static let conversion: String = "BEGIN; UPDATE t SET price = price * 100; PRAGMA user_version = 2; COMMIT"

    private func computers(_ schema: String = "") throws -> Computers {
        let computers = try Computers("CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL, price INT);" + schema, ["t"])
        try computers.run("a", "INSERT INTO t VALUES ('k', 1), ('l', 2)")
        try computers.sync()
        return computers
    }

    @Test(
        arguments: [
            conversion, "BEGIN; UPDATE t SET price = price * 100; INSERT INTO django_migrations VALUES (1); COMMIT",
            "BEGIN; UPDATE t SET price = price * 100; UPDATE alembic_version SET version_num = 'f00'; COMMIT",
        ], ["a b", "a sync b", "b sync a"])
    func `Each value is converted once, without a conflict`(migration: String, order: String) throws {
        let computers = try computers(
            "CREATE TABLE django_migrations (id); CREATE TABLE alembic_version AS SELECT 'abc' AS version_num")
        for step in order.split(separator: " ") {
            if step == "sync" { try computers.exchange() } else { try computers.commit(String(step), migration) }
        }
        try computers.expect(Self.prices, "100 200")
        try computers.expect("SELECT * FROM mesh_lost_values", "")
        try computers.expectNoWaiting()
    }

    @Test(arguments: ["a sync edit sync b", "edit a sync b", "edit b a", "a edit b", "edit sync a b"])
    func `An edit before the conversion is converted once`(order: String) throws {
        let computers = try computers()
        let edit = "UPDATE t SET price = 3 WHERE id = 'k'; INSERT INTO t VALUES ('m', 4)"
        for step in order.split(separator: " ") {
            switch step {
            case "sync": try computers.exchange()
            case "edit": try computers.commit("b", edit)
            default: try computers.commit(String(step), Self.conversion)
            }
        }
        try computers.expect(Self.prices, "300 200 400")
    }

    @Test(arguments: [("a", "b"), ("b", "a")])
    func `An edit wins against the conversion of a later one, which is listed`(early: String, late: String) throws {
        let computers = try computers()
        try computers.commit(early, Self.conversion)
        try computers.commit(early, "UPDATE t SET price = 150 WHERE id = 'k'")
        try computers.commit(late, "UPDATE t SET price = 3 WHERE id = 'k'")
        try computers.exchange()
        try computers.commit(late, Self.conversion)
        try computers.expect(Self.prices, "150 200")
        try computers.expect("SELECT lost_value FROM mesh_lost_values", "300")
    }

    @Test(arguments: [["a", "b"], ["b", "a"]])
    func `The conversion of the later edit wins, and the other is listed`(order: [String]) throws {
        let computers = try computers()
        for (name, price) in [("a", 3), ("b", 4)] {
            try computers.commit(name, "UPDATE t SET price = \(price) WHERE id = 'k'")
        }
        for name in order { try computers.commit(name, Self.conversion) }
        try computers.expect(Self.prices, "400 200")
        for name in order { #expect(try computers[name].conflicts.contains { $0.lost == [300] }) }
    }

    @Test func `An edit that is first seen with the conversion wins against the converted former value`() throws {
        let computers = try computers()
        try computers.commit("a", Self.conversion)
        try computers.commit("b", "UPDATE t SET price = 3 WHERE id = 'k'; " + Self.conversion)
        try computers.expect(Self.prices, "300 200")
    }

    @Test func `A conversion that loses against an older concurrent write leaves its own table too`() throws {
        let computers = try computers()
        for (name, price) in [("a", 3), ("b", 4)] {
            try computers.commit(name, "UPDATE t SET price = \(price) WHERE id = 'k'")
        }
        try computers.sync()
        let rebuild =
            "CREATE TABLE u (id TEXT PRIMARY KEY NOT NULL, price INT); INSERT INTO u SELECT * FROM t; "
            + "DROP TABLE t; ALTER TABLE u RENAME TO t; PRAGMA user_version = 2"
        try computers.commit("b", "UPDATE t SET price = 5 WHERE id = 'k'; " + rebuild)
        try computers.commit("a", rebuild)
        try computers.expect("SELECT price FROM t WHERE id = 'k' UNION SELECT lost_value FROM mesh_lost_values", "3 5")
        try computers.expect("SELECT price FROM t WHERE id = 'k'", "3")
    }

    @Test func `A new version without changed rows holds nothing`() throws {
        let computers = try computers()
        try computers.commit("a", "PRAGMA user_version = 2")
        try computers.run("a", "UPDATE t SET price = 3 WHERE id = 'k'")
        try computers.run("b", "UPDATE t SET price = 4 WHERE id = 'l'")
        try computers.expect(Self.prices, "3 4")
    }
}
