import Foundation
import MeshCore
import MeshTables
import Testing

/// `MESH_TABLE_RUNS` sets the number of generated runs.
struct RevertTests {
    private static let runCount = ProcessInfo.processInfo.environment["MESH_TABLE_RUNS"].flatMap { UInt64($0) } ?? 30

    /// Both machines write before and after the backup, and one machine or both go back to it.
    @Test(arguments: 1...runCount) func `All machines get the rows of the backup, which keep their unshared children`(
        seed: UInt64
    ) throws {
        var draws: UInt64 = 0
        func draw(_ count: Int) -> Int {
            draws += 1
            return Int(Random(seed: seed << 20 | draws).bits(1) % UInt64(count))
        }
        let schema = """
            CREATE TABLE t (id INT PRIMARY KEY NOT NULL, label TEXT, name, n INT);
            CREATE TABLE child (label TEXT PRIMARY KEY NOT NULL, parent INT REFERENCES t ON DELETE CASCADE);
            CREATE TABLE local (label TEXT, parent INT REFERENCES t ON DELETE CASCADE)
            """
        let computers = try Computers(schema, [SharedTable("t", counters: ["n"]), "child"])
        let rows = "SELECT t.label, name, n, child.label FROM t LEFT JOIN child ON parent = id ORDER BY 1"
        var deleted: Set<String> = []
        func work(_ steps: Range<Int>, exchanges: Int) throws {
            for step in steps {
                let name = ["a", "b"][draw(2)]
                let labels = computers.text(name, "SELECT label FROM t").split(separator: " ").map(String.init)
                let (label, action) = labels.isEmpty ? ("", 0) : (labels[draw(labels.count)], draw(6 + exchanges))
                let new = "FROM t WHERE label = 'r\(step)'"
                let insertion = """
                    INSERT INTO t VALUES (\(step), 'r\(step)', \(draw(8)), 1);
                    INSERT INTO child SELECT label, id \(new); INSERT INTO local SELECT label, id \(new)
                    """
                switch action {
                case 0..<3: try computers.commit(name, insertion)
                case 3: try computers.commit(name, "UPDATE t SET n = n + 1 WHERE label = '\(label)'")
                case 4: try computers.commit(name, "UPDATE t SET name = \(draw(8)) WHERE label = '\(label)'")
                case 5:
                    try computers.commit(name, "PRAGMA foreign_keys = ON; DELETE FROM t WHERE label = '\(label)'")
                    deleted.insert(label)
                case _: try computers.sync()
                }
            }
        }
        try work(0..<8, exchanges: 1)
        try computers["a"].copy(to: computers.path("backup"))
        let expected = computers.text("backup", rows)
        try work(8..<16, exchanges: 1)
        try computers.sync()
        func kept(_ name: String, _ query: String) -> Set<String> {
            let saved = computers.text("backup", "SELECT label FROM t").split(separator: " ")
            return Set(computers.text(name, query).split(separator: " ").filter(saved.contains).map(String.init))
        }
        let children = ["a", "b"].map { kept($0, "SELECT label FROM local").subtracting(deleted) }
        for name in seed % 2 == 0 ? ["a", "b"] : ["a"] {
            _ = try computers[name].revert(to: computers.path("backup"))
        }
        try computers.expect(rows, expected)
        for (name, before) in zip(["a", "b"], children) {
            let query = "SELECT t.label FROM local JOIN t ON parent = id AND t.label = local.label"
            #expect(kept(name, query).isSuperset(of: before), "in \(name)")
        }
    }

    @Test func `A backup from the middle of a first exchange counts as complete`() throws {
        let computers = try Computers()
        for name in ["a", "b"] { try computers.run(name, "CREATE TABLE t (id INT PRIMARY KEY NOT NULL)") }
        try computers.run("a", "INSERT INTO t VALUES (1), (2), (3), (4), (5), (6)")
        let b = try computers["b"]
        (b.pace.worksInSlices, b.pace.rowCount) = (true, 2)
        b.pace.pause = { [unowned computers] count, _ in
            if computers.text("b", "SELECT count(*) FROM t") == "2" {
                #expect(throws: Never.self) { try computers.run("b", "VACUUM INTO '\(computers.path("backup"))'") }
            }
            return count
        }
        for name in ["a", "b"] { try computers[name].share(["t"]) }
        try computers.sync()
        #expect(computers.text("backup", "SELECT count(*) FROM t") == "2")
        #expect(try b.revert(to: computers.path("backup")).count == 0)
    }

    @Test func `Reverting gives all machines the rows of a backup`() throws {
        let schema = """
            CREATE TABLE t (id INT PRIMARY KEY NOT NULL, name, n INT);
            CREATE TABLE child (id INT PRIMARY KEY NOT NULL, parent REFERENCES t ON DELETE CASCADE)
            """
        let computers = try Computers(schema, [SharedTable("t", counters: ["n"]), "child"])
        try computers.commit(
            "a",
            "INSERT INTO t VALUES (1, 'p', 1), (2, 'q', 2), (3, 'r', 3); INSERT INTO child VALUES (1, 2), (2, 3)")
        try computers["a"].copy(to: computers.path("backup"))
        try computers.sync()
        try computers.commit(
            "b",
            """
            PRAGMA foreign_keys = ON; DELETE FROM t WHERE id = 3; UPDATE t SET name = 's', n = 9 WHERE id = 1;
            UPDATE t SET name = 'p' WHERE id = 2; UPDATE t SET name = 'q' WHERE id = 1; INSERT INTO t VALUES (7, 'r', 0)
            """)
        try computers.sync()
        #expect(try computers["a"].revert(to: computers.path("backup")).count > 0)
        try computers.expect("SELECT * FROM t ORDER BY id", "1|p|1 2|q|2 3|r|3")
        try computers.expect("SELECT * FROM child ORDER BY id", "1|2 2|3")
        #expect(try computers["b"].revert(to: computers.path("backup")).count == 0)
        try computers.run("backup", "ALTER TABLE child ADD COLUMN other; DELETE FROM t")
        #expect(throws: RevertError.self) { try computers["a"].revert(to: computers.path("backup")) }
        try computers.expect("SELECT count(*) FROM t", "3")
    }

    @Test func `Reverting refuses a file that is no backup of this group, unless its group is named`() throws {
        let computers = try Computers("CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL)", ["t"])
        let (database, backup, junk) = (try computers["a"], computers.path("backup"), computers.path("junk"))
        try database.join(DatabaseGroup(name: "test", fileName: "a"))
        try database.copy(to: backup)
        try database.join(DatabaseGroup(name: "production", fileName: "a"))
        try computers.commit("a", "INSERT INTO t VALUES ('kept')")
        try String(repeating: "junk", count: 500).write(toFile: junk, atomically: false, encoding: .utf8)
        try computers.run("fresh", "CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL)")
        for path in [backup, junk, computers.path("fresh")] {
            let error = #expect(throws: RevertError.self) { try database.revert(to: path) }
            #expect(error?.description.contains(path) == true)
        }
        try computers.expect("SELECT * FROM t", "kept")
        #expect(try database.revert(to: backup, of: "test").count == 1)
    }
}
