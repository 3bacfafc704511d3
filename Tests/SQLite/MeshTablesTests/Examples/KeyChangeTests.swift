import Foundation
import MeshCore
import MeshTables
import Testing

/// Changes of a table's primary key, while computers that have not migrated go on writing.
@Suite struct KeyChangeTests {
    private static let schema: String = """
        CREATE TABLE t (id TEXT PRIMARY KEY, v, w, n INT);
        INSERT INTO t VALUES ('w', 0, 0, 0), ('x', 1, 1, 5), ('y', 2, 2, 0), ('z', 3, 3, 0);
        """
    private static let tables: [SharedTable] = [SharedTable("t", counters: ["n"])]
    private static let query: String = "SELECT id, v, w, n FROM t ORDER BY id"
    private static let keys: [String] = [
        "PRIMARY KEY (id, v)", "PRIMARY KEY (v)", "k INTEGER PRIMARY KEY", "k PRIMARY KEY DEFAULT (randomblob(8))",
    ]

    private static func rebuild(_ key: String) -> String {
        """
        CREATE TABLE new (id TEXT, v, w, n INT, \(key)); INSERT INTO new (id, v, w, n) SELECT * FROM t; DROP TABLE t;
        ALTER TABLE new RENAME TO t;
        """
    }

    /// When Mesh sees the writes of the computer that migrates last.
    enum Timing: CaseIterable { case online, offline, withMigration, afterMigration }

    @Test(arguments: keys, Timing.allCases)
    func `Writes under the former key count once`(key: String, timing: Timing) throws {
        let computers = try Computers(Self.schema, Self.tables)
        try computers.add("c", Self.schema, Self.tables)
        try computers.sync()
        for name in ["a", "c"] { try computers.commit(name, Self.rebuild(key)) }
        try computers.sync()
        try computers.commit("a", "UPDATE t SET n = n + 1 WHERE id = 'x'")
        if timing == .afterMigration { try computers.run("b", Self.rebuild(key)) }
        let writes = [
            "UPDATE t SET w = 50, n = n + 10 WHERE id = 'x'", "DELETE FROM t WHERE id = 'w'",
            "UPDATE t SET v = 7 WHERE id = 'y'", "INSERT INTO t (id, v, w, n) VALUES ('new', 8, 8, 8)",
        ]
        for write in writes {
            try computers.run("b", write)
            if timing == .online { try computers.sync() }
            if timing == .offline { _ = try computers["b"].progress }
        }
        if timing != .afterMigration { try computers.run("b", Self.rebuild(key)) }
        try computers.expect(Self.query, "new|8|8|8 x|1|50|16 y|7|2|0 z|3|3|0")
        try computers.add("d", "CREATE TABLE t (id TEXT, v, w, n INT, \(key))", Self.tables)
        try computers.expect(Self.query, "new|8|8|8 x|1|50|16 y|7|2|0 z|3|3|0")
        #expect(try computers["a"].blockedReasons == [] && computers["d"].blockedReasons == [])
    }

    @Test(arguments: keys) func `What was written under the new key wins, and the rest is listed`(key: String) throws {
        let computers = try Computers(Self.schema, Self.tables)
        try computers.commit("a", Self.rebuild(key))
        try computers.commit("a", "UPDATE t SET w = 'a' WHERE id IN ('x', 'y'); DELETE FROM t WHERE id = 'z'")
        try computers.commit("b", "UPDATE t SET w = 'b' WHERE id = 'x'; DELETE FROM t WHERE id = 'y'")
        try computers.sync()
        let lost = try computers["a"].conflicts.map { Array($0.lost.prefix(3)) }
        #expect(Set(lost) == [["x", 1, "b"], ["y", 2, "a"]])
        try computers.run("b", Self.rebuild(key))
        try computers.expect(Self.query, "w|0|0|0 x|1|a|5")
    }

    @Test(arguments: [false, true])
    func `A row that is deleted and inserted again under the former key returns`(compacts: Bool) throws {
        let computers = try Computers(Self.schema, Self.tables)
        try computers.commit("a", Self.rebuild(Self.keys[1]))
        let swap = "UPDATE t SET v = 3 - v WHERE id IN ('x', 'y')"
        for write in ["DELETE FROM t WHERE id = 'z'", "INSERT INTO t VALUES ('z', 3, 4, 1)", swap, swap] {
            try computers.run("b", write)
            try computers.sync()
            if compacts { try computers.compact() }
            #expect(computers.text("a", Self.query) == computers.text("b", Self.query))
        }
        try computers.run("b", Self.rebuild(Self.keys[1]))
        try computers.expect(Self.query, "w|0|0|0 x|1|1|5 y|2|2|0 z|3|4|1")
    }

    /// Each computer writes only rows of its own, so the tables must end as a plain one that ran all statements.
    @Test(arguments: keys.indices) func `Random writes during a key change equal those to one table`(index: Int) throws
    {
        let runs = ProcessInfo.processInfo.environment["MESH_TABLE_RUNS"].flatMap { UInt64($0) } ?? 3
        for seed in 0..<runs { try runRandomWrites(Random(seed: 4 * seed + UInt64(index)), Self.keys[index]) }
    }

    private func runRandomWrites(_ random: Random, _ key: String) throws {
        let names = ["a", "b", "c"]
        let computers = try Computers(Self.schema, Self.tables)
        try computers.add("c", Self.schema, Self.tables)
        try computers.run("plain", Self.schema)
        try computers.sync()
        var (unmigrated, log): (Set<String>, [String]) = (Set(names), [])
        for step in 0..<UInt64(24) {
            let owner = Int(random.bits(1, step) % 3)
            let (name, id) = (names[owner], ["x", "y", "z"][owner] + (random.bits(2, step) % 2 == 0 ? "" : "2"))
            let writes = [
                "UPDATE t SET w = \(step), n = n + 1 WHERE id = '\(id)'", "DELETE FROM t WHERE id = '\(id)'",
                "UPDATE t SET v = \(100 + step) WHERE id = '\(id)'",
                "INSERT INTO t (id, v, w, n) SELECT '\(id)', \(100 + step), 0, 1 "
                    + "WHERE '\(id)' NOT IN (SELECT id FROM t)",
            ]
            switch Int(random.bits(3, step) % 8) {
            case let choice where choice < writes.count:
                for target in [name, "plain"] { try computers.run(target, writes[choice]) }
                log.append("\(name): \(writes[choice])")
            case 4:
                guard unmigrated.remove(name) != nil else { continue }
                try computers.commit(name, Self.rebuild(key))
                log.append("\(name): migrate")
            case 5:
                try computers.sync()
                try computers.compact()
                log.append("sync and compact")
            case _:
                let source = names[(owner + 1 + Int(random.bits(4, step) % 2)) % 3]
                try computers[name].apply(computers[source].batches(after: computers[name].progress))
                log.append("\(source) to \(name)")
            }
        }
        for name in unmigrated.sorted() { try computers.run(name, Self.rebuild(key)) }
        try computers.sync()
        // A write to a row with a generated key is a conflict if a peer deletes that row as a duplicate meanwhile.
        let listed = try names.flatMap { try computers[$0].conflicts }.filter {
            key.hasPrefix("k ") && $0.column == nil
        }
        let ids = listed.map { $0.lost[0].description }.joined(separator: ", ")
        let query = "SELECT id, CASE WHEN id NOT IN (\(ids)) THEN json_array(v, w, n) END FROM t ORDER BY id"
        let expected = computers.text("plain", query)
        #expect(names.map { computers.text($0, query) } == [expected, expected, expected], "\(log)")
        #expect(Set(names.map { computers.text($0, "SELECT * FROM t ORDER BY id") }).count == 1)
    }
}
