import MeshTables
import Testing

/// With `AUTOINCREMENT`, the id of a deleted row stays unused.
struct SequenceTests {
    private let schema = "CREATE TABLE t (id INTEGER PRIMARY KEY AUTOINCREMENT, label)"
    private func insert(_ label: String) -> String { "INSERT INTO t (label) VALUES ('\(label)')" }

    @Test(arguments: [false, true], [false, true])
    func `A snapshot does not give a deleted row's id to a concurrent row`(haveMet: Bool, isFreed: Bool) throws {
        let computers = try Computers()
        for name in ["a", "b"] { try computers.add(name, schema, ["t"]) }
        if haveMet {
            try computers.commit("b", "INSERT INTO t VALUES (-5, 'early'); DELETE FROM sqlite_sequence")
            try computers.sync()
        }
        let (a, b) = (try computers["a"], try computers["b"])
        try computers.commit("a", insert("first"))
        try computers.commit("a", "DELETE FROM t")
        try computers.commit("b", insert("second"))
        try b.apply(a.batches(after: b.progress))
        if isFreed { try a.compact(heldBy: [b.progress]) }
        try a.resync(with: b.snapshot())
        #expect(computers.text("a", "SELECT * FROM t") == "2|second")
        try computers.expect("SELECT * FROM t", "2|second")
    }

    @Test func `A row that moves does not take the id of a freed one`() throws {
        let computers = try Computers(schema, ["t"])
        let (a, b) = (try computers["a"], try computers["b"])
        for name in ["a", "b"] { try computers.commit(name, insert(name)) }
        try a.apply(b.batches(after: a.progress))
        try computers.commit("b", "\(insert("gone")); \(insert("gone"))")
        try computers.commit("b", "DELETE FROM t WHERE id > 1")
        try b.compact(heldBy: [b.progress])
        try computers.expect("SELECT label FROM t WHERE id > 3 ORDER BY 1", "a b")
    }

    @Test func `The id of a row that is parked on arrival is not chosen again`() throws {
        let computers = try Computers("CREATE TABLE t (id INTEGER PRIMARY KEY AUTOINCREMENT, label UNIQUE)", ["t"])
        try computers.commit("a", insert("same"))
        try computers.commit("b", "INSERT INTO sqlite_sequence VALUES ('t', 8); \(insert("same"))")
        try computers.expect("SELECT count(*), max(seq) FROM t, sqlite_sequence", "1|9")
    }

    @Test func `A database that starts from a snapshot continues the sequence`() throws {
        let computers = try Computers(schema, ["t"])
        try computers.commit("a", "\(insert("kept")); \(insert("gone"))")
        try computers.sync()
        try computers.commit("a", "DELETE FROM t WHERE id = 2")
        try computers.sync()
        try computers.compact()
        try computers.add("c", schema, ["t"])
        try computers.sync()
        try computers.commit("c", insert("new"))
        try computers.expect("SELECT * FROM t", "1|kept 3|new")
    }

    @Test(arguments: [false, true]) func `A peer continues the sequence from before the sharing`(defers: Bool) throws {
        let computers = try Computers()
        try computers.run("a", "\(schema); \(insert("kept")); \(insert("gone")); DELETE FROM t WHERE id = 2")
        let a = try computers["a"]
        (a.defersBookkeeping, a.worksInSlices) = (defers, defers)
        try a.share(["t"])
        try computers.add("b", schema, ["t"])
        try computers.sync()
        try computers.commit("b", insert("new"))
        try computers.expect("SELECT * FROM t", "1|kept 3|new")
    }

    @Test(arguments: [false, true]) func `A copy that was emptied before the sharing renumbers nothing`(isFreed: Bool)
        throws
    {
        let computers = try Computers()
        try computers.run("a", "\(schema); \(insert("x")); \(insert("y"))")
        try computers.copy("a", over: "b")
        try computers.run("b", "DELETE FROM t")
        for name in ["a", "b"] {
            try computers[name].share(["t"])
            if isFreed { try computers[name].compact(heldBy: [computers[name].progress]) }
        }
        try computers.expect("SELECT * FROM t", "1|x 2|y")
    }

    @Test(arguments: 0..<16) func `A table that is shared late reuses no id of a peer's deleted rows`(choice: Int)
        throws
    {
        let (wasShared, isFreed, insertsFirst, isSliced) = (
            choice & 1 > 0, choice & 2 > 0, choice & 4 > 0, choice & 8 > 0
        )
        let schema = "CREATE TABLE t (id INTEGER PRIMARY KEY AUTOINCREMENT, label)"
        let computers = try Computers()
        try computers.add("a", schema, ["t"])
        try computers.add("b", schema, wasShared ? ["t"] : [])
        let b = try computers["b"]
        (b.defersBookkeeping, b.worksInSlices) = (isSliced, isSliced)
        (b.pace.rowCount, b.pace.pause) = (1, { count, _ in count })
        if wasShared { try b.unshare("t") }
        try computers.commit("a", "INSERT INTO t (label) VALUES ('x'), ('y'), ('z')")
        try computers.commit("a", "DELETE FROM t")
        try computers.sync()
        if isFreed { try computers.compact() }
        let insertion = "INSERT INTO t (label) VALUES ('new')"
        if insertsFirst { try computers.run("b", insertion) }
        try b.share(["t"])
        if !insertsFirst { try computers.run("b", insertion) }
        try computers.expect("SELECT id > 3, label FROM t", "1|new")
    }
}
