import Foundation
import MeshCore
import MeshTables
import Testing

/// Applications insert rows on several machines, which exchange batches and snapshots, and remember every id they see.
///
/// `MESH_TABLE_RUNS` sets the number of runs.
struct StableIDTests {
    private static let runCount = ProcessInfo.processInfo.environment["MESH_TABLE_RUNS"].flatMap { UInt64($0) } ?? 30

    private static func schema(hasSequence: Bool, rows: [String]) -> String {
        let insertions: [String] = rows.map {
            "; INSERT INTO t (label) VALUES ('\($0)'); INSERT INTO child VALUES ('\($0)', last_insert_rowid())"
        }
        return """
            CREATE TABLE t (id INTEGER PRIMARY KEY \(hasSequence ? "AUTOINCREMENT" : ""), label TEXT, slot UNIQUE);
            CREATE TABLE child (label TEXT PRIMARY KEY, parent INT REFERENCES t ON DELETE CASCADE)\(insertions.joined())
            """
    }

    /// - Parameter hasOldRows: Whether the tables have rows from before the sharing, and count as long.
    @Test(arguments: Set(1...runCount).union([32, 36, 64, 104]).sorted(), [false, true])
    func `An id never comes to name another row, and the rows of each machine keep their order`(
        seed: UInt64, hasOldRows: Bool
    ) throws {
        var draws: UInt64 = 0
        func draw(_ count: Int) -> Int {
            draws += 1
            return Int(Random(seed: seed << 20 | draws).bits(1) % UInt64(count))
        }
        // Without `AUTOINCREMENT`, SQLite itself reuses the ids of deleted rows.
        let deletes = seed % 2 == 0
        let computers = try Computers(seed: seed)
        let names = ["a", "b", "c", "d"].prefix(2 + draw(3))
        var meanings: [String: Substring] = [:]
        var live: Set<String> = []
        var inserted: [String: [String]] = [:]
        var story = ""
        for name in names {
            let labels: [String] = hasOldRows ? (0..<draw(5)).map { "old\(name)\($0)" } : []
            try computers.add(name, Self.schema(hasSequence: deletes, rows: labels), ["t", "child"])
            if hasOldRows { try computers[name].pace.rowCount = 8 }
            live.formUnion(labels)
            inserted[name] = labels
        }
        func look(at name: String) throws {
            let rows = computers.text(name, "SELECT id, label FROM t")
            story += "\n\(name) shows \(rows)"
            for row in rows.split(separator: " ") {
                let cells = row.split(separator: "|")
                let earlier = meanings.updateValue(cells[1], forKey: "\(name) \(cells[0])")
                try #require(earlier == nil || earlier == cells[1], "the id \(cells[0]) in \(name):\(story)")
            }
        }
        for step in 0..<40 {
            let (name, label) = (names[draw(names.count)], "row\(step)")
            switch draw(10) {
            case 0..<3:
                // Of two rows that take the slot at once, one is parked.
                let slot = seed % 4 == 0 && draw(2) == 0 ? "(SELECT 1 EXCEPT SELECT slot FROM t)" : "NULL"
                try computers.commit(
                    name,
                    "INSERT INTO t (label, slot) VALUES ('\(label)', \(slot)); "
                        + "INSERT INTO child VALUES ('\(label)', last_insert_rowid())"
                )
                live.insert(label)
                inserted[name, default: []].append(label)
            case 3...4 where deletes:
                let last = computers.text(name, "SELECT label FROM t ORDER BY id DESC LIMIT 1")
                try computers.commit(name, "PRAGMA foreign_keys = ON; DELETE FROM t WHERE label = '\(last)'")
                live.remove(last)
            case 5:
                // A database stops waiting for those that have been offline for long.
                let peers = names.filter { $0 == name || draw(2) == 0 }
                story += "\n\(name) compacts what \(peers) have"
                try computers[name].compact(heldBy: peers.map { try computers[$0].progress })
            case let choice:
                let source = names[draw(names.count)]
                let (receiver, sender) = (try computers[name], try computers[source])
                let isSnapshot = try !receiver.progress.covers(sender.compacted) || choice == 6
                story += "\n\(source) sends \(isSnapshot ? "a snapshot" : "batches") to \(name)"
                if isSnapshot {
                    try receiver.resync(with: sender.snapshot())
                } else {
                    try receiver.apply(Array(sender.batches(after: receiver.progress).prefix(1 + draw(8))))
                }
            }
            try look(at: name)
        }
        repeat {
            try computers.commit("a", "UPDATE t SET slot = NULL WHERE slot")
            try computers.sync()
            for name in names { try look(at: name) }
        } while computers.text("a", "SELECT slot FROM t WHERE slot") != ""
        let byID = try labelsByID(in: computers, expecting: live)
        for labels in inserted.values {
            #expect(byID.filter(labels.contains) == labels.filter(live.contains), "\(story)")
        }
    }

    /// Checks that all machines have these rows, each with its child.
    private func labelsByID(in computers: Computers, expecting live: Set<String>) throws -> [String] {
        let query = "SELECT t.label FROM t JOIN child ON parent = id AND child.label = t.label ORDER BY 1"
        try computers.expect(query, live.sorted().joined(separator: " "))
        try computers.expect("SELECT * FROM t", computers.text("a", "SELECT * FROM t"))
        return computers.text("a", "SELECT label FROM t ORDER BY id").split(separator: " ").map(String.init)
    }

    @Test(arguments: [false, true]) func `The later rows of a machine follow one that gets a new id`(
        isSharedFirst: Bool
    )
        throws
    {
        let computers = try Computers()
        for (name, labels) in [("a", "('other')"), ("b", "('open'), ('paid'), ('closed')")] {
            try computers.run(name, "CREATE TABLE t (id INTEGER PRIMARY KEY, label TEXT)")
            if isSharedFirst { try computers[name].share(["t"]) }
            try computers.run(name, "INSERT INTO t (label) VALUES \(labels)")
            try computers[name].share(["t"])
        }
        try computers.expect("SELECT label FROM t WHERE label <> 'other' ORDER BY id", "open paid closed")
    }

    @Test(arguments: [false, true])
    func `A large table keeps its order when its first row collides with that of a new machine`(isSharedFirst: Bool)
        throws
    {
        let computers = try Computers()
        for (name, count) in [("a", 1_100), ("b", 1)] {
            let rows =
                "WITH n(i) AS (SELECT 1 UNION SELECT i + 1 FROM n WHERE i < \(count)) SELECT '\(name)' || i FROM n"
            try computers.run(name, "CREATE TABLE t (id INTEGER PRIMARY KEY, label)")
            if isSharedFirst { try computers[name].share(["t"]) }
            try computers.run(name, "INSERT INTO t (label) \(rows)")
            try computers[name].share(["t"])
            if name == "a" { try computers.compact() }
        }
        let labels: String = (1...1_100).map { "a\($0)" }.joined(separator: " ")
        try computers.expect("SELECT label FROM t WHERE label <> 'b1' ORDER BY id", labels)
    }

    @Test(arguments: [false, true]) func `The id of a row that was gone before its capture stays unused`(defers: Bool)
        throws
    {
        let computers = try Computers("CREATE TABLE t (id INTEGER PRIMARY KEY AUTOINCREMENT, label TEXT)", ["t"])
        try computers["a"].defersBookkeeping = defers
        try computers["a"].flushBookkeeping()
        try computers.commit("a", "INSERT INTO t (label) VALUES ('gone'); DELETE FROM t")
        try computers.commit("b", "INSERT INTO t (label) VALUES ('other')")
        try computers.expect("SELECT * FROM t", "2|other")
    }

    @Test func `Another machine does not choose the id of a row that was gone before its capture`() throws {
        let computers = try Computers("CREATE TABLE t (id INTEGER PRIMARY KEY AUTOINCREMENT, label TEXT)", ["t"])
        try computers.commit("a", "INSERT INTO t (label) VALUES ('gone'); DELETE FROM t")
        try computers.expect("SELECT count(*) FROM t", "0")
        try computers.commit("b", "INSERT INTO t (label) VALUES ('other')")
        #expect(computers.text("b", "SELECT * FROM t") == "2|other")
    }

    @Test func `Rows come to rest although two machines keep inserting`() throws {
        let computers = try Computers("CREATE TABLE t (id INTEGER PRIMARY KEY, label TEXT)", ["t"])
        let (a, b) = (try computers["a"], try computers["b"])
        var early: [String] = []
        for round in 0..<40 {
            let (forA, forB) = (try b.batches(after: a.progress), try a.batches(after: b.progress))
            for name in ["a", "b", "b"] { try computers.commit(name, "INSERT INTO t (label) VALUES ('\(round)')") }
            try a.apply(forA)
            try b.apply(forB)
            early.append(computers.text("a", "SELECT id FROM t WHERE 0 + label < 10"))
        }
        #expect(Set(early.suffix(10)).count == 1)
        try computers.expect("SELECT count(*), max(id) < 10000 FROM t", "120|1")
    }
}
