import Foundation
import MeshCore
import MeshRuntime
import Testing

@Suite("The manual's code")
struct ManualTests {
    /// The manual's example, copied here to prove that it compiles.
    private func embed() async throws {
        // Arguments: the founders as `mesh keys a b c` prints them (KEY@HOST:PORT), this node first.
        let founders = try CommandLine.arguments.dropFirst().map { try Contact($0) }
        let identity = try Identity.load(from: "a/key")
        let transport = TCPTransport.Configuration(
            identity: identity, listen: founders[0].address, peers: Array(founders.dropFirst()))
        let configuration = Mesh.Configuration(
            id: identity.publicKey.id, peers: founders.map(\.key.id), folder: "a/log")
        let mesh = Mesh(configuration, over: transport)
        try await mesh.start()

        let result = try await mesh.propose(.put(key: "colour", value: "blue"))  // any node; replicated, once
        let colour = try await mesh.read("colour")  // linearizable
        try await mesh.set("cursor:7", "12,80", for: .seconds(30))  // gossip; expires after 30 s
        print(result, colour ?? "nothing")
        for await change in mesh.subscribe("cursor:*") { print(change.key, change.value ?? "gone") }
    }

    @Test("The code in the manual compiles")
    func code() throws {
        let here = URL(fileURLWithPath: #filePath)
        let root = here.appending(path: "../../../../..").standardized
        let page = try String(
            contentsOf: root.appendingPathComponent("docs/guides/embedding-a-node.md"), encoding: .utf8)
        let source = try String(contentsOf: here, encoding: .utf8).split(separator: "\n").map {
            $0.trimmingCharacters(in: .whitespaces)
        }
        let block = try #require(page.split(separator: "```swift\n").dropFirst().first?.split(separator: "```").first)
        let lines = block.split(separator: "\n").map { $0.trimmingCharacters(in: .whitespaces) }
        #expect(lines.count > 10)
        for line in lines { #expect(source.contains(line), "\(line)") }
    }
}
