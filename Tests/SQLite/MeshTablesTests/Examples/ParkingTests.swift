import MeshCore
import MeshTables
import Testing

/// Rows that refer to a parked row.
@Suite struct ParkingTests {
    private static let children: String = """
        CREATE TABLE posts (id TEXT PRIMARY KEY, user REFERENCES users, answers REFERENCES posts);
        CREATE TABLE log (post);
        CREATE TRIGGER logged AFTER INSERT ON posts BEGIN INSERT INTO log VALUES (NEW.id); END;
        """

    @Test func `A computer that has yet to relax a constraint has no orphans, and gets the rows when it does`() throws {
        let computers = try Computers(
            "CREATE TABLE users (id INTEGER PRIMARY KEY, login NOT NULL);" + Self.children, ["posts", "users"])
        let rebuild = """
            CREATE TABLE new (id INTEGER PRIMARY KEY, login); INSERT INTO new SELECT * FROM users; DROP TABLE users;
            ALTER TABLE new RENAME TO users
            """
        try computers.commit("a", rebuild)
        try computers.run("a", "INSERT INTO users (login) VALUES (NULL); INSERT INTO posts VALUES ('p', 1, NULL)")
        try computers.sync()
        try computers.run("a", "INSERT INTO posts VALUES ('q', NULL, 'p')")
        try computers.expect("PRAGMA foreign_key_check", "")
        #expect(try computers["b"].parkedRows.count == 3)
        try computers.run("b", rebuild)
        try computers.expect("SELECT * FROM posts ORDER BY id", "p|1| q||p")
        try computers.expect("SELECT * FROM log ORDER BY post", "p q")
    }

    @Test func `The children of a row that loses a unique value leave and return with it`() throws {
        let computers = try Computers(
            "CREATE TABLE users (id TEXT PRIMARY KEY, login UNIQUE);" + Self.children, ["users", "posts"])
        for name in ["a", "b"] {
            try computers.commit(
                name,
                """
                INSERT INTO users VALUES ('\(name)', 'ann');
                INSERT INTO posts VALUES ('\(name)1', '\(name)', '\(name)2'), ('\(name)2', NULL, '\(name)1')
                """)
        }
        try computers.expect("SELECT id FROM posts ORDER BY id", "b1 b2")
        try computers.run("a", "UPDATE users SET login = 'bea'")
        try computers.expect("SELECT id FROM posts ORDER BY id", "a1 a2 b1 b2")
    }

    @Test func `A row that excludes its own parent is parked with it`() throws {
        let computers = try Computers(
            "CREATE TABLE t (id TEXT PRIMARY KEY, name UNIQUE, parent REFERENCES t); INSERT INTO t VALUES (1, 1, NULL)",
            ["t"])
        try computers.commit("a", "UPDATE t SET name = 'x'")
        try computers.commit("b", "INSERT INTO t VALUES (2, 'x', '1')")
        try computers.expect("SELECT count(*) FROM t", "0")
        #expect(try computers["a"].parkedRows.count == 2)
    }

    private static let collision: String =
        "CREATE TABLE t (id INTEGER PRIMARY KEY, u UNIQUE); INSERT INTO t VALUES (1, 'x'), (2, 'y');"

    private func parkSecondRow(_ computers: Computers) throws {
        try computers.commit("a", "UPDATE t SET u = 'k' WHERE id = 2")
        try computers.commit("b", "UPDATE t SET u = 'k' WHERE id = 1")
        try computers.expect("SELECT * FROM t", "1|k")
    }

    @Test func `Unshared children outlast the triggers of a parked row, and a row that takes its id`() throws {
        let computers = try Computers(
            Self.collision + """
                CREATE TABLE local (t REFERENCES t, v); INSERT INTO local VALUES (2, 'note');
                CREATE TRIGGER tidy AFTER DELETE ON t BEGIN DELETE FROM local WHERE t = OLD.id; END;
                CREATE TRIGGER start AFTER INSERT ON t BEGIN INSERT INTO local VALUES (NEW.id, 'start'); END;
                """, ["t"])
        try parkSecondRow(computers)
        try computers.commit("a", "INSERT INTO t (u) VALUES ('new')")
        try computers.sync()
        try computers.run("b", "UPDATE t SET u = 'x' WHERE id = 1")
        try computers.expect("SELECT u, v FROM local LEFT JOIN t ON id = t ORDER BY u", "k|note new|start")
    }

    @Test func `A row that is parked while a required column is added can return`() throws {
        let computers = try Computers(Self.collision, ["t"])
        try parkSecondRow(computers)
        for name in ["a", "b"] {
            try computers.commit(
                name,
                """
                CREATE TABLE new (id INTEGER PRIMARY KEY, u UNIQUE, w NOT NULL); INSERT INTO new SELECT *, 7 FROM t;
                DROP TABLE t; ALTER TABLE new RENAME TO t
                """)
        }
        try computers.run("b", "UPDATE t SET u = 'x' WHERE id = 1")
        try computers.expect("SELECT * FROM t ORDER BY id", "1|x|7 2|k|7")
    }

    @Test func `Deleting a row also deletes a parked one that differs only in its automatic id`() throws {
        let computers = try Computers("CREATE TABLE m (id INTEGER PRIMARY KEY, u, g, note, UNIQUE (u, g))", ["m"])
        for name in ["a", "b"] {
            try computers.commit(name, "INSERT INTO m (u, g, note) VALUES (1, 1, ''), (2, 2, '\(name)')")
        }
        try computers.sync()
        try computers.run("a", "DELETE FROM m")
        try computers.expect("SELECT u, note FROM m", "2|a")
        #expect(try computers["a"].conflicts.map { $0.lost } == [[3, 1, 1, ""]] && computers["b"].parkedRows.isEmpty)
    }
}
