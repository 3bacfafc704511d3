import MeshCore
import MeshTables
import Testing

/// Concurrent writes of the same value, which may have been two decrements if it is a number.
@Suite struct EqualNumberTests {
    private static let schema: String = "CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL, stock)"
    private static let listed: String = "SELECT row_key, column_name, lost_value, reason FROM mesh_lost_values"

    private func computers(_ table: SharedTable = "t", bothSet value: String) throws -> Computers {
        let computers = try Computers(Self.schema, [table])
        try computers.run("a", "INSERT INTO t VALUES ('k', 10)")
        try computers.sync()
        for name in ["a", "b"] { try computers.commit(name, "UPDATE t SET stock = \(value)") }
        return computers
    }

    @Test(arguments: [("stock - 1", "9"), ("stock - 0.5", "9.5")], [false, true])
    func `An equal number counts once, and is listed`(update: (String, String), usesSnapshots: Bool) throws {
        let computers = try computers(bothSet: update.0)
        if usesSnapshots { try computers.forgetBatches() }
        try computers.expect("SELECT stock FROM t", update.1)
        try computers.expect(Self.listed, "k|stock|\(update.1)|written twice")
    }

    @Test func `It stays listed through later writes, until it is dismissed`() throws {
        let computers = try computers(bothSet: "stock - 1")
        for value in [5, 9] {
            try computers.sync()
            try computers.run("a", "UPDATE t SET stock = \(value)")
            try computers.expect(Self.listed, "k|stock|9|written twice")
        }
        try computers["a"].dismiss(try #require(try computers["a"].conflicts.first))
        #expect(try computers["a"].conflicts == [] && computers["b"].conflicts.count == 1)
    }

    @Test(arguments: ["'sold'", "NULL", "x'00'"]) func `Another equal value is not listed`(value: String) throws {
        try computers(bothSet: value).expect(Self.listed, "")
    }

    @Test func `It is not listed in a counter, a column with a rule, or an unlisted one`() throws {
        var unlisted: SharedTable = "t"
        unlisted.unlistedColumns = ["stock"]
        for table in [
            SharedTable("t", counters: ["stock"]), SharedTable("t", merges: ["stock": "min(a, b)"]), unlisted,
        ] {
            let computers = try computers(table, bothSet: "stock - 1")
            try computers.expect("SELECT stock FROM t", table.counters.isEmpty ? "9" : "8")
            try computers.expect(Self.listed, "")
        }
    }

    @Test func `Equal insertions are not listed`() throws {
        let computers = try Computers(Self.schema, ["t"])
        for name in ["a", "b"] { try computers.commit(name, "INSERT INTO t VALUES ('k', 10)") }
        try computers.expect(Self.listed, "")
    }
}
