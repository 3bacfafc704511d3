import Foundation
import MeshCore
import MeshTables
import Testing

/// Databases with rows of their own meet in slices, between which applications write and Mesh is killed.
///
/// `MESH_TABLE_RUNS` sets the number of runs.
struct FirstExchangeTests {
    private static let runCount = ProcessInfo.processInfo.environment["MESH_TABLE_RUNS"].flatMap { UInt64($0) } ?? 6

    @Test(arguments: 1...runCount, [false, true])
    func `Every row arrives, and every write reaches the row that it meant`(seed: UInt64, keepsAuthors: Bool)
        throws
    {
        let run = try FirstExchangeRun(seed: seed)
        run.keepsAuthors = keepsAuthors
        try run.fill("a", count: 12)
        // The second database is empty, has rows of its own, or is a copy.
        if run.hasCopy { try run.computers.copy("a", over: "b") } else { try run.fill("b", count: run.draw(2) * 5) }
        try run.meet(["a", "b"])
        // The third needs a snapshot, and the fourth may get the third's writes before it has one.
        try run.compact(["a", "b"])
        for name in ["c", "d"] { try run.fill(name, count: run.draw(2) * 4) }
        try run.meet(["a", "b", "c", "d"])
        try run.check()
        try run.computers.compact()
        try run.computers.expect("SELECT count(*) FROM mesh_log", "0")
    }

    @Test(arguments: 1...runCount, [false, true])
    func `So it is if the rows arrive before their tables are shared`(seed: UInt64, keepsAuthors: Bool) throws {
        let run = try FirstExchangeRun(seed: seed)
        run.keepsAuthors = keepsAuthors
        try run.fill("a", count: 12)
        if run.hasCopy { try run.computers.copy("a", over: "b") } else { try run.fill("b", count: run.draw(2) * 5) }
        try run.fill("c", count: 4)
        try run.meet(["a", "c"])
        try run.computers["b"].apply(run.computers["a"].batches(after: SyncProgress()))
        try run.meet(["a", "b", "c"])
        try run.check()
    }

    @Test(arguments: [false, true]) func `No slice has many more rows than the pace asks for`(isSnapshot: Bool) throws {
        let computers = try Computers()
        let schema = "CREATE TABLE t (id INT PRIMARY KEY NOT NULL, boss INT REFERENCES t)"
        // Each row refers to one with a higher id.
        try computers.run(
            "a",
            """
            \(schema); WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE i < 100)
            INSERT INTO t SELECT i, nullif(i + 1, 101) FROM s
            """)
        try computers.run("b", schema)
        var counts: [String: [Int]] = [:]
        for name in ["a", "b"] {
            let database = try computers[name]
            (database.pace.defersBookkeeping, database.pace.worksInSlices, database.pace.rowCount) = (true, true, 10)
            database.pace.pause = { [unowned computers] count, _ in
                counts[name, default: []].append(Int(computers.text(name, "SELECT count(*) FROM mesh_rows")) ?? -1)
                return count
            }
            try database.share(["t"])
        }
        if isSnapshot { try computers["a"].compact(heldBy: [computers["a"].progress]) }
        try computers.expect("SELECT count(*), sum(boss - id) FROM t", "100|99")
        for name in ["a", "b"] {
            #expect(Set(counts[name] ?? []).union([0]).sorted() == Array(stride(from: 0, through: 100, by: 10)))
        }
    }

    @Test(arguments: [false, true]) func `No transaction stores or deletes more than one part`(isSnapshot: Bool) throws
    {
        let computers = try Computers()
        for name in ["a", "b"] { try computers.run(name, "CREATE TABLE t (id INT PRIMARY KEY NOT NULL, body)") }
        try computers.run(
            "a",
            """
            WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE i < 100)
            INSERT INTO t SELECT i, randomblob(100) FROM s
            """)
        var sizes: [String: [Int]] = ["a": [0], "b": [0]]
        func measure(_ name: String) {
            let size = computers.text(name, "SELECT coalesce(sum(length(batch)), 0) FROM mesh_log")
            sizes[name]?.append(Int(size) ?? -1)
        }
        for name in ["a", "b"] {
            let database = try computers[name]
            (database.pace.defersBookkeeping, database.pace.worksInSlices, database.pace.rowCount) = (true, true, 10)
            database.pace.partSize = 1_000
            database.pace.pause = { count, _ in
                measure(name)
                return count
            }
            try database.share(["t"])
        }
        if isSnapshot { try computers["a"].compact(heldBy: [computers["a"].progress]) }
        try computers.expect("SELECT * FROM t", computers.text("a", "SELECT * FROM t"))
        let hasParts = "SELECT count(*) > 0 FROM mesh_log WHERE typeof(batch) = 'text'"
        try computers.expect(hasParts, isSnapshot ? "0" : "1")
        try computers.compact()
        try computers.expect(hasParts, "0")
        for name in ["a", "b"] {
            measure(name)
            computers.close(name)
            let all = try #require(sizes[name])
            #expect(all.contains { $0 > 10_000 } && all.last == 0)
            #expect(zip(all, all.dropFirst()).allSatisfy { abs($1 - $0) < 1_200 }, "\(all)")
        }
    }

    @Test(arguments: [false, true]) func `An old copy does not displace the rows that have its keys`(isFreed: Bool)
        throws
    {
        let computers = try Computers()
        let fill = "INSERT INTO t VALUES (1, 'x'), (2, 'y'), (3, 'z')"
        try computers.run("a", "CREATE TABLE t (id INT PRIMARY KEY NOT NULL, label); \(fill)")
        try computers.copy("a", over: "b")
        let a = try computers["a"]
        try a.share(["t"])
        let shared = try a.progress
        try computers.commit("a", "DELETE FROM t; INSERT INTO t VALUES (1, 'p'), (2, 'q'), (3, 'r')")
        try a.compact(heldBy: [isFreed ? a.progress : shared])
        let b = try computers["b"]
        (b.pace.worksInSlices, b.pace.rowCount, b.pace.pause) = (true, 1, { count, _ in count })
        try b.share(["t"])
        try b.resync(with: a.snapshot())
        try computers.expect("SELECT * FROM t ORDER BY id", "1|p 2|q 3|r")
    }
}

private final class FirstExchangeRun {
    let computers: Computers
    private let seed: UInt64
    private var draws: UInt64 = 0
    private var deletes: Bool { seed % 2 == 0 }
    var hasCopy: Bool { seed % 3 == 0 }
    /// Whether no side files are lost, after which a database is another author.
    var keepsAuthors: Bool = false
    private var started: Set<String> = []
    /// How many more writes and kills may happen.
    private var budget: Int = 0
    /// By label: the hits of each person that is not deleted, and the person of each note.
    private var people: [String: Int] = [:]
    private var notes: [String: String] = [:]
    private static let kill = TablesError.noTable("a process that is killed")

    init(seed: UInt64) throws { (computers, self.seed) = (try Computers(seed: seed), seed) }

    func draw(_ count: Int) -> Int {
        draws += 1
        return Int(Random(seed: seed << 20 | draws).bits(1) % UInt64(count))
    }

    func fill(_ name: String, count: Int) throws {
        let id = "id INT PRIMARY KEY NOT NULL"
        try computers.run(
            name,
            """
            CREATE TABLE notes (\(id), label TEXT, person INT REFERENCES people ON DELETE CASCADE, meant TEXT);
            CREATE TABLE people (
                \(id), label TEXT, boss INT REFERENCES people ON DELETE SET NULL, meant TEXT, hits INT);
            CREATE TABLE stars (person INT PRIMARY KEY NOT NULL REFERENCES people ON DELETE CASCADE, meant TEXT)
            """)
        for _ in 0..<3 * count { try write(at: name, actions: 4) }
    }

    private func write(at name: String, actions: Int) throws {
        let known = computers.text(name, "SELECT label FROM people ORDER BY id").split(separator: " ").map(String.init)
        let (choice, label) = (draw(actions), "\(name)\(draws)")
        let action = known.isEmpty ? 0 : choice
        let (person, other) = known.isEmpty ? ("", "") : (known[draw(known.count)], known[draw(known.count)])
        let id = "(SELECT id FROM people WHERE label = '\(person)')"
        // No two rows get the same id, and the ids are not in the order of their insertion.
        let newID = draws * 7_919 % 100_003
        let sql: String
        switch action {
        case 0:
            sql = "INSERT INTO people (id, label, hits) VALUES (\(newID), '\(label)', 0)"
            people[label] = 0
        case 1:
            sql = "INSERT INTO notes VALUES (\(newID), '\(label)', \(id), '\(person)')"
            notes[label] = person
        case 2: sql = "UPDATE people SET boss = \(id), meant = '\(person)' WHERE label = '\(other)'"
        case 3: sql = "INSERT OR IGNORE INTO stars VALUES (\(id), '\(person)')"
        case 4, 5:
            sql = "UPDATE people SET hits = hits + 1 WHERE label = '\(person)'"
            people[person]? += 1
        case 6: sql = "INSERT INTO people (id) VALUES (\(newID)); DELETE FROM people WHERE id = \(newID)"
        case _:
            sql = "DELETE FROM people WHERE label = '\(person)'"
            people[person] = nil
        }
        try computers.run(name, "PRAGMA foreign_keys = ON; \(sql)")
    }

    private func pause(_ name: String) throws(TablesError) {
        guard budget > 0, draw(3) == 0 else { return }
        budget -= 1
        guard draw(6) > 0 else { throw Self.kill }
        // A write before the triggers exist is from before the sharing, and a copy may win against it.
        guard computers.text(name, "SELECT 1 FROM sqlite_schema WHERE type = 'trigger'") != "" else { return }
        #expect(throws: Never.self) { try write(at: name, actions: deletes ? 8 : 6) }
    }

    /// Works on a database as `mesh attach` does; after a kill, the files beside it may be lost, as in a backup.
    private func attached<Result>(_ name: String, _ body: (SharedDatabase) throws -> Result) throws -> Result {
        while true {
            do {
                let database = try computers[name]
                if started.insert(name).inserted {
                    (database.pace.defersBookkeeping, database.pace.worksInSlices, database.pace.rowCount) = (
                        true, true, 3
                    )
                    database.pace.partSize = 200
                    if seed % 5 == 0 { database.pace.rowLimit = 6 }
                    database.pace.pause = { [unowned self] count, _ throws(TablesError) in
                        try pause(name)
                        return count
                    }
                    try database.share(["notes", SharedTable("people", counters: ["hits"]), "stars"])
                }
                return try body(database)
            } catch let error as TablesError where error == Self.kill {
                let own = "SELECT count(*) FROM mesh_authors JOIN mesh_state ON name = 'author' AND value = author"
                let isSharing = computers.text(name, own) == "0"
                let hasSentChanges = try computers[name].hasDeferredBookkeeping && !isSharing
                computers.close(name)
                started.remove(name)
                if draw(2) == 0 || keepsAuthors { continue }
                // Without both files, only a node knows what was sent; the runs of whole processes have that case.
                if hasSentChanges { continue }
                // If a first share starts again, the writes so far are from before the sharing, and a copy may win.
                if isSharing, hasCopy { continue }
                for suffix in Replica.sidecars {
                    try? FileManager.default.removeItem(atPath: computers.path(name) + suffix)
                }
            }
        }
    }

    func meet(_ names: [String]) throws {
        budget = 30
        for _ in 0..<200 {
            if Set(try names.map { try attached($0) { try $0.progress } }).count == 1 { return }
            let (source, target) = (names[draw(names.count)], names[draw(names.count)])
            let progress = try attached(target) { try $0.progress }
            if try progress.covers(attached(source) { try $0.compacted }) {
                let batches = try attached(source) { try $0.batches(after: progress) }
                try attached(target) { try $0.apply(batches) }
            } else {
                let snapshot = try attached(source) { try $0.snapshot() }
                try attached(target) { try $0.resync(with: snapshot) }
            }
        }
        Issue.record("the exchange does not end")
    }

    func compact(_ names: [String]) throws {
        let progress = try names.map { try attached($0) { try $0.progress } }
        for name in names { try attached(name) { try $0.compact(heldBy: progress) } }
    }

    func check() throws {
        budget = 0
        let hits = people.map { "\($0.key)|\($0.value)" }.sorted {
            $0.split(separator: "|")[0] < $1.split(separator: "|")[0]
        }
        try computers.expect("SELECT label, hits FROM people ORDER BY 1", hits.joined(separator: " "))
        let kept = notes.filter { people[$0.value] != nil }.keys.sorted()
        try computers.expect("SELECT label FROM notes ORDER BY 1", kept.joined(separator: " "))
        for (table, column) in [("notes", "person"), ("stars", "person"), ("people", "boss")] {
            let query = """
                SELECT * FROM \(table) AS t WHERE \(column) NOT NULL
                AND meant IS NOT (SELECT label FROM people WHERE id = t.\(column))
                """
            try computers.expect(query, "")
            let all = "SELECT * FROM \(table) ORDER BY 1"
            try computers.expect(all, computers.text("a", all))
        }
    }
}
