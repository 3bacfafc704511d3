import Foundation
import MeshCore
import MeshTables
import Testing

/// Migrations that give a column or table the name of another, mostly in a rebuild that hides the renames from Mesh.
@Suite struct ReusedNameTests {
    /// The columns of the table in their order.
    ///
    /// `x` and `y` hold texts, `n` is a counter, and `new` is added.
    private typealias Layout = [(role: String, name: String)]

    private static let original: Layout = [("x", "x"), ("y", "y"), ("n", "n")]
    private static let migrated: [Layout] = [
        [("x", "old"), ("y", "y"), ("n", "n"), ("new", "x")], [("y", "y"), ("n", "n"), ("x", "old"), ("new", "x")],
        [("x", "x"), ("y", "y"), ("n", "old"), ("new", "n")], [("new", "n"), ("x", "x"), ("y", "y"), ("n", "old")],
        [("x", "y"), ("y", "x"), ("n", "n")], [("x", "n"), ("y", "y"), ("n", "x")],
        [("x", "y"), ("y", "n"), ("n", "x")], [("x", "old"), ("y", "x"), ("n", "n")],
        [("x", "old"), ("y", "x"), ("n", "n"), ("new", "y")], [("x", "y"), ("n", "n")],
    ]
    private static let tables: [SharedTable] = [SharedTable("t", counters: ["n"])]
    private static let schema: String = "CREATE TABLE t (id TEXT PRIMARY KEY, x, y, n);"

    private static func rebuild(_ layout: Layout) -> String {
        """
        CREATE TABLE new (id TEXT PRIMARY KEY, \(layout.map { $0.name }.joined(separator: ", ")));
        INSERT INTO new SELECT id, \(layout.map { $0.role == "new" ? "0" : $0.role }.joined(separator: ", ")) FROM t;
        DROP TABLE t; ALTER TABLE new RENAME TO t;
        """
    }

    @Test(arguments: migrated.indices)
    func `Random writes during the migration equal those to one table`(index: Int) throws {
        let runs = ProcessInfo.processInfo.environment["MESH_TABLE_RUNS"].flatMap { UInt64($0) } ?? 2
        for seed in 0..<runs { try runRandomWrites(Random(seed: 16 * seed + UInt64(index)), Self.migrated[index]) }
    }

    private func runRandomWrites(_ random: Random, _ layout: Layout) throws {
        let names = ["a", "b", "c"]
        let rows = (0..<9).map { "INSERT INTO t VALUES ('\($0)', 'x\($0)', 'y\($0)', \(10 * $0));" }.joined()
        let computers = try Computers(Self.schema, Self.tables)
        try computers.add("c", Self.schema, Self.tables)
        try computers.run("a", rows)
        try computers.run("plain", Self.schema + rows + Self.rebuild(layout))
        try computers.sync()
        var (unmigrated, log): (Set<String>, [String]) = (Set(names), [])
        for step in 0..<UInt64(24) {
            let owner = Int(random.bits(1, step) % 3)
            let name = names[owner]
            switch random.bits(2, step) % 8 {
            case 0...3:
                let columns = unmigrated.contains(name) ? Self.original : layout
                let role = columns[Int(random.bits(3, step) % UInt64(columns.count))].role
                // All computers add to the counter of one row, and otherwise write to rows of their own.
                let id = role == "n" ? 8 : owner + 3 * Int(random.bits(4, step) % 2)
                for (target, layout) in [(name, columns), ("plain", layout)] {
                    guard let column = layout.first(where: { $0.role == role })?.name else { continue }
                    let value = role == "n" ? "\(column) + 1" : "\(100 + step)"
                    try computers.run(target, "UPDATE t SET \(column) = \(value) WHERE id = '\(id)'")
                }
                log.append("\(name): write \(role) of \(id)")
            case 4:
                guard unmigrated.remove(name) != nil else { continue }
                try computers.run(name, Self.rebuild(layout))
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
        for name in unmigrated.sorted() { try computers.run(name, Self.rebuild(layout)) }
        try computers.sync()
        let query = "SELECT * FROM t ORDER BY id"
        for name in names { #expect(computers.text(name, query) == computers.text("plain", query), "\(name): \(log)") }
    }

    @Test func `A counter is recognized although all its values have changed, and its name may keep the rule`() throws {
        let rows = "INSERT INTO t VALUES ('k', 'a', 'b', 10), ('l', 'c', 'd', 20)"
        let computers = try Computers(Self.schema + rows, Self.tables)
        for name in ["a", "b"] {
            try computers.run(name, "UPDATE t SET n = n + 1;" + Self.rebuild(Self.migrated[2]))
            try computers[name].share(Self.tables)
        }
        try computers.expect("SELECT old, n FROM t ORDER BY id", "12|0 22|0")
        for name in ["a", "b"] { try computers.run(name, "UPDATE t SET old = old + 1, n = n + 1") }
        try computers.expect("SELECT old, n FROM t ORDER BY id", "14|2 24|2")
    }

    @Test func `A computer without evidence follows the peer that has migrated`() throws {
        let computers = try Computers(Self.schema + "INSERT INTO t VALUES ('k', 'a', 'b', 10)", Self.tables)
        try computers.commit("a", Self.rebuild(Self.migrated[0]))
        try computers.run("a", "UPDATE t SET x = 'new'")
        try computers.sync()
        try computers.run("b", "UPDATE t SET x = 'edited';" + Self.rebuild(Self.migrated[0]))
        try computers.expect("SELECT old, x FROM t", "edited|new")
    }

    @Test(arguments: ["t", "u"])
    func `Two tables swap their names, although one has never had a row`(filled: String) throws {
        let schema = "CREATE TABLE t (id TEXT PRIMARY KEY, v); CREATE TABLE u (id TEXT PRIMARY KEY, v)"
        let swap = "ALTER TABLE t RENAME TO w; ALTER TABLE u RENAME TO t; ALTER TABLE w RENAME TO u"
        let (computers, other) = (try Computers(schema, ["t", "u"]), filled == "t" ? "u" : "t")
        try computers.run("a", "INSERT INTO \(filled) VALUES ('k', 'old')")
        try computers.sync()
        try computers.commit("a", swap)
        try computers.run("a", "INSERT INTO \(filled) VALUES ('k', 'new')")
        try computers.sync()
        try computers.run("b", "UPDATE \(filled) SET v = v || '!';" + swap)
        try computers.expect("SELECT \(other).v, \(filled).v FROM t, u", "old!|new")
    }

    @Test func `The rules of a former command line are accepted after a swap`() throws {
        let computers = try Computers(Self.schema, Self.tables)
        try computers.run("a", "ALTER TABLE t RENAME x TO z; ALTER TABLE t RENAME n TO x; ALTER TABLE t RENAME z TO n")
        try computers["a"].share(Self.tables)
        #expect(throws: TablesError.otherRules(table: "t")) {
            try computers["a"].share([SharedTable("t", counters: ["n", "y"])])
        }
    }

    @Test(arguments: [
        "UPDATE t SET z = x, x = x || '2'", "UPDATE t SET z = y, y = NULL", "UPDATE t SET x = y, y = x",
    ])
    func `Edits that move values after a rebuild are not renames`(edit: String) throws {
        let rows = "INSERT INTO t VALUES ('k', 'a', 'b', 10), ('l', 'c', NULL, 20), ('m', 'e', NULL, 30)"
        let computers = try Computers(Self.schema + rows, Self.tables)
        let rebuild = Self.rebuild(Self.original + [("NULL", "z")])
        try computers.run("plain", Self.schema + rows + ";" + rebuild + edit)
        try computers.run("a", rebuild + edit)
        try computers.sync()
        try computers.run("b", rebuild)
        let query = "SELECT * FROM t ORDER BY id"
        try computers.expect(query, computers.text("plain", query))
    }
}
