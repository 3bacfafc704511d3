import MeshCore
import MeshTables
import Testing

/// No conflict is discarded, however many there are, and whatever happens to its column.
@Suite struct KeptConflictTests {
    @Test func `More than 10,000 conflicts stay listed`() throws {
        let computers = try Computers(
            """
            CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL); CREATE TABLE local (t REFERENCES t ON DELETE CASCADE, body)
            """, ["t"])
        try computers.run("a", "INSERT INTO t VALUES ('k')")
        try computers.sync()
        let rows = "WITH n(i) AS (SELECT 1 UNION SELECT i + 1 FROM n WHERE i < 10002) SELECT 'k', i FROM n"
        try computers.commit("b", "INSERT INTO local \(rows)")
        try computers.commit("a", "DELETE FROM t")
        try computers.sync()
        try computers.compact()
        let database = try computers["b"]
        let query = "SELECT count(*), min(0 + lost_value) FROM mesh_lost_values WHERE column_name = 'body'"
        #expect(computers.text("b", query) == "10002|1")
        #expect(try database.conflictCount == 10_002 && database.conflicts.count == 10_002)
        try database.dismissAll()
        #expect(try computers.text("b", query) == "0|" && database.conflictCount == 0)
    }

    @Test(arguments: [
        "ALTER TABLE t DROP note", rebuilding("t", as: "id TEXT PRIMARY KEY NOT NULL", copying: "id"), "DROP TABLE t",
    ])
    func `The conflicts of a dropped column or table stay listed, also after its values are freed`(drop: String) throws
    {
        let computers = try Computers("CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL, note)", ["t"])
        try computers.run("a", "INSERT INTO t VALUES ('k', 'old'), ('l', 'old')")
        try computers.sync()
        try computers.commit("a", "UPDATE t SET note = 'lost ' || id")
        try computers.commit("b", "UPDATE t SET note = 'winner'; DELETE FROM t WHERE id = 'l'")
        try computers.sync()
        for name in ["a", "b"] {
            try computers.commit(name, drop)
            if drop == "DROP TABLE t" { try computers[name].unshare("t") }
        }
        let listed =
            "SELECT table_name, row_key, lost_value FROM mesh_lost_values WHERE column_name = 'note' ORDER BY 2"
        for _ in 0..<3 {
            try computers.expect(listed, "t|k|lost k t|l|lost l")
            try computers.compact()
            try computers["a"].freeValues(unusedBy: [computers["b"].unusedNames])
            computers.advanceClock(by: .seconds(8 * 86_400))
        }
        computers.close("a")
        let conflicts = try computers["a"].conflicts
        #expect(conflicts.map { $0.description.contains("'lost \($0.key[0].string ?? "")'") } == [true, true])
        #expect(throws: TablesError.self) { try computers["a"].restore(try #require(conflicts.first)) }
        try computers.expect(listed, "t|k|lost k t|l|lost l")
    }
}
