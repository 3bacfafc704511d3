import CSQLite
import FoundationEssentials
import MeshCore
import MeshFollowers
import Testing

/// `MESH_FOLLOWER_RUNS` sets the number of seeds.
@Suite("Followers of a generated application")
struct GeneratedFollowerTests {
    private static let runs = ProcessInfo.processInfo.environment["MESH_FOLLOWER_RUNS"].flatMap { UInt64($0) } ?? 12

    @Test("A follower always shows a commit, and no commit is lost unkept", arguments: 1...runs)
    func history(seed: UInt64) throws { try History(seed: seed).run() }
}

/// Writes, migrations, restarts, partitions and hand-overs.
///
/// Each transaction adds its number to the table `commits`.
private final class History {
    private static let schemas = [
        "CREATE TABLE T (id INTEGER PRIMARY KEY AUTOINCREMENT, a, b)",
        "CREATE TABLE T (a, b)",
        "CREATE TABLE T (a PRIMARY KEY ON CONFLICT REPLACE, b) WITHOUT ROWID",
        "CREATE TABLE T (a, b, c AS (length(b)) STORED); CREATE INDEX T_b ON T (b COLLATE shortest)",
        "CREATE VIRTUAL TABLE T USING fts5 (a, b)",
        "CREATE TABLE T (a UNIQUE ON CONFLICT REPLACE, b); CREATE TRIGGER T_t AFTER INSERT ON T BEGIN "
            + "UPDATE T SET b = random() WHERE a = new.a - 1; END",
    ]

    private let cluster: Cluster
    private let forces: Bool
    private let restarts: Bool
    /// The hashes of all contents that a writer has committed.
    private var states: Set<Int> = [[String]().hashValue]
    private var commitCount = 0
    private var tableCount = 0

    init(seed: UInt64) throws {
        cluster = try Cluster(seed: seed, size: 2 + Int(seed % 3))
        (forces, restarts) = (seed % 2 == 0, seed % 4 != 1)
        cluster.lossPercent = cluster.pick([0, 2, 10])
    }

    func run() throws {
        let first = Application(cluster.machines[0].path)
        try first.run(
            "PRAGMA page_size = \(cluster.pick([512, 4096, 4096, 65536])); PRAGMA auto_vacuum = \(cluster.draw(2)); "
                + "CREATE TABLE commits (number)")
        states.insert(try first.contents().hashValue)
        try cluster.settle()
        for _ in 0..<80 {
            try act(on: cluster.pick(cluster.machines))
            for _ in 0..<cluster.pick([0, 1, 1, 4, 25]) { try cluster.step() }
            try check(cluster.pick(cluster.machines))
        }
        try cluster.settle()
        try checkEnd()
    }

    private func act(on machine: Cluster.Machine) throws {
        switch cluster.draw(24) {
        case 0: if restarts { machine.replica = nil }
        case 1, 2, 3: for machine in cluster.machines { try cluster.start(machine) }
        case 4: machine.isCutOff = true
        case 5, 6: for machine in cluster.machines { machine.isCutOff = false }
        case 7, 8: try machine.replica?.takeOver(forcing: forces && cluster.draw(2) == 0, at: cluster.now)
        case 9: machine.reader = nil
        case 11: try machine.replica?.rescan(at: cluster.now)
        case 10:
            _ = try? Application(machine.path).run("PRAGMA wal_checkpoint(\(cluster.pick(["PASSIVE", "TRUNCATE"])))")
        case _:
            // Every machine's application tries, so that a second writer would be noticed.
            let count = try cluster.machines.count { machine in try write(on: machine) }
            #expect(count <= 1 || forces, "two machines have accepted a write")
        }
    }

    private func statement(for tables: [String]) -> String {
        guard !tables.isEmpty, cluster.draw(8) > 0 else {
            tableCount += 1
            return cluster.pick(Self.schemas).replacing(/\bT(?=\b|_)/, with: "t\(tableCount)")
        }
        let (table, size) = (cluster.pick(tables), cluster.pick([4, 100, 3_000]))
        let rows = "WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT \(cluster.pick([1, 3, 60])))"
        let insert = "\(rows) INSERT INTO \(table) (a, b) SELECT i + \(cluster.draw(99)), printf('%\(size)d', i) FROM n"
        return cluster.pick([
            insert, insert, insert, insert, "UPDATE \(table) SET b = b || 'x' WHERE a % 3 = 0",
            "DELETE FROM \(table) WHERE a % 2 = \(cluster.draw(2))", "DROP TABLE \(table)",
            "SAVEPOINT s; \(insert); ROLLBACK TO s",
        ])
    }

    /// Returns whether the file has accepted a transaction.
    private func write(on machine: Cluster.Machine) throws -> Bool {
        let application = Application(machine.path)
        do {
            try application.run("PRAGMA synchronous = OFF; PRAGMA cache_size = 5; BEGIN IMMEDIATE")
            try application.run("PRAGMA user_version = \(commitCount)")
        } catch {
            #expect(error.code == SQLITE_READONLY, "\(error)")
            return false
        }
        let tables = try application.run("SELECT name FROM sqlite_schema WHERE name GLOB 't*' AND name NOT GLOB '*_*'")
        try application.run(statement(for: tables))
        // What is rolled back may have been spilled into the log.
        guard cluster.draw(8) > 0 else { return true }
        commitCount += 1
        try application.run("PRAGMA wal_autocheckpoint = 20; INSERT INTO commits VALUES (\(commitCount)); COMMIT")
        states.insert(try application.contents().hashValue)
        guard cluster.draw(10) == 0 else { return true }
        try application.run("VACUUM")
        states.insert(try application.contents().hashValue)
        return true
    }

    /// Reads in a transaction during which the replicas go on.
    private func check(_ machine: Cluster.Machine) throws {
        let reader = machine.reader ?? Application(machine.path)
        machine.reader = reader
        try reader.run("BEGIN")
        let contents = try reader.contents()
        #expect(states.contains(contents.hashValue), "\(machine.node) shows what nobody has committed")
        if cluster.draw(4) == 0 {
            try cluster.run(steps: 4)
            #expect(try Set(reader.run("PRAGMA integrity_check")) == ["ok"])
            #expect(try reader.contents() == contents, "a transaction of \(machine.node) has seen a later commit")
        }
        try reader.run("COMMIT")
    }

    private func checkEnd() throws {
        let contents = try cluster.machines.map { try ($0.reader ?? Application($0.path)).contents() }
        #expect(Set(contents).count == 1 && states.contains(contents[0].hashValue))
        // Only a forced hand-over or a restart gives a follower a reason to doubt the writer.
        let notices = cluster.machines.flatMap(\.notices)
        #expect(forces || restarts || !notices.contains { if case .keptCopy = $0 { true } else { false } })
        #expect(!notices.contains(.changedWithoutCommit) && !notices.contains(.damagedTransfer))
        let copies = cluster.machines.flatMap(\.keptCopies)
        var numbers: Set<String> = []
        for path in [cluster.machines[0].path] + (forces ? copies : []) {
            #expect(try Application(path).run("PRAGMA integrity_check") == ["ok"])
            numbers.formUnion(try Application(path).run("SELECT number FROM commits"))
        }
        #expect(numbers.count == commitCount && commitCount > 0, "commits are lost")
    }
}
