import CSQLite
import Foundation
import Testing

/// Runs generated schemas, migrations and transactions on several replicas.
///
/// `MESH_TABLE_RUNS` sets the number of runs, `MESH_TABLE_SEED` the first seed, and `MESH_TABLE_ATTEMPTS` how many
/// scenarios are tried to shrink a failure.
struct GeneratedSyncTests {
    private static let defaultRunCount: UInt64 = 50

    private let folder: String = SyncRun.temporaryFolder()

    private static func setting(_ name: String) throws -> UInt64? {
        try ProcessInfo.processInfo.environment[name].map { try #require(UInt64($0), "\(name) must be a number") }
    }

    private func runCampaign(defaultCount: UInt64, losesBatches: Bool = false) throws -> SyncCampaign {
        let first = try Self.setting("MESH_TABLE_SEED") ?? 1
        let count = try Self.setting("MESH_TABLE_RUNS") ?? defaultCount
        let attemptLimit = try Self.setting("MESH_TABLE_ATTEMPTS") ?? 200
        try #require(count > 0 && max(first, count, attemptLimit) < 1 << 62, "a MESH_TABLE_ setting is out of range")
        // Other tests may be using SQLite, unless this is a campaign.
        if count > Self.defaultRunCount { mesh_disable_memory_statistics() }
        var campaign = SyncCampaign(seeds: first..<(first + count), folder: folder, losesBatches: losesBatches)
        campaign.run { FileHandle.standardError.write(Data("\($0)\n".utf8)) }
        for report in campaign.reports(attemptLimit: Int(attemptLimit)) { Issue.record("\(report)") }
        #expect(campaign.invalidSeeds.count <= count / 50, "plain SQLite rejects too many scenarios")
        return campaign
    }

    @Test func `Verification repairs the divergence that lost batches cause`() throws {
        let campaign = try runCampaign(defaultCount: 15, losesBatches: true)
        #expect(campaign.seeds.count < 15 || campaign.marks.contains(.rowsResent))
    }

    @Test func `Replicas of generated schemas equal plain SQLite, or converge and account for every write`() throws {
        let campaign = try runCampaign(defaultCount: Self.defaultRunCount)
        let count = campaign.seeds.count
        guard count >= 1_000 || campaign.seeds == 1..<(1 + Self.defaultRunCount) else { return }
        // Few scenarios need a repair; the examples have some.
        let expected = SyncRun.Mark.allCases.filter {
            $0 != .rowsResent
        }
        #expect(expected.filter { !campaign.marks.contains($0) } == [], "no run reached these events")
    }

    @Test func `A campaign continues after a failure, and reports each property once with its seeds`() {
        var campaign = SyncCampaign(seeds: 5..<9, folder: folder)
        var lines: [String] = []
        var properties: [SyncFailure.Property?] = [.counter, nil, .orphans, .counter]
        campaign.run(
            log: { lines.append($0) }, scenario: { _ in SyncScenario() },
            tamper: { _ in if let property = properties.removeFirst() { throw SyncFailure(property, "planted") } })
        #expect(lines.count == 4 && lines.last == "4 of 4 runs, up to seed 8: 3 failed, 0 invalid")
        let reports = campaign.reports(attemptLimit: 0)
        #expect(reports.count == 2 && reports[0].contains("[5, 8]") && reports[1].contains("MESH_TABLE_SEED=7 "))
    }

    @Test func `The first seeds cover the grammar of tables, indexes, triggers and migrations`() {
        let scenarios = (1...100).map { SyncGenerator(seed: $0, isUnsafe: true).scenario }
        let text = Data(scenarios.flatMap { $0.schema + $0.migrations.flatMap { $0.statements } }.joined().utf8)
        var phrases = ["STRICT", "WITHOUT ROWID", "AUTOINCREMENT", "KEY DESC", "COLLATE NOCASE", "COLLATE RTRIM"]
        phrases += ["CHECK", "UNIQUE (", "STORED", "VIRTUAL", "DEFAULT pending", "FOREIGN KEY", "INITIALLY DEFERRED"]
        phrases += ["UNIQUE INDEX", "(lower(", "RAISE(", "ADD COLUMN", "DROP COLUMN", "RENAME COLUMN", "RENAME TO t"]
        phrases += ["RENAME TO old_table", "new_table", "DROP TABLE t", "DROP INDEX", "DROP TRIGGER"]
        phrases += ["IF NOT EXISTS", "TABLE main.", "-- ", "/* ", "CONSTRAINT", "UPDATE OF"]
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
        Damage(sql: "INSERT INTO mesh_lost_values (conflict) VALUES (1)", property: .lostValues),
        Damage(sql: "INSERT INTO mesh_parked SELECT t, k, 'planted' FROM mesh_rows", property: .parking),
        Damage(sql: "CREATE TABLE t (a PRIMARY KEY, b REFERENCES t); INSERT INTO t VALUES (1, 2)", property: .orphans),
        Damage(sql: "UPDATE child SET parent_id = 9", property: .foreignKeyAction),
        Damage(sql: "INSERT INTO mesh_waiting VALUES (99, 5, 4, 'a batch', x'')", property: .termination),
        Damage(sql: "UPDATE mesh_rows SET state = x'ff'", property: .libraryError),
        Damage(
            sql: "INSERT INTO mesh_conflicts (t, k, lost, stamp, author) SELECT t, k, x'', 1 << 62, 1 FROM mesh_rows",
            property: .falseConflict, hasSingleWriter: true),
    ]

    @Test(arguments: damages) func `Each check reports the damage that it is meant to find`(damage: Damage) {
        var scenario = SyncScenario(hasSingleWriter: damage.hasSingleWriter, enforcesForeignKeys: true)
        scenario.comparesTriggerCounts = damage.hasSingleWriter
        scenario.schema = [
            "CREATE TABLE parent (id INT PRIMARY KEY NOT NULL, marker, note, size DEFAULT 1 CHECK (size < 5))",
            "CREATE TABLE child (name PRIMARY KEY NOT NULL, parent_id REFERENCES parent ON DELETE CASCADE, "
                + "witness, total INT)",
            "CREATE TABLE local_audit (source, operation)",
        ]
        scenario.ids = [
            "parent": 1, "id": 2, "marker": 3, "note": 4, "child": 5, "parent_id": 6, "witness": 7, "total": 8,
        ]
        scenario.links = [SyncScenario.Link(child: 5, reference: 6, witness: 7, parent: 1, key: 2, marker: 3)]
        (scenario.rules, scenario.tally) = ([8: .counter], 8)
        scenario.steps = [
            "INSERT INTO parent (id, marker, note) VALUES (1, 7000001, 7000002), (2, 7000003, NULL)",
            "INSERT INTO child VALUES ('c', 1, -7000001, 1)",
            "UPDATE parent SET note = 7000004 WHERE id = 1; UPDATE child SET total = total + 4",
        ].map { .write(replica: 0, SyncScenario.Transaction(statements: [$0])) }
        let outcome = SyncRun.run(scenario, in: folder) { run in
            for index in damage.replicas {
                let application = try run.replicas[index].application()
                application.run("PRAGMA foreign_keys = OFF")
                #expect(
                    application.run(SyncScenario.Transaction(statements: [damage.sql], route: .withoutTriggers)) == [])
                application.run("PRAGMA ignore_check_constraints = OFF")
            }
        }
        #expect(outcome.failure?.property == damage.property, "\(outcome.failure?.description ?? "no failure")")
    }
}
