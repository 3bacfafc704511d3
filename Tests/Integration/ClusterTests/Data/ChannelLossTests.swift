import CommandTestKit
import Foundation
import MeshCore
import MeshRuntime
import Testing

@Suite("Replacing and removing real nodes loses no channel silently")
struct ChannelLossTests {
    private func cluster() throws -> NodeProcesses {
        let nodes = try NodeProcesses(["a", "b", "c"], options: NodeProcesses.manualCopies)
        for name in nodes.names { try waitUntilReady(name, nodes) }
        return nodes
    }

    private func waitUntilReady(_ name: String, _ nodes: NodeProcesses) throws {
        let isReady = nodes.eventually {
            nodes.json("/health", of: name)?["ready"]?.bool == true
                && nodes.json("/status", of: name)?["peers"]?.array?.count == 2
        }
        try #require(isReady, "\(nodes.log(of: name))")
    }

    @Test("A node with a new disk is ready only with its channels, and an outsider learns nothing of a closed one")
    func newDisks() throws {
        let nodes = try cluster()
        try nodes.mesh("channel", "join", "b", "open")
        try nodes.mesh("channel", "create", "a", "secret")
        try nodes.mesh("channel", "add", "a", "secret", "reader", "b")
        for name in [["open"], ["secret", "--creator", "self"]] {
            let arguments = ["channel", "append", "a"] + name + ["s", "first", "--held", "1"]
            #expect(try MeshCommand.run(arguments, folder: nodes.folder).status == 0)
        }
        for name in ["a", "b"] {
            #expect(try nodes.mesh("sync", name).status == 0)
            #expect(nodes.stop(name) == 0)
            try FileManager.default.removeItem(atPath: nodes.path("\(name)/log"))
            try nodes.start(name)
            try waitUntilReady(name, nodes)
            #expect(nodes.json("/channels?health", of: name)?.array?.map { $0["entries"]?.int } == [1, 1])
        }
        #expect(
            try nodes.mesh("channel", "append", "a", "secret", "s", "second", "--creator", "a", "--held", "1").status
                == 0)
        #expect(try nodes.mesh("channel", "read", "b", "secret", "s", "--creator", "a").output == "first\nsecond\n")
        #expect(nodes.stop("c") == 0)
        let known = try Data(contentsOf: URL(fileURLWithPath: nodes.path("c/log/channel-members")))
        #expect(known.range(of: Data("open".utf8)) != nil && known.range(of: Data("secret".utf8)) == nil)
    }

    @Test("Outsiders reveal the loss of a closed channel, and until then its edits are refused")
    func lostClosedChannel() throws {
        let nodes = try cluster()
        try nodes.mesh("channel", "create", "a", "secret")
        #expect(try nodes.mesh("channel", "append", "a", "secret", "s", "first", "--creator", "a").status == 0)
        // A peer has a record once it has answered a later probe.
        try nodes.mesh("channel", "append", "a", "open", "s", "first")
        for name in ["a", "c"] { #expect(try nodes.mesh("sync", name).status == 0) }
        for name in nodes.names { #expect(nodes.stop(name) == 0) }
        let known = try Data(contentsOf: URL(fileURLWithPath: nodes.path("c/log/channel-members")))
        #expect(known.range(of: Data("secret".utf8)) == nil)

        try FileManager.default.removeItem(atPath: nodes.path("a/log"))
        try nodes.start("a")
        #expect(nodes.eventually { nodes.json("/status", of: "a") != nil })
        let refused = try nodes.mesh("channel", "append", "a", "secret", "s", "second", "--creator", "a")
        #expect(refused.status == 2 && refused.error.contains("has no closed channel"), "\(refused.error)")
        #expect(try nodes.mesh("channel", "list", "a").output.isEmpty)
        #expect(try nodes.mesh("channel", "append", "a", "other", "s", "first").status == 2)
        #expect(try nodes.mesh("channel", "join", "a", "other", "--open").status == 0)
        #expect(try nodes.mesh("channel", "append", "a", "other", "s", "first").status == 0)

        try nodes.start("c")
        #expect(
            nodes.eventually { nodes.log(of: "a").contains("/secret is damaged") },
            "\(nodes.log(of: "a") + nodes.log(of: "c"))")
        #expect(nodes.json("/health", of: "a")?["ready"]?.bool != true)
        #expect(try nodes.mesh("channel", "status", "a", "secret", "--creator", "a").status == 1)
        #expect(try nodes.mesh("channel", "accept-loss", "a", "secret", "--creator", "a").status == 0)
        #expect(try nodes.mesh("channel", "append", "a", "secret", "s", "third", "--creator", "a").status == 0)
        #expect(try nodes.mesh("channel", "read", "c", "secret", "s").output.isEmpty)
    }

    @Test("A node leaves only once others have its edits, unless it is forced", arguments: [false, true])
    func leaving(isForced: Bool) throws {
        let nodes = try cluster()
        try nodes.mesh("channel", "append", "c", "notes", "s", "first")
        let refused = try nodes.mesh("leave", "c")
        #expect(refused.status == 2 && refused.error.contains("all of channel notes"), "\(refused.error)")
        if !isForced { try nodes.mesh("channel", "join", "a", "notes") }
        #expect(try nodes.mesh("channel", "append", "c", "notes", "s", "second").status == 0)
        let left = isForced ? try nodes.mesh("leave", "c", "--force") : try nodes.mesh("leave", "c")
        #expect(left.status == 0, "\(left.error)")
        #expect(nodes.eventually { nodes.end(of: "c") != nil })
        #expect(try nodes.mesh("channel", "read", "a", "notes", "s").output == (isForced ? "" : "first\nsecond\n"))
    }

    @Test("Revoking a key names the channels that only that node had")
    func revoking() throws {
        let nodes = try cluster()
        try nodes.mesh("channel", "append", "c", "notes", "s", "first")
        try nodes.mesh("channel", "join", "b", "shared")
        try nodes.mesh("channel", "append", "c", "shared", "s", "first", "--held", "1")
        try nodes.mesh("sync", "a")
        let revoked = try nodes.mesh("keys", "a", "--revoke", "\(nodes.publicKey(of: "c"))")
        #expect(revoked.status == 0 && revoked.error.contains("had these channels: notes\n"), "\(revoked.error)")
    }
}
