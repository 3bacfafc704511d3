import CommandTestKit
import Foundation
import MeshCore
import MeshRuntime
import Testing

@Suite("A departure hides no loss, and a revoked node does not return")
struct DepartureTests {
    private func cluster() throws -> NodeProcesses {
        let nodes = try NodeProcesses(["a", "b", "c"], options: NodeProcesses.manualCopies)
        for name in nodes.names {
            try #require(nodes.eventually { nodes.json("/status", of: name)?["peers"]?.array?.count == 2 })
        }
        try #require(try nodes.eventually { try nodes.mesh("propose", "a", "put", "k", "v").status == 0 })
        return nodes
    }

    @Test("A node does not leave with a damaged channel until the loss is accepted")
    func damagedChannel() throws {
        let nodes = try cluster()
        #expect(try nodes.mesh("channel", "append", "c", "solo", "s", "first").status == 0)
        #expect(try nodes.mesh("sync", "c").status == 0)
        #expect(nodes.stop("c") == 0)
        try FileManager.default.removeItem(atPath: nodes.path("c/log/channels/solo"))
        try nodes.start("c")
        try #require(nodes.eventually { nodes.log(of: "c").contains("solo is damaged") })
        let refused = try nodes.mesh("leave", "c")
        #expect(refused.status == 2 && refused.error.contains("solo is damaged"), "\(refused.error)")
        #expect(try nodes.mesh("channel", "accept-loss", "c", "solo").status == 0)
        #expect(try nodes.eventually { try nodes.mesh("leave", "c").status == 0 })
    }

    @Test("A node that is leaving refuses writes to the DHT and the vault, and accepts them again if it stays")
    func serviceWrites() throws {
        let nodes = try NodeProcesses(["a", "b"], starting: ["a"], options: ["--patience", "3s"])
        try #require(try nodes.eventually { try nodes.mesh("set", "a", "k", "v").status == 0 })
        func isRefused(_ words: String...) throws -> Bool {
            try MeshCommand.run(words, folder: nodes.folder).error.contains("is leaving")
        }
        let isSeen = try nodes.eventually {
            let leaving = DispatchGroup()
            DispatchQueue.global().async(group: leaving) { _ = try? nodes.mesh("leave", "a") }
            defer { leaving.wait() }
            while leaving.wait(timeout: .now()) == .timedOut {
                guard try isRefused("dht", "put", "a", "k", "v", "--timeout", "100ms") else { continue }
                return try isRefused("vault", "put", "a", "k", "v")
            }
            return false
        }
        #expect(try isSeen && !isRefused("dht", "put", "a", "k", "v", "--timeout", "100ms"))
    }

    @Test("A removal counts the closed channels of which the remover knows no copy")
    func closedChannels() throws {
        let nodes = try cluster()
        for name in ["private", "shared", "other"] { try nodes.mesh("channel", "create", "c", name) }
        try nodes.mesh("channel", "add", "c", "other", "reader", "b")
        try nodes.mesh("channel", "append", "c", "other", "s", "first", "--creator", "self", "--held", "1")
        try nodes.mesh("channel", "add", "c", "shared", "reader", "a")
        try nodes.mesh("channel", "append", "c", "private", "s", "first", "--creator", "self")
        try nodes.mesh("channel", "append", "c", "shared", "s", "first", "--creator", "self", "--held", "1")
        try nodes.mesh("channel", "append", "c", "solo", "s", "first")
        for name in ["c", "a"] { #expect(try nodes.mesh("sync", name).status == 0) }
        #expect(nodes.stop("c") == 0)
        let read = try nodes.mesh("channel", "read", "a", "solo", "s")
        #expect(read.output.isEmpty && read.error.contains("have not reached this node"), "\(read.error)")
        let removed = try nodes.mesh("remove", "a", "\(nodes.publicKey(of: "c").id)")
        #expect(removed.status == 0 && removed.error.contains("had 1 closed channel of"), "\(removed.error)")
        // The warning outlasts the log of its node.
        let advice = "--acknowledge channel-edits-lost"
        #expect(try nodes.mesh("status", "a").output.contains(advice))
        try #require(try nodes.mesh("sync", "a").status == 0)
        nodes.kill("a")
        try FileManager.default.removeItem(atPath: nodes.path("a/log"))
        try nodes.start("a")
        #expect(try nodes.eventually { try nodes.mesh("status", "a").output.contains(advice) })
    }

    @Test("A revocation outlasts the loss, rollback or damage of either file that records it")
    func revocation() throws {
        let nodes = try cluster()
        let key = try nodes.publicKey(of: "c")
        let (trusted, copy) = (nodes.path("a/trusted"), nodes.path("a/log/revoked"))
        let older = try String(contentsOfFile: trusted, encoding: .utf8)
        #expect(nodes.stop("c") == 0)
        #expect(try nodes.mesh("remove", "a", "\(key.id)").status == 0)
        for name in ["a", "b"] { #expect(nodes.stop(name) == 0) }
        for (path, content) in [(copy, nil), (trusted, nil), (copy, "# sum 1\n"), (trusted, older)] {
            try FileManager.default.removeItem(atPath: path)
            try content?.write(toFile: path, atomically: false, encoding: .utf8)
            try nodes.start("a")
            try #require(nodes.eventually { nodes.json("/status", of: "a") != nil }, "\(nodes.log(of: "a"))")
            #expect(try nodes.mesh("keys", "a", "--trust", "\(key)").status != 0)
            #expect(nodes.stop("a") == 0)
            for path in [trusted, copy] {
                #expect(try String(contentsOfFile: path, encoding: .utf8).contains("revoked \(key)"))
            }
        }
        try FileManager.default.removeItem(atPath: trusted)
        try "# sum 1\n".write(toFile: copy, atomically: false, encoding: .utf8)
        try nodes.start("a")
        #expect(nodes.eventually { nodes.end(of: "a")?.errors.contains("no other list of the revoked keys") == true })
    }
}
