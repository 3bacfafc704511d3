import MeshCore
import MeshTables
import Testing

struct DuplicateTests {
    private static let uniqueNames = [
        "CREATE TABLE tags (id INTEGER PRIMARY KEY, name TEXT UNIQUE, note);",
        "CREATE TABLE tags (id INTEGER PRIMARY KEY, name TEXT, note); CREATE UNIQUE INDEX names ON tags (name);",
    ]

    @Test(arguments: uniqueNames, [["a"], ["b"], ["a", "b"]])
    func `Merging gives the children of a parked row to the one that stays`(tags: String, mergers: [String]) throws {
        let schema = """
            CREATE TABLE posts (title TEXT PRIMARY KEY, tag REFERENCES tags ON DELETE CASCADE);
            CREATE TABLE follows (
                person TEXT, tag INT REFERENCES tags ON DELETE CASCADE, since, PRIMARY KEY (person, tag));
            CREATE TABLE recent (tag REFERENCES tags)
            """
        let computers = try Computers(tags + schema, ["tags", "posts", "follows"])
        for name in ["a", "b"] {
            try computers.commit(
                name,
                """
                INSERT INTO tags (name, note) VALUES ('travel', '\(name)'); INSERT INTO posts VALUES ('\(name)', 1);
                INSERT INTO follows VALUES ('\(name)', 1, '\(name)'), ('both', 1, 'ever'); INSERT INTO recent VALUES (1)
                """)
        }
        try computers.expect("SELECT title FROM posts", "b")
        for name in mergers { #expect(try computers[name].mergeDuplicates(in: ["tags"]) == 1) }
        try computers.expect("SELECT title, name FROM posts JOIN tags ON tag = id ORDER BY 1", "a|travel b|travel")
        try computers.expect("SELECT person, since FROM follows JOIN tags ON tag = id ORDER BY 1", "a|a b|b both|ever")
        for name in ["a", "b"] { #expect(try computers[name].parkedRows.isEmpty) }
        try computers.expect("SELECT name FROM recent JOIN tags ON tag = id", "travel")
        for name in mergers {
            #expect(try computers[name].conflicts.contains { $0.table == "tags" && $0.lost.last == "a" })
        }
    }

    @Test(arguments: ["INTEGER PRIMARY KEY", "TEXT PRIMARY KEY DEFAULT (hex(randomblob(8)))"], [false, true])
    func `Unshared children follow a merge, whether or not their parent was parked there`(key: String, isParked: Bool)
        throws
    {
        let schema =
            "CREATE TABLE tags (id \(key), name UNIQUE); CREATE TABLE local (tag REFERENCES tags ON DELETE CASCADE)"
        let computers = try Computers(schema, ["tags"])
        for name in ["a", "b"] {
            try computers.commit(name, "INSERT INTO tags (name) VALUES ('x'); INSERT INTO local SELECT id FROM tags")
        }
        let (a, b) = (try computers["a"], try computers["b"])
        if isParked { try computers.sync() } else { try b.apply(a.batches(after: b.progress)) }
        #expect(try b.mergeDuplicates(in: ["tags"]) == 1)
        try computers.expect("SELECT name FROM local JOIN tags ON tag = id", "x")
    }

    @Test func `The duplicates that a merge makes are merged too, and no others`() throws {
        let schema = """
            CREATE TABLE tags (id INTEGER PRIMARY KEY, parent INT REFERENCES tags, name, UNIQUE (parent, name));
            CREATE TABLE uses (id INTEGER PRIMARY KEY, tag INT REFERENCES tags, post, UNIQUE (tag, post));
            """
        let computers = try Computers(schema, ["tags", "uses"])
        try computers.commit("a", "INSERT INTO tags (name) VALUES ('root')")
        try computers.sync()
        for name in ["a", "b"] {
            try computers.commit(
                name,
                """
                INSERT INTO tags (parent, name) VALUES (1, 'x'), (2, 'y'), (3, 'z');
                INSERT INTO uses (tag, post) VALUES (4, 'merged'), (1, 'left')
                """)
        }
        try computers.sync()
        #expect(try computers["a"].mergeDuplicates(in: ["tags"]) == 4)
        try computers.expect(
            "SELECT name, post FROM tags LEFT JOIN uses ON tag = tags.id ORDER BY 1", "root|left x| y| z|merged")
        #expect(try computers["b"].parkedRows.map { $0.row.last } == ["left"])
    }

    @Test(arguments: uniqueNames) func `Rows from before the sharing with one id and unique text are one`(tags: String)
        throws
    {
        let computers = try Computers()
        for name in ["a", "b"] {
            try computers.add(name, tags + "INSERT INTO tags VALUES (1, 'x', '\(name)')", ["tags"])
        }
        try computers.expect("SELECT * FROM tags", "1|x|a")
        #expect(try computers["a"].parkedRows.isEmpty)
    }

    @Test(arguments: uniqueNames) func `Every row that a replacement deletes is deleted everywhere`(tags: String) throws
    {
        let computers = try Computers(tags, ["tags"])
        try computers.commit("a", "INSERT INTO tags (name) VALUES ('p'), ('q'), ('r'), ('s')")
        let statements = [
            "REPLACE INTO tags (name) VALUES ('p')", "REPLACE INTO tags (name) VALUES ('q'), ('p')",
            "UPDATE OR REPLACE tags SET name = 'r' WHERE name = 's'",
            "REPLACE INTO tags (name) VALUES ('q'); UPDATE tags SET name = 't' WHERE name = 'q'",
        ]
        for statement in statements {
            try computers.commit("a", statement)
            try computers.expect("SELECT * FROM tags", computers.text("a", "SELECT * FROM tags"))
        }
    }
}
