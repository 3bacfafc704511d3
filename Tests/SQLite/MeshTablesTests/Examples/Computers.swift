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
    /// - Parameter seed: Decides the authors' IDs and the origins of rows.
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
            let database = try SharedDatabase(path(name)) { [clock] in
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

    /// Exchanges batches, or snapshots where needed, until all open databases have the same.
    func sync() throws {
        let all = databases.sorted { $0.key < $1.key }.map { $0.value }
        for _ in 0..<8 {
            for receiver in all {
                for source in all where source !== receiver {
                    if try receiver.progress.covers(source.compacted) {
                        try receiver.apply(source.batches(after: receiver.progress))
                    } else {
                        try receiver.resync(with: source.snapshot())
                    }
                }
            }
            if Set(try all.map { try $0.progress }).count == 1 { return }
        }
        Issue.record("the exchange does not end")
    }

    func compact() throws {
        let progress = try databases.values.map { try $0.progress }
        for database in databases.values { try database.compact(heldBy: progress) }
    }

    /// Syncs, and checks the result of a query in every open database.
    func expect(_ query: String, _ expected: String, sourceLocation: SourceLocation = #_sourceLocation) throws {
        try sync()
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
