import MeshCore
import MeshTables
import Testing

/// Changes that no trigger notes, because the table was rebuilt or unshared, and foreign keys that come late.
@Suite struct UnseenChangeTests {
    private static func rebuild(_ table: String, _ columns: String, copying list: String = "*") -> String {
        """
        CREATE TABLE new (\(columns)); INSERT INTO new SELECT \(list) FROM \(table); DROP TABLE \(table);
        ALTER TABLE new RENAME TO \(table);
        """
    }

    @Test func `A column that is renamed and overwritten while unshared keeps its new values`() throws {
        let computers = try Computers("CREATE TABLE t (id PRIMARY KEY, old)", ["t"])
        try computers.run("a", "INSERT INTO t VALUES (1, 'first'), (2, 'second'), (3, 'kept')")
        try computers.sync()
        try computers["b"].unshare("t")
        try computers.run(
            "b", "ALTER TABLE t RENAME old TO new; UPDATE t SET new = iif(id = 1, 'x', NULL) WHERE id < 3")
        try computers["b"].share(["t"])
        try computers.run("a", "ALTER TABLE t RENAME old TO new")
        try computers.expect("SELECT new FROM t ORDER BY id", "x kept")
        #expect(try computers["a"].conflicts == [] && computers["b"].conflicts == [])
    }

    @Test(arguments: [false, true])
    func `A counter that is moved, changed and renamed unseen counts every increment once`(namesRule: Bool) throws {
        let computers = try Computers(
            "CREATE TABLE t (id PRIMARY KEY, n INT, title)", [SharedTable("t", counters: ["n"])])
        try computers.run("a", "INSERT INTO t VALUES (1, 1, 'milk')")
        try computers.sync()
        let steps = [
            Self.rebuild("t", "id PRIMARY KEY, title, n INT", copying: "id, title, n"), "UPDATE t SET n = n + 10;",
            "ALTER TABLE t RENAME n TO m",
        ]
        try computers.commit("a", steps.joined())
        if namesRule { try computers["a"].share([SharedTable("t", counters: ["m"])]) }
        try computers.run("a", "UPDATE t SET m = m + 100")
        try computers.sync()
        for step in steps { try computers.commit("b", step) }
        try computers.expect("SELECT m FROM t", "121")
        for name in ["a", "b"] { try computers.run(name, "UPDATE t SET m = m + 1000") }
        try computers.expect("SELECT m FROM t", "2121")
    }

    @Test(arguments: ["INT", "INTEGER"], ["id > 0", "id > 1"])
    func `Rows that are deleted between an unseen rebuild and a rename stay deleted`(type: String, deleted: String)
        throws
    {
        let columns = "id \(type) PRIMARY KEY, title, n INT"
        let computers = try Computers("CREATE TABLE t (\(columns))", [SharedTable("t", counters: ["n"])])
        try computers.run("a", "INSERT INTO t VALUES (1, 'a', 1), (2, 'b', 2), (3, 'c', 3), (4, 'd', 4)")
        try computers.sync()
        let change = "DELETE FROM t WHERE \(deleted); UPDATE t SET title = 'x', n = n + 10;"
        try computers.run("a", Self.rebuild("t", columns) + change + "ALTER TABLE t RENAME TO u")
        try computers["a"].share([SharedTable("u", counters: ["n"])])
        try computers.run("b", "UPDATE t SET n = n + 100 WHERE id = 1; ALTER TABLE t RENAME TO u")
        try computers.expect("SELECT * FROM u", deleted == "id > 0" ? "" : "1|x|111")
    }

    @Test func `An empty table that is created long after a drop deletes nothing under its new name`() throws {
        let computers = try Computers("CREATE TABLE t (id PRIMARY KEY); INSERT INTO t VALUES (1)", ["t"])
        try computers.commit("a", "DROP TABLE t")
        try computers.commit("b", "ALTER TABLE t RENAME TO u")
        try computers.add("a", "CREATE TABLE u (id PRIMARY KEY)", ["u"])
        try computers.expect("SELECT * FROM u", "1")
    }

    @Test(arguments: [("INTEGER", "TEXT"), ("TEXT", "INTEGER"), ("INT", "REAL")])
    func `Rows keep their identity when the type of their key changes`(from old: String, to new: String) throws {
        let computers = try Computers(
            "CREATE TABLE t (id \(old) PRIMARY KEY, title, n INT)", [SharedTable("t", counters: ["n"])])
        try computers.run("a", "INSERT INTO t VALUES (1, 'a', 0), (2, 'b', 0), (3, 'c', 0)")
        try computers.sync()
        try computers.run("b", "UPDATE t SET title = 'x', n = n + 1 WHERE id = 2; DELETE FROM t WHERE id = 3")
        for name in ["a", "b"] {
            try computers.run(name, Self.rebuild("t", "id \(new) PRIMARY KEY, title, n INT"))
            try computers.expect("SELECT title, n FROM t ORDER BY id", "a|0 x|1")
        }
        #expect(try computers["a"].conflicts == [] && computers["b"].conflicts == [])
    }

    @Test func `A key that two computers insert with different types does not return after its deletion`() throws {
        let computers = try Computers("CREATE TABLE t (id INT PRIMARY KEY)", ["t"])
        let rebuild = Self.rebuild("t", "id TEXT PRIMARY KEY")
        try computers.commit("a", rebuild + "INSERT INTO t VALUES (7)")
        try computers.commit("b", "INSERT INTO t VALUES (7)")
        try computers.commit("b", rebuild)
        try computers.expect("SELECT * FROM t", "7")
        try computers.run("a", "DELETE FROM t")
        try computers.expect("SELECT * FROM t", "")
    }

    @Test func `Digits that a computer has rounded before it changes the type are restored`() throws {
        let computers = try Computers("CREATE TABLE t (id PRIMARY KEY, v INTEGER)", ["t"])
        let rebuild = Self.rebuild("t", "id PRIMARY KEY, v TEXT")
        try computers.run("a", rebuild + "INSERT INTO t VALUES (1, '89490200001234567891')")
        try computers.sync()
        try computers.run("b", rebuild)
        try computers.expect("SELECT v FROM t", "89490200001234567891")
    }

    @Test(arguments: [false, true], [false, true])
    func `A row that reuses an id without triggers gets neither the writes nor the children of the deleted one`(
        isUnshared: Bool, isUpdate: Bool
    ) throws {
        let columns = "id INTEGER PRIMARY KEY, name, note, created"
        let computers = try Computers(
            "CREATE TABLE t (\(columns)); CREATE TABLE c (id PRIMARY KEY, t REFERENCES t ON DELETE CASCADE)",
            ["t", "c"])
        try computers.run("a", "INSERT INTO t (name, created) VALUES ('x', 'May'), ('old', 'June')")
        try computers.sync()
        if isUnshared { try computers["a"].unshare("t") } else { try computers.run("a", Self.rebuild("t", columns)) }
        let replacement = "DELETE FROM t WHERE id = 2; INSERT INTO t (name, created) VALUES ('new', 'July')"
        try computers.run("a", isUpdate ? "UPDATE t SET name = 'new' WHERE id = 2" : replacement)
        try computers["a"].share(["t"])
        try computers.run("b", "UPDATE t SET note = 'for old' WHERE id = 2; INSERT INTO c VALUES ('child', 2)")
        let query = "SELECT name, note, (SELECT count(*) FROM c) FROM t WHERE id = 2"
        try computers.expect(query, isUpdate ? "new|for old|1" : "new||0")
        #expect(try computers["b"].conflicts.contains { $0.lost.contains("for old") } == !isUpdate)
    }

    @Test(arguments: ["ab", "a", "b", ""], ["ab", "ba"])
    func `References follow a renumbering whenever their foreign key is declared`(early: String, order: String) throws {
        let computers = try Computers(
            "CREATE TABLE u (id INTEGER PRIMARY KEY, name); CREATE TABLE c (id INTEGER PRIMARY KEY, u INTEGER, name)",
            ["u", "c"])
        let rebuild = Self.rebuild("c", "id INTEGER PRIMARY KEY, u INTEGER REFERENCES u, name")
        for name in order.map(String.init) {
            try computers.commit(
                name, "INSERT INTO u (name) VALUES ('\(name)'); INSERT INTO c VALUES (NULL, 1, '\(name)')")
        }
        for name in early.map(String.init) { try computers.run(name, rebuild) }
        try computers.sync()
        for name in ["a", "b"] where !early.contains(name) { try computers.run(name, rebuild) }
        try computers.expect("SELECT c.name, u.name FROM c LEFT JOIN u ON u.id = c.u ORDER BY 1", "a|a b|b")
    }

    @Test func `An orphan does not follow its deleted parent to the id of another row`() throws {
        let computers = try Computers("CREATE TABLE t (id INTEGER PRIMARY KEY, name, parent REFERENCES t)", ["t"])
        try computers.commit("b", "INSERT INTO t (name) VALUES ('rival')")
        try computers.commit("a", "INSERT INTO t (name) VALUES ('parent')")
        try computers["b"].apply(computers["a"].batches(after: computers["b"].progress))
        try computers.run("a", "INSERT INTO t (name, parent) VALUES ('orphan', 1); DELETE FROM t WHERE id = 1")
        try computers.expect("SELECT count(*), count(p.id) FROM t LEFT JOIN t AS p ON p.id = t.parent", "2|0")
    }

    @Test func `A text column whose default is TRUE is shared without rewriting its older rows`() throws {
        let computers = try Computers("CREATE TABLE t (id PRIMARY KEY)", ["t"])
        try computers.run("a", "INSERT INTO t VALUES (1)")
        for name in ["a", "b"] { try computers.run(name, "ALTER TABLE t ADD done TEXT DEFAULT TRUE") }
        let before = computers.text("a", "SELECT quote(done) FROM t")
        try computers.expect("SELECT done FROM t", "1")
        #expect(computers.text("a", "SELECT quote(done) FROM t") == before)
        #expect(try computers["a"].digests().tables == computers["b"].digests().tables)
        computers.advanceClock(by: .seconds(120))
        try computers.run("b", "ALTER TABLE t ADD other; UPDATE t SET done = 'no'")
        try computers.expect("SELECT done FROM t", "no")
        #expect(try computers["a"].conflicts.isEmpty)
    }

    @Test(arguments: ["new.id", "old.id"])
    func `A full-text index follows a renumbering although its triggers do not expect one`(rowid: String) throws {
        let computers = try Computers(
            """
            CREATE TABLE t (id INTEGER PRIMARY KEY, body); CREATE VIRTUAL TABLE search USING fts5(body);
            CREATE TRIGGER i AFTER INSERT ON t BEGIN INSERT INTO search (rowid, body) VALUES (new.id, new.body); END;
            CREATE TRIGGER u AFTER UPDATE ON t BEGIN UPDATE search SET body = new.body WHERE rowid = \(rowid); END;
            CREATE TABLE draft (t REFERENCES t);
            CREATE TRIGGER d AFTER DELETE ON t BEGIN
                DELETE FROM draft WHERE t = old.id; DELETE FROM search WHERE rowid = old.id; END
            """, ["t"])
        for name in ["a", "b"] { try computers.commit(name, "INSERT INTO t (body) VALUES ('from \(name)')") }
        try computers.run("b", "INSERT INTO draft VALUES (1)")
        try computers.expect("SELECT rowid, body FROM search ORDER BY 1", "2|from a 3|from b")
        #expect(computers.text("b", "SELECT * FROM draft") == "3")
    }

    @Test func `A new row that is saved again with its id stays apart from that of another computer`() throws {
        let computers = try Computers("CREATE TABLE t (id INTEGER PRIMARY KEY, name)", ["t"])
        for name in ["a", "b"] {
            try computers.run(name, "INSERT INTO t (name) VALUES (''); REPLACE INTO t VALUES (1, '\(name)')")
        }
        try computers.expect("SELECT name FROM t ORDER BY 1", "a b")
    }

    @Test func `A row that is deleted and inserted again stays apart from that of another computer`() throws {
        let computers = try Computers("CREATE TABLE t (id INTEGER PRIMARY KEY, name)", ["t"])
        for name in ["a", "b"] {
            try computers.commit(name, "INSERT INTO t (name) VALUES ('\(name)')")
            try computers.commit(name, "DELETE FROM t")
            try computers.commit(name, "INSERT INTO t VALUES (1, '\(name)')")
        }
        try computers.expect("SELECT name FROM t ORDER BY 1", "a b")
    }

    @Test func `A row of an unshared table that cannot follow a renumbering is listed`() throws {
        let pals = "CREATE TABLE pal (x REFERENCES t, y REFERENCES t, CHECK (x < 3))"
        let computers = try Computers("CREATE TABLE t (id INTEGER PRIMARY KEY, name); \(pals)", ["t"])
        try computers.commit("a", "INSERT INTO t (name) VALUES ('ann')")
        try computers.commit("b", "INSERT INTO t (name) VALUES ('bob'), ('cy'); INSERT INTO pal VALUES (1, 2)")
        try computers.sync()
        #expect(try computers["b"].conflicts.contains { $0.description.contains("row 1 of pal still refers to 1") })
    }

    @Test func `A trigger that needs a function of the application is skipped and named`() throws {
        let computers = try Computers("CREATE TABLE t (id PRIMARY KEY); CREATE TABLE audit (x)", ["t"])
        try computers.run("b", "CREATE TRIGGER loud AFTER INSERT ON t BEGIN INSERT INTO audit VALUES (shout(1)); END")
        try computers.run("a", "INSERT INTO t VALUES (1)")
        try computers.expect("SELECT * FROM t", "1")
        #expect(try computers["b"].takeNotices().contains { $0.contains("loud") && $0.contains("no such function") })
    }
}
