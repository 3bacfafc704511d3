import CSQLite
import FoundationEssentials
import MeshCore
import MeshFollowers
import Testing

/// `MESH_FOLLOWER_RUNS` sets the number of seeds.
@Suite("Followers of a generated application")
struct GeneratedFollowerTests {
    private static let runs = ProcessInfo.processInfo.environment["MESH_FOLLOWER_RUNS"].flatMap { UInt64($0) } ?? 6
    /// In 30 a backup of another size overwrites the writer, and in 53 a follower misses a restart and a hand-over.
    ///
    /// In 131 the writer is set back across a restart.
    private static let seeds = Set(1...runs).union([30, 53, 131]).sorted()

    @Test("A follower always shows a commit, and no commit is lost unkept", arguments: seeds)
    func history(seed: UInt64) throws { try History(seed: seed).run() }
}

/// Writes, migrations, restarts, partitions, hand-overs and accidents with files.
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
    private let crashes: Bool
    private let hasAccidents: Bool
    /// The backups of writers, each with the record of its role if that was copied too.
    private var backups: [(path: String, of: Cluster.Machine, record: RoleRecord?)] = []
    /// The hashes of all contents that a writer has committed.
    private var states: Set<Int> = [[String]().hashValue]
    private var damagedCopies: [String] = []
    private var commitCount = 0
    private var tableCount = 0

    init(seed: UInt64) throws {
        cluster = try Cluster(seed: seed, size: 2 + Int(seed % 3))
        (forces, crashes, hasAccidents) = (seed % 2 == 0, seed % 4 != 1, seed % 5 < 2)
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
        if !forces, !hasAccidents { try verify() }
        try cluster.settle()
        try checkEnd()
        try checkLiveness()
    }

    private func act(on machine: Cluster.Machine) throws {
        switch cluster.draw(hasAccidents ? 28 : 24) {
        case 24...: try haveAccident(on: machine)
        case 0, 12: try machine.stop(cleanly: !crashes || cluster.draw(2) == 0)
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

    /// Begins when all machines have all commits, so that no accident may lose one.
    private func haveAccident(on machine: Cluster.Machine) throws {
        try cluster.settle()
        let writer = try #require(cluster.machines.first { $0.saved.isWriter })
        let own = backups.filter { $0.of === writer }
        switch cluster.draw(8) {
        case 5:
            // The writer's file is damaged before or after a stop, and then restored from a backup.
            guard let backup = own.last else { break }
            let isRunning = commitCount % 2 == 0
            for machine in cluster.machines { machine.reader = nil }
            if isRunning { try writer.rot() }
            try writer.stop(cleanly: true)
            if !isRunning { try writer.damageStructure() }
            // It refuses to start if the damage has hit the schema.
            if (try? cluster.start(writer)) != nil { try cluster.settle() }
            for machine in cluster.machines { machine.reader = nil }
            try writer.stop(cleanly: true)
            try writer.restore(backup.path)
            let former = cluster.machines.flatMap(\.keptCopies)
            try cluster.settle()
            damagedCopies += cluster.machines.flatMap(\.keptCopies).filter { !former.contains($0) }
        case 6, 7:
            guard let backup = own.last(where: { $0.record != nil }) else { break }
            try writer.stop(cleanly: true)
            writer.reader = nil
            try Application(writer.path).run("PRAGMA wal_checkpoint(TRUNCATE)")
            try cluster.settle()
            try writer.overwrite(with: backup.path)
            if cluster.draw(2) == 0 { try writer.stop(cleanly: true) } else { _ = try write(on: writer) }
        case 0 where machine !== writer:
            try machine.damage()
            writer.isCutOff = forces && cluster.draw(2) == 0
            try machine.replica?.takeOver(forcing: writer.isCutOff, at: cluster.now)
            while machine.replica?.isTakingOver == true { try cluster.step() }
            try machine.replica?.rescan(at: cluster.now)
            machine.reader = nil
        case 1:
            machine.reader = nil
            try Application(machine.path).run("PRAGMA wal_checkpoint")
            try FileManager.default.removeItem(atPath: machine.path + "-wal")
            let question = try? machine.replica?.verify(at: cluster.now)
            #expect(question == nil, "a file that new connections do not share is being verified")
            machine.replica = nil
        case 2... where !own.isEmpty && cluster.draw(3) > 0:
            let backup = cluster.pick(own)
            try writer.stop(cleanly: cluster.draw(2) == 0)
            try writer.restore(backup.path)
            if let record = backup.record, record.term == writer.saved.term { writer.saved = record }
            for _ in 0..<cluster.draw(4) { _ = try write(on: writer) }
        case _:
            let (path, isCold) = ("\(cluster.folder)/backup-\(backups.count)", cluster.draw(2) == 0)
            if isCold {
                try writer.stop(cleanly: true)
                writer.reader = nil
                try Application(writer.path).run("PRAGMA wal_checkpoint(TRUNCATE)")
                try FileManager.default.copyItem(atPath: writer.path, toPath: path)
            } else {
                try Application(writer.path).run("VACUUM INTO '\(path)'")
                states.insert(try Application(path).contents().hashValue)
            }
            backups.append((path, writer, isCold ? writer.saved : nil))
        }
        try cluster.settle()
    }

    /// A writer's verification vouches for every follower that it has ever known.
    private func verify() throws {
        for _ in 0..<6 {
            for _ in 0..<3 { try act(on: cluster.pick(cluster.machines)) }
            guard let writer = cluster.machines.first(where: \.saved.isWriter) else { continue }
            try cluster.start(writer)
            let question = try #require(try writer.replica?.verify(at: cluster.now))
            try cluster.run(steps: 30)
            guard writer.saved.isWriter, writer.replica?.isVerified(question) == true else { continue }
            let contents = try Application(writer.path).contents()
            for machine in cluster.machines where writer.acquaintances.contains(machine.node) {
                #expect(try Application(machine.path).contents() == contents, "\(machine.node) counts as verified")
            }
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

    /// Once all is calm, a verification succeeds; the first may only report earlier damage.
    private func checkLiveness() throws {
        let writer = try #require(cluster.machines.first { $0.saved.isWriter })
        cluster.lossPercent = 0
        let question = try writer.replica?.verify(at: cluster.now) ?? writer.replica?.verify(at: cluster.now)
        try cluster.run(steps: 600)
        #expect(writer.replica?.isVerified(try #require(question)) == true)
    }

    private func checkEnd() throws {
        let contents = try cluster.machines.map { try ($0.reader ?? Application($0.path)).contents() }
        #expect(Set(contents).count == 1 && states.contains(contents[0].hashValue))
        // Only a forced hand-over, a crash or an accident gives a follower a reason to doubt the writer.
        let notices = cluster.machines.flatMap(\.notices)
        let copies = cluster.machines.flatMap(\.keptCopies)
        #expect(forces || crashes || hasAccidents || copies.isEmpty)
        #expect(hasAccidents || !notices.contains(.changedWithoutCommit), "a commit counts as damage")
        #expect(!notices.contains(.damagedTransfer))
        var numbers: Set<String> = []
        for path in [cluster.machines[0].path] + (forces || hasAccidents ? copies : []) {
            // A follower also keeps the damaged contents that it has had from the writer, and no other copy if
            // those have all its rows.
            if damagedCopies.contains(path) {
                numbers.formUnion((try? Application(path).run("SELECT number FROM commits")) ?? [])
                continue
            }
            #expect(try Application(path).run("PRAGMA integrity_check") == ["ok"])
            numbers.formUnion(try Application(path).run("SELECT number FROM commits"))
        }
        #expect(numbers.count == commitCount && commitCount > 0, "commits are lost")
    }
}
