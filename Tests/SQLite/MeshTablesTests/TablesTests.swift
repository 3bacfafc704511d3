import Foundation
import MeshCore
import MeshTables
import Testing

/// Tests shared tables that are written through this module and by external applications.
@Suite struct TablesTests {
    private let folder: String

    init() throws {
        folder = FileManager.default.temporaryDirectory.path + "/mesh-tables-\(UUID().uuidString)"
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
    }

    /// Two databases with the same shared tables.
    private func pair(_ schema: String, _ tables: [SharedTable]) throws -> (SharedDatabase, SharedDatabase) {
        let databases = try ["a", "b"].map { name in
            let database = try SharedDatabase("\(folder)/\(name).db")
            try database.run(schema)
            try database.share(tables)
            return database
        }
        return (databases[0], databases[1])
    }

    private func exchange(_ one: SharedDatabase, _ other: SharedDatabase) throws {
        try one.apply(other.batches(after: one.progress))
        try other.apply(one.batches(after: other.progress))
    }

    @Test func `Randomly edited databases converge, and no transaction is partly visible`() throws {
        let count = ProcessInfo.processInfo.environment["MESH_TABLE_RUNS"].flatMap { UInt64($0) } ?? 12
        var resyncs = 0
        for seed in 1...count {
            let run = TablesFuzzer.run(seed: seed, in: folder)
            #expect(run.fault == nil, "seed \(seed)")
            resyncs += run.resyncs
        }
        #expect(resyncs > 0, "no run needed a resync from a snapshot")
        try FileManager.default.removeItem(atPath: folder)
    }

    @Test func `Concurrent increments of a counter add up, including those of an external writer`() throws {
        let (one, other) = try pair(
            "CREATE TABLE pages (id INT PRIMARY KEY NOT NULL, hits INTEGER)", [SharedTable("pages", counters: ["hits"])]
        )
        try one.run("INSERT INTO pages VALUES (1, 10)")
        try exchange(one, other)
        try one.run("UPDATE pages SET hits = hits + 1")
        ExternalWriter("\(folder)/b.db")?.run("UPDATE pages SET hits = hits + 2; UPDATE pages SET hits = hits * 2")
        try exchange(one, other)
        #expect(try one.rows("SELECT hits FROM pages") == [[25]])
        #expect(try other.rows("SELECT hits FROM pages") == [[25]])
    }

    @Test func `Counters and sets keep their values when a migration recreates their table`() throws {
        let (one, other) = try pair(
            "CREATE TABLE pages (id INT PRIMARY KEY NOT NULL, hits INTEGER, tags TEXT)",
            [SharedTable("pages", counters: ["hits"], sets: ["tags"])])
        try one.run("INSERT INTO pages VALUES (1, 10, '[1, 2]')")
        try exchange(one, other)
        let migration = """
            CREATE TABLE new (id INT PRIMARY KEY NOT NULL, hits INTEGER, tags TEXT);
            INSERT INTO new SELECT * FROM pages;
            DROP TABLE pages; ALTER TABLE new RENAME TO pages; UPDATE pages SET hits = 11, tags = '[2, 3]'
            """
        #expect(ExternalWriter("\(folder)/a.db")?.run(migration) == true)
        try one.resume(keeping: .local)
        try other.run("UPDATE pages SET hits = hits + 5")
        try exchange(one, other)
        for database in [one, other] { #expect(try database.rows("SELECT * FROM pages") == [[1, 16, "[2, 3]"]]) }
    }

    @Test func `An expression merges concurrent values in the order in which they were written`() throws {
        let (one, other) = try pair(
            "CREATE TABLE games (id INT PRIMARY KEY NOT NULL, best INTEGER, log TEXT)",
            [SharedTable("games", merges: ["best": "max(a, b)", "log": "a || ' ' || b"])])
        try one.run("INSERT INTO games VALUES (1, 0, '')")
        try exchange(one, other)
        try one.run("UPDATE games SET best = 7, log = 'one'")
        _ = try one.progress
        usleep(2_000)
        try other.run("UPDATE games SET best = 5, log = 'other'")
        try exchange(one, other)
        for database in [one, other] { #expect(try database.rows("SELECT * FROM games") == [[1, 7, "one other"]]) }
        // A later write has seen the merged value, and overwrites it.
        try other.run("UPDATE games SET best = 3, log = 'new'")
        try exchange(one, other)
        for database in [one, other] { #expect(try database.rows("SELECT * FROM games") == [[1, 3, "new"]]) }
    }

    @Test func `An expression that depends on more than the two values is rejected`() throws {
        let database = try SharedDatabase("\(folder)/a.db")
        try database.run("CREATE TABLE games (id INT PRIMARY KEY NOT NULL, best INTEGER)")
        try database.run("INSERT INTO games VALUES (1, 1)")
        for rule in ["random()", "max(a, c)", "max(a,", "(SELECT 1)", "max(a, b))); DELETE FROM games; --"] {
            #expect(throws: TablesError.self, "\(rule)") {
                try database.share([SharedTable("games", merges: ["best": rule])])
            }
        }
        #expect(try database.rows("SELECT count(*) FROM games") == [[1]])
    }

    @Test func `A Swift function merges values, and batches wait until it is defined`() throws {
        let schema = "CREATE TABLE notes (id INT PRIMARY KEY NOT NULL, title)"
        let (one, other) = (try SharedDatabase("\(folder)/a.db"), try SharedDatabase("\(folder)/b.db"))
        for database in [one, other] {
            try database.run(schema)
            try database.define("longest") { a, b in (a.string ?? "").count > (b.string ?? "").count ? a : b }
            try database.share([SharedTable("notes", merges: ["title": "longest(a, b)"])])
        }
        try one.run("INSERT INTO notes VALUES (1, 'a long title')")
        _ = try one.progress
        try other.run("INSERT INTO notes VALUES (1, 'short')")
        let again = try SharedDatabase("\(folder)/b.db")
        try again.apply(one.batches(after: again.progress))
        #expect(try again.blockedReasons == ["the rule of notes.title: no such function: longest"])
        try exchange(one, other)
        for database in [one, other] { #expect(try database.rows("SELECT title FROM notes") == [["a long title"]]) }
    }

    @Test func `A database that lacks compacted batches resyncs from a snapshot of another`() throws {
        let tables = [SharedTable("pages", counters: ["hits"])]
        let (one, other) = try pair("CREATE TABLE pages (id INT PRIMARY KEY NOT NULL, hits INTEGER)", tables)
        try one.run("INSERT INTO pages VALUES (1, 1), (2, 2)")
        try exchange(one, other)
        try one.run("DELETE FROM pages WHERE id = 2")
        try one.run("UPDATE pages SET hits = 5")
        try exchange(one, other)
        try one.compact(heldBy: [other.progress])
        let third = try SharedDatabase("\(folder)/c.db")
        try third.run("CREATE TABLE pages (id INT PRIMARY KEY NOT NULL, hits INTEGER)")
        try third.run("INSERT INTO pages VALUES (1, 10), (3, 3)")
        try third.share(tables)
        #expect(throws: TablesError.forgotten) { try one.batches(after: third.progress) }
        try third.resync(with: one.snapshot())
        try exchange(one, third)
        for database in [one, third] { #expect(try database.rows("SELECT * FROM pages") == [[1, 5], [3, 3]]) }
    }

    @Test func `Values wait for a missing column, while the rest of their rows arrives`() throws {
        let (one, other) = try pair("CREATE TABLE notes (id INT PRIMARY KEY NOT NULL, title)", ["notes"])
        try one.run("ALTER TABLE notes ADD COLUMN colour DEFAULT 'red'")
        try one.run("INSERT INTO notes VALUES (1, 'a', 'blue')")
        _ = try one.progress
        try one.run("INSERT INTO notes (id, title) VALUES (2, 'b')")
        try exchange(one, other)
        #expect(try other.rows("SELECT * FROM notes") == [[1, "a"], [2, "b"]])
        #expect(try other.blockedReasons == ["the column notes.colour"])
        try other.run("ALTER TABLE notes ADD COLUMN colour DEFAULT 'red'")
        try exchange(one, other)
        #expect(try other.rows("SELECT * FROM notes") == [[1, "a", "blue"], [2, "b", "red"]])
        #expect(try other.blockedReasons == [])
    }

    @Test func `A copied database writes as a new author`() throws {
        let (one, other) = try pair("CREATE TABLE notes (id INT PRIMARY KEY NOT NULL, title)", ["notes"])
        try one.run("INSERT INTO notes VALUES (1, 'a')")
        try one.copy(to: "\(folder)/c.db")
        let copy = try SharedDatabase("\(folder)/c.db")
        #expect(copy.author != one.author)
        try copy.run("UPDATE notes SET title = 'c'")
        try one.run("INSERT INTO notes VALUES (2, 'b')")
        try exchange(copy, other)
        try exchange(one, other)
        #expect(try one.rows("SELECT * FROM notes") == [[1, "c"], [2, "b"]])
        let author = one.author
        #expect(try SharedDatabase("\(folder)/a.db").author == author)
    }

    @Test func `A value that lost a conflict is listed until it is restored on any replica`() throws {
        let (one, other) = try pair("CREATE TABLE notes (id INT PRIMARY KEY NOT NULL, title)", ["notes"])
        try one.run("INSERT INTO notes VALUES (1, 'a')")
        try exchange(one, other)
        try one.run("UPDATE notes SET title = 'one'")
        _ = try one.progress
        try other.run("UPDATE notes SET title = 'other'")
        try exchange(one, other)
        let conflict = try #require(try other.conflicts.first)
        let lost = try one.rows("SELECT title FROM notes") == [["one"]] ? "other" : "one"
        #expect(conflict.description == "notes 1: title was also '\(lost)'")
        try other.restore(conflict)
        try exchange(one, other)
        #expect(try one.rows("SELECT title FROM notes") == [[.text(Bytes(lost))]])
        #expect(try one.conflicts == [] && other.conflicts == [])
    }

    @Test func `Corrupted batches are rejected and change nothing`() throws {
        let (one, other) = try pair("CREATE TABLE notes (id INT PRIMARY KEY NOT NULL, title)", ["notes"])
        try one.run("INSERT INTO notes VALUES (1, 'a')")
        let bytes = try #require(try one.batches(after: SyncProgress()).first).bytes.storage
        for index in bytes.indices {
            var damaged = bytes
            damaged[index] ^= 0x41
            if let batch = try? Batch(damaged) { try? other.apply([batch]) }
            if let batch = try? Batch(Array(bytes[..<index])) { try? other.apply([batch]) }
        }
        #expect(try other.rows("PRAGMA integrity_check") == [["ok"]])
    }

    @Test func `The body of a transaction cannot commit it`() throws {
        let (one, _) = try pair("CREATE TABLE notes (id INT PRIMARY KEY NOT NULL, title)", ["notes"])
        #expect(throws: TablesError.ownTransaction) {
            try one.write { database in
                try database.run("INSERT INTO notes VALUES (1, 'a')")
                try database.run("COMMIT")
            }
        }
        #expect(try one.rows("SELECT * FROM notes") == [])
    }

    @Test func `Change capture resumes on a table that a migration recreates`() throws {
        let (one, other) = try pair("CREATE TABLE notes (id INT PRIMARY KEY NOT NULL, title)", ["notes"])
        try one.run("INSERT INTO notes VALUES (1, 'a'), (2, 'b')")
        try exchange(one, other)
        let migration = """
            BEGIN; CREATE TABLE new (id INT PRIMARY KEY NOT NULL, title);
            INSERT INTO new SELECT * FROM notes WHERE id > 1;
            DROP TABLE notes; ALTER TABLE new RENAME TO notes; UPDATE notes SET title = 'c'; COMMIT
            """
        #expect(ExternalWriter("\(folder)/a.db")?.run(migration) == true)
        try one.resume(keeping: .local)
        try exchange(one, other)
        #expect(try other.rows("SELECT * FROM notes") == [[2, "c"]])
        ExternalWriter("\(folder)/a.db")?.run("INSERT INTO notes VALUES (3, 'd')")
        try exchange(one, other)
        #expect(try other.rows("SELECT * FROM notes") == [[2, "c"], [3, "d"]])
    }
}
