import Foundation
import MeshTables
import Testing

/// What several writers refuse, and the SQL that they suggest.
final class RefusalTests {
    private let folder = SyncRun.temporaryFolder()
    private var path: String { "\(folder)/app.db" }

    init() throws { try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true) }
    deinit { try? FileManager.default.removeItem(atPath: folder) }

    private func refusal(of tables: [SharedTable]) throws -> String? {
        for case .refused(let text) in try SharedDatabase.validationErrors(for: tables, in: path) { return text }
        return nil
    }

    private func remedy(in refusal: String) throws -> String {
        String(refusal[try #require(refusal.range(of: "PRAGMA foreign_keys"), "\(refusal)").lowerBound...])
    }

    private static let key = "id TEXT PRIMARY KEY NOT NULL"

    @Test(arguments: [
        ("t (id INTEGER PRIMARY KEY AUTOINCREMENT, a)", "t.id: SQLite chooses"),
        ("t (id TEXT PRIMARY KEY, a)", "t.id: a key that can be NULL"),
        ("t (id TEXT PRIMARY KEY NOT NULL COLLATE NOCASE, a)", "t.id: with a collation"),
        ("t (\(key), a UNIQUE ON CONFLICT REPLACE)", "t.a: two machines can give"),
        ("t (\(key), a); CREATE UNIQUE INDEX one ON t (lower(a))", "t (index one): two machines"),
        ("t (\(key), a, \"check\", CONSTRAINT c CHECK (a IS NOT \"check\"))", "t(a, check): changes"),
        ("t (\(key), a, b AS (a) REFERENCES t ON DELETE CASCADE)", "t.b: a foreign key's action"),
        (
            "t (\(key), a, n); CREATE TRIGGER up AFTER UPDATE OF a ON t "
                + "BEGIN UPDATE t SET n = n + 1 WHERE id = NEW.id; END",
            "t.n: the trigger up"
        ),
    ])
    func `A risk is refused, and its SQL keeps the rows`(schema: String, reason: String) throws {
        let application = try #require(ExternalWriter(path))
        try #require(application.run("CREATE TABLE \(schema); INSERT INTO t (id, a) VALUES (7, 7)"))
        let text = try #require(try refusal(of: ["t"]))
        #expect(text.contains(reason) && text.contains("--one-writer"), "\(text)")
        let database = try SharedDatabase(path)
        #expect(throws: TablesError.refused(text)) { try database.share(["t"]) }
        #expect(try database.sharedTables.isEmpty)
        #expect(application.error(running: try remedy(in: text)) == nil)
        try database.share(["t"])
        #expect(try database.pauseReason == nil && application.text("SELECT id, a FROM t") == "7|7\n")
    }

    @Test func `A column that is named like a keyword is not read by every trigger`() throws {
        let trigger = "CREATE TRIGGER one BEFORE UPDATE ON t WHEN NEW.a = 2 BEGIN SELECT RAISE(IGNORE); END"
        try #require(ExternalWriter(path)?.run("CREATE TABLE t (\(Self.key), a, [select]); \(trigger)") == true)
        #expect(try refusal(of: ["t"]) == nil)
    }

    @Test func `A parent must be shared, and a table of migrations must not`() throws {
        let schema = "CREATE TABLE p (\(Self.key)); CREATE TABLE c (\(Self.key), p REFERENCES p);"
        try #require(ExternalWriter(path)?.run(schema + "CREATE TABLE alembic_version (\(Self.key))") == true)
        #expect(try refusal(of: ["c"])?.contains("add that to --tables") == true)
        #expect(try refusal(of: ["alembic_version"])?.contains("leave it out of --tables") == true)
        #expect(try refusal(of: ["c", "p"]) == nil)
    }

    @Test func `A risk that a migration adds pauses syncing until it is removed`() throws {
        let (database, application) = (try SharedDatabase(path), try #require(ExternalWriter(path)))
        application.run("CREATE TABLE t (\(Self.key), a)")
        try database.share(["t"])
        let before = try database.progress
        application.run("CREATE UNIQUE INDEX one ON t (a); INSERT INTO t VALUES ('k', 1)")
        let reason = try #require(try database.pauseReason)
        #expect(try database.progress == before)
        #expect(throws: TablesError.self) { try database.resume(keeping: .local) }
        #expect(application.error(running: try remedy(in: reason)) == nil)
        #expect(try database.pauseReason == nil && database.progress != before)
    }

    /// `MESH_TABLE_RUNS` sets the number of schemas.
    @Test func `The SQL makes any generated schema acceptable, and keeps its rows`() throws {
        let count = ProcessInfo.processInfo.environment["MESH_TABLE_RUNS"].flatMap { UInt64($0) } ?? 30
        var refusedCount = 0
        for seed in 1...count {
            try? FileManager.default.removeItem(atPath: path)
            let scenario = SyncGenerator(seed: seed, isUnsafe: true).scenario
            let application = try #require(ExternalWriter(path))
            for statement in scenario.schema + scenario.initialRows { application.run(statement) }
            let before = try application.contents(ids: scenario.ids)
            let tables = before.values.map { SharedTable($0.name) }
            guard let text = try refusal(of: tables) else { continue }
            refusedCount += 1
            #expect(application.error(running: try remedy(in: text)) == nil, "seed \(seed): \(text)")
            #expect(try refusal(of: tables) == nil, "seed \(seed): \(text)")
            let after = try application.contents(ids: scenario.ids)
            // A key that was NULL has got a value.
            #expect(
                text.contains("coalesce(\"")
                    ? after.allSatisfy { $1.rows.count >= before[$0]?.rows.count ?? .max } : after == before,
                "seed \(seed)")
        }
        #expect(refusedCount > count / 2)
    }
}
