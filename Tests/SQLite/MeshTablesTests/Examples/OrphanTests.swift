import MeshCore
import MeshTables
import Testing

/// References to a row that another computer deletes.
@Suite struct OrphanTests {
    private static let parents: String = "SELECT t, name FROM p LEFT JOIN u ON u.id = p.u ORDER BY t"

    /// Returns two databases in which `a` has deleted the row 2, while `b` has given it a child.
    private func computers(_ columns: String, shared: [SharedTable] = ["u", "p"]) throws -> Computers {
        let computers = try Computers(
            "CREATE TABLE u (id INT PRIMARY KEY NOT NULL, name); CREATE TABLE p (\(columns))", shared)
        try computers.run("a", "INSERT INTO u VALUES (1, 'ann'), (2, 'bob')")
        try computers.sync()
        try computers.commit("a", "DELETE FROM u WHERE id = 2")
        try computers.commit("b", "INSERT INTO p (t, u) VALUES ('late', 2), ('other', 1)")
        return computers
    }

    @Test(
        arguments: [
            "t PRIMARY KEY NOT NULL, u REFERENCES u", "t PRIMARY KEY NOT NULL, u REFERENCES u ON DELETE RESTRICT",
            "t PRIMARY KEY NOT NULL, u REFERENCES u ON DELETE CASCADE",
            "t NOT NULL, u NOT NULL REFERENCES u, PRIMARY KEY (u, t)",
        ], [("a", "b"), ("b", "a")])
    func `A concurrent child is deleted and listed, and can be restored`(columns: String, first: (String, String))
        throws
    {
        let computers = try computers(columns)
        try computers.send(from: first.0, to: first.1)
        try computers.expect(Self.parents, "other|ann")
        #expect(try computers["b"].conflicts.map { $0.lost } == [["late", 2]])
        #expect(try computers["a"].orphans.isEmpty && computers["b"].orphans.isEmpty)
        try computers.run("b", "INSERT INTO u VALUES (2, 'robert')")
        try computers["b"].restore(try #require(try computers["b"].conflicts.first))
        try computers.expect(Self.parents, "late|robert other|ann")
    }

    @Test func `A concurrent child gets the declared action`() throws {
        let computers = try computers("t PRIMARY KEY NOT NULL, u REFERENCES u ON DELETE SET NULL")
        try computers.expect("SELECT * FROM p ORDER BY t", "late| other|1")
    }

    @Test func `An unshared child without an action stays an orphan, until its parent is inserted again`() throws {
        let computers = try computers("t, u REFERENCES u", shared: ["u"])
        try computers.sync()
        #expect(try computers.text("b", Self.parents) == "late| other|ann" && computers["b"].orphans.count == 1)
        try computers.run("a", "INSERT INTO u VALUES (2, 'robert')")
        try computers.sync()
        #expect(try computers.text("b", Self.parents) == "late|robert other|ann" && computers["b"].orphans.isEmpty)
    }

    @Test(arguments: [false, true], ["b", "c"])
    func `A deletion in a snapshot cascades only to the children that it had not seen`(isFreed: Bool, sender: String)
        throws
    {
        let schema = """
            CREATE TABLE u (id PRIMARY KEY NOT NULL);
            CREATE TABLE p (t PRIMARY KEY NOT NULL, u REFERENCES u ON DELETE CASCADE)
            """
        let computers = try Computers(schema, ["u", "p"])
        try computers.add("c", schema, ["u", "p"])
        try computers.run("a", "INSERT INTO u VALUES (1); INSERT INTO p VALUES ('seen', 1)")
        try computers.sync()
        try computers.commit("a", "INSERT INTO p VALUES ('unseen', 1)")
        try computers.commit("b", "PRAGMA foreign_keys = OFF; DELETE FROM u")
        try computers.send(from: "a", to: "b")
        // A database frees no row while a peer has batches that it lacks.
        if !isFreed { try computers.commit("c", "INSERT INTO u VALUES (2)") }
        try computers["b"].compact(heldBy: [computers["b"].progress.union(with: computers["c"].progress)])
        try computers["c"].resync(with: computers["b"].snapshot())
        try computers["a"].resync(with: computers[sender].snapshot())
        try computers.expect("SELECT t FROM p", "seen")
        #expect(try computers["a"].conflicts.map { $0.key } == [["unseen"]])
    }
}
