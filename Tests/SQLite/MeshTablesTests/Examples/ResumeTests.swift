import MeshCore
import MeshTables
import Testing

/// The two answers when rows are missing or changed, and no trigger has seen why.
@Suite struct ResumeTests {
    private static let columns: String = "id TEXT PRIMARY KEY NOT NULL, title"
    private static let schema: String = """
        CREATE TABLE t (\(columns));
        CREATE TABLE child (id TEXT PRIMARY KEY NOT NULL, t REFERENCES t ON DELETE CASCADE);
        CREATE TABLE grandchild (id TEXT PRIMARY KEY NOT NULL, child REFERENCES child ON DELETE CASCADE);
        CREATE TABLE other (id TEXT PRIMARY KEY NOT NULL)
        """
    private static let tables: [SharedTable] = ["t", "child", "grandchild", "other"]
    private static let rows: String = "SELECT * FROM t ORDER BY id"
    private static let descendants: String = "SELECT id FROM child UNION SELECT id FROM grandchild ORDER BY 1"

    /// The computer that pauses, the other one, and whether they have only snapshots to send.
    private static let courses: [(String, String, Bool)] = [("a", "b", false), ("b", "a", false), ("a", "b", true)]

    private func computers() throws -> Computers {
        let computers = try Computers(Self.schema, Self.tables)
        try computers.run(
            "a",
            """
            INSERT INTO t VALUES ('k', 'milk'), ('l', 'tea'), ('m', 'rye'); INSERT INTO other VALUES ('x');
            INSERT INTO child VALUES ('c', 'k'); INSERT INTO grandchild VALUES ('g', 'c')
            """)
        try computers.sync()
        return computers
    }

    @Test(arguments: [(KeptRows.local, false), (.local, true), (.shared, false), (.shared, true)], courses)
    func `The answer decides about unseen updates and deletions, and keeps all insertions`(
        answer: (rows: KeptRows, isUnshared: Bool), course: (String, String, Bool)
    ) throws {
        let (computers, (paused, peer, usesSnapshots)) = (try computers(), course)
        if answer.isUnshared {
            for table in ["grandchild", "child", "t"] { try computers[paused].unshare(table) }
        } else {
            try computers.run(paused, rebuilding("t", as: Self.columns))
        }
        try computers.run(paused, "DELETE FROM t WHERE id = 'l'; UPDATE t SET title = 'spelt' WHERE id = 'm'")
        try computers[paused].share(Self.tables)
        #expect(try computers[paused].pauseReason?.contains("1 of its rows are missing and 1 changed") == true)
        try computers.commit(paused, "INSERT INTO t VALUES ('n', 'jam')")
        try computers.commit(peer, "UPDATE t SET title = 'oat' WHERE id = 'k'")
        try computers.exchange()
        #expect(computers.text(peer, Self.rows) == "k|oat l|tea m|rye")
        try computers.resume(paused, keeping: answer.rows)
        if usesSnapshots { try computers.forgetBatches() }
        try computers.add("c", Self.schema, Self.tables)
        let isLocal = answer.rows == .local
        try computers.expect(Self.rows, isLocal ? "k|oat m|spelt n|jam" : "k|oat l|tea m|rye n|jam")
        try computers.expect(Self.descendants, "c g")
        #expect(try computers[paused].conflicts.map { $0.lost.last } == (isLocal ? [] : ["spelt"]))
        try computers.expectNoWaiting()
    }

    @Test(arguments: [KeptRows.local, .shared])
    func `A rebuild that keeps its own rows asks about the children that it has deleted`(answer: KeptRows) throws {
        let computers = try computers()
        let copy = "CREATE TABLE u (\(Self.columns)); INSERT INTO u SELECT * FROM t"
        try computers.commit("a", "PRAGMA foreign_keys = ON; \(copy); DROP TABLE t; ALTER TABLE u RENAME TO t")
        try computers.exchange()
        #expect(computers.text("a", Self.descendants) == "" && computers.text("b", Self.descendants) == "c g")
        try computers.resume("a", keeping: answer)
        try computers.expect(Self.descendants, answer == .local ? "" : "c g")
    }

    @Test(arguments: [KeptRows.local, .shared], courses)
    func `The answer also covers the children to which dropping a table has cascaded`(
        answer: KeptRows, course: (String, String, Bool)
    ) throws {
        let (computers, (paused, peer, usesSnapshots)) = (try computers(), course)
        try computers.commit(
            paused, "PRAGMA foreign_keys = ON; DROP TABLE t; CREATE TABLE t (\(Self.columns)); DELETE FROM other")
        #expect(computers.text(paused, Self.descendants) == "")
        try computers.commit(peer, "INSERT INTO t VALUES ('n', 'jam'); INSERT INTO child VALUES ('d', 'n')")
        try computers.exchange()
        #expect(computers.text(peer, Self.descendants) == "c d g")
        try computers.resume(paused, keeping: answer)
        if usesSnapshots { try computers.forgetBatches() }
        try computers.expect(Self.rows, answer == .local ? "n|jam" : "k|milk l|tea m|rye n|jam")
        try computers.expect(Self.descendants, answer == .local ? "d" : "c d g")
        try computers.expect("SELECT * FROM other", "")
        try computers.expectNoWaiting()
    }

    @Test func `Remote changes that a rebuild in several transactions has undone can be taken back`() throws {
        let computers = try computers()
        try computers.commit("a", "CREATE TABLE new (\(Self.columns)); INSERT INTO new SELECT * FROM t")
        try computers.run("b", "INSERT INTO t VALUES ('n', 'jam'); UPDATE t SET title = 'oat' WHERE id = 'k'")
        try computers.sync()
        try computers.run("a", "DROP TABLE t; ALTER TABLE new RENAME TO t")
        try computers.resume("a", keeping: .shared)
        try computers.expect(Self.rows, "k|oat l|tea m|rye n|jam")
    }

    @Test(arguments: [false, true]) func `An answer does not apply to a later question`(wasAsked: Bool) throws {
        let computers = try computers()
        if wasAsked { try computers.commit("a", rebuilding("t", as: Self.columns, copying: "id, upper(title)")) }
        try computers["a"].resume(keeping: .local)
        try computers.commit("a", "DROP TABLE t; CREATE TABLE t (\(Self.columns))")
        #expect(try computers["a"].pauseReason?.contains("3 of its rows are missing") == true)
    }
}
