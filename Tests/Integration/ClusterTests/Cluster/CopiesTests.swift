import CommandTestKit
import Foundation
import MeshCore
import MeshRuntime
import Testing

@Suite("Every command counts the copies of every kind of data")
struct CopiesTests {
    private let nodes: NodeProcesses

    init() throws {
        nodes = try NodeProcesses(["a", "b", "c"], options: ["--patience", "60s"] + NodeProcesses.manualCopies)
        try run("propose a put k v")
    }

    @discardableResult
    private func run(_ line: String, status: Int32 = 0, at location: SourceLocation = #_sourceLocation) throws -> String
    {
        var result: MeshCommand.Result?
        let hasSucceeded = try nodes.eventually {
            result = try MeshCommand.run(line.split(separator: " ").map(String.init), folder: nodes.folder)
            return result?.status == status
        }
        try #require(hasSucceeded, "\(line): \(String(describing: result))", sourceLocation: location)
        return result.map { $0.output + $0.error } ?? ""
    }

    private func held(by name: String) -> [Int] {
        let held = nodes.json("/status", of: name)?["copies"]?["held"]
        return ["store", "gossip", "channels", "dht", "vault"].map { held?[$0]?.int ?? 0 }
    }

    @Test("All disks can be replaced in turn, and the status says what keeps a node in place")
    func replacedDisks() throws {
        for line in ["set a k v", "channel append a notes s text", "dht put a k v", "vault put a diary text"] {
            try run(line)
        }
        #expect(try nodes.eventually { try run("status a --can-lose disk", status: 1).contains("channel notes") })
        for name in ["b", "c"] { try run("channel join \(name) notes") }
        try run("status a --can-lose disk")
        #expect(try run("status a --can-lose node", status: 1).contains("no other node can decrypt 1"))
        for name in nodes.names {
            try run("status \(name) --can-lose disk")
            nodes.kill(name)
            try FileManager.default.removeItem(atPath: nodes.path("\(name)/log"))
            try nodes.start(name)
            try run("status \(name)")
        }
        #expect(nodes.eventually { nodes.names.allSatisfy { held(by: $0) == [1, 1, 1, 1, 1] } })
        #expect(try run("dht get c k") == "v" && run("vault get a diary") == "text" && run("get b k") == "v")
        #expect(try run("channel read c notes s") == "text\n")

        nodes.kill("c")
        let reason = "\(try nodes.publicKey(of: "c").id) did not answer"
        #expect(try nodes.eventually { try run("status b --can-lose disk", status: 1).contains(reason) })
    }

    @Test("A removal names what only the node has, and the others report what has gone with it")
    func removal() throws {
        let answer = try JSON(parsing: Array(run("dht put a k v --replicas 1 --json").utf8))
        let ids = try nodes.names.map { "\(try nodes.publicKey(of: $0).id)" }
        let index = try #require(ids.firstIndex { $0 == answer["replicas"]?.array?.first?.string })
        let other = nodes.names[(index + 1) % 3]
        try run("sync \(nodes.names[index])")
        #expect(try run("remove \(other) \(ids[index])").contains("no other node has confirmed 1 DHT record"))
        #expect(
            nodes.eventually {
                let problems = nodes.json("/status", of: other)?["problems"]?.array ?? []
                return Set(problems.map { $0["kind"]?.string }).isSuperset(of: ["data-left-behind", "data-lost"])
            })
    }

    @Test("A recovery compares the DHT and the vault")
    func recovery() throws {
        #expect(nodes.stop("c") == 0)
        for line in ["dht put a k v", "vault put a diary text"] { try run(line) }
        for name in ["a", "b"] { nodes.kill(name) }
        let own = try run("recover b --accept-loss")
        #expect(own.contains("b cannot decrypt 1 vault object") && !own.contains("b lacks"), "\(own)")
        let sources = try ["a", "c"].map { name in
            var node = StoppedNode(key: try nodes.publicKey(of: name), folder: nodes.path("\(name)/log"))
            node.name = name
            return node
        }
        let gaps = sources[1].gaps(among: sources)
        #expect(gaps == ["lacks 1 DHT record (on a)", "lacks 1 vault object (on a)"])
    }
}
