import Foundation
import MeshCore
import MeshRuntime
import Testing

@Suite("Members tell each other about the channels of nodes that are down")
struct MembershipRelayTests {
    private func records(_ nodes: StoringNodes, _ index: Int) -> Data? {
        try? Data(contentsOf: URL(fileURLWithPath: nodes.path(index, "channel-members")))
    }

    /// Runs two nodes until the second has saved something new.
    private func relay(from source: Int, to target: Int, _ nodes: StoringNodes) async throws {
        let before = records(nodes, target)
        for index in [source, target] { try await nodes.start(index) }
        try await nodes.wait { records(nodes, target) != before }
        await nodes.stop()
    }

    @Test("A member that never met a node reveals its loss", arguments: [false, true])
    func laterMember(isWiped: Bool) async throws {
        let nodes = try await StoringNodes(4)
        for index in 2...3 { await nodes.stop(index) }
        try await nodes.stream(0).append("kept")
        let rollBack = try await nodes.snapshot(0)
        try await nodes.stream(0).append("lost")
        for index in [1, 0] { #expect(try await nodes[index].syncChannels().problems.isEmpty) }
        await nodes.stop()
        try await relay(from: 1, to: 2, nodes)
        try await relay(from: 2, to: 3, nodes)
        try await nodes.start(3)
        if isWiped {
            try await nodes.wipe(0)
            try await nodes.start(0)
        } else {
            try await rollBack()
        }
        try await nodes.wait { try await nodes[0].channelHealth.map(\.condition) == [.recovering] }
        await nodes.stop()
    }

    @Test("A relayed record from after a rollback does not destroy the evidence of it")
    func reusedRevisions() async throws {
        let nodes = try await StoringNodes(3)
        await nodes.stop(2)
        try await nodes.stream(0).append("kept")
        let rollBack = try await nodes.snapshot(0)
        try await nodes.stream(0).append("lost")
        for index in [1, 0] { #expect(try await nodes[index].syncChannels().problems.isEmpty) }
        await nodes.stop()
        try await nodes.start(2)
        try await rollBack()
        for entry in ["one", "two", "three"] as [Bytes] {
            try await nodes.stream(0).append(entry)
            for index in [2, 0] { #expect(try await nodes[index].syncChannels().problems.isEmpty) }
        }
        await nodes.stop()
        try await relay(from: 2, to: 1, nodes)
        for index in [1, 0] { try await nodes.start(index) }
        try await nodes.wait { try await nodes[0].channelHealth.map(\.condition) == [.recovering] }
        await nodes.stop()
    }
}
