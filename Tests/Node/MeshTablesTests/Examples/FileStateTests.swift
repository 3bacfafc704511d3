import Foundation
import MeshCore
import MeshTables
import Testing

/// The database is the truth, whatever happens to the files beside it.
struct FileStateTests {
    private func counting() throws -> Computers {
        let schema = "CREATE TABLE t (id TEXT PRIMARY KEY, n INT)"
        let computers = try Computers(schema, [SharedTable("t", counters: ["n"])])
        try computers.commit("a", "INSERT INTO t VALUES ('x', 0), ('y', 0)")
        try computers.sync()
        try computers["a"].defersBookkeeping = true
        try computers["a"].flushBookkeeping()
        return computers
    }

    @Test(arguments: 0...3, [false, true])
    func `Deleting the journal loses no increment, however many were sent`(sentCount: Int, reopens: Bool) throws {
        let computers = try counting()
        for count in 0..<3 {
            try computers.commit("a", "UPDATE t SET n = n + 1")
            if count < sentCount { try computers["b"].apply(computers["a"].batches(after: computers["b"].progress)) }
        }
        try #require(computers["a"].hasDeferredBookkeeping)
        try computers.run("a", "UPDATE t SET n = n + 10 WHERE id = 'x'")
        if reopens { computers.close("a") }
        try FileManager.default.removeItem(atPath: computers.path("a") + "-mesh-pending")
        usleep(2_000)
        try computers.commit("a", "UPDATE t SET n = n + 100 WHERE id = 'x'")
        try computers.expect("SELECT n FROM t ORDER BY id", "113 3")
    }

    @Test func `The journal does not replay a change onto a restored file`() throws {
        let computers = try counting()
        try computers["a"].copy(to: computers.path("backup"))
        try computers.commit("a", "DELETE FROM t")
        try #require(computers["a"].hasDeferredBookkeeping)
        try computers.copy("backup", over: "a")
        _ = try computers["a"].progress
        try computers.expect("SELECT id FROM t", "x y")
    }

    @Test func `The journal of an earlier release is read, and then replaced`() throws {
        let computers = try counting()
        try computers.commit("a", "UPDATE t SET n = 1")
        let (author, path) = (try computers["a"].author, computers.path("a"))
        computers.close("a")
        try FileManager.default.moveItem(atPath: path + "-mesh-pending", toPath: path + "-mesh-journal")
        try computers["a"].renameFormerJournal()
        #expect(try computers["a"].author == author && !FileManager.default.fileExists(atPath: path + "-mesh-journal"))
        try computers.expect("SELECT n FROM t", "1 1")
    }

    @Test func `Reverting gives all machines the rows of a backup`() throws {
        let schema = """
            CREATE TABLE t (id INTEGER PRIMARY KEY, name UNIQUE, n INT);
            CREATE TABLE child (id INTEGER PRIMARY KEY, parent REFERENCES t ON DELETE CASCADE)
            """
        let computers = try Computers(schema, [SharedTable("t", counters: ["n"]), "child"])
        try computers.commit(
            "a",
            "INSERT INTO t (name, n) VALUES ('p', 1), ('q', 2), ('r', 3); INSERT INTO child (parent) VALUES (2), (3)")
        try computers["a"].copy(to: computers.path("backup"))
        try computers.sync()
        try computers.commit(
            "b",
            """
            PRAGMA foreign_keys = ON; DELETE FROM t WHERE id = 3; UPDATE t SET name = 's', n = 9 WHERE id = 1;
            UPDATE t SET name = 'p' WHERE id = 2; UPDATE t SET name = 'q' WHERE id = 1; INSERT INTO t VALUES (7, 'r', 0)
            """)
        try computers.sync()
        #expect(try computers["a"].revert(to: computers.path("backup")).count > 0)
        try computers.expect("SELECT * FROM t", "1|p|1 2|q|2 3|r|3")
        try computers.expect("SELECT * FROM child", "1|2 2|3")
        #expect(try computers["b"].revert(to: computers.path("backup")).count == 0)
        try computers.run("backup", "ALTER TABLE child ADD COLUMN other; DELETE FROM t")
        #expect(throws: RevertError.self) { try computers["a"].revert(to: computers.path("backup")) }
        try computers.expect("SELECT count(*) FROM t", "3")
    }

    @Test func `Reverting refuses a file that is no backup of this group, unless its group is named`() throws {
        let computers = try Computers("CREATE TABLE t (id TEXT PRIMARY KEY)", ["t"])
        let (database, backup, junk) = (try computers["a"], computers.path("backup"), computers.path("junk"))
        try database.join(DatabaseGroup(name: "test", fileName: "a"))
        try database.copy(to: backup)
        try database.join(DatabaseGroup(name: "production", fileName: "a"))
        try computers.commit("a", "INSERT INTO t VALUES ('kept')")
        try String(repeating: "junk", count: 500).write(toFile: junk, atomically: false, encoding: .utf8)
        for path in [backup, junk] {
            let error = #expect(throws: RevertError.self) { try database.revert(to: path) }
            #expect(error?.description.contains(path) == true)
        }
        try computers.expect("SELECT * FROM t", "kept")
        #expect(try database.revert(to: backup, of: "test").count == 1)
    }
}
