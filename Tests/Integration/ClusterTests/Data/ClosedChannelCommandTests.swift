import CommandTestKit
import Foundation
import MeshControl
import MeshRuntime
import Testing

@Suite("Closed channels from the command line and over HTTP")
struct ClosedChannelCommandTests {
    /// Three nodes, of which a has created the channel "plans" with the writer b and one entry.
    private func makeNodes() throws -> NodeProcesses {
        let nodes = try NodeProcesses(["a", "b", "c"])
        for name in nodes.names { while nodes.leads(name) == nil { usleep(20_000) } }
        try run(nodes, "channel create a plans")
        let key = try run(nodes, "keys b").trimmingCharacters(in: .newlines)
        try run(nodes, "channel add a plans writer \(key)")
        try run(nodes, "channel append a plans s top-secret-1 --creator self --held 1")
        return nodes
    }

    /// Runs a command, and returns its output followed by its diagnostics.
    @discardableResult
    private func run(
        _ nodes: NodeProcesses, _ line: String, status: Int32 = 0, sourceLocation: SourceLocation = #_sourceLocation
    ) throws -> String {
        let result = try MeshCommand.run(line.split(separator: " ").map(String.init), folder: nodes.folder)
        #expect(result.status == status, "\(line): \(result.error)", sourceLocation: sourceLocation)
        return result.output + result.error
    }

    /// Repeats a command until it prints a text.
    private func wait(
        _ nodes: NodeProcesses, _ line: String, for text: String, sourceLocation: SourceLocation = #_sourceLocation
    ) throws {
        let end = ContinuousClock.now + .seconds(60)
        while true {
            let result = try MeshCommand.run(line.split(separator: " ").map(String.init), folder: nodes.folder)
            if (result.output + result.error).contains(text) { return }
            try #require(ContinuousClock.now < end, "\(result.output)\(result.error)", sourceLocation: sourceLocation)
            usleep(100_000)
        }
    }

    /// The files at or below a path that contain a text.
    private func files(_ nodes: NodeProcesses, _ path: String, with text: String) -> [String] {
        let root = nodes.path(path)
        return ([root] + (FileManager.default.subpaths(atPath: root) ?? []).map { "\(root)/\($0)" }).filter {
            FileManager.default.contents(atPath: $0)?.range(of: Data(text.utf8)) != nil
        }
    }

    @Test("The key of a creator that has left adds members through any member, and takes no right away")
    func creatorsKey() throws {
        let nodes = try makeNodes()
        try run(nodes, "sync a")
        try run(nodes, "leave a")
        for mistake in ["", " --key b", " --key c"] {
            #expect(try run(nodes, "channel add b plans reader c\(mistake)", status: 2).contains("key of its creator"))
        }
        #expect(try run(nodes, "channel add b plans reader c --key a/key", status: 2).contains("is not a folder"))
        #expect(try run(nodes, "channel add c plans reader c --key a", status: 2).contains("not a member"))
        var client = try ControlClient(folder: nodes.path("b"))
        let forged =
            "add=\(try nodes.publicKey(of: "c"))&role=reader&number=1&signature=\(String(repeating: "0", count: 128))"
        let path = "/closed-channels/\(try nodes.publicKey(of: "a"))/plans"
        #expect(try client.request("POST", "\(path)?\(forged)").status == 403)

        #expect(try run(nodes, "channel add b plans reader c --key a").contains("is now a reader"))
        #expect(try run(nodes, "channel add b plans reader c --key a").contains("is already a reader"))
        try wait(nodes, "channel read c plans s --creator a", for: "top-secret-1")
        #expect(try run(nodes, "channel add c plans reader b --key a", status: 2).contains("take a right"))
        #expect(try !run(nodes, "channel add c plans writer c --key a").contains("warning"))
        try run(nodes, "channel append c plans s second --creator a --held 1")
        #expect(try run(nodes, "channel read b plans s --creator a") == "top-secret-1\nsecond\n")
    }

    @Test("An outsider is refused and stores nothing")
    func outsider() throws {
        let nodes = try makeNodes()
        let row = try #require(
            try run(nodes, "channel list b").wholeMatch(of: /(plans --creator n\d+)\tclosed, writer\n/))
        #expect(try run(nodes, "channel read b \(row.1) s") == "top-secret-1\n")
        #expect(try run(nodes, "channel members a plans --creator self").split(separator: "\n").count == 2)
        #expect(try run(nodes, "channel remove a plans c", status: 1).contains("not a member"))
        #expect(try run(nodes, "channel add a plans reader n5", status: 2).contains("whole public key"))
        #expect(try run(nodes, "channel read c plans s --creator a", status: 2).contains("not a member"))

        let key = try run(nodes, "keys a").prefix { $0 != "@" }
        var member = try ControlClient(folder: nodes.path("b"))
        var outsider = try ControlClient(folder: nodes.path("c"))
        #expect(
            try member.request("POST", "/closed-channels/\(key)/plans/s", Array("top-secret-2".utf8)).status == 200)
        #expect(try member.request("POST", "/channels/plans/s", Array("top-secret-3".utf8)).status == 409)
        #expect(try member.request("POST", "/closed-channels/\(key)/plans?add=\(key)&role=reader").status == 403)
        #expect(try outsider.request("PUT", "/closed-channels/\(key)/plans").status == 403)
        #expect(try member.request("PUT", "/channels/plans").status == 409)
        #expect(try member.request("PUT", "/closed-channels/n1/plans").status == 400)

        try run(nodes, "sync a")
        try run(nodes, "sync c")
        #expect(try run(nodes, "backup c outside.backup", status: 1).contains("omitted"))
        #expect(try run(nodes, "channel list c").isEmpty)
        #expect(files(nodes, "a", with: "top-secret") != [])
        for path in ["c", "outside.backup"] {
            #expect(files(nodes, path, with: "top-secret") + files(nodes, path, with: "plans") == [])
        }
    }

    @Test("A name alone is refused until the node joins the open channel, and never means a closed one")
    func omittedCreator() throws {
        let nodes = try makeNodes()
        let key = try run(nodes, "keys a").prefix { $0 != "@" }
        for line in [
            "append a plans s x", "read a plans s", "watch a plans s", "members a plans", "join a plans",
            "delete a plans", "append a self/plans s x", "append a \(key)/plans s x",
        ] {
            #expect(try run(nodes, "channel \(line)", status: 2).contains("--creator self"))
        }
        try run(nodes, "channel create b plans")
        #expect(try run(nodes, "channel append b plans s x", status: 2).contains("--creator self or --creator n"))
        #expect(try run(nodes, "channel read b plans s --creator self").isEmpty)

        try run(nodes, "channel join a plans --open")
        #expect(try run(nodes, "channel append a plans s public").contains("warning: editing the open channel"))
        #expect(try run(nodes, "channel read a plans s") == "public\n")
        #expect(try run(nodes, "channel read a plans s --creator self") == "top-secret-1\n")
    }

    @Test("A join by name alone does not replace a closed channel that the node has left by an open one")
    func returning() throws {
        let nodes = try makeNodes()
        try run(nodes, "channel leave a plans --creator self")
        #expect(try run(nodes, "channel join a plans", status: 2).contains("--creator"))
        try run(nodes, "channel append a plans s top-secret-2", status: 2)
        try run(nodes, "channel join a plans --creator self")
        try wait(nodes, "channel read a plans s --creator self", for: "top-secret-1")
        for action in ["join", "leave", "join"] { try run(nodes, "channel \(action) a other") }
        for action in ["leave", "delete"] {
            #expect(try run(nodes, "channel \(action) a ohter", status: 1).contains("not a member"))
        }
    }

    @Test("A removal warns of edits that the creator lacks, and a node does not leave them with other members")
    func unseenEdits() throws {
        let nodes = try makeNodes()
        try run(nodes, "channel add a plans reader c")
        try run(nodes, "sync a")
        try run(nodes, "channel pause a plans --creator self")
        try run(nodes, "channel append b plans s unseen --creator a --held 1")
        try run(nodes, "sync c")
        #expect(try run(nodes, "leave b", status: 2).contains("the creator has not confirmed"))
        #expect(try run(nodes, "channel remove a plans c").contains("has edits that this node lacks"))
        try run(nodes, "channel resume a plans --creator self")
        try run(nodes, "channel leave b plans --creator a")
        #expect(try run(nodes, "channel read a plans s --creator self") == "top-secret-1\nunseen\n")
    }

    @Test("Roles survive restarts, and a writer that is removed while it is away loses only its unseen edits")
    func removal() throws {
        let nodes = try makeNodes()
        try run(nodes, "channel add a plans reader c")
        try run(nodes, "channel append b plans s seen --creator a --held 2")
        try run(nodes, "channel pause b plans --creator a")
        try run(nodes, "channel append b plans s unseen --creator a")
        nodes.kill("b")
        try run(nodes, "channel remove a plans b")
        try run(nodes, "channel append a plans s top-secret-2 --creator self --held 1")
        for name in ["a", "c"] { nodes.kill(name) }
        for name in ["b", "c"] { try nodes.start(name) }
        try wait(nodes, "channel list b", for: "outsider")
        #expect(try run(nodes, "channel append b plans s late --creator a", status: 2).contains("was removed"))
        #expect(try run(nodes, "channel read c plans s --creator a") == "top-secret-1\nseen\ntop-secret-2\n")
        #expect(files(nodes, "b", with: "top-secret-2") == [])
        #expect(try run(nodes, "channel leave b plans --creator a", status: 1).contains("may be withdrawn"))
        try nodes.start("a")
        try wait(nodes, "backup c member.backup --timeout 2s", for: "only copy of its withdrawn edits")
        nodes.kill("b")
        #expect(try run(nodes, "backup --offline b removed.backup", status: 1).contains("was removed from the"))
        try nodes.start("b")
        try wait(nodes, "channel list b", for: "outsider")
        try run(nodes, "channel delete b plans --creator a")
        #expect(files(nodes, "b", with: "top-secret-1") == [])
    }

    @Test("A damaged copy is found and repaired, and a member's backup restores a read-only copy on one node")
    func files() throws {
        let nodes = try makeNodes()
        #expect(try !run(nodes, "backup b inside.backup").contains("omitted"))
        _ = nodes.stop("b")
        #expect(try run(nodes, "wal verify b/log/channels-closed").contains("channels/plans"))
        for file in files(nodes, "b", with: "top-secret-1").map({ URL(fileURLWithPath: $0) }) {
            var data = try Data(contentsOf: file)
            data[try #require(data.range(of: Data("top-secret-1".utf8))).lowerBound] ^= 1
            try data.write(to: file)
        }
        try run(nodes, "wal verify b", status: 1)
        try nodes.start("b")
        try wait(nodes, "channel read b plans s --creator a", for: "top-secret-1")

        try run(nodes, "restore inside.backup x y")
        #expect(files(nodes, "y", with: "top-secret") == [])
        try nodes.start("x")
        defer { nodes.kill("x") }
        try wait(nodes, "channel read x plans s --creator a", for: "top-secret-1")
        #expect(try run(nodes, "channel append x plans s more --creator a", status: 2).contains("read-only"))
    }
}
