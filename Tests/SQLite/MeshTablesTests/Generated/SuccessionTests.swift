import Foundation
import MeshCore
import MeshTables
import Testing

/// The writes that a file has.
private struct Content {
    /// Each is another power of two, so a sum tells which have counted.
    var increments: Set<Int64> = []
    var insertions: Set<Int> = []
    var deletions: Set<Int> = []
    /// How often the file was restored or moved since Mesh last saw it.
    var successions = 0

    var rows: [Int] { insertions.subtracting(deletions).sorted() }
}

/// A database and its backups, beside a model of what each holds and of what the peer `b` has got.
private final class Story {
    let computers: Computers
    private(set) var name = "a"
    private(set) var history: [String]
    private(set) var sent = Content()
    private(set) var backups: [Content] = []
    /// Whether no file could know which increments another has sent, and whether a database has said so.
    private(set) var mayDiffer = false
    private(set) var wasListed = false
    private var file = Content()

    init(seed: UInt64) throws {
        history = [
            "CREATE TABLE c (id PRIMARY KEY NOT NULL, n INT); CREATE TABLE t (id INT PRIMARY KEY NOT NULL, name INT)"
        ]
        computers = try Computers(history[0], [SharedTable("c", counters: ["n"]), "t"], seed: seed)
        try computers.run("a", "INSERT INTO c VALUES (1, 0)")
    }

    func attach() throws {
        history.append("-- attach")
        try computers[name].pace.defersBookkeeping = true
        try computers[name].flushBookkeeping()
        try computers.sync()
        for name in [name, "b"] where try computers[name].conflicts.contains(where: { $0.table == "c" }) {
            wasListed = true
        }
        computers.close(name)
        sent.increments.formUnion(file.increments)
        sent.insertions.formUnion(file.insertions)
        sent.deletions.formUnion(file.deletions)
        file = sent
    }

    func increment(by amount: Int64) throws {
        try run("UPDATE c SET n = n + \(amount)")
        file.increments.insert(amount)
        if file.successions > 1 { mayDiffer = true }
    }

    func insert(_ row: Int) throws {
        try run("INSERT INTO t VALUES (\(row), \(row))")
        file.insertions.insert(row)
    }

    /// Deletes a row that was sent; undoing an unsent insertion would leave nothing to send.
    func delete() throws {
        guard let row = file.rows.last(where: sent.insertions.contains), file.successions == 0 else { return }
        try run("DELETE FROM t WHERE name = \(row)")
        file.deletions.insert(row)
    }

    func backUp() throws {
        history.append("-- backup \(backups.count)")
        try computers.copy(name, over: "backup\(backups.count)")
        backups.append(file)
    }

    func restore(_ index: Int, as target: String) throws {
        try replace(with: "backup\(index)", as: target)
        file = backups[index]
        file.successions += 1
        let isUnsent = !file.increments.isSubset(of: sent.increments)
        if isUnsent, file.successions > 1 || index < backups.count - 1 { mayDiffer = true }
    }

    func move(to target: String) throws {
        guard file.successions == 0, file.increments == sent.increments, file.rows == sent.rows else { return }
        try replace(with: name, as: target)
        file.successions = 1
    }

    private func replace(with source: String, as target: String) throws {
        history.append("-- copy \(source) to \(target)")
        // The creation time of a new file, in ticks of the kernel, tells its own notes from the inherited ones.
        try? FileManager.default.removeItem(atPath: computers.path(target))
        usleep(20_000)
        try computers.copy(source, over: target)
        name = target
    }

    private func run(_ sql: String) throws {
        history.append(sql)
        usleep(2_000)
        try computers.run(name, sql)
    }
}

/// A file is written, backed up and restored, also to other places and while Mesh has yet to see the restore before.
///
/// `MESH_TABLE_RUNS` sets the number of runs.
struct SuccessionTests {
    private static let runCount = ProcessInfo.processInfo.environment["MESH_TABLE_RUNS"].flatMap { UInt64($0) } ?? 80

    @Test(arguments: 1...runCount) func `Each write counts once, whichever file sends it`(seed: UInt64) throws {
        var draws: UInt64 = 0
        func draw(_ count: Int) -> Int {
            draws += 1
            return Int(Random(seed: seed << 20 | draws).bits(1) % UInt64(count))
        }
        let story = try Story(seed: seed)
        try story.attach()
        // Each run has its own mix of steps, and most only ever restore the latest backup.
        let steps = (0..<12).flatMap { Array(repeating: $0, count: [0, 1, 1, 4][draw(4)]) } + [7, 11]
        for step in 0..<(10 + draw(30)) {
            switch steps[draw(steps.count)] {
            case 0...1: try story.increment(by: (draw(3) == 0 ? -1 : 1) << step)
            case 2...3: try story.insert(step)
            case 4: try story.delete()
            case 5...6: try story.backUp()
            case 7...8:
                guard case let count = story.backups.count, count > 0 else { continue }
                try story.restore(seed % 4 == 0 ? draw(count) : count - 1, as: draw(3) == 0 ? "a\(step)" : story.name)
            case 9: try story.move(to: "a\(step)")
            default: try story.attach()
            }
        }
        try check(story)
    }

    @Test func `A backup from before Mesh saw a move repeats none of its writes`() throws {
        let story = try Story(seed: 0)
        try story.attach()
        try story.move(to: "moved")
        try story.increment(by: 2)
        try story.insert(1)
        try story.backUp()
        try story.attach()
        try story.delete()
        try story.attach()
        try story.restore(0, as: "restored")
        try check(story)
        #expect(story.computers.text("b", "SELECT n, (SELECT count(*) FROM t) FROM c") == "2|0")
    }

    private func check(_ story: Story) throws {
        try story.attach()
        let history = Comment(rawValue: story.history.joined(separator: "; "))
        let rows = story.sent.rows.map { "\($0)" }.joined(separator: " ")
        for name in [story.name, "b"] {
            let isRight = story.computers.text(name, "SELECT n FROM c") == "\(story.sent.increments.reduce(0, +))"
            #expect(isRight || story.mayDiffer && story.wasListed, history)
            #expect(story.computers.text(name, "SELECT name FROM t ORDER BY name") == rows, history)
        }
    }
}
