import Foundation
import MeshCore
import MeshTables
import Testing

/// Databases in a temporary folder, with one clock that advances whenever it is read.
final class Computers {
    private final class Clock {
        var now = Instant(nanoseconds: 1_700_000_000_000_000_000)
        var leads: [String: Interval] = [:]
    }

    private final class Numbers {
        private let random: Random
        private var count: UInt64 = 0

        init(seed: UInt64) { random = Random(seed: seed) }

        func next() -> UInt64 {
            count += 1
            return random.bits(2, count)
        }
    }

    let folder: String
    private let clock = Clock()
    private let numbers: Numbers
    /// How far the clock of a database is ahead of the others.
    var leads: [String: Interval] {
        get { clock.leads }
        set { clock.leads = newValue }
    }
    private var databases: [String: SharedDatabase] = [:]

    /// Creates the databases `a` and `b` with the same schema, shares the tables and exchanges their rows.
    ///
    /// - Parameter seed: Decides the authors' IDs.
    init(_ schema: String? = nil, _ tables: [SharedTable] = [], seed: UInt64 = 0) throws {
        numbers = Numbers(seed: seed)
        let isInMemory = FileManager.default.isWritableFile(atPath: "/dev/shm")
        folder = "\(isInMemory ? "/dev/shm" : FileManager.default.temporaryDirectory.path)/mesh-tables-\(UUID())"
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        guard let schema else { return }
        for name in ["a", "b"] { try add(name, schema, tables) }
        try sync()
    }

    deinit { try? FileManager.default.removeItem(atPath: folder) }

    func path(_ name: String) -> String { "\(folder)/\(name).db" }

    func add(_ name: String, _ schema: String, _ tables: [SharedTable]) throws {
        try run(name, schema)
        try self[name].share(tables)
    }

    /// The database with a name, which is opened if needed.
    subscript(name: String) -> SharedDatabase {
        get throws {
            if let database = databases[name] { return database }
            let database = try SharedDatabase(recovered: path(name)) { [clock] in
                clock.now = clock.now + .milliseconds(1)
                return clock.now + (clock.leads[name] ?? .zero)
            } randomNumber: { [numbers] in
                numbers.next()
            }
            databases[name] = database
            return database
        }
    }

    func advanceClock(by interval: Interval) { clock.now = clock.now + interval }

    func close(_ name: String) { databases[name] = nil }

    /// Runs statements as another application.
    func run(_ name: String, _ sql: String, sourceLocation: SourceLocation = #_sourceLocation) throws {
        let writer = ExternalWriter(path(name))
        writer?.replaceRandom(seed: numbers.next())
        try #require(writer?.run(sql) == true, "\(sql)", sourceLocation: sourceLocation)
    }

    /// Runs statements as another application, and lets Mesh see the result.
    func commit(_ name: String, _ sql: String, sourceLocation: SourceLocation = #_sourceLocation) throws {
        try run(name, sql, sourceLocation: sourceLocation)
        _ = try self[name].progress
    }

    /// The rows of a query, as in `1|milk 2|tea`.
    func text(_ name: String, _ query: String) -> String {
        (ExternalWriter(path(name))?.text(query) ?? "").split(separator: "\n").joined(separator: " ")
    }

    /// Gives a database the batches of another, or its snapshot if those are compacted.
    func send(from source: String, to target: String) throws {
        let (sender, receiver) = (try self[source], try self[target])
        if try receiver.progress.covers(sender.compacted) {
            try receiver.apply(sender.batches(after: receiver.progress))
        } else {
            try receiver.resync(with: sender.snapshot())
        }
    }

    /// Exchanges batches, or snapshots where needed, until all open databases have the same.
    func sync(sourceLocation: SourceLocation = #_sourceLocation) throws {
        let names = databases.keys.sorted()
        for _ in 0..<8 {
            for target in names { for source in names where source != target { try send(from: source, to: target) } }
            if Set(try names.map { try self[$0].progress }).count == 1 { return }
        }
        let reasons = try names.map { try self[$0].blockedReasons }
        Issue.record("the exchange does not end: \(reasons)", sourceLocation: sourceLocation)
    }

    /// Exchanges as much as possible while a database may be paused, or hold changes.
    func exchange() throws {
        let names = databases.keys.sorted()
        for _ in 0..<8 {
            let before = try names.map { try self[$0].progress }
            for target in names where try self[target].pauseReason == nil {
                for source in names where source != target {
                    do { try send(from: source, to: target) } catch TablesError.heldBack {}
                }
            }
            if try names.map({ try self[$0].progress }) == before { return }
        }
        Issue.record("the exchange does not end")
    }

    /// Answers a pause, which the database must have.
    func resume(_ name: String, keeping rows: KeptRows, sourceLocation: SourceLocation = #_sourceLocation) throws {
        try #require(try self[name].pauseReason?.contains("--resume") == true, sourceLocation: sourceLocation)
        try self[name].resume(keeping: rows)
    }

    /// Deletes all batches of each open database, so that the others need its snapshot.
    func forgetBatches() throws {
        for database in databases.values { try database.compact(heldBy: [database.progress]) }
    }

    /// Checks that no open database is paused, or waits for anything.
    func expectNoWaiting(sourceLocation: SourceLocation = #_sourceLocation) throws {
        for name in databases.keys.sorted() {
            #expect(try self[name].blockedReasons == [], "in \(name)", sourceLocation: sourceLocation)
        }
    }

    func compact() throws {
        let progress = try databases.values.map { try $0.progress }
        for database in databases.values { try database.compact(heldBy: progress) }
    }

    /// Syncs, and checks the result of a query in every open database.
    func expect(_ query: String, _ expected: String, sourceLocation: SourceLocation = #_sourceLocation) throws {
        try sync(sourceLocation: sourceLocation)
        for name in databases.keys.sorted() {
            #expect(text(name, query) == expected, "in \(name)", sourceLocation: sourceLocation)
        }
    }

    /// Overwrites a file in place, as `cp` does.
    func copy(_ source: String, over target: String) throws {
        close(target)
        try Data(contentsOf: URL(fileURLWithPath: path(source))).write(to: URL(fileURLWithPath: path(target)))
        // Notes from before and after a restore are told apart by their time in milliseconds.
        usleep(2_000)
    }
}

/// Returns the statements that replace a table by a copy with other columns.
func rebuilding(_ table: String, as columns: String, copying list: String = "*") -> String {
    """
    CREATE TABLE new (\(columns)); INSERT INTO new SELECT \(list) FROM \(table); DROP TABLE \(table);
    ALTER TABLE new RENAME TO \(table);
    """
}
