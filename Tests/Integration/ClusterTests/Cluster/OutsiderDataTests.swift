import CommandTestKit
import Foundation
import MeshCore
import MeshRuntime
import Testing

@Suite("Data on nodes outside the Raft group")
struct OutsiderDataTests {
    @Test("Another cluster takes over no channel, and no backup forgets one that only it has")
    func otherCluster() throws {
        let nodes = try NodeProcesses(
            ["a", "b"], options: ["--election-timeout", "300ms"] + NodeProcesses.manualCopies)
        defer { nodes.kill("x") }
        try nodes.mesh("init", "x")
        let path = nodes.path("x/settings")
        let settings = try String(contentsOfFile: path, encoding: .utf8) + "channel-message-limit 65536\n"
        try Data(settings.utf8).write(to: URL(fileURLWithPath: path))
        try nodes.start("x")
        for (name, other) in [("a", "x"), ("x", "a")] {
            let contact = try nodes.mesh("keys", other).output.trimmingCharacters(in: .newlines)
            try #require(try nodes.eventually { try nodes.mesh("keys", name, "--trust", contact).status == 0 })
        }
        #expect(nodes.eventually { nodes.log(of: "a").contains("\"channel-message-limit\" differs") })
        #expect(!nodes.log(of: "a").contains("\"channel-checkpoints\" differs"))
        try nodes.mesh("channel", "join", "x", "orders")
        #expect(try nodes.mesh("channel", "append", "a", "orders", "s", "first", "--held", "1").status == 0)
        let left = try nodes.mesh("leave", "a")
        #expect(left.status == 2 && left.error.contains("all of channel orders"), "\(left)")
        #expect(try nodes.mesh("channel", "leave", "a", "orders").status == 0)
        try #require(try nodes.eventually { try nodes.mesh("backup", "a", "saved").status == 0 })

        #expect(nodes.stop("x") == 0)
        func backUp() throws -> MeshCommand.Result { try nodes.mesh("backup", "a", "saved", "--timeout", "1s") }
        #expect(try backUp().output.contains("did not answer"))
        #expect(try nodes.mesh("restore", "saved.unconfirmed", "y").status == 1)
        try nodes.mesh("remove", "a", "\(nodes.publicKey(of: "x").id)")
        #expect(try backUp().output.contains("may have been lost"))
        #expect(try nodes.mesh("status", "a", "--acknowledge", "channel-edits-lost").status != 2)
        #expect(try nodes.eventually { try backUp().error.contains("saved.kept-1, because it has the channel orders") })
        #expect(try nodes.mesh("backup", "--verify", "saved.kept-1").output.contains("channels: 1"))
        #expect(try !backUp().error.contains("kept"))
    }
}
