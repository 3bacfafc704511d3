import MeshCore
import MeshTables
import Testing

struct VerdictTests {
    private static let numbered = "CREATE TABLE items (id INTEGER PRIMARY KEY);"

    /// A schema, and a part of each risk of its table `t`.
    private static let cases: [(String, [String])] = [
        ("CREATE TABLE t (id TEXT PRIMARY KEY, a CHECK (a > 0), b DEFAULT 'check (a, b)', UNIQUE (id, a))", []),
        ("CREATE TABLE t (id INT PRIMARY KEY, owner_id)", []),
        ("CREATE TABLE t (id INTEGER PRIMARY KEY)", ["both rows get new ones"]),
        (numbered + "CREATE TABLE t (k TEXT PRIMARY KEY, item_id REFERENCES items, valid INT)", []),
        (
            numbered + "CREATE TABLE t (k TEXT PRIMARY KEY, entity_id, ownerId, item INT)",
            ["entity_id", "ownerId", "item "]
        ),
        ("CREATE TABLE t (id INTEGER PRIMARY KEY); CREATE TABLE local (t_id)", ["both rows", "local.t_id"]),
        (
            "CREATE TABLE t (k TEXT PRIMARY KEY, l REFERENCES local); CREATE TABLE local (k PRIMARY KEY)",
            ["share local too"]
        ),
        ("CREATE TABLE t (k TEXT PRIMARY KEY, a UNIQUE)", ["the same a, one is parked until"]),
        ("CREATE TABLE t (k TEXT PRIMARY KEY, a); CREATE UNIQUE INDEX i ON t (a)", ["the same a, one is parked until"]),
        ("CREATE TABLE t (k TEXT PRIMARY KEY, a); CREATE UNIQUE INDEX i ON t (lower(a))", ["the same value in i"]),
        (
            "CREATE TABLE t (k TEXT PRIMARY KEY, a UNIQUE); CREATE TABLE items (k TEXT PRIMARY KEY REFERENCES t)",
            ["rows of items"]
        ),
        ("CREATE TABLE t (k TEXT PRIMARY KEY, a, \"b c\", CHECK (abs(a) < [b c]))", ["changes of a, b c"]),
        ("CREATE TABLE t (k TEXT PRIMARY KEY); INSERT INTO t VALUES (NULL)", ["NULL in their key"]),
    ]

    @Test(arguments: cases) func `A table has exactly the risks of its schema`(schema: String, parts: [String]) throws {
        let computers = try Computers()
        try computers.run("a", schema)
        let risks = try #require(TableVerdict.all(of: ["t", "items"], in: computers.path("a")).last).risks
        #expect(risks.count == parts.count && zip(risks, parts).allSatisfy { $0.contains($1) }, "\(risks)")
    }

    @Test func `Names that differ only in their Unicode normalization are refused`() throws {
        let computers = try Computers()
        try computers.run("a", "CREATE TABLE t (k PRIMARY KEY, caf\u{e9}, cafe\u{301})")
        #expect(throws: TablesError.self) { try computers["a"].share(["t"]) }
    }

    @Test func `Sharing in a temporary copy leaves the file alone`() throws {
        let computers = try Computers()
        try computers.run("a", "PRAGMA page_size = 1024; PRAGMA journal_mode = WAL; CREATE TABLE t (k PRIMARY KEY)")
        let copy = try SharedDatabase(copyOf: computers.path("a"))
        try copy.share(["t"])
        #expect(try copy.sharedTables == ["t"])
        #expect(computers.text("a", "SELECT count(*) FROM sqlite_schema WHERE name LIKE 'mesh%'") == "0")
    }
}
