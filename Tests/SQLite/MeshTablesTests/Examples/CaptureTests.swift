import MeshTables
import Testing

/// Capturing and applying changes under the schema features of real applications.
@Suite struct CaptureTests {
    @Test func `Triggers and generated columns hide no change, and fire once at the receiver`() throws {
        let computers = try Computers(
            """
            CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL, net, gross AS (net * 2) STORED, revision DEFAULT 0);
            CREATE TABLE history (net); INSERT INTO t (id, net) VALUES ('p', 1)
            """, [SharedTable("t", counters: ["revision"])])
        for name in ["a", "b"] {
            try computers.run(
                name,
                """
                CREATE TRIGGER keep AFTER UPDATE OF net ON t BEGIN INSERT INTO history VALUES (NEW.net); END;
                CREATE TRIGGER bump AFTER UPDATE ON t BEGIN
                    UPDATE t SET revision = revision + 1 WHERE id = NEW.id; END
                """)
        }
        try computers.run("a", "UPDATE t SET net = 20")
        try computers.expect("SELECT * FROM t, history", "p|20|40|1|20")
    }

    @Test(arguments: ["INT", "TEXT"])
    func `An update that replaces its own parent, and so deletes itself, deletes both rows`(type: String) throws {
        let computers = try Computers(
            "CREATE TABLE t (id \(type) PRIMARY KEY NOT NULL, parent \(type) REFERENCES t ON DELETE CASCADE)", ["t"])
        try computers.run("a", "INSERT INTO t VALUES (1, NULL), (2, 1), (3, NULL)")
        try computers.sync()
        try computers.run("a", "PRAGMA foreign_keys = ON; UPDATE OR REPLACE t SET id = 1 WHERE id = 2")
        try computers.expect("SELECT id FROM t", "3")
    }

    @Test(arguments: ["ABORT", "REPLACE", "IGNORE", "FAIL", "ROLLBACK"])
    func `A conflict clause does not decide a collision, and triggers keep their own clauses`(clause: String) throws {
        let computers = try Computers(
            """
            CREATE TABLE t (id TEXT NOT NULL, mail, PRIMARY KEY (id) ON CONFLICT \(clause));
            CREATE TABLE last (k UNIQUE, id); INSERT INTO last VALUES (1, '');
            CREATE TRIGGER log AFTER INSERT ON t BEGIN INSERT OR REPLACE INTO last VALUES (1, NEW.id); END
            """, ["t"])
        for name in ["a", "b"] { try computers.commit(name, "INSERT INTO t VALUES ('k', '\(name)')") }
        try computers.sync()
        try computers.run("a", "INSERT INTO t VALUES ('l', 'a')")
        try computers.expect("SELECT t.*, last.id FROM t, last ORDER BY 1", "k|b|l l|a|l")
        #expect(try computers["a"].conflicts.map { $0.lost } == [["a"]])
    }

    @Test(arguments: ["ROLLBACK, 'no'", "ABORT, 'no'", "FAIL, 'no'", "IGNORE"])
    func `A trigger of the receiver cannot refuse a row`(action: String) throws {
        let computers = try Computers("CREATE TABLE t (id INT PRIMARY KEY NOT NULL)", ["t"])
        try computers.run("b", "CREATE TRIGGER no BEFORE INSERT ON t BEGIN SELECT RAISE(\(action)); END")
        try computers.run("a", "INSERT INTO t SELECT key FROM json_each('[0,0,0,0,0,0,0,0,0,0,0,0]')")
        try computers.expect("SELECT count(*) FROM t", "12")
    }

    @Test func `Swapped values and changed keys arrive as updates`() throws {
        let computers = try Computers(
            """
            CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL, place); INSERT INTO t VALUES ('x', 1), ('y', 2), ('z', 3);
            CREATE TABLE events (what); CREATE TABLE files (id REFERENCES t ON UPDATE CASCADE ON DELETE CASCADE);
            INSERT INTO files VALUES ('z');
            CREATE TRIGGER d AFTER DELETE ON t BEGIN INSERT INTO events VALUES ('deleted'); END;
            CREATE TRIGGER u AFTER UPDATE ON t BEGIN INSERT INTO events VALUES (OLD.place || NEW.id || NEW.place); END
            """, ["t"])
        try computers.run(
            "a", "UPDATE t SET place = -place WHERE place < 3; UPDATE t SET place = 3 + place WHERE place < 0")
        try computers.run("a", "UPDATE t SET id = 'w' WHERE id = 'z'")
        try computers.expect("SELECT rowid, * FROM t ORDER BY 1", "1|x|2 2|y|1 3|w|3")
        #expect(computers.text("b", "SELECT * FROM events ORDER BY 1") == "1x2 2y1 3w3")
        #expect(computers.text("b", "SELECT * FROM files") == "w")
    }

    private static let keyChanges: [(String, String)] = [
        ("UPDATE t SET id = 'a' WHERE id = 'b'", "a|of b z|of a"),
        ("UPDATE t SET id = 'a' WHERE id = 'b'; UPDATE t SET id = 'b' WHERE id = 'z'", "a|of b b|of a"),
        ("DELETE FROM t WHERE id = 'z'; UPDATE t SET id = 'a' WHERE id = 'b'", "a|of b"),
        ("INSERT INTO t VALUES ('a', 1)", "b|of b z|of a"),
    ]

    @Test(arguments: keyChanges, [false, true])
    func `Unshared children follow keys that are shifted, swapped or reused`(change: (String, String), isSplit: Bool)
        throws
    {
        let computers = try Computers(
            """
            CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL, v); INSERT INTO t VALUES ('a', 1), ('b', 1);
            CREATE TABLE files (id REFERENCES t ON UPDATE CASCADE ON DELETE CASCADE, note);
            INSERT INTO files SELECT id, 'of ' || id FROM t
            """, ["t"])
        try computers.run("a", "PRAGMA foreign_keys = ON; UPDATE t SET id = 'z' WHERE id = 'a'")
        if isSplit { _ = try computers["a"].progress }
        try computers.run("a", "PRAGMA foreign_keys = ON; " + change.0)
        try computers.expect("SELECT id, note FROM files JOIN t USING (id) ORDER BY id", change.1)
        try computers.expect("SELECT count(*) FROM files WHERE id NOT IN (SELECT id FROM t)", "0")
        #expect(try computers["b"].digests().tables == computers["a"].digests().tables)
        #expect(try computers["b"].captureMissedChanges() == 0)
    }

    @Test func `The same change of a key on two computers does not double a counter`() throws {
        let computers = try Computers(
            "CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL, n); INSERT INTO t VALUES ('x', 10)",
            [SharedTable("t", counters: ["n"])])
        for name in ["a", "b"] { try computers.commit(name, "UPDATE t SET id = upper(id)") }
        for name in ["a", "b"] { try computers.commit(name, "UPDATE t SET n = n + 1") }
        try computers.expect("SELECT * FROM t", "X|12")
    }

    @Test func `A value that a merge expression fails on is listed`() throws {
        let computers = try Computers(
            "CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL, v); INSERT INTO t VALUES ('x', '{}')",
            [SharedTable("t", merges: ["v": "json_patch(a, b)"])])
        for name in ["a", "b"] { try computers.commit(name, "UPDATE t SET v = '\(name)'") }
        try computers.expect("SELECT v FROM t", "b")
        #expect(try computers["b"].conflicts.map { $0.lost } == [["a"]])
    }

    @Test func `Merged sets keep long numbers and strings with NUL as they were written`() throws {
        let computers = try Computers(
            "CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL, s); INSERT INTO t VALUES ('x', '[]')",
            [SharedTable("t", sets: ["s"])]
        )
        let elements = #""\", ]","a\u0000b",0.30000000000000004,18446744073709551557,1e400,[1,2]"#
        try computers.commit("a", "UPDATE t SET s = '[ \(elements) ]'")
        try computers.commit("b", "UPDATE t SET s = '[true]'")
        try computers.expect("SELECT s FROM t", "[\(elements),true]")
    }

    @Test func `Counters and sets keep values that do not fit them`() throws {
        let computers = try Computers(
            "CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL, n, tags)",
            [SharedTable("t", counters: ["n"], sets: ["tags"])])
        try computers.run("a", "INSERT INTO t VALUES ('k', 19.99, 'beach,summer'), ('l', NULL, '[2, 1]')")
        try computers.expect("SELECT * FROM t ORDER BY id", "k|19.99|beach,summer l||[2, 1]")
        try computers.run("a", "UPDATE t SET n = 1, tags = '[1, 3]' WHERE id = 'l'")
        try computers.run("b", "UPDATE t SET n = 2, tags = '[2, 1, 4]' WHERE id = 'l'")
        try computers.expect("SELECT * FROM t WHERE id = 'l'", "l|3|[1,3,4]")
    }

    @Test func `The dry run refuses what would fail later or be damaged`() throws {
        let computers = try Computers()
        try computers.run(
            "a",
            """
            CREATE TABLE money (id PRIMARY KEY NOT NULL, n, tags); INSERT INTO money VALUES (1, 19.99, 'x');
            CREATE TABLE calls (id PRIMARY KEY NOT NULL); CREATE TRIGGER c AFTER DELETE ON calls BEGIN SELECT own();
            END;
            CREATE TABLE mesh_log (line)
            """)
        let tables = [SharedTable("money", counters: ["n"], sets: ["tags"]), "calls"]
        let errors = try SharedDatabase.validationErrors(for: tables, in: computers.path("a")).map { "\($0)" }
        try #require(errors.count == 4)
        for (error, part) in zip(errors, ["mesh_log", "holds 19.99", "holds 'x'", "no such function: own"]) {
            #expect(error.contains(part))
        }
    }

    @Test func `A statement with RETURNING is captured outside a transaction`() throws {
        let computers = try Computers(
            "CREATE TABLE t (id INT PRIMARY KEY NOT NULL DEFAULT 1, state DEFAULT open)", ["t"])
        #expect(try computers["a"].rows("INSERT INTO t DEFAULT VALUES RETURNING id") == [[1]])
        try computers.expect("SELECT * FROM t", "1|open")
    }

    @Test func `An append-only table refuses updates, and a replaced row returns`() throws {
        let computers = try Computers(
            "CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL, v); INSERT INTO t VALUES ('k', 1)",
            [SharedTable("t", isAppendOnly: true)])
        #expect(throws: TablesError.appendOnly(table: "t")) { try computers["a"].run("UPDATE t SET v = 2") }
        try computers.run("a", "INSERT OR REPLACE INTO t VALUES ('k', 3)")
        try computers.expect("SELECT * FROM t", "k|1")
    }

    @Test func `Deferred bookkeeping sends changes without writing to the file, and survives a restart`() throws {
        let computers = try Computers(
            "CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL, n); INSERT INTO t VALUES ('k', 0)",
            [SharedTable("t", counters: ["n"])])
        try computers["a"].pace.defersBookkeeping = true
        try computers.commit("a", "UPDATE t SET n = n + 1")
        let (author, application) = (try computers["a"].author, try #require(ExternalWriter(computers.path("a"))))
        for count in 2...4 {
            #expect(application.run("UPDATE t SET n = n + 1"))
            let version = application.text("PRAGMA data_version")
            try computers.expect("SELECT n FROM t", "\(count)")
            #expect(application.text("PRAGMA data_version") == version)
        }
        computers.close("a")
        #expect(try computers["a"].hasDeferredBookkeeping && computers["a"].author == author)
        try computers.run("a", "UPDATE t SET n = n + 1")
        try computers.expect("SELECT n FROM t", "5")
        #expect(try !computers["a"].hasDeferredBookkeeping)
    }

    @Test(arguments: ["ABORT", "ROLLBACK"])
    func `A trigger that refuses a remote change does not keep the others from running`(action: String) throws {
        let computers = try Computers(
            """
            CREATE TABLE t (id INT PRIMARY KEY NOT NULL, n); INSERT INTO t VALUES (1, 0);
            CREATE TABLE latest AS SELECT 0 AS n;
            CREATE TRIGGER step BEFORE UPDATE ON t WHEN NEW.n <> OLD.n + 1 BEGIN SELECT RAISE(\(action), 'no'); END;
            CREATE TRIGGER follow AFTER UPDATE ON t BEGIN UPDATE latest SET n = NEW.n; END
            """, ["t"])
        try computers.run("a", "UPDATE t SET n = 1; UPDATE t SET n = 2")
        try computers.expect("SELECT t.n, latest.n FROM t, latest", "2|2")
        #expect(try computers["b"].takeNotices().contains { $0.hasPrefix("the trigger step was skipped") })
    }

    @Test func `Keys are compared with the collation of the key, not that of the column`() throws {
        let computers = try Computers(
            "CREATE TABLE t (c NOT NULL COLLATE RTRIM, PRIMARY KEY (c COLLATE BINARY))", ["t"])
        try computers.run("a", "INSERT INTO t VALUES ('a'), ('a ')")
        try computers.expect("SELECT count(*) FROM t", "2")
    }
}
