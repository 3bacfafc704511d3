import Testing

/// Scenarios that the generator has found, reduced to the steps that matter.
struct ShrunkScenarioTests {
    private static func write(_ replica: Int, _ sql: String) -> SyncScenario.Step {
        .write(replica: replica, SyncScenario.Transaction(statements: [sql]))
    }

    private static func bypass(_ replica: Int, _ sql: String) -> SyncScenario.Step {
        .write(replica: replica, SyncScenario.Transaction(statements: [sql], route: .withoutTriggers))
    }

    private static func send(_ source: Int, _ target: Int) -> SyncScenario.Step {
        .send(from: source, to: target, faultSeed: nil)
    }

    /// Runs steps on replicas that have synced the parents `p` and `q`, and expects the run to reach an event.
    private func check(replicaCount: Int = 2, reaches mark: SyncRun.Mark, _ steps: [SyncScenario.Step]) {
        var scenario = SyncScenario(replicaCount: replicaCount, hasSingleWriter: false, enforcesForeignKeys: true)
        scenario.schema = [
            "CREATE TABLE parent (name TEXT PRIMARY KEY NOT NULL, code, note)",
            "CREATE TABLE child (name TEXT PRIMARY KEY NOT NULL, owner REFERENCES parent ON DELETE CASCADE, remark)",
        ]
        scenario.ids = ["parent": 1, "note": 2, "child": 3, "remark": 4]
        let parents = Self.write(0, "INSERT INTO parent VALUES ('p', 1, 7000001), ('q', 2, 7000002)")
        scenario.steps = [parents, .sync] + steps
        check(scenario, reaches: mark)
    }

    /// Two writers of the table `t`, which the first has filled before the sharing.
    private func scenario(_ columns: String, rows: String) -> SyncScenario {
        var scenario = SyncScenario(hasSingleWriter: false)
        scenario.schema = ["CREATE TABLE t (\(columns))"]
        scenario.initialRows = ["INSERT INTO t VALUES \(rows)"]
        scenario.ids = ["t": 1, "id": 2, "c": 3]
        return scenario
    }

    private func check(_ scenario: SyncScenario, reaches mark: SyncRun.Mark) {
        let outcome = SyncRun.run(scenario, in: SyncRun.temporaryFolder())
        #expect(outcome.failure == nil, "\(outcome.transcript.joined(separator: "\n"))")
        #expect(outcome.marks.contains(mark))
    }

    @Test(arguments: [("", "UNIQUE"), ("CREATE TRIGGER idle AFTER UPDATE ON t BEGIN SELECT 0; END", "CHECK")])
    func `In plain SQLite, a trigger changes which violation an update meets first`(trigger: String, kind: String)
        throws
    {
        let plain = try #require(ExternalWriter(":memory:"))
        let schema = """
            CREATE TABLE t (low, id PRIMARY KEY, high UNIQUE, CHECK (low <= high)) WITHOUT ROWID;
            CREATE INDEX lengths ON t (length(low));
            INSERT INTO t VALUES (NULL, 2, 5), (NULL, 3, NULL), (2, 1, 6);
            """
        try #require(plain.run(schema + trigger))
        #expect(plain.error(running: "UPDATE t SET high = 1")?.hasPrefix(kind) == true)
    }

    @Test(arguments: [("0", "1\n"), ("julianday()", "3\n")])
    func `In plain SQLite, a trigger that calls a function changes what a failed cascade leaves`(
        value: String, count: String
    ) throws {
        let plain = try #require(ExternalWriter(":memory:"))
        let schema = """
            CREATE TABLE t (id INTEGER PRIMARY KEY, parent REFERENCES t ON DELETE CASCADE);
            CREATE TRIGGER refusal BEFORE DELETE ON t WHEN OLD.id = 3 BEGIN SELECT RAISE(FAIL, 'refused'); END;
            CREATE TRIGGER idle AFTER DELETE ON t BEGIN SELECT \(value); END;
            INSERT INTO t VALUES (1, NULL), (2, 1), (3, 2);
            PRAGMA foreign_keys = ON; BEGIN
            """
        try #require(plain.run(schema))
        #expect(plain.error(running: "DELETE FROM t WHERE id = 1")?.hasPrefix("FOREIGN KEY") == true)
        #expect(plain.text("SELECT count(*) FROM t") == count)
    }

    @Test func `An edit of an unshared table lists the remote write that it never showed`() {
        var scenario = scenario("id TEXT PRIMARY KEY NOT NULL, c", rows: "('k', 7000001)")
        scenario.steps = [
            .sync, .unshare(replica: 0, table: "t"), Self.write(1, "UPDATE t SET c = 7000002"), Self.send(1, 0),
            Self.write(0, "UPDATE t SET c = 7000003"),
        ]
        check(scenario, reaches: .conflictListed)
    }

    @Test(arguments: ["SELECT 1", "UPDATE parent SET note = 7000003 WHERE code = 1"])
    func `A replica that was offline past a compaction deletes the freed row`(offlineWrite: String) {
        check(
            replicaCount: 3, reaches: .resynced,
            [
                Self.write(2, offlineWrite), Self.write(0, "DELETE FROM parent WHERE code = 1"),
                .compact(replica: 0, ignoring: 2), .compact(replica: 1, ignoring: 2),
            ])
    }

    @Test func `A cascade lists the value that had lost a conflict in the deleted row`() {
        check(
            reaches: .conflictListed,
            [
                Self.write(1, "INSERT INTO child VALUES ('c', 'q', 7000003); DELETE FROM parent WHERE name = 'p'"),
                Self.write(0, "INSERT INTO child VALUES ('c', 'p', 7000004)"), Self.send(1, 0),
            ])
    }

    @Test func `A deletion lists both of two concurrent writes that it has not seen`() {
        check(
            replicaCount: 3, reaches: .conflictListed,
            [
                Self.write(0, "UPDATE parent SET note = 7000003 WHERE code = 1"),
                Self.write(1, "UPDATE parent SET note = 7000004 WHERE code = 1"),
                Self.write(2, "DELETE FROM parent WHERE code = 1"), Self.send(0, 1), Self.send(1, 0),
            ])
    }

    @Test func `A row that is inserted again after a missed deletion gets the same values everywhere`() {
        var scenario = scenario("id TEXT PRIMARY KEY NOT NULL, c", rows: "('k', NULL)")
        scenario.steps = [
            .sync, Self.write(0, "UPDATE t SET c = 7000001"), Self.bypass(1, "DELETE FROM t"), Self.send(0, 1),
            Self.write(1, "INSERT OR IGNORE INTO t VALUES ('k', NULL)"),
        ]
        check(scenario, reaches: .writesAccounted)
    }

    @Test func `Keys are compared with the collation of the primary key, not that of the column`() {
        var scenario = scenario(
            "id NOT NULL COLLATE RTRIM, c, PRIMARY KEY (id COLLATE BINARY)", rows: "('a', 1), ('a ', 2)")
        scenario.hasSingleWriter = true
        scenario.steps = [.sync, Self.write(0, "UPDATE t SET c = 3 WHERE c = 1")]
        check(scenario, reaches: .referenceCompared)
    }

    @Test func `A replica that changes a type late ends with the values that were written for the new type`() {
        var scenario = scenario("id PRIMARY KEY NOT NULL, c REAL", rows: "(1, 1)")
        scenario.hasSingleWriter = true
        let rebuild = [
            "CREATE TABLE new_table (id PRIMARY KEY NOT NULL, c TEXT)", "INSERT INTO new_table SELECT * FROM t",
            "DROP TABLE t",
            "ALTER TABLE new_table RENAME TO t",
        ]
        scenario.migrations = [SyncScenario.Migration(statements: rebuild)]
        scenario.steps = [.migrate(replica: 0, version: 1), Self.write(0, "INSERT INTO t VALUES (2, 7)"), .sync]
        check(scenario, reaches: .referenceCompared)
    }

    @Test func `A file from before the sharing that repeats its migrations resets no column`() {
        var scenario = scenario("id PRIMARY KEY NOT NULL", rows: "(1)")
        scenario.ids["u"] = 4
        scenario.migrations = ["CREATE TABLE u (id PRIMARY KEY NOT NULL)", "ALTER TABLE u ADD c"].map {
            SyncScenario.Migration(statements: [$0])
        }
        scenario.steps = [
            .migrate(replica: 0, version: 2), .migrate(replica: 1, version: 2), .attach(replica: 0),
            .attach(replica: 1), Self.write(1, "INSERT INTO u VALUES (1, 7000001)"),
            .restore(replica: 0, .backupAPIWhileAttached), Self.send(1, 0),
        ]
        check(scenario, reaches: .writesAccounted)
    }

    @Test func `An old copy adds nothing to the counter of a row that was deleted and inserted again`() {
        var scenario = scenario("id PRIMARY KEY NOT NULL, c INTEGER", rows: "(1, 2)")
        (scenario.hasSingleWriter, scenario.start, scenario.rules) = (true, .copyBeforeSharing, [3: .counter])
        scenario.steps = [
            Self.write(0, "DELETE FROM t"), Self.send(0, 1), Self.write(0, "INSERT INTO t VALUES (1, 2)"),
        ]
        check(scenario, reaches: .referenceCompared)
    }

    @Test func `A write that its author forgets in a rollback of its disk and then replaces is listed`() {
        check(
            reaches: .conflictListed,
            [
                .backUp(replica: 0, .copy, isCollected: true),
                Self.write(0, "UPDATE parent SET note = 7000003 WHERE code = 1"), .sync,
                .restore(replica: 0, .copyWithSidecar),
                Self.write(0, "UPDATE parent SET note = 7000004 WHERE code = 1"),
            ])
    }

    @Test(arguments: [false, true])
    func `A replica that is written after a rollback of its disk gets its lost changes back`(isCompacted: Bool) {
        var steps: [SyncScenario.Step] = [.backUp(replica: 0, .copy, isCollected: true)]
        steps += [Self.write(0, "UPDATE parent SET note = 7000003 WHERE code = 1"), .sync]
        if isCompacted { steps.append(.compact(replica: 1, ignoring: nil)) }
        steps.append(.restore(replica: 0, .copyWithSidecar))
        steps.append(Self.write(0, "UPDATE parent SET note = 7000004 WHERE code = 2"))
        check(reaches: isCompacted ? .compacted : .restored, steps)
    }
}
