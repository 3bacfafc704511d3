import MeshTables
import Testing

struct AddedColumnTests {
    private let computers: Computers

    init() throws {
        computers = try Computers("CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL, name TEXT)", ["t"])
        try computers.commit("a", "INSERT INTO t VALUES ('1', 'ann'), ('2', 'bob'), ('3', 'cy')")
        try computers.sync()
    }

    /// Makes the stored form of a row unreadable, so that whatever reads every row fails.
    private func damage(_ name: String) throws {
        try computers.run(name, "UPDATE mesh_rows SET state = x'ff' WHERE instr(state, CAST('cy' AS BLOB))")
    }

    @Test func `A nullable column and an index touch only the changed rows`() throws {
        let migration = "ALTER TABLE t ADD COLUMN note TEXT; CREATE INDEX notes ON t (note)"
        try damage("a")
        try computers.commit("a", "\(migration); UPDATE t SET note = 'early' WHERE id = '1'")
        try computers.sync()
        try computers.commit("b", migration)
        try computers.expect("SELECT note FROM t WHERE note NOT NULL", "early")
        try computers.run("a", "ALTER TABLE t ADD COLUMN size INT DEFAULT 1")
        #expect(throws: TablesError.self) { try computers["a"].progress }
    }

    @Test func `The NULL of an untouched row is no write`() throws {
        for name in ["a", "b"] { try computers.commit(name, "ALTER TABLE t ADD COLUMN note TEXT") }
        try computers.commit("a", "UPDATE t SET note = 'kept' WHERE id = '1'")
        try computers.commit("b", "UPDATE t SET name = 'anne' WHERE id = '1'")
        try computers.expect("SELECT * FROM t WHERE id = '1'", "1|anne|kept")
        #expect(try computers["b"].captureMissedChanges() == 0 && computers["b"].conflicts.isEmpty)
    }

    @Test func `A later default does not replace those NULLs`() throws {
        let definition = "(id TEXT PRIMARY KEY NOT NULL, name TEXT, note TEXT DEFAULT 'new')"
        computers.close("b")
        try computers.commit("a", "ALTER TABLE t ADD COLUMN note TEXT")
        try computers.commit(
            "a", "CREATE TABLE u \(definition); INSERT INTO u SELECT * FROM t; DROP TABLE t; ALTER TABLE u RENAME TO t")
        try computers.add("c", "CREATE TABLE t \(definition)", ["t"])
        try computers.expect("SELECT count(*), count(note) FROM t", "3|0")
    }

    @Test func `A column that is dropped and added again beside a new one is reset only on request`() throws {
        try computers.commit(
            "a",
            "ALTER TABLE t DROP COLUMN name; ALTER TABLE t ADD COLUMN name TEXT; ALTER TABLE t ADD COLUMN note TEXT")
        try computers.resume("a", keeping: .local)
        try computers.expect("SELECT count(*), count(name) FROM t", "3|0")
    }
}
