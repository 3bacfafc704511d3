import MeshTables
import Testing

/// Databases that still have a row whose deletion a peer has freed, and that catch up from its snapshot.
@Suite struct FreedRowTests {
    @Test func `A row that a restored file has inserted in the name of its original is deleted`() throws {
        let computers = try Computers("CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL)", ["t"])
        try computers.run("a", "INSERT INTO t VALUES ('k')")
        try computers.copy("a", over: "first")
        _ = try computers["a"].progress
        try computers.copy("first", over: "a")
        _ = try computers["a"].progress
        try computers.expect("SELECT * FROM t", "k")
        try computers.copy("a", over: "second")
        try computers.run("b", "DELETE FROM t")
        try computers.sync()
        try computers.compact()
        try computers.copy("second", over: "a")
        _ = try computers["a"].progress
        try computers.expect("SELECT count(*) FROM t", "0")
    }

    @Test func `A copy of a row from before the sharing is deleted, although the deletion had not seen it`() throws {
        let (computers, schema) = (
            try Computers(), "CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL); INSERT INTO t VALUES ('k')"
        )
        for name in ["a", "b"] { try computers.add(name, schema, ["t"]) }
        try computers.copy("b", over: "backup")
        try computers.commit("a", "DELETE FROM t")
        try computers.sync()
        try computers.compact()
        try computers.copy("backup", over: "b")
        _ = try computers["b"].progress
        try computers.expect("SELECT count(*) FROM t", "0")
    }

    @Test func `Such a copy does not replace a newer row with its key`() throws {
        let schema = "CREATE TABLE t (id INT PRIMARY KEY NOT NULL, name); INSERT INTO t VALUES (1, 'old')"
        let computers = try Computers(schema, ["t"])
        try computers.run("a", "DELETE FROM t")
        try computers.sync()
        try computers.compact()
        try computers.add("c", schema, ["t"])
        try computers.run("a", "INSERT INTO t VALUES (1, 'new')")
        try computers["c"].resync(with: computers["a"].snapshot())
        try computers.expect("SELECT * FROM t", "1|new")
    }

    @Test func `A deletion reaches a child that its sender has received since`() throws {
        let computers = try Computers(
            "CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL, parent REFERENCES t ON DELETE CASCADE, note)", ["t"])
        try computers.run("a", "INSERT INTO t VALUES ('p', NULL, NULL)")
        try computers.sync()
        try computers.commit("a", "DELETE FROM t")
        try computers["a"].compact(heldBy: [computers["a"].progress])
        try computers.commit("b", "INSERT INTO t VALUES ('c', 'p', 'late')")
        try computers.expect("SELECT count(*) FROM t", "0")
        #expect(try computers["b"].conflicts.map { $0.lost } == [["c", "p", "late"]])
    }

    @Test(arguments: ["a", "b"])
    func `A deleted row is listed and restored with its concurrent increments`(name: String) throws {
        let computers = try Computers(
            "CREATE TABLE w (k PRIMARY KEY NOT NULL, n INT)", [SharedTable("w", counters: ["n"])])
        try computers.run("a", "INSERT INTO w VALUES ('x', 1)")
        try computers.sync()
        try computers.run("b", "UPDATE w SET n = n + 20")
        try computers.sync()
        try computers.commit("a", "UPDATE w SET n = n + 300")
        try computers["b"].apply(computers["a"].batches(after: computers["b"].progress))
        try computers.commit("a", "DELETE FROM w")
        for _ in 0..<2 { try computers.commit("b", "UPDATE w SET n = n + 2000") }
        try computers.sync()
        try computers[name].restore(try #require(try computers[name].conflicts.last))
        try computers.expect("SELECT n FROM w", "4321")
    }
}
