import Foundation
import MeshCore
import MeshTables
import Testing

/// Mesh follows migrations of a long table in slices, between which the application writes and migrates again.
///
/// `MESH_TABLE_RUNS` sets the number of runs.
struct LongMigrationTests {
    private static let runCount = ProcessInfo.processInfo.environment["MESH_TABLE_RUNS"].flatMap { UInt64($0) } ?? 6

    @Test(arguments: 1...runCount) func `Both databases end as plain SQLite does`(seed: UInt64) throws {
        let run = try LongMigrationRun(seed: seed)
        for _ in 0..<3 {
            for _ in 0..<run.draw(3) { try run.write() }
            if run.draw(2) == 0 { try run.follow(at: "a") }
            try run.migrate()
            run.budget = 12
            try run.follow(at: "a")
            run.budget = 0
            try run.check()
        }
    }

    @Test(arguments: 0..<LongMigrationRun.migrationCount)
    func `No transaction stores many more rows than the pace asks for`(kind: Int) throws {
        let run = try LongMigrationRun(seed: 0)
        try run.migrate(kind: 0)
        try run.check()
        try run.migrate(kind: kind)
        let query = "SELECT t, hex(k), hex(state) FROM mesh_rows"
        var (stored, counts) = (Set(run.computers.text("a", query).split(separator: " ")), [Int]())
        let measure = { [unowned run] in
            let rows = Set(run.computers.text("a", query).split(separator: " "))
            counts.append(rows.subtracting(stored).count)
            stored = rows
        }
        let database = try run.computers["a"]
        // A migration of more rows is followed on a copy.
        database.pace.rowLimit = 2 * database.pace.rowCount
        database.pace.pause = { count, _ in
            measure()
            return count
        }
        _ = try database.progress
        measure()
        #expect(counts.allSatisfy { $0 <= 2 * database.pace.rowCount }, "\(counts)")
        #expect(kind == 0 ? counts == [0] : counts.count > 10)
        try run.check()
    }

    @Test func `The batches of a new column leave the log in slices`() throws {
        let run = try LongMigrationRun(seed: 0)
        try run.computers.compact()
        try run.migrate(kind: 1)
        try run.check()
        let size = { [unowned run] in Int(run.computers.text("a", "SELECT sum(length(batch)) FROM mesh_log")) ?? 0 }
        var sizes = [size()]
        let database = try run.computers["a"]
        database.pace.partSize = 1_000
        database.pace.pause = { count, _ in
            sizes.append(size())
            return count
        }
        try run.computers.compact()
        sizes.append(size())
        #expect(sizes[0] > 3_000 && sizes.last == 0)
        #expect(zip(sizes, sizes.dropFirst()).allSatisfy { $0 - $1 <= 1_000 }, "\(sizes)")
    }
}

private final class LongMigrationRun {
    static let migrationCount = 7
    private static let kill = TablesError.noTable("a process that is killed")

    let computers: Computers
    /// How many more writes, migrations and kills may happen between slices.
    var budget = 0
    private let seed: UInt64
    private var draws: UInt64 = 0
    private var added: [String] = []
    /// The migrations that `b` has yet to run.
    private var migrations: [String] = []
    /// Whether `a` has rebuilt a table since Mesh last finished following it, and has then written without triggers.
    private var isRebuilt = false
    private var hasUnnotedWrites = false

    init(seed: UInt64) throws {
        (computers, self.seed) = (try Computers(seed: seed), seed)
        let schema = """
            CREATE TABLE people (id INT PRIMARY KEY NOT NULL, label TEXT, hits INT);
            CREATE TABLE notes (id INT PRIMARY KEY NOT NULL, person INT REFERENCES people)
            """
        try computers.run("plain", schema)
        for name in ["a", "b"] {
            try computers.add(name, schema, [SharedTable("people", counters: ["hits"]), "notes"])
            try follow(at: name)
        }
        try run(
            """
            WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE i < 40)
            INSERT INTO people SELECT i, 'p' || i, 0 FROM s;
            INSERT INTO notes SELECT id, id FROM people WHERE id <= 10
            """)
        try computers.sync()
    }

    func draw(_ count: Int) -> Int {
        draws += 1
        return Int(Random(seed: seed << 20 | draws).bits(1) % UInt64(count))
    }

    private func run(_ sql: String) throws { for name in ["a", "plain"] { try computers.run(name, sql) } }

    /// The first ten people have notes, and stay.
    func write() throws {
        let id = 11 + draw(32)
        // Without triggers, a NULL in a new column would count as its default, and lose against the peer's backfill.
        let cells = String(repeating: ", 'r\(draws)'", count: added.count)
        let statements = [
            "INSERT INTO people (id, label, hits) VALUES (\(100 + draws), 'n\(draws)', 1)",
            "INSERT OR REPLACE INTO people VALUES (\(id), 'p\(id)', 2\(cells))",
            "UPDATE OR REPLACE people SET id = \(id) WHERE id = \(1 + draw(40)) AND id > 10",
            "UPDATE people SET hits = hits + 1 WHERE id = \(id)",
            "UPDATE people SET \(added.last ?? "label") = 'v\(draws)' WHERE id = \(id)",
            "UPDATE people SET id = \(-Int(draws)) WHERE id = \(id)",
            "DELETE FROM people WHERE id = \(id)",
            "INSERT INTO notes VALUES (\(100 + draws), \(1 + draw(10)))",
        ]
        try run(statements[draw(statements.count)])
        if isRebuilt { hasUnnotedWrites = true }
    }

    func migrate(kind: Int? = nil) throws {
        let (choice, name) = (draw(Self.migrationCount), "c\(draws)")
        func rebuild(adding fill: String?) -> String {
            isRebuilt = true
            if fill != nil { added.append(name) }
            let columns = (["id INT PRIMARY KEY NOT NULL, label TEXT, hits INT"] + added).joined(separator: ", ")
            return """
                CREATE TABLE copy (\(columns)); INSERT INTO copy SELECT *\(fill.map { ", \($0)" } ?? "") FROM people;
                DROP TABLE people; ALTER TABLE copy RENAME TO people
                """
        }
        let sql: String
        switch kind ?? choice {
        case 0, 1:
            added.append(name)
            sql = "ALTER TABLE people ADD COLUMN \(name)\(kind ?? choice == 0 ? "" : " DEFAULT '\(name)'")"
        case 2: sql = "CREATE UNIQUE INDEX \(name) ON people (label, id)"
        case 3: sql = rebuild(adding: nil)
        case 4: sql = rebuild(adding: "'\(name)'")
        case 5: sql = rebuild(adding: "iif(id = 7, 'rare', '\(name)')")
        case _: sql = added.isEmpty ? "VACUUM" : "ALTER TABLE people DROP COLUMN \(added.removeFirst())"
        }
        try run(sql)
        migrations.append(sql)
        if kind == nil, draw(2) == 0 { try write() }
    }

    private func pause() throws(TablesError) {
        guard budget > 0, draw(3) == 0 else { return }
        budget -= 1
        let choice = draw(10)
        guard choice > 0 else { throw Self.kill }
        #expect(throws: Never.self) { if choice == 1 { try migrate() } else { try write() } }
    }

    /// After a kill, the same instance or a new one continues.
    func follow(at name: String) throws {
        while true {
            let database = try computers[name]
            (database.pace.defersBookkeeping, database.pace.worksInSlices, database.pace.rowCount) = (
                seed % 2 == 1, true, 3
            )
            if seed % 4 > 1 { database.pace.rowLimit = 20 }
            database.pace.pause = { [unowned self] count, _ throws(TablesError) in
                try pause()
                return count
            }
            do {
                // Any other pause makes the next exchange fail.
                while try database.pauseReason != nil, hasUnnotedWrites { try database.resume(keeping: .local) }
                return (isRebuilt, hasUnnotedWrites) = (false, false)
            } catch {
                guard error == Self.kill else { throw error }
                if draw(2) == 0 { computers.close(name) }
            }
        }
    }

    func check() throws {
        // The peer that has not migrated yet gets all changes of the other columns, unless one was dropped.
        let common = "SELECT id, label, hits FROM people ORDER BY id"
        if migrations.contains(where: { $0.contains("DROP COLUMN") }) {
            try computers.exchange()
        } else {
            try computers.expect(common, computers.text("plain", common))
        }
        for sql in migrations { try computers.commit("b", sql) }
        migrations = []
        for table in ["people", "notes"] {
            let query = "SELECT * FROM \(table) ORDER BY id"
            try computers.expect(query, computers.text("plain", query))
        }
        for name in ["a", "b"] { #expect(try computers[name].captureMissedChanges() == 0) }
        try computers.expect("SELECT count(*) FROM sqlite_schema WHERE sql LIKE '%interim%'", "0")
        try computers.expect(
            "SELECT count(*) FROM mesh_state WHERE name IN ('merging', 'redo') OR name GLOB 'unshown *'", "0")
    }
}
