import MeshCore
import MeshTables
import Testing

struct VerdictTests {
    private static let numbered = "CREATE TABLE items (id INTEGER PRIMARY KEY);"
    private static let key = "k TEXT PRIMARY KEY NOT NULL"
    private static let keyed = "CREATE TABLE items (\(key), total);"

    private static func trigger(_ body: String, on table: String = "t") -> String {
        keyed + "CREATE TABLE t (\(key), a, b, c, hits); CREATE TABLE local (a); "
            + "CREATE TRIGGER g BEFORE INSERT ON \(table) BEGIN \(body); END"
    }

    /// A schema, and a part of each risk of its table `t`.
    private static let cases: [(String, [String])] = [
        (
            "CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL, a CHECK (a > 0), b DEFAULT 'check (a, b)', UNIQUE (id, a))",
            []
        ),
        ("CREATE TABLE t (id INT PRIMARY KEY NOT NULL, owner_id)", []),
        ("CREATE TABLE t (id INTEGER PRIMARY KEY)", ["both rows get new ones"]),
        (numbered + "CREATE TABLE t (k TEXT PRIMARY KEY NOT NULL, item_id REFERENCES items, valid INT)", []),
        (
            numbered + "CREATE TABLE t (k TEXT PRIMARY KEY NOT NULL, entity_id, ownerId, item INT)",
            ["entity_id", "ownerId", "item "]
        ),
        ("CREATE TABLE t (id INTEGER PRIMARY KEY); CREATE TABLE local (t_id)", ["both rows", "local.t_id"]),
        (
            "CREATE TABLE t (k TEXT PRIMARY KEY NOT NULL, l REFERENCES local); CREATE TABLE local (k PRIMARY KEY)",
            ["share local too"]
        ),
        ("CREATE TABLE t (k TEXT PRIMARY KEY NOT NULL, a UNIQUE)", ["the same a, one is parked until"]),
        (
            "CREATE TABLE t (k TEXT PRIMARY KEY NOT NULL, a); CREATE UNIQUE INDEX i ON t (a)",
            ["the same a, one is parked until"]
        ),
        (
            "CREATE TABLE t (k TEXT PRIMARY KEY NOT NULL, a); CREATE UNIQUE INDEX i ON t (lower(a))",
            ["the same value in i"]
        ),
        (
            "CREATE TABLE t (\(key), a UNIQUE); CREATE TABLE items (\(key) REFERENCES t)",
            ["rows of items"]
        ),
        ("CREATE TABLE t (k TEXT PRIMARY KEY NOT NULL, a, \"b c\", CHECK (abs(a) < [b c]))", ["changes of a, b c"]),
        ("CREATE TABLE t (k TEXT PRIMARY KEY)", ["NULL in their key"]),
        ("CREATE TABLE t (k TEXT PRIMARY KEY) WITHOUT ROWID", []),
        ("CREATE TABLE t (k TEXT PRIMARY KEY) STRICT", []),
        ("CREATE TABLE t (\(key), user_id INT); CREATE TABLE users (id INTEGER PRIMARY KEY)", ["share users too"]),
        (numbered + "CREATE TABLE t (item_id INT PRIMARY KEY NOT NULL)", ["item_id does not follow"]),
        (numbered + "CREATE TABLE t (t_id INT PRIMARY KEY NOT NULL)", []),
        (keyed + "CREATE TABLE t (\(key), item_id TEXT, item TEXT)", ["item_id may refer to a row of items"]),
        ("CREATE TABLE t (\(key), a, b, c AS (abs(b) - a), d AS (c) CHECK (d > 0))", ["changes of a, b"]),
        ("CREATE TABLE t (\(key), a, b, c AS (coalesce(a, b)) NOT NULL)", ["their NOT NULL in c"]),
        ("CREATE TABLE t (\(key), a /* CHECK (a < b) */, b, c AS (a + b), d AS (a) NOT NULL)", []),
        (keyed + "CREATE TABLE t (\(key), a, b AS (a) REFERENCES items)", ["b is generated"]),
        (trigger("SELECT RAISE(ABORT, 'taken') FROM t WHERE a = NEW.a"), ["break its rule"]),
        (trigger("DELETE FROM t WHERE a = NEW.a"), ["break its rule"]),
        (trigger("UPDATE OR IGNORE t SET a = a + 1"), ["computes a"]),
        (trigger("UPDATE t SET a = NEW.b * NEW.c"), ["computes a"]),
        (trigger("UPDATE t SET a = lower(NEW.b) WHERE k = NEW.k"), []),
        (trigger("UPDATE t SET a = 0 WHERE k <> NEW.k"), ["break its rule"]),
        (trigger("UPDATE t SET a = 0 WHERE k IN (SELECT k FROM t WHERE k != NEW.k)"), ["the trigger g"]),
        (trigger("UPDATE t SET a = NEW.total WHERE b = NEW.k", on: "items"), ["break its rule"]),
        (trigger("UPDATE t SET a = (SELECT count(*) FROM items) WHERE k = NEW.k", on: "items"), ["computes a"]),
        (trigger("UPDATE t SET hits = hits + 1 WHERE rowid = NEW.rowid"), []),
        (trigger("UPDATE t SET a = a + 1", on: "local"), ["computes a"]),
        (trigger("SELECT RAISE(ABORT, 'no') WHERE NEW.a > NEW.b"), ["break its rule"]),
        ("CREATE TABLE t (\(key), hits CHECK (hits >= 0))", ["merged value of hits"]),
        ("CREATE TABLE t (\(key), length, a CHECK (length(a) < 9))", []),
        ("CREATE TABLE t (\(key), a, b, FOREIGN KEY (a, b) REFERENCES t (k, k))", ["different ones of a, b"]),
        (
            trigger("UPDATE t SET a = 1 WHERE NEW.k = k; DELETE FROM local; SELECT RAISE(ABORT, 'no') WHERE NEW.a < 0"),
            []
        ),
    ]

    @Test(arguments: cases) func `A table has exactly the risks of its schema`(schema: String, parts: [String]) throws {
        let computers = try Computers()
        try computers.run("a", schema)
        let verdicts = try TableVerdict.all(of: ["t", "items"], merged: [("t", "hits")], in: computers.path("a"))
        let risks = try #require(verdicts.last).risks
        #expect(risks.count == parts.count && zip(risks, parts).allSatisfy { $0.contains($1) }, "\(risks)")
    }

    @Test(arguments: ["caf\u{e9}, cafe\u{301}", "\u{c9}tage, E\u{301}tage", "CAF\u{e9}, cafE\u{301}"])
    func `Names that differ only in their Unicode normalization are refused`(columns: String) throws {
        let computers = try Computers()
        try computers.run("a", "CREATE TABLE t (k PRIMARY KEY, \(columns))")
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
