import CommandTestKit
import Foundation
import MeshCore
import MeshRuntime
import Testing

@Suite("A cluster goes on without one of its voters")
struct ReplacedVotersTests {
    private func renameChannel(_ old: String, to new: String, in path: String) throws {
        var content = try Data(contentsOf: URL(fileURLWithPath: path))
        content.replaceSubrange(try #require(content.range(of: Data(old.utf8))), with: Data(new.utf8))
        var writer = WireWriter(appendingTo: Array(content.dropLast(4)))
        writer.fixed32(Checksum.crc32c(writer.bytes))
        try Data(writer.take()).write(to: URL(fileURLWithPath: path))
    }

    @Test("A node that returns emptied after all others were replaced reports its channels, and no separate log")
    func emptied() throws {
        let nodes = try NodeProcesses(
            ["a", "b", "c"], options: ["--election-timeout", "300ms"] + NodeProcesses.manualCopies)
        defer { for name in ["d", "e"] { nodes.kill(name) } }
        try #require(nodes.eventually { nodes.json("/status", of: "c")?["peers"]?.array?.count == 2 })
        try nodes.mesh("channel", "create", "c", "secret")
        #expect(try nodes.mesh("channel", "append", "c", "secret", "s", "first", "--creator", "c").status == 0)
        #expect(try nodes.mesh("channel", "append", "c", "notes", "s", "first").status == 0)
        #expect(nodes.stop("c") == 0)
        // Only the node itself can sign a record, so the newcomers must not take this one.
        #expect(nodes.stop("a") == 0)
        try renameChannel("notes", to: "fakes", in: nodes.path("a/log/channel-members"))
        try nodes.start("a")
        for (name, count) in [("d", 4), ("e", 5)] {
            #expect(try nodes.join(name, through: "a").status == 0)
            try #require(nodes.hasVoters(count, at: name))
        }
        for name in ["a", "b"] { try #require(try nodes.eventually { try nodes.mesh("leave", name).status == 0 }) }
        // After a restart, no failure detector knows the node.
        for name in ["d", "e"] { #expect(nodes.stop(name) == 0) }
        for name in ["d", "e"] { try nodes.start(name) }
        #expect(try nodes.eventually { try nodes.mesh("status", "d").output.contains("2 of 3") })
        let health = nodes.json("/health", of: "d")
        #expect(health?["members"]?.int == 3 && health?["membersAlive"]?.int == 2)
        let known = try Data(contentsOf: URL(fileURLWithPath: nodes.path("d/log/channel-members")))
        #expect(["notes", "secret", "fakes"].filter { known.range(of: Data($0.utf8)) != nil } == ["notes"])

        try FileManager.default.removeItem(atPath: nodes.path("c/log"))
        // Without a leader, the node keeps the initial voters as its configuration.
        nodes.kill("e")
        try nodes.start("c")
        let contact = try nodes.mesh("keys", "d").output.trimmingCharacters(in: .newlines)
        #expect(try nodes.eventually { try nodes.mesh("keys", "c", "--trust", contact).status == 0 })
        for text in ["channel notes is damaged", "/secret is damaged", "not marked as new"] {
            #expect(nodes.eventually { nodes.log(of: "c").contains(text) }, "\(nodes.log(of: "c"))")
        }
        try nodes.start("e")
        #expect(nodes.eventually { nodes.log(of: "c").contains("resolved: log-lost") })
        #expect(!["c", "d", "e"].contains { nodes.log(of: $0).contains("separate logs") })
    }

    @Test("A recovery names the channels and gossip writes that it leaves behind")
    func recovery() throws {
        let nodes = try NodeProcesses(
            ["a", "b", "c"], options: ["--election-timeout", "300ms"] + NodeProcesses.manualCopies)
        try #require(nodes.eventually { nodes.json("/status", of: "a")?["peers"]?.array?.count == 2 })
        for channel in ["shared", "behind"] {
            try nodes.mesh("channel", "join", "a", channel)
            #expect(try nodes.mesh("channel", "append", "b", channel, "s", "first", "--held", "1").status == 0)
        }
        try nodes.mesh("channel", "append", "c", "gone", "s", "first")
        #expect(nodes.stop("c") == 0)
        try #require(try nodes.eventually { try nodes.mesh("propose", "a", "put", "k", "1").status == 0 })
        #expect(try nodes.mesh("sync", "b").status == 0)
        nodes.kill("a")
        for channel in ["behind", "notes"] { try nodes.mesh("channel", "append", "b", channel, "s", "second") }
        try nodes.mesh("set", "b", "k", "1")
        nodes.kill("b")
        // Of equal logs, the first is proposed.
        let compared = try nodes.mesh("recover", "a", "b")
        let gone = "a lacks channel gone (on \(try nodes.publicKey(of: "c").id))"
        for text in ["a lacks edits in channel behind (on b)", gone, "a lacks channel notes (on b)", "1 gossip write"] {
            #expect(compared.error.contains(text), "\(compared)")
        }
        #expect(!compared.error.contains("shared"))
        for command in [["restore", "a", "x"], ["backup", "--offline", "a", "saved"]] {
            #expect(try MeshCommand.run(command, folder: nodes.folder).error.contains(gone), "\(command)")
        }
        let recovered = try nodes.mesh("recover", "a", "--accept-loss")
        #expect(recovered.status == 0 && recovered.error.contains(gone), "\(recovered)")
    }
}
