import Foundation
import MeshCore
import MeshTables
import Testing

/// An operator shares, unshares, neglects and migrates long tables in any order, while an application writes a little.
///
/// `MESH_TABLE_RUNS` sets the number of runs.
struct ShortLockTests {
    private static let runCount = ProcessInfo.processInfo.environment["MESH_TABLE_RUNS"].flatMap { UInt64($0) } ?? 12

    @Test(arguments: 1...runCount) func `No write lock covers a whole table, and no write is lost`(seed: UInt64) throws
    {
        let run = try ShortLockRun(seed: seed)
        for _ in 0..<5 { try run.step() }
    }

    @Test func `Deleted rows are freed in slices`() throws {
        let computers = try Computers("CREATE TABLE t (id INT PRIMARY KEY NOT NULL)", ["t"])
        let values = (1...50).map { "(\($0))" }.joined(separator: ", ")
        for sql in ["INSERT INTO t VALUES \(values)", "DELETE FROM t"] { try computers.commit("a", sql) }
        try computers.sync()
        let database = try computers["a"]
        (database.pace.longestSlice, database.pace.rowCount) = (0, 10)
        try computers.compact()
        #expect(database.pace.longestSlice == 10)
        try computers.expect("SELECT count(*) FROM mesh_rows", "0")
    }

    @Test func `A large transaction appears at once, and the log explains its lock`() throws {
        let computers = try Computers("CREATE TABLE t (id INT PRIMARY KEY NOT NULL, v)", ["t"])
        try computers.commit("a", "INSERT INTO t VALUES " + (1...50).map { "(\($0), 0)" }.joined(separator: ", "))
        try computers.sync()
        let database = try computers["b"]
        (database.pace.worksInSlices, database.pace.rowCount, database.pace.rowLimit) = (true, 5, 20)
        var sums: Set<String> = []
        database.pace.longLock = .zero
        database.pace.pause = { [unowned computers] count, _ in
            sums.insert(computers.text("b", "SELECT sum(v) FROM t"))
            return count
        }
        try computers.commit("a", "UPDATE t SET v = 1")
        try database.apply(computers["a"].batches(after: database.progress))
        #expect(sums == ["0"] && computers.text("b", "SELECT sum(v) FROM t") == "50")
        #expect(database.takeNotices().count { $0.hasSuffix("had to appear at once") } == 1)
    }

    @Test func `The original that one rebuild has kept does not take over during the next`() throws {
        let create = { "CREATE TABLE \($0 as String) (id INT PRIMARY KEY NOT NULL, v)" }
        let computers = try Computers(create("t"), ["t"])
        for sql in [
            "INSERT INTO t VALUES (1, 'old')", "ALTER TABLE t RENAME TO kept", create("t"),
            "INSERT INTO t SELECT * FROM kept", "UPDATE t SET v = 'new'; INSERT INTO t VALUES (2, 'added')",
            create("next"), "INSERT INTO next SELECT * FROM t", "DROP TABLE t", "ALTER TABLE next RENAME TO t",
            "INSERT INTO t VALUES (3, 'last')",
        ] {
            try computers.commit("a", sql)
        }
        try computers.expect("SELECT * FROM t", "1|new 2|added 3|last")
    }
}

private final class ShortLockRun {
    private static let rowCount = 300
    private static let columns = "(id INT PRIMARY KEY NOT NULL, label TEXT, value INT)"

    private let computers: Computers
    private let seed: UInt64
    private var draws: UInt64 = 0
    private var names: [String] = []
    /// By table and label: the value that was written last.
    private var values: [[String: Int]] = []
    /// The table to which `b` writes between its next slices, and how often.
    private var budget: (table: Int, count: Int) = (0, 0)

    init(seed: UInt64) throws {
        (computers, self.seed) = (try Computers(seed: seed), seed)
        for name in ["a", "b"] {
            let database = try computers[name]
            (database.pace.defersBookkeeping, database.pace.worksInSlices, database.pace.rowCount) = (true, true, 10)
            database.pace.rowLimit = 80
            database.pace.pause = { [unowned self] count, _ in
                guard name == "b", budget.count > 0, draw(8) == 0 else { return count }
                budget.count -= 1
                #expect(throws: Never.self) { try write(to: budget.table, at: "b") }
                return count
            }
        }
    }

    private func draw(_ count: Int) -> Int {
        draws += 1
        return Int(Random(seed: seed << 20 | draws).bits(1) % UInt64(count))
    }

    /// Listing the equal numbers of another computer's large transaction would take one lock.
    private func request(for name: String) -> SharedTable {
        var table = SharedTable(name)
        table.unlistedColumns = ["value"]
        return table
    }

    /// Each computer changes only its half of the first rows, so no writes conflict.
    private func write(to table: Int, at name: String) throws {
        let (label, value) = ("r\(2 * draw(100) + (name == "a" ? 1 : 2))", Int(draws))
        let isShown = computers.text(name, "SELECT 1 FROM \(names[table]) WHERE label = '\(label)'") == "1"
        switch isShown ? draw(3) : 0 {
        case 0:
            try computers.run(
                name, "INSERT INTO \(names[table]) (id, label, value) VALUES (\(-value), 'n\(value)', \(value))")
            values[table]["n\(value)"] = value
        case 1:
            try computers.run(name, "UPDATE \(names[table]) SET value = \(value) WHERE label = '\(label)'")
            values[table][label] = value
        case _:
            try computers.run(name, "DELETE FROM \(names[table]) WHERE label = '\(label)'")
            values[table][label] = nil
        }
    }

    private func write(to table: Int, at writers: [String]) throws {
        for name in writers { for _ in 0..<1 + draw(3) { try write(to: table, at: name) } }
    }

    private func addTable(isLate: Bool) throws {
        let (table, name) = (names.count, "t\(draws)")
        names.append(name)
        values.append(Dictionary(uniqueKeysWithValues: (1...Self.rowCount).map { ("r\($0)", 0) }))
        let fill = """
            WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE i < \(Self.rowCount))
            INSERT INTO \(name) SELECT i, 'r' || i, 0 FROM s
            """
        let filled = [["a"], ["b"], ["a", "b"]][draw(3)]
        for host in ["a", "b"] {
            try computers.run(host, "CREATE TABLE \(name) \(Self.columns); \(filled.contains(host) ? fill : "")")
        }
        try computers["a"].share([request(for: name)])
        try write(to: table, at: ["a"])
        if isLate { try computers.sync() }
        budget = (table, 4)
        try computers["b"].share([request(for: name)])
    }

    /// Drops the columns that backfills have added.
    private func rebuild(_ table: Int, keepsOriginal: Bool) throws {
        let (name, other) = (names[table], "t\(draws)")
        let (source, target) = keepsOriginal ? (other, name) : (name, other)
        let copy = [
            "CREATE TABLE \(target) \(Self.columns)", "INSERT INTO \(target) SELECT id, label, value FROM \(source)",
        ]
        let rename = "ALTER TABLE \(source == name ? other : name) RENAME TO \(source)"
        let statements = keepsOriginal ? [rename] + copy : copy + ["DROP TABLE \(name)", rename]
        try computers.commit("a", statements.joined(separator: ";"))
        for sql in statements {
            if draw(2) == 0 { _ = try computers["b"].progress }
            try computers.run("b", sql)
        }
        budget = (table, 4)
    }

    /// Runs transactions on one computer after the other, of which Mesh sees some on their own.
    private func migrate(_ table: Int, _ transactions: [String]) throws {
        for name in draw(2) == 0 ? ["a", "b"] : ["b", "a"] {
            for sql in transactions {
                if sql == transactions[0], draw(2) == 0 {
                    // The migration then finds changes in the journal.
                    try write(to: table, at: [name])
                    try computers.exchange()
                }
                if draw(2) == 0 { try computers.exchange() }
                try computers.run(name, sql)
            }
            budget = (table, 4)
            try computers.exchange()
            budget.count = 0
            try computers.exchange()
        }
    }

    private func changeAllRows(of table: Int, kind: String) throws {
        let (name, new) = (names[table], "c\(draws)")
        let backfill = ["ALTER TABLE \(name) ADD COLUMN \(new) INT", "UPDATE \(name) SET \(new) = value"]
        switch kind {
        case "backfill": try migrate(table, backfill)
        case "rename a column", "drop a column":
            try migrate(table, backfill)
            let change = kind == "drop a column" ? "DROP COLUMN \(new)" : "RENAME COLUMN \(new) TO \(new)x"
            try migrate(table, ["ALTER TABLE \(name) \(change)"])
        case "rename the table":
            names[table] = new
            for host in ["a", "b"] {
                try computers.run(host, "ALTER TABLE \(name) RENAME TO \(new)")
                budget = (table, host == "b" ? 4 : 0)
                try computers.resume(host, keeping: .local)
            }
        case "repair": try migrate(table, ["DROP TABLE mesh_parked"])
        case _:
            // Both get the same result, so that no table has to show a large transaction.
            for host in ["a", "b"] { try computers.run(host, "UPDATE \(name) SET value = value + 1") }
            values[table] = values[table].mapValues { $0 + 1 }
        }
    }

    func step() throws {
        let kinds = [
            "share", "share late", "write", "share again", "miss batches", "rebuild", "rebuild and keep", "backfill",
            "rename a column", "drop a column", "rename the table", "repair", "update all",
        ]
        let (kind, table) = (kinds[draw(names.isEmpty ? 2 : kinds.count)], draw(max(1, names.count)))
        switch kind {
        case "share", "share late": try addTable(isLate: kind == "share late")
        case "write": try write(to: table, at: ["a", "b"])
        case "share again":
            try computers["b"].unshare(names[table])
            try write(to: table, at: ["a", "b"])
            try computers.sync()
            budget = (table, 4)
            try computers["b"].share([request(for: names[table])])
            if try computers["b"].pauseReason != nil { try computers.resume("b", keeping: .local) }
        case "miss batches":
            try write(to: table, at: ["a", "b"])
            try computers["a"].compact(heldBy: [computers["a"].progress])
        case "rebuild", "rebuild and keep": try rebuild(table, keepsOriginal: kind == "rebuild and keep")
        case _: try changeAllRows(of: table, kind: kind)
        }
        try computers.sync()
        budget.count = 0
        try computers.sync()
        for (name, written) in zip(names, values) {
            let rows = computers.text("a", "SELECT label, value FROM \(name)").split(separator: " ").map(String.init)
            try #require(
                Set(rows).symmetricDifference(written.map { "\($0.key)|\($0.value)" }).sorted() == [], "\(kind)")
            let all = "SELECT * FROM \(name) ORDER BY label"
            try computers.expect(all, computers.text("a", all))
        }
        for name in ["a", "b"] {
            let database = try computers[name]
            #expect(database.pace.longestSlice < Self.rowCount * 2 / 3, "\(kind) in \(name)")
            database.pace.longestSlice = 0
        }
    }
}
