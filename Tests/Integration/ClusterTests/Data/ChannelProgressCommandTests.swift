import CommandTestKit
import Foundation
import MeshCore
import MeshRuntime
import Testing

@Suite("Real nodes report a channel that has less than it had, and no other")
struct ChannelProgressCommandTests {
    private func run(_ line: String, _ nodes: NodeProcesses, status: Int32 = 0) throws {
        let result = try MeshCommand.run(line.split(separator: " ").map(String.init), folder: nodes.folder)
        try #require(result.status == status, "\(line): \(result.error)")
    }

    private func waitForLinks(_ names: [String], _ nodes: NodeProcesses) throws {
        for name in names {
            let isLinked = nodes.eventually {
                nodes.json("/status", of: name)?["peers"]?.array?.count == names.count - 1
                    && nodes.json("/health", of: name)?["ready"]?.bool == true
            }
            try #require(isLinked, "\(nodes.log(of: name))")
        }
    }

    @Test("After a sync, the peers know of a node's edits even if all are killed")
    func killed() throws {
        let nodes = try NodeProcesses(["a", "b"], options: NodeProcesses.manualCopies)
        try waitForLinks(nodes.names, nodes)
        try run("channel append a notes s kept", nodes)
        try nodes.copy("a", to: "copy")
        // A sync waits only briefly for a peer that is not a member, which a loaded machine may exceed once.
        for line in ["channel append a notes s lost", "sync a", "sync a"] { try run(line, nodes) }
        for name in nodes.names { nodes.kill(name) }
        try FileManager.default.removeItem(atPath: nodes.path("a/log"))
        try FileManager.default.moveItem(atPath: nodes.path("copy/log"), toPath: nodes.path("a/log"))
        for name in nodes.names { try nodes.start(name) }
        #expect(nodes.eventually { nodes.log(of: "a").contains("channel notes is damaged") }, "\(nodes.log(of: "a"))")
        try run("channel status a", nodes, status: 1)
    }

    @Test("A sync that waits in vain for a member names a pause as a possible cause")
    func pausedMember() throws {
        let nodes = try NodeProcesses(["a", "b"], options: ["--patience", "3s"])
        try waitForLinks(nodes.names, nodes)
        for line in ["channel append a notes s text", "channel join b notes", "channel pause b notes"] {
            let words = line.split(separator: " ").map(String.init)
            try #require(try nodes.eventually { try MeshCommand.run(words, folder: nodes.folder).status == 0 })
        }
        #expect(try nodes.eventually { try nodes.mesh("sync", "a", "--peer", "b").error.contains("has paused the") })
    }

    @Test("The loss of a restored closed channel is reported, also by the backup of an outsider")
    func restored() throws {
        let nodes = try NodeProcesses(["a"])
        try waitForLinks(["a"], nodes)
        for line in ["channel create a plans", "channel append a plans s kept --creator a", "backup a a.backup"] {
            try run(line, nodes)
        }
        let names = ["x", "y", "z"]
        try run("restore a.backup x y z", nodes)
        defer { for name in names { nodes.kill(name) } }
        for name in names { try nodes.start(name) }
        try waitForLinks(names, nodes)
        #expect(nodes.stop("x") == 0)
        try FileManager.default.removeItem(atPath: nodes.path("x/log"))
        try nodes.start("x")
        #expect(nodes.eventually { nodes.log(of: "x").contains("/plans is damaged") }, "\(nodes.log(of: "x"))")
        let backup = try nodes.mesh("backup", "y", "y.backup")
        #expect(backup.status == 1 && backup.output.contains("cannot read a closed channel"), "\(backup.output)")
    }

    @Test("An edit that the removal of its writer has withdrawn is no loss")
    func withdrawn() throws {
        let nodes = try NodeProcesses(["a", "b", "c"])
        try waitForLinks(nodes.names, nodes)
        for line in [
            "channel create a plans", "channel add a plans writer b", "channel add a plans reader c",
            "channel append a plans s kept --creator a --held 2", "channel pause a plans --creator a",
            "channel append b plans s withdrawn --creator a --held 1", "sync c",
        ] { try run(line, nodes) }
        // The writer keeps the reader's mark with the edit.
        #expect(nodes.stop("b") == 0)
        for line in ["channel remove a plans b", "channel resume a plans --creator a", "sync c"] {
            try run(line, nodes)
        }
        try nodes.start("b")
        try waitForLinks(nodes.names, nodes)
        try run("sync c", nodes)
        #expect(try nodes.mesh("channel", "read", "c", "plans", "s", "--creator", "a").output == "kept\n")
        for name in nodes.names { #expect(!nodes.log(of: name).contains("damaged"), "\(nodes.log(of: name))") }
    }
}
