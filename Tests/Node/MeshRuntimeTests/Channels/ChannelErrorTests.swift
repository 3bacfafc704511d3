import Foundation
import MeshCore
import MeshRuntime
import Testing

@Suite("Errors of channels on a node's error stream", .timeLimit(.minutes(3)))
struct ChannelErrorTests {
    @Test("An edit that exceeds the receiver's message limit is reported with its sender")
    func ignored() async throws {
        var limits = [32_768, 4_096]
        let nodes = try LinkedNodes(2, links: [(0, 1)]) { $0.channels.maxMessageBytes = limits.removeFirst() }
        let errors = nodes[1].errors
        try await nodes.start()
        for node in nodes.nodes { try await node.channel("c").join() }
        try await LinkedNodes.wait { try await nodes[0].channel("c").onlineMembers.count == 2 }
        try await nodes[0].channel("c").stream("s").append(Bytes(String(repeating: "x", count: 8_000)))
        let error = try #require(await errors.first { $0.kind == .messageIgnored })
        #expect(error.subject == "c" && error.text.contains("\(nodes[0].id)"))
        await nodes.stop()
    }

    @Test("A member that writes again after accepting the loss of its disk is reported as forked")
    func forked() async throws {
        let nodes = try await StoringNodes(2)
        try await nodes[0].channel("c").join()
        try await nodes.stream(1).append("before")
        try await nodes.wait { try await nodes.entries(0) == ["before"] }
        await nodes.stop(1)
        try FileManager.default.removeItem(atPath: nodes.path(1, ""))
        let errors = nodes[0].errors
        try await nodes[0].channel("c").pause()
        try await nodes.start(1)
        try await nodes.wait { try await nodes.health(1).condition == .recovering }
        try await nodes[1].channel("c").acceptLoss()
        try await nodes.stream(1).append("after")
        try await nodes[0].channel("c").resume()
        let error = try #require(await errors.first { $0.kind.name == "channel-forked" })
        #expect(error.subject == "c" && error.text.hasPrefix("n2 "))
        await nodes.stop()
    }
}
