import Foundation
import MeshCore
import MeshTables
import Testing

/// Finding and repairing divergence, and opening files of other formats.
@Suite struct RepairTests {
    private static let released: URL = URL(fileURLWithPath: #filePath)
        .appending(path: "../../../../Stored/57d61206/tables").standardized

    /// Damage to the rows of `a` that no trigger notes, and the number of missed changes that it makes.
    private static let damages: [(String, Int)] = [
        ("UPDATE t SET v = 2 WHERE id = 1; DELETE FROM t WHERE id = 2; INSERT INTO t VALUES (3, 1)", 3),
        ("DELETE FROM t WHERE id = 1; DELETE FROM mesh_rows WHERE k = 1", 0),
    ]

    @Test(arguments: damages) func `Digests show divergence, and resending the rows ends it`(sql: String, missed: Int)
        throws
    {
        let computers = try Computers(
            "CREATE TABLE t (id INT PRIMARY KEY NOT NULL, v); INSERT INTO t VALUES (1, 1), (2, 1)", ["t"])
        let (one, other) = (try computers["a"], try computers["b"])
        #expect(try one.digests().tables == other.digests().tables)
        try computers.run("a", sql + "; DELETE FROM mesh_notes")
        #expect(try one.digests().tables != other.digests().tables)
        #expect(try one.captureMissedChanges() == missed)
        try computers.sync()
        let (mine, theirs) = (Set(try one.rowHashes(of: "t")), Set(try other.rowHashes(of: "t")))
        #expect(try one.resend(mine.subtracting(theirs), of: "t") == [])
        #expect(try other.resend(theirs.subtracting(mine), of: "t") == (missed == 0 ? [[1]] : []))
        try computers.expect("SELECT * FROM t ORDER BY id", missed == 0 ? "1|1 2|1" : "1|2 3|1")
        #expect(try one.digests().tables == other.digests().tables)
    }

    @Test(arguments: ["STORED", "VIRTUAL"]) func `Digests include generated columns`(kind: String) throws {
        let computers = try Computers()
        for (name, factor) in [("a", 2), ("b", 2), ("c", 3)] {
            try computers.add(
                name, "CREATE TABLE t (id INT PRIMARY KEY NOT NULL, v, g AS (v * \(factor)) \(kind))", ["t"])
        }
        try computers.run("a", "INSERT INTO t VALUES (1, 1)")
        try computers.expect("SELECT v FROM t", "1")
        let digests = try ["a", "b", "c"].map { try computers[$0].digests().tables }
        #expect(digests[0] == digests[1] && digests[0] != digests[2])
    }

    @Test func `A replica that has deleted a resent row answers with the deletion`() throws {
        let computers = try Computers("CREATE TABLE t (id INT PRIMARY KEY NOT NULL); INSERT INTO t VALUES (1)", ["t"])
        let (one, other) = (try computers["a"], try computers["b"])
        try computers.commit("a", "DELETE FROM t")
        let stamp = computers.text("a", "SELECT max(stamp) FROM mesh_log")
        try computers.run("b", "UPDATE mesh_authors SET stamp = \(stamp) WHERE author = \(one.author.rawValue)")
        try computers.sync()
        #expect(try other.resend(Set(other.rowHashes(of: "t")), of: "t") == [[1]])
        try computers.expect("SELECT count(*) FROM t", "0")
    }

    @Test func `Files of format 1 with a refused schema pause, and keep their rows and conflicts`() throws {
        let computers = try Computers()
        try Data(contentsOf: Self.released.appending(path: "a.db")).write(to: URL(fileURLWithPath: computers.path("a")))
        let before = computers.text("a", "SELECT * FROM notes")
        #expect(try computers["a"].pauseReason?.contains("notes.id: SQLite chooses the ids") == true)
        #expect(try computers["a"].sharedTables == ["notes", "events"])
        #expect(computers.text("a", "SELECT * FROM notes") == before)
        #expect(try computers["a"].conflicts.map { "\($0)" } == ["notes 1: title was also 'oat milk'"])
        #expect(try computers["a"].parkedRows.map { $0.row[1] } == ["twin"])
        try computers.commit("a", "UPDATE notes SET hits = hits + 1000 WHERE id = 1")
        #expect(computers.text("a", "SELECT hits FROM notes WHERE id = 1") == "1017")
    }

    @Test func `A snapshot of format 1 is read`() throws {
        let computers = try Computers()
        try computers.add(
            "a", "CREATE TABLE pages (id INT PRIMARY KEY NOT NULL, title TEXT, hits, tags, best)",
            [SharedTable("pages", counters: ["hits"], sets: ["tags"], merges: ["best": "max(a, b)"])])
        try computers["a"].resync(with: Bytes(Array(Data(contentsOf: Self.released.appending(path: "snapshot")))))
        try computers.expect("SELECT * FROM pages", "1|index|7|[\"b\",\"c\"]|9 2|about|0|[]|0 3|about|0|[]|0")
        #expect(try computers["a"].blockedReasons == ["the table events"])
    }

    @Test func `A file of a newer format is refused`() throws {
        let computers = try Computers("CREATE TABLE t (id PRIMARY KEY NOT NULL)", ["t"])
        try computers.run("a", "UPDATE mesh_state SET value = 6 WHERE name = 'format'")
        #expect(throws: TablesError.newerFormat(6)) { try SharedDatabase(computers.path("a")) }
    }
}
