import Foundation
import MeshCore
import MeshTables
import Testing

/// An application changes a few rows back and forth, while Mesh is killed and the database's side files are deleted.
///
/// `MESH_TABLE_RUNS` sets the number of runs.
struct LostJournalTests {
    private static let runCount = ProcessInfo.processInfo.environment["MESH_TABLE_RUNS"].flatMap { UInt64($0) } ?? 60

    @Test(arguments: 1...runCount) func `All databases end like a plain one`(seed: UInt64) throws {
        var draws: UInt64 = 0
        func draw(_ count: Int) -> Int {
            draws += 1
            return Int(Random(seed: seed << 20 | draws).bits(1) % UInt64(count))
        }
        let key = ["INT", "TEXT"][draw(2)]
        let schema = "CREATE TABLE t (id \(key) PRIMARY KEY NOT NULL, v, n INT, s DEFAULT '[]')"
        let computers = try Computers(schema, [SharedTable("t", counters: ["n"], sets: seed % 3 == 0 ? ["s"] : [])])
        try computers.run("plain", schema)
        var history: [String] = [schema]
        func write() throws {
            let id = 1 + draw(2)
            let sql = [
                "INSERT OR IGNORE INTO t (id, v, n) VALUES (\(id), 0, \(draw(2)))",
                "DELETE FROM t WHERE id = \(id)", "UPDATE t SET v = 1 - v WHERE id = \(id)",
                "UPDATE t SET n = n + \(draw(2) == 0 ? 5 : -5) WHERE id = \(id)",
                "UPDATE OR IGNORE t SET id = \(3 - id) WHERE id = \(id)",
                "UPDATE t SET s = iif(s = '[]', '[1]', '[]') WHERE id = \(id)",
            ][[0, 0, 1, 2, 2, 3, 3, 4, 5, 5][draw(10)]]
            history.append(sql)
            for name in ["a", "plain"] { try computers.run(name, sql) }
        }
        for _ in 0..<draw(5) { try write() }
        try computers["a"].join(DatabaseGroup(name: "g", fileName: "a"))
        try computers.sync()
        try computers["a"].pace.defersBookkeeping = true
        try computers["a"].flushBookkeeping()
        for _ in 0...draw(2) {
            history.append("-- shared")
            for _ in 0...draw(2) { try write() }
            try computers["b"].apply(computers["a"].batches(after: computers["b"].progress))
        }
        let (path, copy) = (computers.path("a"), try #require(computers["a"].sidecarCopy))
        computers.close("a")
        let suffixes = draw(2) == 0 ? ["-mesh-pending"] : ["-mesh", "-mesh-pending"]
        history.append("-- sent, and lost \(suffixes)")
        for suffix in suffixes { try FileManager.default.removeItem(atPath: path + suffix) }
        usleep(3_000)
        for _ in 0..<draw(4) { try write() }
        try LostSidecar(of: path)?.restore(copy, isSamePlace: draw(2) == 0)
        _ = try computers["a"].progress
        try computers.sync()
        let query = "SELECT * FROM t ORDER BY id"
        for name in ["a", "b"] {
            #expect(computers.text(name, query) == computers.text("plain", query), "\(history.joined(separator: "; "))")
        }
    }
}
