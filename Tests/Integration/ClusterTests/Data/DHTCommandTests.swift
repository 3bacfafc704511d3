import CommandTestKit
import Foundation
import Testing

@Suite("The DHT on real nodes")
struct DHTCommandTests {
    @Test("Values are put, swapped, watched and deleted through any node, and survive the death of all")
    func values() throws {
        let nodes = try NodeProcesses(["a", "b", "c"])
        for name in nodes.names { while nodes.leads(name) == nil { usleep(20_000) } }
        func dht(_ line: String, input: String? = nil) throws -> MeshCommand.Result {
            let words = line.split(separator: " ").map(String.init)
            let patience = line.contains("--timeout") ? [] : ["--timeout", "60s"]
            return try MeshCommand.run(["dht"] + words + patience, folder: nodes.folder, input: input)
        }
        let missing = try dht("get b greeting")
        #expect(missing.status == 1 && missing.error.contains("no such key"), "\(missing.error)")
        #expect(try dht("put a greeting hello").status == 0)
        #expect(try dht("get b greeting").output == "hello")
        #expect(try dht("put c greeting --if-sequence 1", input: "bye\n").status == 0)
        let stale = try dht("put a greeting again --if-sequence 1")
        #expect(stale.status == 1 && stale.error.contains("sequence number 2"), "\(stale.error)")
        #expect(try firstLine(ofWatching: "greeting", nodes).contains(#""value":"bye\u000a","sequence":2"#))

        // The SHA-256 of "abc", from FIPS 180-4.
        let hash = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
        #expect(try dht("put a --immutable abc").output == hash + "\n")
        #expect(try dht("put a greeting mine --owned").status == 0)
        #expect(try dht("put a gone soon").status == 0 && dht("delete b gone").status == 0)
        let owner = try MeshCommand.run(["keys", "a"], folder: nodes.folder).output.prefix { $0 != "@" }

        #expect(try MeshCommand.run(["init", "x"], folder: nodes.folder).status == 0)
        let stranger = try MeshCommand.run(["keys", "x"], folder: nodes.folder).output.prefix { $0 != "@" }
        let trust = try MeshCommand.run(["keys", "a", "--trust", String(stranger)], folder: nodes.folder)
        // It is no member, so two of the three nodes remain a majority below.
        #expect(trust.status == 0, "\(trust.error)")

        for name in nodes.names { nodes.kill(name) }
        try nodes.start("b")
        while nodes.leads("b") == nil { usleep(20_000) }
        let alone = try dht("get b greeting --timeout 200ms")
        #expect(alone.status == 2 && alone.error.contains("timed out"), "\(alone.error)")
        #expect(try dht("get b greeting --stale").output == "bye\n")
        try nodes.start("c")
        #expect(try dht("get b greeting").output == "bye\n")
        #expect(try dht("get b greeting --owner \(owner)").output == "mine")
        #expect(try dht("get b \(hash) --immutable").output == "abc")
        #expect(try dht("get b gone").status == 1)
        let query = try dht("query b --timeout 200ms")
        #expect(query.status == 1 && query.error.contains("no answer from"), "\(query.error)")
    }

    @Test("A node that leaves hands over the values of which it has the only copy")
    func leaving() throws {
        let nodes = try NodeProcesses(["a", "b", "c"])
        for name in nodes.names { while nodes.leads(name) == nil { usleep(20_000) } }
        let keys = (0..<12).map { "key\($0)" }
        // With twelve keys, it is unlikely that the node that stays is the replica of all.
        for key in keys {
            let put = try nodes.mesh("dht", "put", "a", key, "v", "--replicas", "1", "--timeout", "60s")
            #expect(put.status == 0, "\(put.error)")
        }
        for (name, voterCount) in [("c", 2), ("b", 1)] {
            #expect(try nodes.eventually { try nodes.mesh("leave", name).status == 0 })
            #expect(nodes.hasVoters(voterCount, at: "a"))
        }
        let lost = try keys.first { try nodes.mesh("dht", "get", "a", $0, "--timeout", "20s").output != "v" }
        #expect(lost == nil)
    }

    @Test("Clusters that trust each other keep their own tables and vaults, and can still seal messages")
    func separateClusters() throws {
        let nodes = try NodeProcesses([])
        defer { for name in ["a", "b"] { nodes.kill(name) } }
        for name in ["a", "b"] {
            #expect(try nodes.mesh("init", name).status == 0)
            try nodes.start(name)
            #expect(nodes.hasVoters(1, at: name) && nodes.eventually { nodes.leads(name) == true })
            #expect(try nodes.mesh("dht", "put", name, "owner", name).status == 0)
        }
        for (name, other) in [("a", "b"), ("b", "a")] {
            let contact = try nodes.mesh("keys", other).output.trimmingCharacters(in: .newlines)
            #expect(try nodes.mesh("keys", name, "--trust", contact).status == 0)
        }
        #expect(try nodes.eventually { try nodes.mesh("send", "a", "hello", "--seal", "--to", "b").status == 0 })
        #expect(try nodes.mesh("dht", "get", "a", "owner").output == "a")
        #expect(try nodes.mesh("dht", "get", "b", "owner").output == "b")
        #expect(try nodes.mesh("dht", "query", "a").output.split(separator: "\n").count == 1)
        for name in ["a", "b"] { nodes.kill(name) }
        try nodes.start("a")
        #expect(nodes.eventually { nodes.leads("a") != nil })
        #expect(try nodes.mesh("dht", "get", "a", "owner").output == "a")
        #expect(try nodes.mesh("vault", "put", "a", "diary", "secret").status == 0)
    }

    private func firstLine(ofWatching key: String, _ nodes: NodeProcesses) throws -> String {
        let (watch, pipe) = (Process(), Pipe())
        watch.executableURL = MeshCommand.executable("mesh")
        watch.arguments = ["dht", "watch", nodes.path("b"), key]
        watch.standardOutput = pipe
        try watch.run()
        defer { _ = kill(watch.processIdentifier, SIGKILL) }
        return String(decoding: pipe.fileHandleForReading.availableData, as: UTF8.self)
    }

    @Test(
        "Bad arguments are refused before a node is asked",
        arguments: [
            ("put a", "needs a folder, a key and one value"), ("get a k --ttl 1s", "has no option --ttl"),
            ("put a k v --ttl 0s", "at least 1ms"), ("put a k v --owner x", "use --owned"),
            ("put a k v --immutable", "but no key"), ("delete a k --immutable", "cannot be deleted"),
        ])
    func badArguments(line: String, message: String) throws {
        let result = try MeshCommand.run(["dht"] + line.split(separator: " ").map(String.init))
        #expect(result.status == 2 && result.error.contains(message), "\(result.error)")
    }
}
