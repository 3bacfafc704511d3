import MeshCore
import MeshRuntime
import Synchronization
import Testing

@Suite("A node's problems", .timeLimit(.minutes(3)))
struct ProblemTests {
    private let kind: Mesh.Problem.Kind = Mesh.Problem.Kind("test-problem")

    @Test("A problem is logged and streamed once per change, and a repeated report only once")
    func lifecycle() async throws {
        let cluster = try await Cluster(1)
        let node = cluster.nodes[0]
        let lines = Mutex<[String]>([])
        node.problems.log { line in lines.withLock { $0.append(line) } }
        let errors = node.errors
        for text in ["one", "one", "two\nlines"] { node.problems.raise(kind, subject: "a", text) }
        node.problems.raise(kind, subject: "b", severity: .warning, "other")
        #expect(Set(node.problems.current.map(\.text)) == ["two\nlines", "other"])
        for _ in 0..<2 { node.problems.clear(kind, subject: "a") }
        for _ in 0..<2 { node.problems.report(kind, "passing") }
        #expect(try await node.status.problems.map(\.subject) == ["b"])
        await cluster.stop()
        #expect(
            await errors.reduce(into: [String]()) { $0.append($1.text) } == ["one", "two\nlines", "other", "passing"])
        #expect(
            lines.withLock { $0 } == [
                "error: one", "error: two\\nlines", "warning: other", "resolved: test-problem (a)", "warning: passing",
            ])
    }

    @Test("An error makes /health fail and shows in the status and the metrics; a warning leaves the node ready")
    func monitoring() async throws {
        try await ServedNode.run { node in
            try await LinkedNodes.wait { try await node.ask("GET /health").status == 200 }
            node.mesh.problems.raise(kind, severity: .warning, "look at this")
            #expect(try await node.ask("GET /health").status == 200)
            node.mesh.problems.raise(kind, "repair this")
            #expect(try await node.ask("GET /health").status == 503)
            #expect(try await node.ask("GET /live").status == 200)
            for path in ["/health", "/status", "/errors"] {
                #expect(try await node.ask("GET \(path)").body.contains("repair this"), "\(path)")
            }
            let series = "mesh_problems{kind=\"test-problem\",severity=\"error\"}"
            #expect(try await node.ask("GET /metrics").body.contains("\(series) 1\n"))
            node.mesh.problems.clear(kind)
            #expect(try await node.ask("GET /health").status == 200)
            #expect(try await node.ask("GET /metrics").body.contains("\(series) 0\n"))
        }
    }
}
