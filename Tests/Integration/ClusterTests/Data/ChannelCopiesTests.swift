import CommandTestKit
import Foundation
import MeshCore
import MeshRuntime
import Testing

@Suite("No channel has a single copy, or is missing from a backup, without a report")
struct ChannelCopiesTests {
    private let nodes: NodeProcesses

    init() throws {
        nodes = try NodeProcesses(["a", "b"], options: ["--patience", "60s"])
        try run("propose a put k v")
    }

    @discardableResult
    private func run(_ line: String, status: Int32 = 0) throws -> String {
        let result = try MeshCommand.run(line.split(separator: " ").map(String.init), folder: nodes.folder)
        try #require(result.status == status, "\(line): \(result)")
        return result.output + result.error
    }

    @Test("An open channel is copied and a restore remembers that; a document is reported, also by a backup")
    func copies() throws {
        for line in ["channel append b notes s text --held 1", "vault create b plans", "vault append b plans text"] {
            try run(line)
        }
        // A sync counts the copies at once.
        try run("sync b")
        #expect(nodes.eventually { nodes.log(of: "b").contains("too few copies of closed channel") })
        let option = "--accept-omissions \(try nodes.publicKey(of: "b").id)"
        for line in ["backup a saved --timeout 60s --json", "backup --verify saved --json"] {
            #expect(try run(line, status: 1).contains(option))
            try run("\(line) --accept-omissions n1", status: 1)
            #expect(try run("\(line) \(option)").contains(#""complete":false"#))
        }
        try run("backup --verify saved --accept-omissions plans", status: 2)
        #expect(try run("restore saved x").contains("omitted"))
        let file = try #require(FileManager.default.contents(atPath: nodes.path("x/log/channel-copies")))
        #expect(try ChannelCopyTarget.decoded(Array(file))["notes"]?.count == 2)
        #expect(try run("channel delete b notes").contains("copies remain on"))
    }

    @Test("A node that has synced has all of a channel that was created in its absence")
    func firstCopy() throws {
        _ = nodes.stop("b")
        for _ in 0..<12 { try run("channel append a notes s \(String(repeating: "x", count: 100_000))") }
        try nodes.start("b")
        #expect(try nodes.eventually { try nodes.mesh("sync", "b").status == 0 })
        nodes.kill("a")
        #expect(try nodes.mesh("channel", "read", "b", "notes", "s").output.utf8.count > 1_200_000)
    }

    @Test("Every read of a misspelt channel says so, and creates nothing")
    func misspelt() throws {
        for line in ["read a typo", "read a typo s", "read b typo s counter", "list a typo", "status a typo"] {
            #expect(try run("channel \(line)", status: 1).contains("no node is known to have"))
        }
        #expect(try run("channel members a typo").contains("no node is known to have"))
        #expect(nodes.json("/channels/typo?sync", of: "a")?["count"]?.int == 0)
        #expect(try run("channel list a") + run("channel list b") == "")
        try run("channel join b typo")
        #expect(try nodes.eventually { try nodes.mesh("channel", "read", "a", "typo", "s").status == 0 })
    }
}
