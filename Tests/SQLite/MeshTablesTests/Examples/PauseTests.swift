import MeshCore
import MeshTables
import Testing

/// Schemas for which syncing pauses until they change, whatever the operator answers.
@Suite struct PauseTests {
    private static let key: String = "id TEXT PRIMARY KEY NOT NULL"
    private static let columns: String = "\(key), title, n INT"
    private static let schema: String = "CREATE TABLE t (\(columns)); CREATE TABLE other (\(key), n INT);"
    private static let tables: [SharedTable] = ["t", SharedTable("other", counters: ["n"])]

    /// A change, a part of the reason for its pause, and the statements that end it.
    private static let causes: [(sql: String, reason: String, remedy: String)] = [
        (
            "CREATE TABLE saved AS SELECT * FROM t; DROP TABLE t", "t no longer exists",
            "CREATE TABLE t (\(columns)); INSERT INTO t SELECT * FROM saved"
        ),
        ("CREATE UNIQUE INDEX one ON t (title)", "t (index one)", "DROP INDEX one"),
        (
            "ALTER TABLE t RENAME title TO x; ALTER TABLE t RENAME n TO title; ALTER TABLE t RENAME x TO n",
            "the former name of another column",
            "ALTER TABLE t RENAME n TO x; ALTER TABLE t RENAME title TO n; ALTER TABLE t RENAME x TO title"
        ),
        (
            "ALTER TABLE t RENAME n TO old; ALTER TABLE t ADD n", "the former name of another column",
            "ALTER TABLE t DROP n; ALTER TABLE t RENAME old TO n"
        ),
        (
            rebuilding("t", as: "id TEXT, title PRIMARY KEY NOT NULL, n INT"), "the primary key of t has changed",
            rebuilding("t", as: columns)
        ),
        (
            rebuilding("t", as: "id INT PRIMARY KEY NOT NULL, title, n INT"), "the primary key of t has changed",
            rebuilding("t", as: columns)
        ),
    ]

    /// The computer that pauses, the other one, and whether they have only snapshots to send.
    private static let courses: [(String, String, Bool)] = [("a", "b", false), ("b", "a", false), ("a", "b", true)]

    private func computers() throws -> Computers {
        let computers = try Computers(Self.schema, Self.tables)
        try computers.run(
            "a", "INSERT INTO t VALUES ('k', 'milk', 1), ('l', 'tea', 2); INSERT INTO other VALUES ('x', 0)")
        try computers.sync()
        return computers
    }

    @Test(arguments: causes, courses)
    func `Nothing is sent or applied during a pause, and everything afterwards`(
        cause: (sql: String, reason: String, remedy: String), course: (String, String, Bool)
    ) throws {
        let (computers, (paused, peer, usesSnapshots)) = (try computers(), course)
        try computers.commit(paused, cause.sql)
        #expect(try computers[paused].pauseReason?.contains(cause.reason) == true)
        for answer in [KeptRows.local, .shared] {
            #expect(throws: TablesError.self) { try computers[paused].resume(keeping: answer) }
        }
        try computers.commit(paused, "UPDATE other SET n = n + 1")
        try computers.commit(peer, "UPDATE other SET n = n + 10; UPDATE t SET title = 'oat' WHERE id = 'k'")
        if usesSnapshots { try computers[peer].compact(heldBy: [computers[peer].progress]) }
        let reason = try #require(try computers[paused].pauseReason)
        #expect(throws: TablesError.paused(reason)) { try computers.send(from: peer, to: paused) }
        try computers.exchange()
        #expect([paused, peer].map { computers.text($0, "SELECT n FROM other") } == ["1", "10"])
        computers.close(paused)
        #expect(try computers[paused].pauseReason == reason)
        try computers.commit(paused, cause.remedy)
        try computers.add("c", Self.schema, Self.tables)
        try computers.expect("SELECT t.*, other.n FROM t, other ORDER BY 1", "k|oat|1|11 l|tea|2|11")
        try computers.expectNoWaiting()
    }

    @Test(arguments: courses)
    func `The peers keep the rows of a table that is dropped and unshared`(course: (String, String, Bool)) throws {
        let (computers, (early, late, usesSnapshots)) = (try computers(), course)
        try computers.commit(early, "DROP TABLE t; UPDATE other SET n = n + 1")
        try computers.commit(late, "UPDATE t SET title = 'oat' WHERE id = 'k'; UPDATE other SET n = n + 10")
        try computers[early].unshare("t")
        if usesSnapshots { try computers.forgetBatches() }
        try computers.expect("SELECT n FROM other", "11")
        #expect(computers.text(late, "SELECT * FROM t ORDER BY id") == "k|oat|1 l|tea|2")
        try computers.commit(late, "DROP TABLE t")
        try computers[late].unshare("t")
        try computers.add("c", "CREATE TABLE other (\(Self.key), n INT)", [Self.tables[1]])
        try computers.expect("SELECT n FROM other", "11")
        try computers.expectNoWaiting()
    }

    @Test func `No table takes the place of a dropped one because of its rows`() throws {
        let computers = try computers()
        try computers.commit("a", "CREATE TABLE u (\(Self.columns)); INSERT INTO u SELECT * FROM t; DROP TABLE t")
        #expect(try computers["a"].pauseReason?.contains("t no longer exists") == true)
        try computers["a"].unshare("t")
        #expect(try computers["a"].sharedTables == ["other"])
    }

    @Test(arguments: [["a", "b"], ["b", "a"]])
    func `Computers with another primary key start over after detaching`(order: [String]) throws {
        let computers = try computers()
        for name in order {
            try computers.commit(name, rebuilding("t", as: "id TEXT, title PRIMARY KEY NOT NULL, n INT"))
            try computers.commit(name, "INSERT INTO t VALUES ('m', '\(name)', 3)")
            #expect(try computers[name].pauseReason?.contains("--detach") == true)
            try computers.exchange()
        }
        for name in order {
            _ = try computers[name].detach(backingUpTo: computers.path("\(name)-backup"))
            computers.close(name)
            try computers[name].share(Self.tables)
        }
        try computers.expect("SELECT title, n FROM t ORDER BY 1", "a|3 b|3 milk|1 tea|2")
        try computers.expectNoWaiting()
    }
}
