import CommandTestKit
import Foundation
import MeshCore
import MeshRuntime
import Testing

@Suite("No command overlooks a kind of data in a node's folder")
struct FolderInventoryTests {
    private let nodes: NodeProcesses

    /// Leaves a stopped node with every kind of data.
    init() throws {
        nodes = try NodeProcesses(["a"], options: ["--election-timeout", "300ms", "--patience", "60s"])
        for line in [
            "propose a put k v", "set a k v", "channel append a notes s text", "channel create a payroll",
            "channel append a payroll s text --creator self", "dht put a k v --timeout 60s", "vault put a diary text",
            "backup a saved --timeout 60s",
        ] {
            try run(line)
        }
        try #require(nodes.stop("a") == 0)
    }

    @discardableResult
    private func run(_ line: String, status: Int32 = 0, at location: SourceLocation = #_sourceLocation) throws -> String
    {
        let result = try MeshCommand.run(line.split(separator: " ").map(String.init), folder: nodes.folder)
        try #require(result.status == status, "\(line): \(result)", sourceLocation: location)
        return result.output + result.error
    }

    @Test("The inventory knows every folder of a log, and each command names what it saves or leaves out")
    func commands() throws {
        let folders = try FileManager.default.contentsOfDirectory(atPath: nodes.path("a/log")).filter {
            (try? FileManager.default.contentsOfDirectory(atPath: nodes.path("a/log/\($0)"))) != nil
        }
        #expect(folders.sorted() == ["channel-states", "channels", "channels-closed", "dht", "vault"])
        for (line, status) in [
            ("backup --verify saved", 0), ("restore saved x", 0), ("restore a y", 0),
            ("backup a offline --offline", 1),
        ] {
            let report = try run(line, status: Int32(status))
            for count in ["DHT: 1 value", "vault: 1 object"] { #expect(report.contains(count), "\(line)") }
        }
        let comparison = try run("recover a")
        #expect(!comparison.contains("warning"), "an only member lacks nothing: \(comparison)")

        let settings = try Data(contentsOf: URL(fileURLWithPath: nodes.path("a/settings")))
        try FileManager.default.removeItem(atPath: nodes.path("a/key"))
        for line in ["init a", "node run a"] { #expect(try run(line, status: 2).contains("but not its key")) }
        #expect(try Data(contentsOf: URL(fileURLWithPath: nodes.path("a/settings"))) == settings)
    }

    @Test("A restored node warns if it loses a closed channel before any peer has heard of that")
    func restoredChannel() throws {
        defer { for name in ["x", "y"] { nodes.kill(name) } }
        func warns(_ name: String) throws -> Bool {
            try nodes.start(name)
            try #require(nodes.eventually { nodes.json("/status", of: name) != nil }, "\(nodes.log(of: name))")
            let problems = nodes.json("/status", of: name)?["problems"]?.array ?? []
            return problems.contains { $0["text"]?.string?.contains("no other node: closed channel") == true }
        }
        try run("restore saved x other")
        try FileManager.default.removeItem(atPath: nodes.path("x/log"))
        #expect(try warns("x") && nodes.stop("x") == 0 && warns("x"))
        _ = try nodes.mesh("status", "x", "--acknowledge", "channel-edits-lost")
        #expect(try nodes.stop("x") == 0 && !warns("x"))

        try run("restore saved y")
        #expect(try !warns("y"))
        try run("channel delete y payroll --creator a --force")
        #expect(nodes.stop("y") == 0)
        try FileManager.default.removeItem(atPath: nodes.path("y/log"))
        #expect(try !warns("y"))
        #expect(!FileManager.default.fileExists(atPath: nodes.path("y/restored")))
    }
}
