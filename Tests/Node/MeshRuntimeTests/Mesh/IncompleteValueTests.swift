import MeshCore
import MeshRuntime
import Testing

@Suite("A large gossip value that lacks chunks")
struct IncompleteValueTests {
    @Test("It is a problem on the nodes that receive it, across a restart, until the key is written again")
    func missingChunk() async throws {
        let nodes = try await StoringNodes(2)
        let value = Bytes([UInt8](repeating: 7, count: 60_000))
        try await nodes[0].set("k", value)
        try await nodes.wait { try await nodes[1].get("k") == value }
        // This leaves the state of a node whose peer has died before it sent the second chunk.
        try await nodes[0].delete("\0mesh piece\0\0\0\u{1}k")
        func isReported() -> Bool {
            nodes[1].problems.current.contains { $0.kind.name == "gossip-value-incomplete" && $0.subject == "k" }
        }
        try await nodes.wait { isReported() }
        await nodes.stop()
        try await nodes.start(1)
        try await nodes.wait { isReported() }
        try await nodes[1].set("k", "again")
        try await nodes.wait { !isReported() }
        await nodes.stop()
    }
}
