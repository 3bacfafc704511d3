import Foundation
import MeshCore
import MeshTables
import Testing

/// A file is written, backed up and restored, also to other places and while Mesh has yet to see the restore before.
///
/// Every increment is another power of two, so a sum tells which have counted. `MESH_TABLE_RUNS` sets the number of runs.
struct SuccessionTests {
    /// The writes that a file has.
    private struct Content {
        var increments: Set<Int64> = []
        var insertions: Set<Int> = []
        var deletions: Set<Int> = []
        /// How many times Mesh has had reason to give the file a new author since it last saw it.
        var successions = 0

        mutating func add(_ other: Content) {
            increments.formUnion(other.increments)
            insertions.formUnion(other.insertions)
            deletions.formUnion(other.deletions)
        }

        var rows: [Int] { insertions.subtracting(deletions).sorted() }
    }

    private static let runCount = ProcessInfo.processInfo.environment["MESH_TABLE_RUNS"].flatMap { UInt64($0) } ?? 80

    @Test(arguments: 1...runCount) func `Each write counts once, whichever file sends it`(seed: UInt64) throws {
        var draws: UInt64 = 0
        func draw(_ count: Int) -> Int {
            draws += 1
            return Int(Random(seed: seed << 20 | draws).bits(1) % UInt64(count))
        }
        let key = ["id INT PRIMARY KEY", "id INTEGER PRIMARY KEY AUTOINCREMENT"][draw(2)]
        let schema = "CREATE TABLE c (id PRIMARY KEY, n INT); CREATE TABLE t (\(key), name INT)"
        let computers = try Computers(schema, [SharedTable("c", counters: ["n"]), "t"], seed: seed)
        try computers.run("a", "INSERT INTO c VALUES (1, 0)")
        var (name, file, sent, backups) = ("a", Content(), Content(), [Content]())
        var (history, mayDiffer, wasListed) = ([schema], false, false)
        func attach() throws {
            history.append("-- attach")
            try computers[name].defersBookkeeping = true
            try computers[name].flushBookkeeping()
            try computers.sync()
            for name in [name, "b"] where try computers[name].conflicts.contains(where: { $0.table == "c" }) {
                wasListed = true
            }
            computers.close(name)
            sent.add(file)
            file = Content()
            file.add(sent)
        }
        func run(_ sql: String) throws {
            history.append(sql)
            usleep(2_000)
            try computers.run(name, sql)
        }
        try attach()
        // Most runs only ever restore the latest backup.
        let isBranching = seed % 4 == 0
        // Each run has its own mix of steps.
        let steps = (0..<12).flatMap { Array(repeating: $0, count: [0, 1, 1, 4][draw(4)]) } + [7, 11]
        for step in 0..<(10 + draw(20)) {
            switch steps[draw(steps.count)] {
            case 0...1:
                let amount: Int64 = (draw(3) == 0 ? -1 : 1) << step
                try run("UPDATE c SET n = n + \(amount)")
                file.increments.insert(amount)
                // Nothing tells in which order two files have taken over from a third.
                if file.successions > 1 { mayDiffer = true }
            case 2...3:
                try run("INSERT INTO t VALUES (\(key.contains("AUTO") ? "NULL" : "\(step)"), \(step))")
                file.insertions.insert(step)
            case 4:
                // A deletion that undoes an unsent insertion leaves nothing to send.
                guard let row = file.rows.last(where: sent.insertions.contains), file.successions == 0 else { continue }
                try run("DELETE FROM t WHERE name = \(row)")
                file.deletions.insert(row)
            case 5...6:
                history.append("-- backup \(backups.count)")
                try computers.copy(name, over: "backup\(backups.count)")
                backups.append(file)
            case 7...8:
                guard !backups.isEmpty else { continue }
                let index = isBranching ? draw(backups.count) : backups.count - 1
                if draw(3) == 0 { name = "a\(step)" }
                history.append("-- restore \(index) as \(name)")
                // A new file has the time of the restore.
                try? FileManager.default.removeItem(atPath: computers.path(name))
                usleep(10_000)
                try computers.copy("backup\(index)", over: name)
                usleep(10_000)
                file = backups[index]
                file.successions += 1
                // Nor does anything tell whether another file has sent what this one has inherited.
                let isUnsent = !file.increments.isSubset(of: sent.increments)
                if isUnsent, file.successions > 1 || index < backups.count - 1 { mayDiffer = true }
            case 9:
                guard file.successions == 0, file.increments == sent.increments, file.rows == sent.rows else {
                    continue
                }
                let moved = "a\(step)"
                history.append("-- move to \(moved)")
                usleep(10_000)
                try computers.copy(name, over: moved)
                usleep(10_000)
                (name, file.successions) = (moved, 1)
            default: try attach()
            }
        }
        try attach()
        let story = Comment(rawValue: history.joined(separator: "; "))
        for name in [name, "b"] {
            let isRight = computers.text(name, "SELECT n FROM c") == "\(sent.increments.reduce(0, +))"
            #expect(isRight || mayDiffer && wasListed, story)
            let rows = sent.rows.map { "\($0)" }.joined(separator: " ")
            #expect(computers.text(name, "SELECT name FROM t ORDER BY name") == rows, story)
        }
    }
}
