import MeshCore
import MeshRuntime
import Testing

@Suite("A node leaves only once another has stored its data")
struct LeavingTests {
    @Test("Writes from while the others were down are on a peer's disk afterwards, and so are deletions")
    func unsentWrites() async throws {
        let nodes = try await StoringNodes(2)
        try await nodes[0].set("deleted", "old")
        try await nodes.wait { try await nodes[1].get("deleted") != nil }
        await nodes.stop(1)
        // The keys need more than one question.
        let keys = (0..<700).map { Bytes("\($0)" + String(repeating: "k", count: 200)) }
        for key in keys { try await nodes[0].set(key, "v") }
        try await nodes[0].delete("deleted")
        try await nodes.start(1)
        try await nodes[0].leaveGroup()
        await nodes.stop(1)
        try await nodes.start(1)
        for key in keys { try #require(try await nodes[1].get(key) == "v") }
        #expect(try await nodes[1].get("deleted") == nil)
        await nodes.stop()
    }

    @Test("A node hands over its DHT records, and stays while only it can decrypt a vault object")
    func services() async throws {
        let folder = try TemporaryFolder(inMemory: true)
        let nodes = try LinkedNodes(2, links: [(0, 1)]) { configuration in
            configuration.folder = "\(folder.path)/\(configuration.node.id)"
            (configuration.node.raft, configuration.storage.segmentBytes) = (Raft.Settings(), 1 << 16)
        }
        try await nodes.start()
        try await nodes.wait(forLinks: [1, 1])
        let heir = try #require(try await nodes.peer(1, of: 0)?.contact?.key)
        let keys = (0..<12).map { Bytes("k\($0)") }
        for key in keys { try await nodes[0].dht.put(.named(key), "v", replicas: 1, timeout: .seconds(60)) }
        try await nodes[0].vault.put("secret", named: "diary")
        let error = await #expect(throws: MeshError.self) { try await nodes[0].leaveGroup() }
        #expect(error?.description.contains("no other node can decrypt 1 of its vault objects") == true)
        try await nodes[0].vault.grant("diary", to: heir)
        try await nodes[0].leaveGroup()
        for key in keys { #expect(try await nodes[1].dht.get(.named(key), timeout: .seconds(60))?.value == "v") }
        await nodes.stop()
    }

    @Test("Without a confirmation the node stays and accepts writes again, unless it is forced")
    func refusal() async throws {
        let nodes = try await StoringNodes(2)
        await nodes.stop()
        try await nodes.start(0, timeout: .seconds(1))
        try await nodes.wait { (try? await nodes[0].set("k", "v")) != nil }
        let error = await #expect(throws: MeshError.self) { try await nodes[0].leaveGroup() }
        #expect(error?.description.contains("gossip state (unconfirmed writes: 1)") == true)
        try await nodes[0].set("k", "again")
        try await nodes[0].leaveGroup(force: true)
        #expect(nodes[0].lifecycle == .stopped)
    }

    @Test("Two nodes that leave together refuse writes, and wait for a third instead of relying on each other")
    func simultaneousLeaves() async throws {
        let nodes = try await StoringNodes(3)
        await nodes.stop(2)
        let pair = [nodes[0], nodes[1]]
        try await pair[0].set("k", "v")
        try await nodes.wait { try await pair[1].get("k") != nil }
        for node in pair { try await node.pause() }
        let leaves = pair.map { node in Task { try await node.leaveGroup() } }
        var acknowledged: [Bytes] = ["k"]
        for node in pair {
            try await nodes.wait {
                let key = Bytes("\(acknowledged.count)")
                guard (try? await node.set(key, "v")) != nil else { return true }
                acknowledged.append(key)
                return false
            }
        }
        for node in pair { try await node.resume() }
        try await pair[0].sync()
        try await Task.sleep(for: .milliseconds(500))
        #expect(pair.allSatisfy { $0.lifecycle == .running })
        try await nodes.start(2)
        for leave in leaves { try await leave.value }
        for key in acknowledged { #expect(try await nodes[2].get(key) == "v") }
        await nodes.stop()
    }
}
