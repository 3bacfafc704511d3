import MeshTables
import Testing

/// Backups with changes that no trigger has noted, or that their original has not sent as they are.
struct RestoreTests {
    private static let columns: String = "(id INT PRIMARY KEY NOT NULL, name TEXT, v TEXT, n INT DEFAULT 0)"
    private static let rebuild: String =
        "CREATE TABLE x \(columns); INSERT INTO x SELECT * FROM t; DROP TABLE t; ALTER TABLE x RENAME TO t;"
    private static let table: SharedTable = SharedTable("t", counters: ["n"])

    private let computers: Computers

    /// Shares a table with the row `x`, and a table of children.
    init() throws {
        let schema = "CREATE TABLE t \(Self.columns); CREATE TABLE child (name PRIMARY KEY NOT NULL, t REFERENCES t)"
        computers = try Computers(schema, [Self.table, "child"])
        try computers.run("a", "INSERT INTO t (id, name) VALUES (1, 'x')")
        try computers.sync()
    }

    /// Shares the table, confirms what has changed without notes, and syncs.
    private func attach() throws {
        try computers["a"].share([Self.table])
        if try computers["a"].pauseReason != nil { try computers.resume("a", keeping: .local) }
        try computers.sync()
    }

    /// Changes `a` while it is closed, backs it up, changes it further and syncs.
    private func backUp(after before: String, then after: String = "") throws {
        computers.close("a")
        try computers.run("a", before)
        try computers.copy("a", over: "backup")
        try computers.run("a", after)
        try attach()
    }

    private func restore(then sql: String = "") throws {
        try computers.copy("backup", over: "a")
        try computers.run("a", sql)
        try attach()
    }

    @Test(arguments: [false, true], [false, true])
    func `Changes without notes count once, and do not undo later ones`(isCompacted: Bool, isUnshared: Bool) throws {
        if isUnshared { try computers["a"].unshare("t") }
        let changes = "UPDATE t SET n = n + 5, v = 'old'; INSERT INTO t (id, name) VALUES (2, 'new')"
        try backUp(after: (isUnshared ? "" : Self.rebuild) + changes)
        try computers.run("b", "UPDATE t SET v = 'later' WHERE name = 'x'; DELETE FROM t WHERE name = 'new'")
        try computers.sync()
        if isCompacted { try computers.compact() }
        try restore()
        try computers.expect("SELECT name, v, n FROM t", "x|later|5")
        // A snapshot does not show what the original had sent.
        #expect(try computers["a"].conflicts.isEmpty == !isCompacted)
    }

    @Test func `Deleting an unsent row of a restored file lists what the original has made of it`() throws {
        try backUp(
            after: "INSERT INTO t (id, name) VALUES (2, 'new')", then: "UPDATE t SET v = 'edit' WHERE name = 'new'")
        try restore(then: "DELETE FROM t WHERE name = 'new'")
        try computers.expect("SELECT name FROM t", "x")
        #expect(try computers["a"].conflicts.map { $0.lost } == [[2, "new", "edit", 0]])
    }

    @Test func `A new row that is edited after the restore is listed, and keeps its children`() throws {
        try backUp(after: Self.rebuild + "INSERT INTO t (id, name) VALUES (2, 'new')")
        try restore(then: "UPDATE t SET v = 'edit' WHERE id = 2; INSERT INTO child VALUES ('c', 2)")
        // No trigger has seen whether the edit is from before the backup, and so whether the original has undone it.
        try computers["a"].restore(try #require(try computers["a"].conflicts.first))
        try computers.expect("SELECT id, name, v FROM t", "1|x| 2|new|edit")
        try computers.expect("SELECT * FROM child", "c|2")
    }

    @Test func `Different rows that the original and the restored file have inserted are both kept`() throws {
        try backUp(after: Self.rebuild, then: "INSERT INTO t (id, name) VALUES (2, 'before')")
        try restore(then: "INSERT INTO t (id, name) VALUES (3, 'after')")
        try computers.expect("SELECT id, name FROM t ORDER BY id", "1|x 2|before 3|after")
        #expect(try computers["a"].conflicts.allSatisfy { $0.lost[1] == "after" })
    }

    @Test func `Increments that cannot be told apart are listed instead of added`() throws {
        try backUp(after: Self.rebuild + "UPDATE t SET n = n + 5")
        try restore(then: "UPDATE t SET n = n + 2")
        try computers.expect("SELECT n FROM t", "5")
        try computers["a"].restore(try #require(try computers["a"].conflicts.first))
        try computers.expect("SELECT n FROM t", "7")
    }

    @Test func `A rebuild after the restore counts as usual if the original has sent none`() throws {
        try backUp(after: "", then: "UPDATE t SET n = n + 5")
        try restore(then: Self.rebuild + "UPDATE t SET n = n + 2")
        try computers.expect("SELECT n FROM t", "7")
        #expect(try computers["a"].conflicts.isEmpty)
    }

    @Test(arguments: ["", rebuild])
    func `A row that the original has deleted without sending it is listed when it returns`(first: String) throws {
        let undo = "DELETE FROM t WHERE id = 2; UPDATE t SET v = 'other'"
        try backUp(after: first + "INSERT INTO t (id, name) VALUES (2, 'undone')", then: undo)
        try restore()
        #expect(try computers["a"].conflicts.map { $0.lost[1] } == ["undone"])
    }

    @Test func `An unsent row of the backup that is deleted after the restore stays deleted`() throws {
        try backUp(after: "INSERT INTO t (id, name) VALUES (2, 'new')")
        try restore(then: "DELETE FROM t WHERE name = 'new'")
        try computers.expect("SELECT name FROM t", "x")
    }

    @Test func `A copy of a table with a descending key keeps its unique index`() throws {
        let schema = """
            CREATE TABLE d (u BLOB UNIQUE, a, b TEXT, PRIMARY KEY (a, b DESC) ON CONFLICT REPLACE) WITHOUT ROWID;
            CREATE UNIQUE INDEX i ON d (u); CREATE TABLE shared (id PRIMARY KEY NOT NULL);
            INSERT INTO d (a, b) VALUES (2, 'A'), (2, 3)
            """
        try computers.add("c", schema, ["shared"])
        try computers["c"].copy(to: computers.path("d"))
        #expect(computers.text("d", "PRAGMA integrity_check") == "ok")
        #expect(throws: TablesError.self) { try computers["c"].copy(to: computers.path("d")) }
    }

    @Test func `Replacing an unsent row of a restored file is an update, which loses against a deletion`() throws {
        let computers = try Computers("CREATE TABLE t (id INT PRIMARY KEY NOT NULL, v)", ["t"])
        try computers.run("a", "INSERT INTO t VALUES (1, 'old')")
        computers.close("a")
        try computers.copy("a", over: "backup")
        _ = try computers["a"].progress
        try computers.sync()
        try computers.run("b", "DELETE FROM t")
        try computers.copy("backup", over: "a")
        try computers.commit("a", "REPLACE INTO t VALUES (1, 'new')")
        try computers.expect("SELECT * FROM t", "")
        #expect(try computers["b"].conflicts.contains { $0.lost == [1, "new"] })
    }
}
