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
        for name in mergers {
            #expect(computers.text(name, "SELECT name FROM recent JOIN tags ON tag = id") == "travel")
            #expect(try computers[name].conflicts.contains { $0.table == "tags" && $0.lost.last == "a" })
        }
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
