import CommandTestKit
import Foundation
import MeshCore
import MeshRuntime
import Testing

@Suite("Clusters with separate logs")
struct SeparateLogsTests {
    @Test("Two clusters that trust each other say so, and neither takes the other's nodes as voters")
    func separate() throws {
        let nodes = try NodeProcesses([])
        defer { for name in ["a", "b", "c", "d"] { nodes.kill(name) } }
        for name in ["a", "b"] {
            #expect(try nodes.mesh("init", name).status == 0)
            try nodes.start(name)
        }
        #expect(try nodes.join("c", through: "b").status == 0)
        #expect(nodes.hasVoters(2, at: "c"))
        #expect(!["a", "b", "c"].contains { nodes.log(of: $0).contains("separate logs") })
        for (name, other) in [("a", "b"), ("b", "a")] {
            let contact = try nodes.mesh("keys", other).output.trimmingCharacters(in: .newlines)
            let trusted = try nodes.mesh("keys", name, "--trust", contact)
            #expect(trusted.status == 0 && trusted.error.contains("separate logs"), "\(trusted)")
        }
        #expect(try nodes.join("d", through: "b").status == 0)
        #expect(nodes.hasVoters(3, at: "d"))
        let others = try ["b", "c", "d"].map { try nodes.publicKey(of: $0).id }.sorted().map(\.description)
        #expect(nodes.eventually { nodes.log(of: "a").contains("with \(others.joined(separator: ", ")),") })
        for name in ["a", "d"] {
            #expect(nodes.eventually { nodes.log(of: name).contains("separate logs") })
            for result in [try nodes.mesh("status", name), try nodes.mesh("sync", name)] {
                #expect((result.output + result.error).contains("separate logs"), "\(result)")
            }
            #expect(nodes.json("/health", of: name)?["problems"]?.array?.first?["kind"]?.string == "separate-logs")
        }
        // Its log has only the entry of its election, and no change of its configuration.
        let status = try #require(nodes.json("/status", of: "a"))
        #expect(status["voters"]?.array?.count == 1 && status["committed"]?.int == status["term"]?.int, "\(status)")
    }
}
