import Foundation
import MeshCore
import MeshTables
import Testing

/// The database is the truth, whatever happens to the files beside it.
struct FileStateTests {
    private func counting() throws -> Computers {
        let schema = "CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL, n INT)"
        let computers = try Computers(schema, [SharedTable("t", counters: ["n"])])
        try computers.commit("a", "INSERT INTO t VALUES ('x', 0), ('y', 0)")
        try computers.sync()
        try computers["a"].pace.defersBookkeeping = true
        try computers["a"].flushBookkeeping()
        return computers
    }

    @Test(arguments: 0...3, [false, true])
    func `Deleting the journal loses no increment, however many were sent`(sentCount: Int, reopens: Bool) throws {
        let computers = try counting()
        for count in 0..<3 {
            try computers.commit("a", "UPDATE t SET n = n + 1")
            if count < sentCount { try computers["b"].apply(computers["a"].batches(after: computers["b"].progress)) }
        }
        try #require(computers["a"].hasDeferredBookkeeping)
        try computers.run("a", "UPDATE t SET n = n + 10 WHERE id = 'x'")
        if reopens { computers.close("a") }
        try FileManager.default.removeItem(atPath: computers.path("a") + "-mesh-pending")
        usleep(2_000)
        try computers.commit("a", "UPDATE t SET n = n + 100 WHERE id = 'x'")
        try computers.expect("SELECT n FROM t ORDER BY id", "113 3")
    }

    @Test(arguments: 0...3, [false, true])
    func `Without both files, a copy of the sidecar tells what was sent`(sentCount: Int, isMoved: Bool) throws {
        let computers = try counting()
        let path = computers.path("a")
        try computers["a"].join(DatabaseGroup(name: "g", fileName: "a"))
        var copy = try #require(computers["a"].sidecarCopy)
        for count in 0..<3 {
            usleep(3_000)
            try computers.commit("a", "UPDATE t SET n = n + 1")
            guard count < sentCount else { continue }
            try computers["b"].apply(computers["a"].batches(after: computers["b"].progress))
            copy = try #require(computers["a"].sidecarCopy)
        }
        #expect(try LostSidecar(of: path) == nil)
        computers.close("a")
        for suffix in ["-mesh", "-mesh-pending"] { try FileManager.default.removeItem(atPath: path + suffix) }
        usleep(3_000)
        try computers.run("a", "UPDATE t SET n = n + 10 WHERE id = 'x'")
        try #require(try LostSidecar(of: path)).restore(copy, isSamePlace: !isMoved)
        _ = try computers["a"].progress
        try computers.expect("SELECT n FROM t ORDER BY id", "13 3")
        #expect(try computers["a"].conflicts.isEmpty)
    }

    @Test func `Without both files and their copy, the rows whose increments may count twice are listed`() throws {
        let computers = try counting()
        let path = computers.path("a")
        try computers["a"].join(DatabaseGroup(name: "g", fileName: "a"))
        usleep(20_000)
        for _ in 0..<2 { try computers.commit("a", "UPDATE t SET n = n + 1 WHERE id = 'x'") }
        try computers["b"].apply(computers["a"].batches(after: computers["b"].progress))
        computers.close("a")
        for suffix in ["-mesh", "-mesh-pending"] { try FileManager.default.removeItem(atPath: path + suffix) }
        let reopened = try SharedDatabase(path)
        try reopened.apply(computers["b"].batches(after: reopened.progress))
        let conflicts = try reopened.conflicts
        #expect(conflicts.map { $0.key } == [["x"]] && conflicts.allSatisfy { $0.lost.last == 2 })
    }

    @Test func `A backup without a sidecar does not override what its original has sent since`() throws {
        let computers = try counting()
        let path = computers.path("a")
        try computers["a"].join(DatabaseGroup(name: "g", fileName: "a"))
        try computers.run("a", "DELETE FROM t WHERE id = 'y'")
        try computers.commit("a", "VACUUM INTO '\(computers.path("backup"))'")
        try computers.commit("a", "INSERT INTO t VALUES ('y', 7)")
        try computers["b"].apply(computers["a"].batches(after: computers["b"].progress))
        let copy = try #require(computers["a"].sidecarCopy)
        computers.close("a")
        for suffix in ["", "-mesh", "-mesh-pending"] { try FileManager.default.removeItem(atPath: path + suffix) }
        // A file's time of creation has the resolution of the kernel's tick.
        usleep(20_000)
        try computers.copy("backup", over: "a")
        try computers.run("a", "INSERT INTO t VALUES ('z', 1)")
        try #require(try LostSidecar(of: path)).restore(copy, isSamePlace: true)
        _ = try computers["a"].progress
        try computers.expect("SELECT * FROM t ORDER BY id", "x|0 y|7 z|1")
    }

    @Test func `A copy elsewhere does not take the sidecar of its original`() throws {
        let computers = try counting()
        try computers["a"].join(DatabaseGroup(name: "g", fileName: "a"))
        try computers["a"].copy(to: computers.path("c"))
        usleep(20_000)
        try computers.run("c", "UPDATE t SET n = n + 10")
        try computers.commit("a", "UPDATE t SET n = n + 1")
        try computers["b"].apply(computers["a"].batches(after: computers["b"].progress))
        let copy = try #require(computers["a"].sidecarCopy)
        try #require(try LostSidecar(of: computers.path("c"))).restore(copy, isSamePlace: false)
        try computers["a"].apply(computers["c"].batches(after: computers["a"].progress))
        #expect(computers.text("a", "SELECT n FROM t") == "11 11")
    }

    @Test func `The journal does not replay a change onto a restored file`() throws {
        let computers = try counting()
        try computers["a"].copy(to: computers.path("backup"))
        try computers.commit("a", "DELETE FROM t")
        try #require(computers["a"].hasDeferredBookkeeping)
        try computers.copy("backup", over: "a")
        _ = try computers["a"].progress
        try computers.expect("SELECT id FROM t", "x y")
    }

    @Test func `The journal of an earlier release is read, and then replaced`() throws {
        let computers = try counting()
        try computers.commit("a", "UPDATE t SET n = 1")
        let (author, path) = (try computers["a"].author, computers.path("a"))
        computers.close("a")
        try FileManager.default.moveItem(atPath: path + "-mesh-pending", toPath: path + "-mesh-journal")
        #expect(try computers["a"].author == author && !FileManager.default.fileExists(atPath: path + "-mesh-journal"))
        try computers.expect("SELECT n FROM t", "1 1")
    }
}
