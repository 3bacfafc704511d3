import Foundation
import Testing

/// Runs generated schemas, migrations and transactions on several replicas.
///
/// `MESH_TABLE_RUNS` sets the number of runs, and `MESH_TABLE_SEED` the first seed.
@Suite struct GeneratedSyncTests {
    private static let defaultRunCount: UInt64 = 80

    private let folder: String

    init() {
        let isInMemory = FileManager.default.isWritableFile(atPath: "/dev/shm")
        let parent = isInMemory ? "/dev/shm" : FileManager.default.temporaryDirectory.path
        folder = "\(parent)/mesh-tables-\(UUID().uuidString)"
    }

    private static func setting(_ name: String) throws -> UInt64? {
        try ProcessInfo.processInfo.environment[name].map { try #require(UInt64($0), "\(name) must be a number") }
    }

    @Test func `Replicas of generated schemas equal plain SQLite, or converge and account for every write`() throws {
        let first = try Self.setting("MESH_TABLE_SEED") ?? 1
        let count = try Self.setting("MESH_TABLE_RUNS") ?? Self.defaultRunCount
        var marks: Set<SyncRun.Mark> = []
        var (invalidCount, failureCount) = (0, 0)
        for seed in first..<(first + count) where failureCount < 3 {
            let outcome = SyncRun.run(SyncGenerator(seed: seed).scenario, in: folder)
            marks.formUnion(outcome.marks)
            if outcome.failure?.property == .invalidScenario {
                invalidCount += 1
            } else if outcome.failure != nil {
                failureCount += 1
                Issue.record("MESH_TABLE_SEED=\(seed) MESH_TABLE_RUNS=1 fails:\n\(shrunk(outcome, seed: seed))")
            }
            let done = seed - first + 1
            if done % 500 == 0 { FileHandle.standardError.write(Data("\(done) of \(count) runs\n".utf8)) }
        }
        guard count >= Self.defaultRunCount, failureCount == 0 else { return }
        #expect(invalidCount <= count / 20, "plain SQLite rejects too many scenarios")
        #expect(SyncRun.Mark.allCases.filter { !marks.contains($0) } == [], "no run reached these events")
    }

    /// The transcript and the failure of the smallest scenario that violates the same property.
    private func shrunk(_ original: SyncRun.Outcome, seed: UInt64) -> String {
        var smallest = original
        _ = SyncShrinker(seed: seed).shrink { scenario in
            let outcome = SyncRun.run(scenario, in: folder)
            guard outcome.failure?.property == original.failure?.property else { return false }
            smallest = outcome
            return true
        }
        return (smallest.transcript + [smallest.failure?.description ?? ""]).joined(separator: "\n")
    }

    @Test func `The default seeds cover the grammar of tables, indexes, triggers and migrations`() {
        let scenarios = (1...Self.defaultRunCount).map { SyncGenerator(seed: $0).scenario }
        let text = Data(scenarios.flatMap { $0.schema + $0.migrations.flatMap { $0.statements } }.joined().utf8)
        var phrases = ["STRICT", "WITHOUT ROWID", "AUTOINCREMENT", "KEY DESC", "COLLATE NOCASE", "COLLATE RTRIM"]
        phrases += ["CHECK", "UNIQUE (", "STORED", "VIRTUAL", "DEFAULT pending", "FOREIGN KEY", "INITIALLY DEFERRED"]
        phrases += ["UNIQUE INDEX", "(lower(", "RAISE(", "ADD COLUMN", "DROP COLUMN", "RENAME COLUMN", "RENAME TO t"]
        phrases += ["RENAME TO old_table", "new_table", "DROP TABLE t", "DROP INDEX", "DROP TRIGGER"]
        phrases += SyncGenerator.resolutions.map { "ON CONFLICT \($0)" }
        phrases += ["CASCADE", "RESTRICT", "NO ACTION", "SET NULL", "SET DEFAULT"].map { "ON DELETE \($0)" }
        #expect(phrases.filter { text.range(of: Data($0.utf8)) == nil } == [])
    }

    @Test func `Shrinking leaves only the statement that a failure needs`() {
        func statements(_ scenario: SyncScenario) -> [String] {
            scenario.steps.flatMap { step -> [String] in
                if case .write(_, let transaction) = step { transaction.statements } else { [] }
            }
        }
        let smallest = SyncShrinker(seed: 1).shrink { statements($0).contains { $0.hasPrefix("INSERT") } }
        #expect(statements(SyncGenerator(seed: 1).scenario).count > 5)
        #expect(smallest.steps.count == 1 && statements(smallest).count == 1)
    }

    // MARK: - The checks can fail

    /// Damage that bypasses capture, and the property that it violates.
    struct Damage: CustomTestStringConvertible {
        var sql: String
        var property: SyncFailure.Property?
        var replicas: [Int] = [0, 1]
        var hasSingleWriter: Bool = false

        var testDescription: String { sql }
    }

    private static let damages: [Damage] = [
        Damage(sql: "SELECT 1", property: nil),
        Damage(sql: "SELECT 2", property: nil, hasSingleWriter: true),
        Damage(sql: "UPDATE parent SET size = 1.0", property: .reference, hasSingleWriter: true),
        Damage(sql: "DELETE FROM child", property: .convergence, replicas: [1]),
        Damage(sql: "PRAGMA ignore_check_constraints = ON; UPDATE parent SET size = 9", property: .integrity),
        Damage(sql: "UPDATE parent SET note = NULL", property: .lostWrite),
        Damage(sql: "UPDATE parent SET note = 7000002 WHERE id = 2", property: .staleValue),
        Damage(sql: "UPDATE parent SET note = marker, marker = note WHERE id = 1", property: .misplacedValue),
        Damage(sql: "UPDATE child SET parent_id = 2", property: .rowIdentity),
        Damage(sql: "UPDATE child SET total = total + 4", property: .counter),
        Damage(sql: "UPDATE child SET total = total - 4", property: .counter),
        Damage(sql: "INSERT INTO local_audit VALUES (1, 'DELETE')", property: .triggerCount, hasSingleWriter: true),
        Damage(sql: "UPDATE parent SET size = 2", property: .repair),
    ]

    @Test(arguments: damages) func `Each check reports the damage that it is meant to find`(damage: Damage) {
        var scenario = SyncScenario(hasSingleWriter: damage.hasSingleWriter)
        scenario.comparesTriggerCounts = damage.hasSingleWriter
        scenario.schema = [
            "CREATE TABLE parent (id INTEGER PRIMARY KEY, marker, note, size DEFAULT 1 CHECK (size < 5))",
            "CREATE TABLE child (name TEXT PRIMARY KEY, parent_id REFERENCES parent, witness, total INTEGER)",
            "CREATE TABLE local_audit (source, operation)",
        ]
        scenario.ids = [
            "parent": 1, "id": 2, "marker": 3, "note": 4, "child": 5, "parent_id": 6, "witness": 7, "total": 8,
        ]
        scenario.links = [SyncScenario.Link(child: 5, reference: 6, witness: 7, parent: 1, key: 2, marker: 3)]
        (scenario.rules, scenario.tally) = ([8: .counter], 8)
        scenario.steps = [
            "INSERT INTO parent (marker, note) VALUES (7000001, 7000002), (7000003, NULL)",
            "INSERT INTO child VALUES ('c', 1, -7000001, 1)",
            "UPDATE parent SET note = 7000004 WHERE id = 1; UPDATE child SET total = total + 4",
        ].map { .write(replica: 0, SyncScenario.Transaction(statements: [$0])) }
        let outcome = SyncRun.run(scenario, in: folder) { run in
            for index in damage.replicas {
                let application = try run.replicas[index].application()
                #expect(
                    application.run(SyncScenario.Transaction(statements: [damage.sql], route: .withoutTriggers)) == [])
                application.run("PRAGMA ignore_check_constraints = OFF")
            }
        }
        #expect(outcome.failure?.property == damage.property, "\(outcome.failure?.description ?? "no failure")")
    }
}
