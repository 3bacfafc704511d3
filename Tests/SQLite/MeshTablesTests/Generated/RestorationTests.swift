import Foundation
import MeshCore
import MeshTables
import Testing

/// Machines insert, edit and delete items whose keys are used again, and restore any of their conflicts.
///
/// Each note and each local row names its item. `MESH_TABLE_RUNS` sets the number of runs.
struct RestorationTests {
    private static let runCount = ProcessInfo.processInfo.environment["MESH_TABLE_RUNS"].flatMap { UInt64($0) } ?? 30

    @Test(arguments: 1...runCount)
    func `A restore changes no newer item, and attaches no row to another one`(seed: UInt64) throws {
        var draws: UInt64 = 0
        func draw(_ count: Int) -> Int {
            draws += 1
            return Int(Random(seed: seed << 20 | draws).bits(1) % UInt64(count))
        }
        let (computers, names, reusesKeys) = (try Computers(seed: seed), ["a", "b"], seed % 3 > 0)
        let schema = """
            CREATE TABLE t (id PRIMARY KEY NOT NULL, item, note);
            CREATE TABLE local (t REFERENCES t ON DELETE CASCADE, item)
            """
        for name in names { try computers.add(name, schema, ["t"]) }
        // By machine: the step at which it first listed each conflict.
        var listedAt: [String: [Int64: Int]] = [:]
        for step in 0..<80 {
            let name = names[draw(2)]
            let row = "id = (SELECT \(["min", "max"][draw(2)])(id) FROM t)"
            switch draw(12) {
            case 0, 1:
                let key = reusesKeys ? "'k\(draw(2))'" : "\(step)"
                try computers.commit(name, "INSERT OR IGNORE INTO t VALUES (\(key), \(step), 'new')")
            case 2...4: try computers.commit(name, "UPDATE t SET note = item || '-\(step)' WHERE \(row)")
            case 5, 6: try computers.commit(name, "PRAGMA foreign_keys = ON; DELETE FROM t WHERE \(row)")
            case 7: try computers.commit(name, "INSERT INTO local SELECT id, item FROM t WHERE \(row)")
            case 8...10: try computers.sync()
            case _:
                for conflict in try computers[name].conflicts where draw(2) == 0 {
                    try restore(conflict, listedAt: listedAt[name]?[conflict.id] ?? step, on: name, of: computers)
                }
            }
            for name in names {
                for conflict in try computers[name].conflicts where listedAt[name]?[conflict.id] == nil {
                    listedAt[name, default: [:]][conflict.id] = step
                }
            }
        }
        let everything = "SELECT * FROM t ORDER BY id"
        try computers.sync()
        try computers.expect(everything, computers.text("a", everything))
    }

    @Test func `A value can be restored after its deleted row`() throws {
        let computers = try Computers("CREATE TABLE t (id PRIMARY KEY NOT NULL, item, note)", ["t"])
        try computers.commit("a", "INSERT INTO t VALUES ('k', 1, 'new')")
        try computers.sync()
        for name in ["a", "b"] { try computers.commit(name, "UPDATE t SET note = '\(name)'") }
        try computers.sync()
        try computers.commit("a", "UPDATE t SET item = 2")
        try computers.commit("b", "DELETE FROM t")
        try computers.sync()
        for conflict in try computers["a"].conflicts.reversed() { try computers["a"].restore(conflict) }
        try computers.expect("SELECT item, note FROM t", "2|a")
    }

    private func restore(_ conflict: Conflict, listedAt step: Int, on name: String, of computers: Computers) throws {
        // A text key names the same thing when it is used again, so a cell may be restored.
        let isOwnCell = conflict.column == nil ? "0" : "typeof(id) = 'text'"
        let newer = "SELECT item, note FROM t WHERE item > \(step) AND NOT \(isOwnCell) ORDER BY item"
        let strays = "SELECT count(*) FROM local JOIN t ON id = t WHERE local.item != t.item AND typeof(id) != 'text'"
        let before = [newer, strays].map { computers.text(name, $0) }
        // A refusal is always safe.
        try? computers[name].restore(conflict)
        let after = [newer, strays].map { computers.text(name, $0) }
        #expect(after[0] == before[0], "\(conflict)")
        #expect(try #require(Int(after[1])) <= #require(Int(before[1])), "\(conflict)")
    }
}
