import MeshCore
import MeshTables
import Testing

/// Applying the held changes of a computer that will never migrate.
@Suite struct ReleaseTests {
    private static let migrations: [String] = [
        "ALTER TABLE t RENAME title TO name", "ALTER TABLE t DROP title",
        "BEGIN; UPDATE t SET title = upper(title); PRAGMA user_version = 2; COMMIT",
    ]

    @Test(arguments: migrations, [("a", "b"), ("b", "a")])
    func `Released changes are applied once, and only where they are released`(
        migration: String, names: (String, String)
    ) throws {
        let computers = try Computers(
            "CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL, n INT, title)", [SharedTable("t", counters: ["n"])])
        let (releasing, other) = names
        try computers.run("a", "INSERT INTO t VALUES ('k', 0, 'milk')")
        try computers.sync()
        try computers.commit("a", migration)
        for _ in 0..<2 { try computers.commit(other, "UPDATE t SET n = n + 1") }
        try computers.commit(releasing, "UPDATE t SET n = n + 10")
        try computers.exchange()
        let counts = { [releasing, other].map { computers.text($0, "SELECT n FROM t") } }
        #expect(counts() == ["10", "2"])
        #expect(try computers[releasing].blockedReasons.contains { $0.hasPrefix("the same ") })
        for _ in 0..<2 {
            try computers[releasing].releaseHeldChanges()
            #expect(counts() == ["12", "2"])
        }
        #expect(try computers[releasing].blockedReasons == [])
        try computers[other].releaseHeldChanges()
        try computers.expect("SELECT n FROM t", "12")
    }

    @Test func `A released value reaches its renamed column, and a later rename is held again`() throws {
        let computers = try Computers("CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL, title)", ["t"])
        try computers.commit("a", Self.migrations[0])
        try computers.commit("b", "INSERT INTO t VALUES ('k', 'milk')")
        try computers.exchange()
        try computers["a"].releaseHeldChanges()
        #expect(computers.text("a", "SELECT name FROM t") == "milk")
        try computers.commit("b", "ALTER TABLE t RENAME title TO label; UPDATE t SET label = 'oat'")
        try computers.exchange()
        #expect(computers.text("a", "SELECT name FROM t") == "milk")
    }
}
