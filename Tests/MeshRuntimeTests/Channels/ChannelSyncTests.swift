import MeshCore
import MeshRuntime
import Testing

@Suite("Syncing channels on demand")
struct ChannelSyncTests {
    @Test("A sync exchanges edits in both directions with the chosen peers, without any periodic round")
    func onDemand() async throws {
        let nodes = try await StoringNodes(4) { $0.interval = .seconds(1_000_000) }
        let channels = (0..<3).map { nodes[$0].channel("c") }
        for channel in channels { try await channel.join() }
        for channel in channels { try await nodes.wait { try await channel.onlineMembers.count == 3 } }
        for channel in channels { try await channel.pause() }
        for (index, channel) in channels.enumerated() { try await channel.stream("s").append(Bytes("\(index)")) }
        await #expect(throws: MeshError.self) { try await channels[0].sync() }
        #expect(try await nodes.health(0).pendingCount == 1)
        for channel in channels { try await channel.resume() }
        #expect(try await channels[0].sync(with: NodeID(2)) == [NodeID(2)])
        for index in 0..<2 { #expect(try await nodes.entries(index).sorted().starts(with: ["0", "1"])) }
        let report = try await nodes[2].syncChannels()
        #expect(report.peers == [NodeID(1), NodeID(2)] && report.problems.isEmpty && report.matchedCount == 1)
        #expect(try await nodes.entries(2).sorted() == ["0", "1", "2"])
        #expect(try await nodes.health(2).lastSyncTimes.keys.sorted() == [NodeID(1), NodeID(2)])
        #expect(try await channels[0].sync(with: NodeID(4)).isEmpty, "that node is not a member")
        await #expect(throws: MeshError.self) { try await channels[0].sync(with: NodeID(9)) }
        await nodes.stop()
    }

    @Test("A node uses its channel settings, and rejects invalid ones")
    func settings() async throws {
        let nodes = try await StoringNodes(1) { $0.maxMessageBytes = 4_096 }
        let edits = (0..<100).map { Channel.EditRequest("s", .insert(Bytes(String(repeating: "x\($0)", count: 30)))) }
        await #expect(throws: MeshError.tooLarge) { try await nodes[0].channel("c").edit(edits) }
        await nodes.stop()
        let usual = try await StoringNodes(1)
        try await usual[0].channel("c").edit(edits)
        await usual.stop()
        await #expect(throws: MeshError.self) { _ = try await StoringNodes(1) { $0.fanout = 0 } }
    }
}
