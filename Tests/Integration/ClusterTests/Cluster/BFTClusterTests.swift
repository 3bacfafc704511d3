import CommandTestKit
import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import Synchronization
import Testing

@Suite("A cluster with Byzantine consensus")
struct BFTClusterTests {
    private let founders: [String] = ["a", "b", "c", "d"]

    /// Creates the folders of four voters; a fifth node is named `e`.
    private func makeNodes() throws -> NodeProcesses {
        let nodes = try NodeProcesses(
            founders + ["e"], starting: [], options: ["--view-timeout", "200ms", "--patience", "60s"])
        for name in nodes.names { try FileManager.default.removeItem(atPath: nodes.path(name)) }
        try #require(try nodes.mesh("init", "a", "b", "c", "d", "--consensus", "bft").status == 0)
        return nodes
    }

    private func expectRefusal(
        _ words: [String], _ reason: String, in nodes: NodeProcesses, sourceLocation: SourceLocation = #_sourceLocation
    ) throws {
        let result = try MeshCommand.run(words, folder: nodes.folder)
        #expect(
            result.status == 2 && result.error.contains(reason), "\(words): \(result.error)",
            sourceLocation: sourceLocation)
    }

    @Test("Only a quorum changes the members, and a newcomer gets the store and replaces a voter")
    func membership() throws {
        let nodes = try makeNodes()
        for name in founders { try nodes.start(name) }
        #expect(try nodes.mesh("propose", "a", "put", "colour", "blue").status == 0)
        #expect(try nodes.mesh("propose", "b", "swap", "colour", "red", "green").status == 1)
        let options = try nodes.mesh("voters", "a", "--invite").output.split { $0.isWhitespace }.map(String.init)
        try #require(try MeshCommand.run(["init", "e"] + options, folder: nodes.folder).status == 0)
        try nodes.start("e")
        let (old, new) = (try nodes.publicKey(of: "d"), try nodes.publicKey(of: "e"))
        for words in [
            ["token", "a"], ["leave", "a"], ["leave", "a", "--force"], ["remove", "a", "\(old.id)"],
            ["keys", "a", "--revoke", "\(old)", "--force"], ["keys", "a", "--trust", "\(new)"],
        ] {
            try expectRefusal(words, "no single node can", in: nodes)
        }
        try expectRefusal(["propose", "e", "get", "colour"], "not a voter", in: nodes)
        try expectRefusal(["voters", "a", "--remove", "n1"], "never been a voter", in: nodes)

        let change = ["--add", "\(new)", "--remove", "\(old.id)"]
        func approve(_ names: String...) throws -> String {
            try MeshCommand.run(["voters"] + names + change, folder: nodes.folder).output
        }
        #expect(try approve("a", "a", "b").hasSuffix("b: approved; the change waits for a quorum\n"))
        #expect(try nodes.mesh("voters", "b", "c", "d", "--withdraw").status == 0)
        #expect(nodes.json("/voters", of: "d")?["epoch"].map { "\($0)" } == "0")
        #expect(try approve("c") == "c: approved; the change waits for a quorum\n")
        #expect(try approve("b") == "b: the change is decided\n")
        #expect(nodes.json("/voters", of: "b")?["epoch"].map { "\($0)" } == "1")
        #expect(try approve("b").hasPrefix("b: these are the voters already"))
        #expect(try nodes.eventually { try nodes.mesh("propose", "e", "get", "colour").output.hasPrefix("blue") })
        #expect(nodes.eventually { nodes.log(of: "d").contains("\(Refusal.revoked)") })
        #expect(nodes.eventually { nodes.end(of: "d")?.status == 1 })
        try expectRefusal(["voters", "a", "--add", "\(old)"], "under a new key", in: nodes)

        // The three that remain need the newcomer's vote, also after a restart.
        for name in ["a", "b", "e"] { nodes.kill(name) }
        for name in ["b", "e"] { try nodes.start(name) }
        #expect(try nodes.mesh("propose", "b", "swap", "colour", "blue", "green").status == 0)
        #expect(try nodes.eventually { try nodes.mesh("status", "b").status == 0 })
        #expect(try nodes.mesh("wal", "verify", "a").output.contains("a/log/bft"))
        try expectRefusal(["voters", "b", "--remove", "\(new.id)"], "might have no quorum", in: nodes)
        try expectRefusal(["voters", "b", "--add", "\(Identity().publicKey)"], "might have no quorum", in: nodes)

        // The marker of a clean shutdown shows that records are missing.
        try Data().write(to: URL(fileURLWithPath: nodes.path("a/log/bft/closed-00000000000fffff")))
        #expect(try nodes.mesh("wal", "verify", "a").output.contains("has lost its votes"))

        // A voter stops if its votes are not where the next start would look.
        try FileManager.default.moveItem(atPath: nodes.path("b/log/bft"), toPath: nodes.path("moved"))
        #expect(nodes.eventually { nodes.end(of: "b") != nil })
        #expect(nodes.log(of: "b").contains("while the node was running"))
    }

    @Test("A node does not start without its votes, with other initial voters, or with the other consensus")
    func refusedStarts() throws {
        let nodes = try makeNodes()
        try nodes.start("a")
        #expect(nodes.eventually { nodes.json("/health", of: "a")?["ready"]?.bool == false })
        #expect(nodes.eventually { nodes.log(of: "a").contains("has executed no block") })
        nodes.kill("a")
        let run = ["node", "run", "a", "--segment", "1048576"]
        let key = try nodes.publicKey(of: "a")
        try expectRefusal(run + ["--consensus", "raft"], "cannot change to Raft", in: nodes)
        try expectRefusal(run + ["--consensus", "raft", "--signed-gossip", "auto"], "cannot change to Raft", in: nodes)
        try expectRefusal(run + ["--voters", "\(key)"], "other initial voters", in: nodes)
        try expectRefusal(run + ["--admins", "\(key)"], "does not work with admins", in: nodes)
        try expectRefusal(run + ["--view-timeout", "1ms"], "10ms to 60s", in: nodes)
        try expectRefusal(["recover", "a", "--accept-loss"], "without a quorum", in: nodes)
        try expectRefusal(["init", "x", "--consensus", "bft", "--max-peers", "3"], "does not work", in: nodes)
        for file in try FileManager.default.contentsOfDirectory(atPath: nodes.path("a/log/bft"))
        where file.hasPrefix("log-") {
            try FileManager.default.removeItem(atPath: nodes.path("a/log/bft/\(file)"))
        }
        try Data().write(to: URL(fileURLWithPath: nodes.path("a/log/bft/\(Storage.File.image(1))")))
        try expectRefusal(run, "has lost its votes", in: nodes)
        #expect(try nodes.mesh("wal", "verify", "a").output.contains("has lost its votes"))
        try FileManager.default.removeItem(atPath: nodes.path("a/log/bft"))
        #expect(try nodes.mesh("wal", "verify", "a").output.contains("has lost its votes"))
        try FileManager.default.removeItem(atPath: nodes.path("a/log"))
        try expectRefusal(run, "has lost its votes", in: nodes)

        let raft = try NodeProcesses(["r"])
        try expectRefusal(["voters", "r"], "runs Raft", in: raft)
        raft.kill("r")
        try expectRefusal(["node", "run", "r", "--consensus", "bft"], "has run with Raft", in: raft)
    }

    @Test("A backup or a survivor's folder founds a new cluster, which a newcomer can join")
    func backups() throws {
        let nodes = try makeNodes()
        for name in founders { try nodes.start(name) }
        #expect(try nodes.mesh("propose", "a", "put", "colour", "blue").status == 0)
        try #require(try nodes.eventually { try nodes.mesh("backup", "b", "file", "--timeout", "60s").status == 0 })
        #expect(try nodes.mesh("propose", "a", "put", "colour", "green").status == 0)
        for name in ["b", "c", "d"] { nodes.kill(name) }
        let lone = try nodes.mesh("backup", "a", "lone", "--timeout", "200ms")
        #expect(lone.status == 1 && (lone.output + lone.error).contains("no quorum confirmed"))
        #expect((lone.output + lone.error).contains("the last block is of epoch 0, view"))
        nodes.kill("a")
        try FileManager.default.moveItem(atPath: nodes.path("a"), toPath: nodes.path("survivor"))
        for name in ["b", "c", "d"] { try FileManager.default.removeItem(atPath: nodes.path(name)) }

        // The store passes through a folder with Raft.
        #expect(try nodes.mesh("restore", "file", "d").status == 0)
        try #require(try nodes.mesh("restore", "d", "c", "--consensus", "bft").status == 0)
        try nodes.start("c")
        #expect(try nodes.mesh("propose", "c", "get", "colour").output.hasPrefix("blue"))
        nodes.kill("c")
        try FileManager.default.removeItem(atPath: nodes.path("c/log"))
        try expectRefusal(["node", "run", "c"], "has lost its votes", in: nodes)

        try #require(try nodes.mesh("restore", "survivor", "a", "b", "--consensus", "bft").status == 0)
        for name in ["a", "b"] { try nodes.start(name) }
        let options = try nodes.mesh("voters", "a", "--invite").output.split { $0.isWhitespace }.map(String.init)
        try #require(try MeshCommand.run(["init", "e"] + options, folder: nodes.folder).status == 0)
        try nodes.start("e")
        #expect(try nodes.mesh("voters", "a", "b", "--add", "\(try nodes.publicKey(of: "e"))").status == 0)
        #expect(try nodes.eventually { try nodes.mesh("propose", "e", "get", "colour").output.hasPrefix("green") })
    }

    @Test("A node that has diverged keeps its history across a restart, and the others do not report success")
    func divergence() throws {
        let nodes = try makeNodes()
        let others = ["b", "c", "d"]
        for name in others {
            try FileManager.default.copyItem(atPath: nodes.path(name), toPath: nodes.path(name + "0"))
        }
        for name in founders { try nodes.start(name) }
        #expect(try nodes.mesh("propose", "a", "put", "colour", "blue").status == 0)
        nodes.freeze("a")
        for name in others {
            nodes.kill(name)
            try FileManager.default.removeItem(atPath: nodes.path(name))
            try FileManager.default.moveItem(atPath: nodes.path(name + "0"), toPath: nodes.path(name))
        }
        for name in others { try nodes.start(name) }
        #expect(try nodes.mesh("propose", "b", "put", "colour", "red").status == 0)
        // The other history must pass the view of the node's last block, or the others would notice the fork first.
        for _ in 0..<30 { _ = try nodes.mesh("propose", "b", "get", "colour") }
        nodes.thaw("a")
        try #require(
            try nodes.eventually {
                _ = try nodes.mesh("propose", "b", "get", "colour")
                return nodes.log(of: "a").contains("two histories")
            })
        nodes.kill("a")
        try nodes.start("a")
        for words in [["sync", "b"], ["backup", "b", "file"]] {
            #expect(
                try nodes.eventually {
                    let result = try MeshCommand.run(words, folder: nodes.folder)
                    return result.status == 1 && (result.output + result.error).contains("two histories")
                })
        }
        #expect(try nodes.mesh("status", "a").output.contains("two histories"))
        nodes.kill("a")
        #expect(try nodes.mesh("restore", "a", "e", "--consensus", "bft").status == 1)
        try nodes.start("e")
        #expect(try nodes.mesh("propose", "e", "get", "colour").output.hasPrefix("blue"))
    }

    /// Clients that write new keys through all nodes, and keep those that were acknowledged.
    private final class Writers: Sendable {
        let acknowledged: Mutex<[String]> = Mutex([])
        private let isStopping: Atomic<Bool> = Atomic(false)
        private let group: DispatchGroup = DispatchGroup()

        init(_ nodes: NodeProcesses) {
            for name in nodes.names {
                DispatchQueue(label: name).async(group: group) { [self, path = nodes.path(name)] in
                    for number in 0... {
                        guard !isStopping.load(ordering: .relaxed) else { return }
                        var client = try? ControlClient(folder: path, timeout: .seconds(1))
                        let key = "\(name)\(number)"
                        if (try? client?.request("PUT", "/store/\(key)", Array(key.utf8)))?.status == 200 {
                            acknowledged.withLock { $0.append(key) }
                        }
                        usleep(20_000)
                    }
                }
            }
        }

        var count: Int { acknowledged.withLock { $0.count } }

        func stop() {
            isStopping.store(true, ordering: .relaxed)
            group.wait()
        }
    }

    /// Checks that some node has two different votes with signatures of a key.
    private func expectProof(against key: PublicKey, at names: [String], in nodes: NodeProcesses) throws {
        func bytes(_ json: JSON?) -> [UInt8] {
            let digits = (json?.string ?? "").compactMap(\.hexDigitValue)
            return stride(from: 1, to: digits.count, by: 2).map { UInt8(digits[$0 - 1] * 16 + digits[$0]) }
        }
        var proofs: [JSON] = []
        try #require(
            nodes.eventually {
                proofs = names.flatMap { nodes.json("/voters", of: $0)?["equivocations"]?.array ?? [] }
                return !proofs.isEmpty
            })
        for proof in proofs {
            let votes = proof["votes"]?.array ?? []
            #expect(bytes(proof["key"]) == key.bytes && Set(votes.map { bytes($0["signed"]) }).count == 2)
            #expect(votes.allSatisfy { key.verifies(bytes($0["signature"]), of: bytes($0["signed"])) })
        }
    }

    @Test("With one key running twice and random kills, no acknowledged write is lost, and the twin is exposed")
    func twins() throws {
        let nodes = try makeNodes()
        try FileManager.default.copyItem(atPath: nodes.path("d"), toPath: nodes.path("e"))
        let settings = try String(contentsOfFile: nodes.path("e/settings"), encoding: .utf8)
        try (settings + "listen 127.0.0.1:0\nhttp off\n")
            .write(toFile: nodes.path("e/settings"), atomically: true, encoding: .utf8)
        let honest = ["a", "b", "c"]
        /// Links each honest node with one of the twins, and both twins with some.
        func split() throws {
            for (index, name) in honest.shuffled().enumerated() {
                let id = try nodes.publicKey(of: name).id
                for (twin, isLinked) in [("d", index == 0), ("e", index > 0)] {
                    try #require(nodes.eventually { nodes.json("/live", of: twin) != nil })
                    var client = try ControlClient(folder: nodes.path(twin))
                    _ = try client.request("POST", "/peers/\(id)?\(isLinked ? "connect" : "disconnect")")
                }
            }
        }
        for name in nodes.names { try nodes.start(name) }
        try split()
        let writers = Writers(nodes)
        defer { writers.stop() }
        try #require(nodes.eventually { honest.contains { nodes.log(of: $0).contains("its key runs twice") } })
        try expectProof(against: try nodes.publicKey(of: "d"), at: honest, in: nodes)
        for _ in 0..<(ProcessInfo.processInfo.environment["MESH_BFT_KILLS"].flatMap { Int($0) } ?? 2) {
            let victims = nodes.names.shuffled().prefix(.random(in: 1...5))
            for name in victims { nodes.kill(name) }
            let before = writers.count
            for name in victims { try nodes.start(name) }
            try split()
            try #require(nodes.eventually { writers.count >= before + 10 })
        }
        writers.stop()
        #expect(nodes.names.allSatisfy { nodes.end(of: $0) == nil })
        for name in ["d", "e"] { nodes.kill(name) }
        let written = writers.acknowledged.withLock { $0 }
        for (index, key) in written.enumerated() {
            var client = try ControlClient(folder: nodes.path(honest[index % 3]))
            let value = try client.request("GET", "/store/\(key)").body
            #expect(value == Array(key.utf8), "\(key)")
        }
        print("\(written.count) acknowledged writes were read back")
    }
}
