import Foundation
import MeshCore
import MeshTables
import Testing

struct ClockTests {
    private static let schema =
        "CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL, body); INSERT INTO t VALUES ('x', 0), ('y', 0)"

    @Test func `Each row counts from the time of its write, however late it is captured`() throws {
        let computers = try Computers()
        for name in ["a", "b"] { try computers.run(name, Self.schema) }
        let (a, b) = (try SharedDatabase(computers.path("a")), try SharedDatabase(computers.path("b")))
        for database in [a, b] { try database.share(["t"]) }
        for (name, row) in [("a", "x"), ("b", "x"), ("b", "y"), ("a", "y")] {
            // Notes have the time in milliseconds.
            usleep(3_000)
            try computers.run(name, "UPDATE t SET body = '\(name)' WHERE id = '\(row)'")
        }
        try a.apply(b.batches(after: a.progress))
        try b.apply(a.batches(after: b.progress))
        for name in ["a", "b"] { #expect(computers.text(name, "SELECT body FROM t ORDER BY id") == "b a") }
    }

    @Test func `An increment in a backup counts once although the clock was ahead when it was made`() throws {
        let computers = try Computers(Self.schema, [SharedTable("t", counters: ["body"])])
        try computers.run("a", "UPDATE t SET body = body + 1 WHERE id = 'x'; UPDATE mesh_notes SET time = time + 1")
        try computers.copy("a", over: "backup")
        try computers.sync()
        try computers.commit("a", "UPDATE t SET body = body + 1 WHERE id = 'y'")
        try computers.sync()
        try computers.copy("backup", over: "a")
        _ = try computers["a"].progress
        try computers.expect("SELECT body FROM t", "1 1")
    }

    @Test(arguments: [("a", "b"), ("b", "a")])
    func `The later write wins again once a wrong clock is corrected`(earlier: String, later: String) throws {
        let computers = try Computers(Self.schema, ["t"])
        computers.leads["b"] = .seconds(400 * 86_400)
        try computers.commit("b", "UPDATE t SET body = 'ahead'")
        try computers.sync()
        computers.leads = [:]
        for count in 1...3 { try computers.commit(earlier, "UPDATE t SET body = \(count)") }
        computers.advanceClock(by: .seconds(5))
        try computers.commit(later, "UPDATE t SET body = 'later' WHERE id = 'x'")
        try computers.expect("SELECT body FROM t ORDER BY id", "later 3")
        #expect(try computers["b"].takeNotices().contains { $0.hasPrefix("the clock is 3455") })
    }
}
