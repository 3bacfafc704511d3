import CommandTestKit
import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import Testing

@Suite("mesh remove")
struct RemoveTests {
    @Test("A permanently lost voter is removed; two of the three others are then enough")
    func remove() throws {
        let nodes = try NodeProcesses(["a", "b", "c", "d"], options: ["--election-timeout", "300ms"])
        #expect(nodes.names.contains { nodes.leads($0, within: .seconds(10)) })
        let lost = try id(of: "d", nodes)
        nodes.kill("d")
        let removed = try MeshCommand.run(["remove", "a", lost], folder: nodes.folder)
        #expect(removed.status == 0, "\(removed.error)")
        #expect(removed.error.contains("could not be asked what it alone holds"), "\(removed.error)")
        let again = try MeshCommand.run(["remove", "b", lost], folder: nodes.folder)
        #expect(again.status == 1 && again.error.contains("\(lost) is not a member of the group"), "\(again.error)")
        nodes.kill("c")
        // Two of four would be no majority.
        let written = try MeshCommand.run(["propose", "a", "put", "colour", "blue"], folder: nodes.folder)
        #expect(written.status == 0, "\(written.error)")
        #expect(try MeshCommand.run(["propose", "b", "get", "colour"], folder: nodes.folder).output == "blue")

        let own = try MeshCommand.run(["remove", "a", try id(of: "a", nodes)], folder: nodes.folder)
        #expect(own.status == 2 && own.error.contains("use POST /leave"), "\(own.error)")
        let wrong = try MeshCommand.run(["remove", "a", "d"], folder: nodes.folder)
        #expect(wrong.status == 2 && wrong.error.contains("lists the members"), "\(wrong.error)")
    }

    @Test("A removal warns of the DHT also without Raft, but only once")
    func withoutRaft() throws {
        let nodes = try NodeProcesses(["a", "b", "c"], starting: [])
        for name in nodes.names {
            let path = nodes.path(name) + "/settings"
            try String(contentsOfFile: path, encoding: .utf8).replacingOccurrences(of: "\nvoters ", with: "\npeers ")
                .write(toFile: path, atomically: true, encoding: .utf8)
            try nodes.start(name)
        }
        #expect(nodes.eventually { nodes.json("/status", of: "a")?["members"]?.array?.count == 3 })
        #expect(try nodes.mesh("dht", "put", "a", "k", "v").status == 0)
        let lost = try id(of: "c", nodes)
        nodes.kill("c")
        #expect(try nodes.mesh("remove", "a", lost).error.contains("the DHT was not checked"))
        #expect(try !nodes.mesh("remove", "a", lost).error.contains("warning"))
    }

    @Test("A node that was removed or has left exits with the reason, also after a restart, and may rejoin")
    func comeBack() throws {
        let nodes = try NodeProcesses(["a", "b", "c", "d", "e"], options: ["--election-timeout", "300ms"])
        #expect(nodes.names.contains { nodes.leads($0, within: .seconds(10)) })
        let ids = try nodes.names.map { try id(of: $0, nodes) }
        // One is killed first, one runs, and one leaves by itself.
        nodes.kill("c")
        for lost in ids[2...3] {
            let removed = try MeshCommand.run(["remove", "a", lost], folder: nodes.folder)
            #expect(removed.status == 0, "\(removed.error)")
        }
        #expect(try MeshCommand.run(["leave", "e"], folder: nodes.folder).status == 0)
        #expect(end(of: "e", nodes)?.status == 0)
        // The node that left may have been the leader.
        #expect(wait { ids[...1].contains((try? status(of: "a", nodes))?["leader"] as? String ?? "") })
        let before = try status(of: "a", nodes)
        for name in ["c", "e"] { try nodes.start(name) }
        for name in ["c", "d", "e"] {
            let end = end(of: name, nodes)
            #expect(end?.status == 1, "\(name): \(String(describing: end))")
            #expect(end?.errors.contains("this node is no longer a member") == true)
        }
        let after = try status(of: "a", nodes)
        #expect(after["leader"] as? String == before["leader"] as? String)
        #expect(after["term"] as? Int == before["term"] as? Int)
        #expect((after["voters"] as? [String]).map { Set($0) } == Set(ids[...1]))

        let token = try MeshCommand.run(["token", "b"], folder: nodes.folder).output.split { $0.isWhitespace }
        #expect(try MeshCommand.run(["join", "new"] + token.map(String.init), folder: nodes.folder).status == 0)
        try nodes.start("new")
        defer { nodes.kill("new") }
        #expect(wait { (try? status(of: "a", nodes)["voters"] as? [String])?.count == 3 })
        #expect(try status(of: "new", nodes)["role"] as? String == "follower")
    }

    @Test(
        "The group keeps the voters it needs, a revoked node loses its vote, and a survivor can continue alone",
        .serialized,
        arguments: NodeProcesses.rounds)
    func wrongSteps(round: Int) throws {
        let nodes = try NodeProcesses(["a", "b", "c", "d"], options: ["--election-timeout", "300ms"])
        func mesh(_ words: String...) throws -> MeshCommand.Result { try MeshCommand.run(words, folder: nodes.folder) }
        #expect(nodes.names.contains { nodes.leads($0, within: .seconds(20)) })
        let key = try #require(try mesh("keys", "d").output.split(separator: "@").first.map(String.init))
        #expect(try mesh("keys", "a", "--revoke", key).status == 0)
        #expect(wait { (try? status(of: "a", nodes)["voters"] as? [String])?.count == 3 })
        #expect(try mesh("propose", "a", "put", "colour", "blue").status == 0)

        nodes.kill("c")
        // Dead nodes are listed without being named.
        let table = try mesh("status")
        #expect(table.status == 1 && table.output.split(separator: "\n").count == 5, "\(table)")
        #expect(table.output.contains("stopped") && table.output.contains("leader"), "\(table.output)")
        let refused = try mesh("leave", "b")
        let needed = try id(of: "b", nodes)
        #expect(refused.status == 2 && refused.error.contains("the group needs \(needed)"))
        #expect(try mesh("propose", "b", "get", "colour").output == "blue")

        // The disk of c is lost, and that of b seems to be.
        nodes.kill("b")
        #expect(try mesh("recover", "a", "--accept-loss").error.contains("is using this log; stop it first"))
        nodes.kill("a")
        let history = URL(fileURLWithPath: nodes.path("a/log/node"))
        let trusted = URL(fileURLWithPath: nodes.path("a/trusted"))
        let (intact, before) = (try Data(contentsOf: history), try? Data(contentsOf: trusted))
        try Data("damaged".utf8).write(to: history)
        #expect(try mesh("recover", "a", "--accept-loss").error.contains("is damaged"))
        #expect((try? Data(contentsOf: trusted)) == before, "a refused recovery revokes no key")
        try intact.write(to: history)
        #expect(try mesh("recover", "a").output.contains("Nothing has changed"))
        let recovered = try mesh("recover", "a", "--accept-loss")
        #expect(recovered.status == 0, "\(recovered.error)")
        try nodes.start("a")
        // On a busy machine a debug build needs half a minute to read its log.
        #expect(nodes.leads("a", within: .seconds(90)))
        #expect(try mesh("propose", "a", "get", "colour").output == "blue")
        try nodes.start("b")
        #expect(end(of: "b", nodes)?.errors.contains("this node is no longer a member") == true)
        #expect(try mesh("status", "a", "--acknowledge", "writes-may-be-lost").status == 0)
        #expect(try mesh("leave", "a").error.contains("the only voter of its group"))
    }

    @Test(
        "A voter that has just frozen does not count as running", .serialized, arguments: NodeProcesses.rounds)
    func wrongStepsBesideFrozenVoter(round: Int) throws {
        let nodes = try NodeProcesses(["a", "b", "c"], options: ["--election-timeout", "1s"])
        func mesh(_ words: String...) throws -> MeshCommand.Result { try MeshCommand.run(words, folder: nodes.folder) }
        #expect(wait { (try? mesh("propose", "a", "put", "colour", "blue").status) == 0 })
        let leader = try #require(nodes.names.first { nodes.leads($0) == true })
        let followers = nodes.names.filter { $0 != leader }
        let (frozen, needed) = (try id(of: followers[0], nodes), try id(of: followers[1], nodes))
        nodes.freeze(followers[0])
        let refused = round % 2 == 0 ? try mesh("remove", leader, needed) : try mesh("leave", followers[1])
        #expect(refused.status == 2 && refused.error.contains("would run, not \(frozen)"), "\(refused)")
        #expect(wait { (try? mesh("propose", leader, "get", "colour").output) == "blue" })
    }

    private func end(of name: String, _ nodes: NodeProcesses) -> (status: Int32, errors: String)? {
        _ = wait { nodes.end(of: name) != nil }
        return nodes.end(of: name)
    }

    private func wait(until isTrue: () -> Bool) -> Bool {
        let end = ContinuousClock.now + .seconds(20)
        while !isTrue() {
            guard ContinuousClock.now < end else { return false }
            usleep(50_000)
        }
        return true
    }

    private func status(of name: String, _ nodes: NodeProcesses) throws -> [String: Any] {
        var client = try ControlClient(folder: nodes.path(name), timeout: .seconds(5))
        let body = try client.request("GET", "/status").body
        return try #require(try JSONSerialization.jsonObject(with: Data(body)) as? [String: Any])
    }

    private func id(of name: String, _ nodes: NodeProcesses) throws -> String {
        var client = try ControlClient(folder: nodes.path(name), timeout: .seconds(5))
        let metrics = String(decoding: try client.request("GET", "/metrics").body, as: UTF8.self)
        #expect(metrics.contains("\nmesh_timers "))
        return try #require(try status(of: name, nodes)["id"] as? String)
    }
}
