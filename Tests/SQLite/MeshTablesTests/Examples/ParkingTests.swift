import MeshCore
import MeshTables
import Testing

/// Rows that the constraints of one computer refuse, and those that refer to them.
@Suite struct ParkingTests {
    private static let children: String = """
        CREATE TABLE posts (id TEXT PRIMARY KEY NOT NULL, user REFERENCES users, answers REFERENCES posts);
        CREATE TABLE log (post);
        CREATE TRIGGER logged AFTER INSERT ON posts BEGIN INSERT INTO log VALUES (NEW.id); END;
        """

    @Test func `A computer that has yet to relax a constraint lists orphans, and gets their parent when it does`()
        throws
    {
        let computers = try Computers(
            "CREATE TABLE users (id INT PRIMARY KEY NOT NULL, login NOT NULL);" + Self.children, ["posts", "users"])
        let rebuild = """
            CREATE TABLE new (id INT PRIMARY KEY NOT NULL, login); INSERT INTO new SELECT * FROM users;
            DROP TABLE users;
            ALTER TABLE new RENAME TO users
            """
        try computers.commit("a", rebuild)
        try computers.run("a", "INSERT INTO users VALUES (1, NULL); INSERT INTO posts VALUES ('p', 1, NULL)")
        try computers.sync()
        try computers.run("a", "INSERT INTO posts VALUES ('q', NULL, 'p')")
        try computers.sync()
        #expect(try computers["b"].parkedRows.count == 1 && computers["b"].orphans.map { $0.key } == [["p"]])
        try computers.run("b", rebuild)
        try computers.expect("SELECT * FROM posts ORDER BY id", "p|1| q||p")
        try computers.expect("SELECT * FROM log ORDER BY post", "p q")
        try computers.expect("PRAGMA foreign_key_check", "")
    }

    /// Returns two databases of which `b` has parked the row 2, because only it has a constraint.
    private func computersWithParkedRow(_ objects: String = "") throws -> Computers {
        let computers = try Computers()
        try computers.add("a", "CREATE TABLE t (id INT PRIMARY KEY NOT NULL, u, v)", ["t"])
        try computers.add(
            "b", "CREATE TABLE t (id INT PRIMARY KEY NOT NULL, u CHECK (u <> 'bad'), v);" + objects, ["t"])
        try computers.run("a", "INSERT INTO t VALUES (1, 'x', 0), (2, 'y', 0)")
        try computers.sync()
        try computers.run("a", "UPDATE t SET u = 'bad' WHERE id = 2")
        try computers.sync()
        #expect(try computers["b"].parkedRows.map { $0.row } == [[2, "bad", 0]])
        #expect(computers.text("b", "SELECT id FROM t") == "1")
        return computers
    }

    @Test func `A parked row goes on merging, and returns once it fits`() throws {
        let computers = try computersWithParkedRow()
        for change in ["v = 5", "u = 'good'"] {
            try computers.run("a", "UPDATE t SET \(change) WHERE id = 2")
            try computers.sync()
        }
        try computers.expect("SELECT * FROM t ORDER BY id", "1|x|0 2|good|5")
        #expect(try computers["b"].parkedRows.isEmpty)
    }

    @Test func `Inserting the key of a parked row lists the values that it replaces`() throws {
        let computers = try computersWithParkedRow()
        try computers.run("b", "INSERT INTO t VALUES (2, 'new', 1)")
        try computers.expect("SELECT * FROM t ORDER BY id", "1|x|0 2|new|1")
        try computers.expect("SELECT column_name, lost_value FROM mesh_lost_values ORDER BY 1", "u|bad")
    }

    @Test func `Unshared children outlast the triggers of a parked row`() throws {
        let computers = try computersWithParkedRow(
            """
            CREATE TABLE local (t REFERENCES t, v); INSERT INTO local VALUES (2, 'note');
            CREATE TRIGGER tidy AFTER DELETE ON t BEGIN DELETE FROM local WHERE t = OLD.id; END
            """)
        try computers.run("a", "UPDATE t SET u = 'good' WHERE id = 2")
        try computers.sync()
        #expect(computers.text("b", "SELECT u, local.v FROM local JOIN t ON id = t") == "good|note")
    }

    @Test func `A row that is parked while a required column is added can return`() throws {
        let computers = try computersWithParkedRow()
        for name in ["b", "a"] {
            try computers.commit(
                name, rebuilding("t", as: "id INT PRIMARY KEY NOT NULL, u, v, w NOT NULL", copying: "*, 7"))
        }
        try computers.expect("SELECT id, u, w FROM t ORDER BY id", "1|x|7 2|bad|7")
    }
}
