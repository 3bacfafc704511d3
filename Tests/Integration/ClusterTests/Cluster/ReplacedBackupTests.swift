import CommandTestKit
import Foundation
import MeshCore
import Testing

@Suite("A backup replaces another only if it has all of its data")
struct ReplacedBackupTests {
    @Test(
        "A write that a rollback has lost keeps the earlier backup, even if others have taken its place",
        arguments: [
            ("set a KEY v", "gossip writes"), ("channel append a notes s KEY", "edits of the channel notes"),
            ("propose a put KEY v", "values of the store"), ("propose a put k KEY", "values of the store"),
        ])
    func rollback(write: String, reason: String) throws {
        let nodes = try NodeProcesses(["a"])
        func run(_ line: String, key: String = "") throws -> String {
            let words = line.replacing("KEY", with: key).split(separator: " ").map(String.init)
            let result = try MeshCommand.run(words, folder: nodes.folder)
            #expect(result.status == 0, "\(line): \(result.error)")
            return result.error
        }
        _ = try run(write, key: "first")
        // The uptime is in whole seconds, so an earlier backup could be of the previous process.
        try #require(nodes.eventually { nodes.json("/status", of: "a")?["uptime"]?.int ?? 0 >= 2 })
        _ = try run("backup a saved")
        try nodes.copy("a", to: "older")
        _ = try run(write, key: "lost")
        #expect(try !run("backup a saved").contains("kept"))
        nodes.kill("a")
        try FileManager.default.removeItem(atPath: nodes.path("a"))
        try FileManager.default.moveItem(atPath: nodes.path("older"), toPath: nodes.path("a"))
        try nodes.start("a")
        _ = try run(write, key: "other")
        #expect(try run("backup a saved").contains("saved.kept-1, because it has \(reason)"))
    }
}
