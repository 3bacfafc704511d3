import MeshCore
import MeshTables
import Testing

struct SchemaReviewTests {
    private static let numbered = "CREATE TABLE items (id INTEGER PRIMARY KEY);"
    private static let key = "k TEXT PRIMARY KEY NOT NULL"
    private static let keyed = "CREATE TABLE items (\(key), total);"

    private static let rule = "triggerRule t (trigger g)"
    private static let value = "triggerValue t.a (trigger g)"

    private static func trigger(_ body: String, on table: String = "t") -> String {
        keyed + "CREATE TABLE t (\(key), a, b, c, hits); CREATE TABLE local (a); "
            + "CREATE TRIGGER g BEFORE INSERT ON \(table) BEGIN \(body); END"
    }

    /// A schema, and the cause and place of each warning about its table `t`.
    private static let cases: [(String, [String])] = [
        (
            "CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL, a CHECK (a > 0), b DEFAULT 'check (a, b)', UNIQUE (id, a))",
            []
        ),
        ("CREATE TABLE t (id INT PRIMARY KEY NOT NULL, owner_id)", []),
        ("CREATE TABLE t (id INTEGER PRIMARY KEY)", ["automaticID t.id"]),
        (numbered + "CREATE TABLE t (k TEXT PRIMARY KEY NOT NULL, item_id REFERENCES items, valid INT)", []),
        (
            numbered + "CREATE TABLE t (k TEXT PRIMARY KEY NOT NULL, entity_id, ownerId, item INT)",
            ["undeclaredReference t.entity_id", "undeclaredReference t.ownerId", "undeclaredReference t.item"]
        ),
        (
            "CREATE TABLE t (id INTEGER PRIMARY KEY); CREATE TABLE local (t_id)",
            ["automaticID t.id", "undeclaredReference local.t_id"]
        ),
        (
            "CREATE TABLE t (k TEXT PRIMARY KEY NOT NULL, l REFERENCES local); CREATE TABLE local (k PRIMARY KEY)",
            ["unsharedParent t.l -> local"]
        ),
        ("CREATE TABLE t (k TEXT PRIMARY KEY NOT NULL, a UNIQUE)", ["uniqueValue t.a"]),
        (
            "CREATE TABLE t (k TEXT PRIMARY KEY NOT NULL, a); CREATE UNIQUE INDEX i ON t (a)",
            ["uniqueValue t.a"]
        ),
        (
            "CREATE TABLE t (k TEXT PRIMARY KEY NOT NULL, a); CREATE UNIQUE INDEX i ON t (lower(a))",
            ["uniqueValue t (index i)"]
        ),
        (
            "CREATE TABLE t (\(key), a UNIQUE); CREATE TABLE items (\(key) REFERENCES t)",
            ["uniqueValue t.a"]
        ),
        (
            "CREATE TABLE t (k TEXT PRIMARY KEY NOT NULL, a, \"b c\", CHECK (abs(a) < [b c]))",
            ["constraintOnColumns t(a, b c)"]
        ),
        ("CREATE TABLE t (k TEXT PRIMARY KEY)", ["nullKey t.k"]),
        ("CREATE TABLE t (k TEXT PRIMARY KEY) WITHOUT ROWID", []),
        ("CREATE TABLE t (k TEXT PRIMARY KEY) STRICT", []),
        (
            "CREATE TABLE t (\(key), user_id INT); CREATE TABLE users (id INTEGER PRIMARY KEY)",
            ["undeclaredReference t.user_id", "unsharedParent t.user_id -> users"]
        ),
        (numbered + "CREATE TABLE t (item_id INT PRIMARY KEY NOT NULL)", ["undeclaredReference t.item_id"]),
        (numbered + "CREATE TABLE t (t_id INT PRIMARY KEY NOT NULL)", []),
        (keyed + "CREATE TABLE t (\(key), item_id TEXT, item TEXT)", ["undeclaredReference t.item_id"]),
        ("CREATE TABLE t (\(key), a, b, c AS (abs(b) - a), d AS (c) CHECK (d > 0))", ["constraintOnColumns t(a, b)"]),
        ("CREATE TABLE t (\(key), a, b, c AS (coalesce(a, b)) NOT NULL)", ["constraintOnColumns t(a, b)"]),
        ("CREATE TABLE t (\(key), a /* CHECK (a < b) */, b, c AS (a + b), d AS (a) NOT NULL)", []),
        (keyed + "CREATE TABLE t (\(key), a, b AS (a) REFERENCES items)", ["generatedReference t.b"]),
        (trigger("SELECT RAISE(ABORT, 'taken') FROM t WHERE a = NEW.a"), [rule]),
        (trigger("DELETE FROM t WHERE a = NEW.a"), [rule]),
        (trigger("UPDATE OR IGNORE t SET a = a + 1"), [value]),
        (trigger("UPDATE t SET a = NEW.b * NEW.c"), [value]),
        (trigger("UPDATE t SET a = lower(NEW.b) WHERE k = NEW.k"), []),
        (trigger("UPDATE t SET a = 0 WHERE k <> NEW.k"), [rule]),
        (trigger("UPDATE t SET a = 0 WHERE k IN (SELECT k FROM t WHERE k != NEW.k)"), [value]),
        (trigger("UPDATE t SET a = NEW.total WHERE b = NEW.k", on: "items"), [rule]),
        (trigger("UPDATE t SET a = (SELECT count(*) FROM items) WHERE k = NEW.k", on: "items"), [value]),
        (trigger("UPDATE t SET hits = hits + 1 WHERE rowid = NEW.rowid"), []),
        (trigger("UPDATE t SET a = a + 1", on: "local"), [value]),
        (trigger("SELECT RAISE(ABORT, 'no') WHERE NEW.a > NEW.b"), [rule]),
        ("CREATE TABLE t (\(key), hits CHECK (hits >= 0))", ["constraintOnMerge t.hits"]),
        ("CREATE TABLE t (\(key), parent TEXT REFERENCES t)", ["selfReference t.parent"]),
        ("CREATE TABLE t (\(key), parent_id TEXT)", ["selfReference t.parent_id"]),
        ("CREATE TABLE t (list TEXT NOT NULL, n INT NOT NULL, done, PRIMARY KEY (list, n))", ["position t.n"]),
        ("CREATE TABLE t (a TEXT NOT NULL, b_id INT NOT NULL, PRIMARY KEY (a, b_id))", []),
        ("CREATE TABLE t (trial TEXT NOT NULL, heartbeat DATETIME NOT NULL, PRIMARY KEY (trial, heartbeat))", []),
        ("CREATE TABLE t (\(key), sequence BLOB, votes JSON, balance DECIMAL(9, 2))", ["total t.balance"]),
        (
            "CREATE TABLE t (\(key), lft INT, sortOrder REAL, phone_number TEXT)",
            ["position t.lft", "position t.sortOrder"]
        ),
        ("CREATE TABLE t (\(key), stock INT, view_count, hits INT, country)", ["total t.stock", "total t.view_count"]),
        ("CREATE TABLE t (\(key)); CREATE TABLE local (k REFERENCES t)", ["unsharedChild local -> t"]),
        (
            "CREATE TABLE t (\(key), p REFERENCES auth_permission); CREATE TABLE auth_permission (id PRIMARY KEY)",
            ["localParent t.p -> auth_permission"]
        ),
        ("CREATE TABLE t (\(key), length, a CHECK (length(a) < 9))", []),
        (
            "CREATE TABLE t (\(key), a, b, FOREIGN KEY (a, b) REFERENCES t (k, k))",
            ["compositeReference t(a, b)", "selfReference t(a, b)"]
        ),
        (
            trigger("UPDATE t SET a = 1 WHERE NEW.k = k; DELETE FROM local; SELECT RAISE(ABORT, 'no') WHERE NEW.a < 0"),
            []
        ),
    ]

    @Test(arguments: cases) func `A table has exactly the warnings of its schema`(schema: String, expected: [String])
        throws
    {
        let computers = try Computers()
        try computers.run("a", schema)
        let warnings = try SchemaReview.warnings(for: ["t", "items"], merged: [("t", "hits")], in: computers.path("a"))
        #expect(warnings.filter { $0.table == "t" }.map { "\($0.cause) \($0.place)" } == expected)
    }

    @Test func `Files have a schema in common only if all their tables and columns were once the same`() throws {
        let users = "CREATE TABLE users (id INTEGER PRIMARY KEY, name);"
        let computers = try Computers(users, ["users"])
        try computers.commit("b", "ALTER TABLE users ADD COLUMN email")
        let own = Set(try computers["a"].schemaHistory)
        #expect(try own.count == 1 && !own.isDisjoint(with: computers["b"].schemaHistory))
        let others = ["CREATE TABLE posts (a)", "ALTER TABLE users ADD COLUMN motto", "PRAGMA application_id = 7"]
        for (name, difference) in zip(["c", "d", "e"], others) {
            try computers.add(name, users + difference, ["users"])
            #expect(try own.isDisjoint(with: computers[name].schemaHistory))
        }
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
