import MeshCore
import MeshTables
import Testing

/// Migrations that change a column by adding another, filling it, dropping the first and taking its name.
@Suite struct ReplacedColumnTests {
    /// How much of the migration a database sees.
    enum Pace: CaseIterable { case atOnce, stepwise, syncingEachStep }

    private static let all: String = "SELECT * FROM t ORDER BY id"
    private static let edit: String = "UPDATE t SET v = 7 WHERE id = 'k'; INSERT INTO t (id, v) VALUES ('n', 3)"

    private func computers() throws -> Computers {
        let computers = try Computers("CREATE TABLE t (id TEXT PRIMARY KEY, v)", ["t"])
        try computers.run("a", "INSERT INTO t VALUES ('k', 1), ('l', 2)")
        try computers.sync()
        return computers
    }

    private func migrate(_ name: String, _ pace: Pace, to value: String, _ computers: Computers) throws {
        let steps = [
            "ALTER TABLE t ADD w INT; UPDATE t SET w = \(value)", "ALTER TABLE t DROP v", "ALTER TABLE t RENAME w TO v",
        ]
        for step in pace == .atOnce ? [steps.joined(separator: ";")] : steps {
            try computers.commit(name, step)
            if pace == .syncingEachStep { try computers.sync() }
        }
    }

    @Test(arguments: Pace.allCases, Pace.allCases)
    func `Edits between the migrations of two computers reach both`(first: Pace, second: Pace) throws {
        let computers = try computers()
        try migrate("a", first, to: "v", computers)
        try computers.sync()
        try computers.run("b", Self.edit)
        try computers.expect(Self.all, "k|7 l|2 n|3")
        try migrate("b", second, to: "v", computers)
        try computers.expect(Self.all, "k|7 l|2 n|3")
    }

    @Test(
        arguments: [
            ["RENAME v TO o", "ADD v INT; UPDATE t SET v = o", "DROP o"],
            ["ADD w; UPDATE t SET w = v", "RENAME v TO o", "RENAME w TO v", "DROP o"],
        ], [false, true])
    func `The old column may be renamed before it is dropped`(steps: [String], isAtomic: Bool) throws {
        let (computers, statements) = (try computers(), steps.map { "ALTER TABLE t \($0);" })
        try computers.commit("b", Self.edit)
        for statement in statements { try computers.commit("a", statement) }
        for statement in isAtomic ? [statements.joined()] : statements { try computers.commit("b", statement) }
        try computers.expect(Self.all, "k|7 l|2 n|3")
    }

    @Test(arguments: Pace.allCases)
    func `Edits that arrive after the copy are kept`(second: Pace) throws {
        let computers = try computers()
        try computers.commit("b", Self.edit)
        try migrate("a", .syncingEachStep, to: "v", computers)
        try migrate("b", second, to: "v", computers)
        try computers.expect(Self.all, "k|7 l|2 n|3")
    }

    @Test(arguments: Pace.allCases, Pace.allCases)
    func `A conversion counts as an update however its steps are seen`(first: Pace, second: Pace) throws {
        let computers = try computers()
        try migrate("a", first, to: "v * 10", computers)
        try computers.expect(Self.all, "k|10 l|20")
        try migrate("b", second, to: "v * 10", computers)
        try computers.expect(Self.all, "k|100 l|200")
    }

    @Test func `A column that is renamed after all have migrated is converted once`() throws {
        let computers = try computers()
        try computers.commit("b", Self.edit)
        for name in ["a", "b"] {
            try computers.commit(name, "ALTER TABLE t ADD w; UPDATE t SET w = v * 10; ALTER TABLE t DROP v")
            try computers.sync()
        }
        for name in ["a", "b"] { try computers.commit(name, "ALTER TABLE t RENAME w TO v") }
        try computers.expect(Self.all, "k|70 l|20 n|30")
    }
}
