import Foundation
import MeshCore
import MeshTables
import Testing

/// Two machines create, edit and merge tags of the same name, and exchange batches in one direction at a time.
///
/// `MESH_TABLE_RUNS` sets the number of runs.
struct ConcurrentMergeTests {
    private static let runCount = ProcessInfo.processInfo.environment["MESH_TABLE_RUNS"].flatMap { UInt64($0) } ?? 30

    /// In seed 82, children are parked when the merge of their parent arrives.
    @Test(arguments: Set(1...runCount).union([82]).sorted()) func `One tag remains, and has all children`(seed: UInt64)
        throws
    {
        var draws: UInt64 = 0
        func draw(_ count: Int) -> Int {
            draws += 1
            return Int(Random(seed: seed << 20 | draws).bits(1) % UInt64(count))
        }
        let key = seed % 2 == 0 ? "INTEGER PRIMARY KEY" : "TEXT PRIMARY KEY DEFAULT (hex(randomblob(8)))"
        let schema = """
            CREATE TABLE tags (id \(key), name UNIQUE, note);
            CREATE TABLE posts (title TEXT PRIMARY KEY, tag REFERENCES tags ON DELETE CASCADE);
            CREATE TABLE local (title TEXT PRIMARY KEY, tag REFERENCES tags ON DELETE CASCADE)
            """
        let computers = try Computers(schema, ["tags", "posts"])
        var titles: [String: [String]] = [:]
        func post(_ title: String, at name: String) throws {
            let values = "SELECT '\(title)', id FROM tags"
            try computers.commit(name, "INSERT INTO posts \(values); INSERT INTO local \(values)")
            titles[name, default: []].append(title)
        }
        for name in ["a", "b"] {
            try computers.commit(name, "INSERT INTO tags (name) VALUES ('travel')")
            try post(name, at: name)
        }
        for step in 10..<22 {
            let name = ["a", "b"][draw(2)]
            let (own, other) = (try computers[name], try computers[name == "a" ? "b" : "a"])
            switch draw(5) {
            case 0: try post("p\(step)", at: name)
            case 1, 2: try computers.commit(name, "UPDATE tags SET note = \(step)")
            case _:
                try own.apply(other.batches(after: own.progress))
                if draw(3) > 0 { _ = try own.mergeDuplicates(in: ["tags"]) }
            }
        }
        try computers.sync()
        _ = try computers["a"].mergeDuplicates(in: ["tags"])
        let children = { "SELECT title FROM \($0 as String) JOIN tags ON tag = id ORDER BY 1" }
        try computers.expect("SELECT name FROM tags", "travel")
        try computers.expect(children("posts"), titles.values.joined().sorted().joined(separator: " "))
        for (name, own) in titles { #expect(computers.text(name, children("local")) == own.joined(separator: " ")) }
    }

    @Test(arguments: [false, true]) func `The deletion of a link row during a merge is listed`(deletes: Bool) throws {
        let schema = """
            CREATE TABLE tags (id TEXT PRIMARY KEY, name UNIQUE);
            CREATE TABLE links (post TEXT, tag TEXT REFERENCES tags, PRIMARY KEY (post, tag))
            """
        let computers = try Computers(schema, ["tags", "links"])
        for name in ["a", "b"] {
            try computers.commit(
                name, "INSERT INTO tags VALUES ('\(name)', 'x'); INSERT INTO links VALUES ('p\(name)', '\(name)')")
        }
        let (a, b) = (try computers["a"], try computers["b"])
        try b.apply(a.batches(after: b.progress))
        #expect(try b.mergeDuplicates(in: ["tags"]) == 1)
        if deletes { try computers.commit("a", "DELETE FROM links") }
        try computers.expect("SELECT * FROM links ORDER BY 1", "pa|b pb|b")
        for database in [a, b] {
            #expect(try database.conflicts.map { "\($0)".contains("merged it into") } == (deletes ? [true] : []))
        }
    }

    @Test func `Two machines that show different rows merge them into the same one, with the visible values`() throws {
        let computers = try Computers("CREATE TABLE tags (id INTEGER PRIMARY KEY, name UNIQUE, note)", ["tags"])
        let (a, b) = (try computers["a"], try computers["b"])
        for name in ["a", "b"] { try computers.commit(name, "INSERT INTO tags (name, note) VALUES ('x', '\(name)')") }
        let fromB = try b.batches(after: a.progress)
        try b.apply(a.batches(after: b.progress))
        try computers.commit("a", "UPDATE tags SET note = 'edited'")
        try a.apply(fromB)
        for database in [a, b] { #expect(try database.mergeDuplicates(in: ["tags"]) == 1) }
        try computers.expect("SELECT name, note FROM tags", "x|edited")
    }
}
