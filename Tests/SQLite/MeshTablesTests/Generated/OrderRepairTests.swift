import Foundation
import MeshCore
import MeshTables
import Testing

/// A machine with rows of its own joins two that share a long table, while applications keep inserting on all three.
///
/// `MESH_TABLE_RUNS` sets the number of runs.
struct OrderRepairTests {
    private static let runCount = ProcessInfo.processInfo.environment["MESH_TABLE_RUNS"].flatMap { UInt64($0) } ?? 4
    private static let rowCount = 400
    /// With this factor, a table of eight million rows keeps ids of 32 bits.
    private static let growthLimit = 256

    @Test(arguments: 1...runCount) func `The rows keep their order, and their ids stay small`(seed: UInt64) throws {
        var draws: UInt64 = 0
        func draw(_ count: Int) -> Int {
            draws += 1
            return Int(Random(seed: seed << 20 | draws).bits(1) % UInt64(count))
        }
        let (computers, names) = (try Computers(seed: seed), ["a", "b", "c"])
        var (counts, budget) = (["a": 0, "b": 0, "c": 0], 0)
        func insert(_ count: Int, at name: String) throws {
            let first: Int = counts[name, default: 0]
            let values: String = (first..<first + count).map { "('\(name)', \($0))" }.joined(separator: ", ")
            try computers.run(name, "INSERT INTO t (author, n) VALUES \(values)")
            counts[name] = first + count
        }
        for (name, count) in zip(names, [Self.rowCount, 0, seed % 2 == 0 ? 1 + draw(5) : 100 + draw(200)]) {
            try computers.run(name, "CREATE TABLE t (id INTEGER PRIMARY KEY AUTOINCREMENT, author, n)")
            if count > 0 { try insert(count, at: name) }
            let database = try computers[name]
            (database.defersBookkeeping, database.worksInSlices, database.pace.rowCount) = (true, true, 120)
            database.pace.pause = { rows, _ in
                guard budget > 0, draw(4) == 0 else { return rows }
                budget -= 1
                #expect(throws: Never.self) { try insert(1, at: names[draw(3)]) }
                return rows
            }
            try database.share(["t"])
            if name == "b" { try computers.sync() }
        }
        budget = 30
        for _ in 0..<1_000 where try Set(names.map { try computers[$0].progress }).count > 1 {
            let (source, target) = (try computers[names[draw(3)]], try computers[names[draw(3)]])
            try target.apply(Array(source.batches(after: target.progress).prefix(1 + draw(12))))
        }
        for name in names {
            let expected: String = (0..<counts[name, default: 0]).map { "\($0)" }.joined(separator: " ")
            try computers.expect("SELECT n FROM t WHERE author = '\(name)' ORDER BY id", expected)
        }
        try computers.expect("SELECT * FROM t", computers.text("a", "SELECT * FROM t"))
        let highest: Int = try #require(Int(computers.text("a", "SELECT max(id) FROM t")))
        #expect(highest < Self.rowCount * Self.growthLimit)
    }
}
