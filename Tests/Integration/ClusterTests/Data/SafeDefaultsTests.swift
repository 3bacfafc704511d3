import CommandTestKit
import Foundation
import MeshCore
import MeshRuntime
import Testing

@Suite("An ordinary mistake neither loses nor publishes data")
struct SafeDefaultsTests {
    private let nodes: NodeProcesses

    init() throws {
        nodes = try NodeProcesses(["a", "b", "c"], options: ["--patience", "60s"])
        try run("propose a put k v")
    }

    @discardableResult
    private func run(_ line: String, status: Int32 = 0) throws -> String {
        let result = try MeshCommand.run(line.split(separator: " ").map(String.init), folder: nodes.folder)
        try #require(result.status == status, "\(line): \(result)")
        return result.output + result.error
    }

    private func channels(of node: String) -> [String] {
        nodes.json("/channels", of: node)?.array?.compactMap(\.string) ?? ["?"]
    }

    @Test("A channel that is deleted everywhere does not return with a member that was down")
    func deletion() throws {
        try run("channel append a notes log old --held 2")
        #expect(nodes.eventually { channels(of: "c") == ["notes"] })
        try run("sync a")
        nodes.kill("c")
        #expect(try run("channel delete b notes --everywhere").contains("\(try nodes.publicKey(of: "c").id)"))
        #expect(channels(of: "a") == [] && channels(of: "b") == [])
        try run("channel append a notes log new --held 1")
        try nodes.start("c")
        #expect(try nodes.eventually { try nodes.mesh("channel", "read", "c", "notes", "log").output == "new\n" })
        for node in ["a", "b", "c"] {
            try run("sync \(node)")
            #expect(try run("channel read \(node) notes log") == "new\n")
        }
        try run("channel delete a absent --everywhere", status: 1)
    }

    @Test("A creator that has forgotten a deletion follows it", arguments: [false, true])
    func forgottenDeletion(isRolledBack: Bool) throws {
        func create(_ name: String, with value: String) throws {
            try run("channel create a \(name)")
            try run("channel add a \(name) writer b c")
            try run("channel append a \(name) log \(value) --creator self")
            try run("sync a")
        }
        for name in ["gone", "reused"] { try create(name, with: "old") }
        try nodes.copy("a", to: "earlier")
        for name in ["gone", "reused"] { try run("channel delete a \(name) --everywhere --creator self") }
        try create("reused", with: "new")
        _ = nodes.stop("a")
        try FileManager.default.removeItem(atPath: nodes.path("a/log"))
        if isRolledBack {
            try FileManager.default.moveItem(atPath: nodes.path("earlier/log"), toPath: nodes.path("a/log"))
        }
        try nodes.start("a")
        func read(_ name: String) throws -> String {
            try nodes.mesh("channel", "read", "a", name, "log", "--creator", "self").output
        }
        #expect(try nodes.eventually { try read("reused") == "new\n" })
        try run("sync a")
        #expect(try read("gone").isEmpty)
    }

    @Test("The last copy of a channel needs --force, and a forgotten --creator publishes nothing")
    func closedChannel() throws {
        for line in ["channel create a plans", "channel append a plans log secret --creator self", "sync a"] {
            try run(line)
        }
        #expect(try run("channel append c plans log secret", status: 2).contains("--creator"))
        #expect(try run("channel join c plans", status: 2).contains("--creator"))
        #expect(try run("channel delete a plans --creator self", status: 1).contains("--force"))
        #expect(try run("channel read a plans log --creator self") == "secret\n")
        try run("channel delete a plans --creator self --force")
        for line in ["channel join c plans --open", "channel append c plans log public"] { try run(line) }
    }

    @Test("A forgotten --creator publishes nothing on a node that has lost its log and reaches no peer")
    func closedChannelAfterLoss() throws {
        for line in ["channel create a plans", "sync a"] { try run(line) }
        for node in ["a", "b", "c"] { nodes.kill(node) }
        try FileManager.default.removeItem(atPath: nodes.path("a/log"))
        try nodes.start("a")
        #expect(nodes.eventually { channels(of: "a") == [] })
        #expect(try run("channel append a plans log secret", status: 2).contains("closed channel"))
        for line in ["channel join a notes --open", "channel append a notes log public"] { try run(line) }
    }

    @Test("A document has one list of members, and is deleted on all of them")
    func document() throws {
        for line in ["vault create a team", "channel add a team reader c", "vault append a team first"] {
            try run(line)
        }
        #expect(try run("vault read c team --owner a") == "first\n")
        try run("channel remove a team c")
        #expect(try !run("vault info a document/team").contains("reader"))
        for line in ["vault grant a team b --document", "sync a", "vault put a other value", "vault delete a --all"] {
            try run(line)
        }
        #expect(channels(of: "b") == [])
        try run("vault create a \(String(repeating: "n", count: 65))", status: 2)
        #expect(try run("vault list a").isEmpty)
    }

    @Test("An update keeps the expiry and the metadata, and a restore brings no older value back")
    func expiry() throws {
        for line in ["vault put a token old", "vault backup a saved", "vault put a token one --ttl 1h --meta env=test"]
        {
            try run(line)
        }
        try run("vault grant a token b --write")
        func extras() throws -> [Substring] {
            try run("vault info a token").split(separator: "\n").filter {
                $0.hasPrefix("expires") || $0.hasPrefix("meta")
            }
        }
        let before = try extras()
        try run("vault put b token two --owner a")
        #expect(try extras() == before && before.count == 2)
        #expect(try run("vault search a env=test").contains("token"))
        try run("vault put a token three --ttl none --meta none")
        #expect(try extras().isEmpty)
        try run("vault put a token four --ttl 1ms")
        #expect(try nodes.eventually { try nodes.mesh("vault", "get", "a", "token").status == 1 })
        #expect(try run("vault restore a saved").contains("expired"))
        try run("vault get a token", status: 1)
    }

    @Test("The log shows no value that the store has replaced or deleted")
    func entries() throws {
        for line in ["put one hunter2", "put two swordfish", "put two visible", "delete one"] {
            try run("propose a \(line)")
        }
        let listed = try run("entries a") + run("entries a --json")
        #expect(!listed.contains("hunter2") && !listed.contains("swordfish") && listed.contains("visible"))
        #expect(!listed.contains(Bytes("hunter2").hexadecimalDigits))
    }
}
