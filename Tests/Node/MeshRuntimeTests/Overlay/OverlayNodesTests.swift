import MeshCore
import MeshRuntime
import Testing

@Suite("Real nodes in an overlay", .timeLimit(.minutes(3)))
struct OverlayNodesTests {
    private func nodes(_ count: Int, configure: (inout Mesh.Configuration) -> Void) throws -> LinkedNodes {
        try LinkedNodes(
            count, links: (0..<count).flatMap { high in (0..<high).map { ($0, high) } }, configure: configure)
    }

    /// Waits until every node knows all others to be alive.
    private func waitForMembers(_ nodes: [Mesh]) async throws {
        for node in nodes { try await LinkedNodes.wait { try await Set(node.nodes).isSuperset(of: nodes.map(\.id)) } }
    }

    @Test("Raft, messages, gossip and a closed channel work between nodes without a link")
    func everything() async throws {
        var created = 0
        let cluster = try nodes(7) { configuration in
            configuration.overlay = Mesh.OverlaySettings(maxPeers: 3)
            configuration.node.raft = Mesh.Configuration.raft
            configuration.node.voters = created < 1 ? [configuration.node.id] : []
            created += 1
        }
        try await cluster.start()
        for node in cluster.nodes.dropFirst() { node.describe(Swim.Metadata(capabilities: [Mesh.learnerCapability])) }
        try await waitForMembers(cluster.nodes)
        for node in cluster.nodes { try await LinkedNodes.wait { try await node.leader == cluster[0].id } }
        let status = try await cluster[0].status
        #expect(status.raft?.configuration.voters == [cluster[0].id] && status.overlay?.discoveredCount == 6)
        let far = try #require(cluster.nodes.dropFirst().first { !status.peers.contains($0.id) })
        _ = try await far.propose(.put(key: "k", value: Bytes([UInt8](repeating: 7, count: 300_000))))
        #expect(try await far.read("k")?.count == 300_000)
        let notices = far.notices
        try await cluster[0].sendMessage("hello", to: far.id, awaitingReceipt: true)
        #expect(await notices.first { $0.kind == .message }?.message?.sender == cluster[0].id)
        try await cluster[0].set("colour", "blue")
        try await LinkedNodes.wait { try await far.get("colour") == "blue" }
        let key = try #require(status.peerDetails.first { $0.id == far.id }?.contact?.key)
        let creator = try #require(try await far.status.peerDetails.first { $0.id == status.id }?.contact?.key)
        try await cluster[0].createClosedChannel("c")
        try await cluster[0].channel("c", createdBy: creator).stream("s").append("entry")
        #expect(try await cluster[0].channel("c", createdBy: creator).add(key, as: .reader))
        try await LinkedNodes.wait {
            (try? await far.channel("c", createdBy: creator).stream("s").content.log.entries.count) == 1
        }
        var forwarded: UInt64 = 0
        for node in cluster.nodes {
            let status = try await node.status
            #expect(status.peers.count <= 3 && status.overlay?.counts.rejected == 0)
            forwarded += status.overlay?.counts.forwarded ?? 0
        }
        #expect(forwarded > 0)
        await cluster.stop()
    }

    @Test("A lower maximum evicts at once with a reason, and a node without an overlay keeps all its links")
    func limits() async throws {
        var created = 0
        let cluster = try nodes(6) { configuration in
            if created < 5 { configuration.overlay = Mesh.OverlaySettings(maxPeers: 4) }
            if created == 5 { configuration.node.broadcast?.repairs = false }
            created += 1
        }
        let (notices, arrivals) = (cluster[0].notices, cluster[5].notices)
        try await cluster.start()
        try await cluster.wait(forLinks: [5, 5, 5, 5, 5, 5])
        try await waitForMembers(cluster.nodes)
        await #expect(throws: MeshError.self) { try await cluster[0].setPeerLimits(max: 2) }
        await #expect(throws: MeshError.self) { try await cluster[0].setPeerLimits(min: 5) }
        await #expect(throws: MeshError.self) { try await cluster[5].setPeerLimits(max: 3) }
        try await cluster[0].setPeerLimits(max: 3)
        let eviction = await notices.first { $0.kind == .evicted }
        #expect(eviction?.text == "evicted to stay within the maximum number of peers")
        let roles = try await cluster[0].status.overlay?.links.map(\.role).sorted()
        // The fourth link is a shortcut, or a ring link for as long as a peer's view of the ring differs.
        #expect(roles?.count == 4 && roles?.prefix(3) == ["plain", "ring", "ring"])
        // That node floods, and would ignore a message with the overlay's higher hop limit.
        try await cluster[0].broadcast("to all")
        #expect(await arrivals.first { $0.kind == .message }?.message?.timeToLive ?? 64 < 10)
        await cluster.stop()
    }
}
