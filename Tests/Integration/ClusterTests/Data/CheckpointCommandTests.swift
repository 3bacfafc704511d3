import CommandTestKit
import Foundation
import Testing

@Suite("mesh channel checkpoint")
struct CheckpointCommandTests {
    private let nodes: NodeProcesses

    init() throws {
        let options = ["--channel-interval", "100ms", "--channel-presence", "200ms"]
        nodes = try NodeProcesses(["a", "b"], starting: [], options: options + NodeProcesses.manualCopies)
    }

    @discardableResult
    private func mesh(_ line: String, status: Int32 = 0, at location: SourceLocation = #_sourceLocation) throws
        -> String
    {
        let result = try MeshCommand.run(line.split(separator: " ").map { String($0) }, folder: nodes.folder)
        #expect(result.status == status, "\(line): \(result.error)", sourceLocation: location)
        return result.output + result.error
    }

    private func wait(for line: String, toPrint text: String, at location: SourceLocation = #_sourceLocation) throws {
        for _ in 0..<600 {
            let result = try MeshCommand.run(line.split(separator: " ").map { String($0) }, folder: nodes.folder)
            if result.output.contains(text) { return }
            usleep(100_000)
        }
        try #require(Bool(false), "\(line) never printed \(text)", sourceLocation: location)
    }

    private func start(_ name: String, checkpoints: String) throws {
        let path = nodes.path("\(name)/settings")
        let settings = try String(contentsOfFile: path, encoding: .utf8) + "\nchannel-checkpoints \(checkpoints)\n"
        try settings.write(toFile: path, atomically: false, encoding: .utf8)
        try nodes.start(name)
    }

    private func files(of name: String, containing text: String) -> [String] {
        (FileManager.default.subpaths(atPath: nodes.path("\(name)/log")) ?? []).filter {
            FileManager.default.contents(atPath: nodes.path("\(name)/log/\($0)"))?.range(of: Data(text.utf8)) != nil
        }
    }

    private func key(_ name: String) throws -> String { String(try mesh("keys \(name)").prefix { $0 != "\n" }) }

    @Test("A checkpoint erases open and closed channels, is backed up, and is reported by a node that distrusts it")
    func erasing() throws {
        let (rules, secret) = ("notes*=\(try key("a")),own=\(try key("b")),plans=creator", "q7Zk2Xw9Lm4Rv8Tb")
        try start("a", checkpoints: rules)
        try start("b", checkpoints: rules)
        try mesh("propose a put ready yes")
        try mesh("channel create b plans")
        try mesh("channel add b plans reader a")
        // The author has not joined the open channel, and does so by itself.
        for channel in ["notes", "plans --creator self"] {
            try mesh("channel edit b \(channel) s set insert \(secret) --held 1")
            try mesh("channel edit b \(channel) s set remove \(secret) --held 1")
            try mesh("channel edit b \(channel) s text insert abcdef --held 1")
        }
        let page = try mesh("channel read b notes s text --limit 2 --json")
        let cursor = try #require(page.firstMatch(of: /"next":"([^"]+)"/)).1
        try mesh("channel edit b notes s text insert ghi --at 6 --held 1")
        try mesh("channel append b other s entry")
        #expect(!files(of: "a", containing: secret).isEmpty)
        #expect(try mesh("channel checkpoint b notes", status: 2).contains("ask that node"))
        #expect(try mesh("channel checkpoint b other", status: 2).contains("does not use checkpoints"))
        #expect(try mesh("channel checkpoint a notes").contains("made checkpoint 1"))
        #expect(try mesh("channel checkpoint b plans --creator self").contains("made checkpoint 1"))
        // A rule with a name and a key is about the open channel.
        try mesh("channel create b own")
        #expect(try mesh("channel checkpoint b own --creator self", status: 2).contains("does not use checkpoints"))
        try mesh("sync a")
        #expect(try mesh("channel status b notes").contains("checkpoint 1"))
        #expect(try mesh("channel read b notes s text --after \(cursor)").contains("cdefghi"))
        #expect(try mesh("backup b saved --timeout 60s").contains("  complete: "))
        for name in ["a", "b"] { #expect(nodes.stop(name) == 0 && files(of: name, containing: secret).isEmpty) }
        try mesh("wal verify a b")
        try mesh("restore saved x")
        try nodes.start("x")
        defer { nodes.kill("x") }
        try wait(for: "channel read x notes s text", toPrint: "abcdefghi")

        try start("a", checkpoints: rules)
        try start("b", checkpoints: "off")
        try wait(for: "channel checkpoint a notes", toPrint: "made checkpoint")
        try wait(for: "channel status b", toPrint: "this node trusts nobody")
        try mesh("channel status b", status: 1)
        #expect(try String(contentsOfFile: nodes.path("b.errors"), encoding: .utf8).contains("trusts nobody"))
    }

    @Test("A node that has only read a channel, and rejects its checkpoint, does not pass for being in sync")
    func rejectedByReader() throws {
        try start("a", checkpoints: try key("a"))
        try start("b", checkpoints: "off")
        try mesh("propose a put ready yes")
        try mesh("channel append a notes s first")
        try wait(for: "channel checkpoint a notes", toPrint: "made checkpoint")
        try #require(nodes.eventually { (try? mesh("channel read b notes s"))?.contains("may be incomplete") == true })
        for line in ["channel status b", "channel status b notes s"] {
            #expect(try mesh(line, status: 1).contains("trusts nobody"))
        }
        #expect(try mesh("backup b saved --timeout 60s", status: 1).contains("trusts nobody"))
        #expect(try mesh("sync b", status: 1).contains("trusts nobody"))
        try mesh("channel delete a notes")
        try mesh("sync b")
    }

    @Test("Both sides warn of conflicting checkpoints until the author has rejoined, whose next one is accepted")
    func conflict() throws {
        for name in ["a", "b"] { try start(name, checkpoints: try key("a")) }
        try mesh("propose a put ready yes")
        try mesh("channel append b notes s first --held 1")
        try mesh("channel checkpoint a notes")
        try wait(for: "channel status b notes", toPrint: "checkpoint 1")
        // Both nodes lose the channel, and b gets its files back after the author has started afresh.
        let names = ["channels", "channel-states", "channel-members"]
        for name in ["a", "b"] { #expect(nodes.stop(name) == 0) }
        for name in names {
            try FileManager.default.removeItem(atPath: nodes.path("a/log/\(name)"))
            try FileManager.default.moveItem(atPath: nodes.path("b/log/\(name)"), toPath: nodes.path(name))
        }
        for name in ["a", "b"] { try nodes.start(name) }
        #expect(nodes.eventually { nodes.json("/status", of: "a") != nil })
        try mesh("channel join a notes")
        try mesh("channel append a notes s apart")
        try wait(for: "channel checkpoint a notes", toPrint: "made checkpoint 1")
        for _ in 0..<2 { try mesh("channel checkpoint a notes") }
        #expect(nodes.stop("b") == 0)
        for name in names {
            try? FileManager.default.removeItem(atPath: nodes.path("b/log/\(name)"))
            try FileManager.default.moveItem(atPath: nodes.path(name), toPath: nodes.path("b/log/\(name)"))
        }
        try nodes.start("b")
        try wait(for: "channel status b", toPrint: "a peer's checkpoint lacks part of this node's")
        try wait(for: "channel status a", toPrint: "this node's checkpoint lacks part of that of")

        try mesh("channel delete a notes")
        try mesh("channel join a notes")
        try wait(for: "channel read a notes s", toPrint: "first")
        for name in ["a", "b"] {
            #expect(nodes.eventually { (try? nodes.mesh("channel", "status", name))?.status == 0 })
        }
        // Its number is below that of the rejected checkpoint.
        #expect(try mesh("channel checkpoint a notes").contains("made checkpoint 2"))
        try wait(for: "channel status b notes", toPrint: "checkpoint 2")
    }

    @Test("An invalid rule is refused", arguments: ["on", "notes=", "=creator", "a*b=creator", "creator,"])
    func invalidRule(rule: String) throws {
        #expect(try mesh("node run a --channel-checkpoints \(rule)", status: 2).contains("PREFIX*=KEY"))
    }
}
