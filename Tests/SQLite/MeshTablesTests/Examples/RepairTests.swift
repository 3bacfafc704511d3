import Foundation
import MeshCore
import MeshTables
import Testing

/// Finding and repairing divergence, and continuing files of format 1.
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
            "CREATE TABLE t (id INT PRIMARY KEY, v); INSERT INTO t VALUES (1, 1), (2, 1)", ["t"])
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
            try computers.add(name, "CREATE TABLE t (id INT PRIMARY KEY, v, g AS (v * \(factor)) \(kind))", ["t"])
        }
        try computers.run("a", "INSERT INTO t VALUES (1, 1)")
        try computers.expect("SELECT v FROM t", "1")
        let digests = try ["a", "b", "c"].map { try computers[$0].digests().tables }
        #expect(digests[0] == digests[1] && digests[0] != digests[2])
    }

    @Test func `A replica that has deleted a resent row answers with the deletion`() throws {
        let computers = try Computers("CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1)", ["t"])
        let (one, other) = (try computers["a"], try computers["b"])
        try computers.commit("a", "DELETE FROM t")
        let stamp = computers.text("a", "SELECT max(stamp) FROM mesh_log")
        try computers.run("b", "UPDATE mesh_authors SET stamp = \(stamp) WHERE author = \(one.author.rawValue)")
        try computers.sync()
        #expect(try other.resend(Set(other.rowHashes(of: "t")), of: "t") == [[1]])
        try computers.expect("SELECT count(*) FROM t", "0")
    }

    @Test func `Files of format 1 continue with their unsent changes, conflicts and parked rows`() throws {
        let computers = try Computers()
        for name in ["a", "b"] {
            try Data(contentsOf: Self.released.appending(path: "\(name).db")).write(
                to: URL(fileURLWithPath: computers.path(name)))
            #expect(try computers[name].sharedTables == ["notes", "events"])
        }
        try computers.expect(
            "SELECT id, title, hits FROM notes ORDER BY id",
            "1|whole milk|117 2|rye bread|0 5|twin|0 6|in the channel|0 7|unsent at a|0")
        try computers.expect("SELECT id FROM events ORDER BY id", "opened unsent at b")
        #expect(try computers["a"].conflicts.map { "\($0)" } == ["notes 1: title was also 'oat milk'"])
        try computers.run(
            "a",
            "DELETE FROM notes WHERE id = 5; UPDATE notes SET hits = hits + 1000, tags = '[\"vegan\"]' WHERE id = 1")
        try computers.run("b", "UPDATE notes SET hits = hits + 1, tags = '[\"dairy\",\"new\",\"vegan\"]' WHERE id = 1")
        try computers.expect(
            "SELECT * FROM notes WHERE id IN (1, 4, 5)", "1|whole milk|1118|[\"new\",\"vegan\"]|9 4|twin|0|[]|0")
    }

    @Test func `A snapshot of format 1 is read`() throws {
        let computers = try Computers()
        try computers.add(
            "a", "CREATE TABLE pages (id INTEGER PRIMARY KEY, title TEXT UNIQUE, hits, tags, best)",
            [SharedTable("pages", counters: ["hits"], sets: ["tags"], merges: ["best": "max(a, b)"])])
        try computers["a"].resync(with: Bytes(Array(Data(contentsOf: Self.released.appending(path: "snapshot")))))
        try computers.expect("SELECT * FROM pages", "1|index|7|[\"b\",\"c\"]|9 3|about|0|[]|0")
        #expect(try computers["a"].blockedReasons == ["the table events"])
    }

    @Test func `A file of a newer format is refused`() throws {
        let computers = try Computers("CREATE TABLE t (id PRIMARY KEY)", ["t"])
        try computers.run("a", "UPDATE mesh_state SET value = 5 WHERE name = 'format'")
        #expect(throws: TablesError.newerFormat(5)) { try SharedDatabase(computers.path("a")) }
    }
}
