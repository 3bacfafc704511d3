import MeshCore
import MeshTables
import Testing

/// Changes that no trigger notes, as after a rebuild.
@Suite struct UnseenChangeTests {
    @Test func `A counter that is moved and changed unseen counts every increment once`() throws {
        let computers = try Computers(
            "CREATE TABLE t (id PRIMARY KEY NOT NULL, n INT, title)", [SharedTable("t", counters: ["n"])])
        try computers.run("a", "INSERT INTO t VALUES (1, 1, 'milk')")
        try computers.sync()
        let steps = [
            rebuilding("t", as: "id PRIMARY KEY NOT NULL, title, n INT", copying: "id, title, n"),
            "UPDATE t SET n = n + 10;",
        ]
        try computers.commit("a", steps.joined())
        try computers.resume("a", keeping: .local)
        try computers.run("a", "ALTER TABLE t RENAME n TO m; UPDATE t SET m = m + 100")
        try computers.exchange()
        for step in steps + ["ALTER TABLE t RENAME n TO m"] { try computers.commit("b", step) }
        try computers.expect("SELECT m FROM t", "121")
        for name in ["a", "b"] { try computers.run(name, "UPDATE t SET m = m + 1000") }
        try computers.expect("SELECT m FROM t", "2121")
    }

    @Test func `Digits that a computer has rounded before it changes the type can be restored`() throws {
        let computers = try Computers("CREATE TABLE t (id PRIMARY KEY NOT NULL, v INTEGER)", ["t"])
        let rebuild = rebuilding("t", as: "id PRIMARY KEY NOT NULL, v TEXT")
        try computers.run("a", rebuild + "INSERT INTO t VALUES (1, '89490200001234567891')")
        try computers.sync()
        try computers.run("b", rebuild)
        try computers.resume("b", keeping: .shared)
        try computers.expect("SELECT v FROM t", "89490200001234567891")
    }

    @Test func `A text column whose default is TRUE is shared without rewriting its older rows`() throws {
        let computers = try Computers("CREATE TABLE t (id PRIMARY KEY NOT NULL)", ["t"])
        try computers.run("a", "INSERT INTO t VALUES (1)")
        for name in ["a", "b"] { try computers.run(name, "ALTER TABLE t ADD done TEXT DEFAULT TRUE") }
        let before = computers.text("a", "SELECT quote(done) FROM t")
        try computers.expect("SELECT done FROM t", "1")
        #expect(computers.text("a", "SELECT quote(done) FROM t") == before)
        #expect(try computers["a"].digests().tables == computers["b"].digests().tables)
        computers.advanceClock(by: .seconds(120))
        try computers.run("b", "ALTER TABLE t ADD other; UPDATE t SET done = 'no'")
        try computers.expect("SELECT done FROM t", "no")
        #expect(try computers["a"].conflicts.isEmpty)
    }

    @Test func `A trigger that needs a function of the application is skipped and named`() throws {
        let computers = try Computers("CREATE TABLE t (id PRIMARY KEY NOT NULL); CREATE TABLE audit (x)", ["t"])
        try computers.run("b", "CREATE TRIGGER loud AFTER INSERT ON t BEGIN INSERT INTO audit VALUES (shout(1)); END")
        try computers.run("a", "INSERT INTO t VALUES (1)")
        try computers.expect("SELECT * FROM t", "1")
        #expect(try computers["b"].takeNotices().contains { $0.contains("loud") && $0.contains("no such function") })
    }
}
