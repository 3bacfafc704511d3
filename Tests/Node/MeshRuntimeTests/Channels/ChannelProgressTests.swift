import Foundation
import MeshCore
import MeshRuntime
import Testing

@Suite("A node notices that it has less of a channel than it once had")
struct ChannelProgressTests {
    private func waitUntil(
        _ condition: SharedChannel.Health.Condition, _ nodes: StoringNodes, _ index: Int, entryCount: Int
    ) async throws {
        var all: [SharedChannel.Health] = []
        func isReached() -> Bool { all.map(\.condition) == [condition] && all.map(\.entryCount) == [entryCount] }
        defer { #expect(isReached(), "\(all)") }
        try await nodes.wait {
            all = try await nodes[index].channelHealth
            return isReached()
        }
    }

    @Test("A rollback of the only member is a problem until it is accepted, even after it has edited alone")
    func onlyMember() async throws {
        let nodes = try await StoringNodes(2)
        try await nodes.stream(0).append("kept")
        let rollBack = try await nodes.snapshot(0)
        try await nodes.stream(0).append("lost")
        #expect(try await nodes[1].backUp(to: nodes.path(1, "../backup"), timeout: .seconds(60)).isComplete)
        await nodes.stop(1)
        try await rollBack()
        for entry in ["one", "two", "three"] as [Bytes] {
            try await nodes.stream(0).append(entry)
            #expect(try await nodes[0].syncChannels().problems.isEmpty)
        }
        try await nodes.start(1)
        try await waitUntil(.recovering, nodes, 0, entryCount: 4)
        #expect(try await nodes[0].syncChannels().problems.map { $0.contains("accept-loss") } == [true])
        let backup = try await nodes[1].backUp(to: nodes.path(1, "../backup"), timeout: .seconds(60))
        #expect(backup.gaps.contains { $0.contains("n1 cannot read channel c") })

        // The peer still has the old mark when the node next meets it.
        await nodes.stop(1)
        try await nodes[0].channel("c").acceptLoss()
        await nodes.stop(0)
        for index in [1, 0] { try await nodes.start(index) }
        for index in [1, 0] { #expect(try await nodes[index].syncChannels().problems.isEmpty) }
        #expect(try await nodes.entries(0) == ["kept", "one", "two", "three"])
        await nodes.stop()
    }

    @Test("A member that has taken over a channel notices the loss of the edits that it was handed")
    func handedOver() async throws {
        let nodes = try await StoringNodes(2)
        try await nodes[0].channel("c").join()
        try await nodes.stream(1).append("kept", until: .heldBy(1))
        let rollBack = try await nodes.snapshot(0)
        try await nodes.stream(1).append("lost")
        #expect(try await nodes[1].channel("c").leave())
        // Both threads of the node send what they have queued, which would otherwise repair the next process.
        #expect(try await nodes[1].channelHealth.isEmpty)
        _ = try await nodes[1].inspect { $0.uptime }
        try await rollBack()
        try await waitUntil(.recovering, nodes, 0, entryCount: 1)
        await nodes.stop()
    }

    @Test("A node's own record reveals the rollback of a channel's log together with its state")
    func withoutPeers() async throws {
        let nodes = try await StoringNodes(1)
        try await nodes.stream(0).append("kept")
        let rollBack = try await nodes.snapshot(0, of: ["channels", "channel-states"])
        try await nodes.stream(0).append("lost")
        try await rollBack()
        #expect(try await nodes.health(0).condition == .recovering)
        // A channel that was deleted owes nothing to its earlier marks.
        #expect(try await nodes[0].channel("c").delete())
        try await nodes.stream(0).append("again")
        await nodes.stop()
        try await nodes.start(0)
        #expect(try await nodes.entries(0) == ["again"])
        await nodes.stop()
    }

    @Test("A node with a new disk waits for a paused member that has more", arguments: [0, 1])
    func pausedMember(author: Int) async throws {
        let nodes = try await StoringNodes(3)
        for index in 0..<3 { try await nodes[index].channel("c").join() }
        try await nodes.stream(0).append("first", until: .heldBy(2))
        await nodes.stop(2)
        // Only the first node's own edit is part of its mark.
        if author == 0 { try await nodes.stream(0).append("second", until: .heldBy(1)) }
        try await nodes.wipe(0)
        if author == 1 { try await nodes.stream(1).append("second") }
        try await nodes[1].channel("c").pause()
        // The node does not wait for a member that it has not met yet.
        try await nodes.start(0)
        try await waitUntil(.recovering, nodes, 0, entryCount: 0)
        try await nodes.start(2)
        try await waitUntil(.recovering, nodes, 0, entryCount: 1)
        #expect(try await nodes[0].syncChannels().problems.map { $0.contains("from n2") } == [true])
        try await nodes[1].channel("c").resume()
        try await waitUntil(.healthy, nodes, 0, entryCount: 2)
        await nodes.stop()
    }

    @Test("A peer's outdated mark is no loss after a checkpoint has dropped its batches")
    func checkpointed() async throws {
        let nodes = try await StoringNodes.joined(2, hasCheckpoints: true)
        try await nodes.stream(0).edit(.write("old"), until: .heldBy(1))
        #expect(try await nodes[0].syncChannels().problems.isEmpty)
        #expect(try await nodes[1].channel("c").leave())
        await nodes.stop(1)
        try await nodes.stream(0).edit(.write("new"))
        try await nodes[0].channel("c").checkpoint()
        await nodes.stop(0)
        for index in [1, 0] { try await nodes.start(index) }
        for _ in 0..<2 { #expect(try await nodes[0].syncChannels().problems.isEmpty) }
        await nodes.stop()
    }
}
