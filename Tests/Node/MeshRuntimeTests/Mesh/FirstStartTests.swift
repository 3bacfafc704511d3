import Foundation
import MeshCore
import MeshRuntime
import Testing

@Suite("First starts and lost logs of embedded nodes")
struct FirstStartTests {
    /// Initial voters with the default settings of the transport, each with a folder as `mesh init` creates it.
    private struct Founders {
        let root: String
        let identities: [Identity]
        let contacts: [Contact]

        init(_ count: Int, in root: String, areNew: Bool = true) throws {
            self.root = root
            identities = (0..<count).map { _ in Identity() }
            contacts = try identities.map { Contact(key: $0.publicKey, address: try ReservedAddress.next()) }
            for index in 0..<count {
                try FileManager.default.createDirectory(atPath: "\(root)/\(index)", withIntermediateDirectories: true)
                if areNew { try Data().write(to: URL(filePath: "\(root)/\(index)/new")) }
            }
        }

        func start(_ index: Int, isBFT: Bool = false) async throws -> Mesh {
            let own = contacts[index]
            var configuration = Mesh.Configuration(
                id: own.key.id, peers: contacts.map(\.key.id), folder: "\(root)/\(index)/log")
            configuration.storage.segmentBytes = 1 << 20
            configuration.operationTimeout = .seconds(60)
            if isBFT { configuration.bft = Mesh.BFTSettings(founders: contacts.map(\.key)) }
            var transport = TCPTransport.Configuration(
                identity: identities[index], listen: own.address, peers: contacts.filter { $0 != own })
            transport.limits.dialDelay = .milliseconds(50)
            let node = Mesh(configuration, over: transport)
            try await node.start()
            return node
        }

        func loseLog(of index: Int) throws { try FileManager.default.removeItem(atPath: "\(root)/\(index)/log") }
    }

    private func waitUntilHeld(_ node: Mesh, saying text: String) async throws {
        try await LinkedNodes.wait {
            node.problems.current.contains { $0.kind == .firstStartUnconfirmed && $0.text.contains(text) }
        }
    }

    @Test("A voter that has lost its log elects no leader with one that has never run, so a write survives")
    func lostLog() async throws {
        let folder = try TemporaryFolder(inMemory: true)
        let founders = try Founders(3, in: folder.path)
        var (a, b) = (try await founders.start(0), try await founders.start(1))
        #expect(try await a.propose(.put(key: "colour", value: "blue")) == .done)
        for node in [a, b] { await node.stop() }
        try founders.loseLog(of: 1)

        b = try await founders.start(1)
        let c = try await founders.start(2)
        let read = Task { try await c.read("colour") }
        try await waitUntilHeld(b, saying: "\(a.id) confirmed")
        a = try await founders.start(0)
        #expect(try await read.value == "blue")
        for node in [a, b, c] { await node.stop() }
    }

    @Test("Voters that are not marked as new found a cluster once all of them run, and warn of it")
    func unmarked() async throws {
        let folder = try TemporaryFolder(inMemory: true)
        let founders = try Founders(2, in: folder.path, areNew: false)
        let nodes = [try await founders.start(0), try await founders.start(1)]
        #expect(try await nodes[0].propose(.put(key: "colour", value: "blue")) == .done)
        #expect(nodes.contains { $0.problems.current.contains { $0.kind == .writesMayBeLost } })
        for node in nodes { await node.stop() }
    }

    @Test("An only voter that has lost its log does not found its cluster again")
    func onlyVoter() async throws {
        let folder = try TemporaryFolder(inMemory: true)
        let founders = try Founders(1, in: folder.path)
        try Data("# a\r\n# founded: yes\r\n".utf8).write(to: URL(filePath: "\(folder.path)/0/settings"))
        var node = try await founders.start(0)
        #expect(try await node.propose(.put(key: "colour", value: "blue")) == .done)
        await node.stop()
        try founders.loseLog(of: 0)
        node = try await founders.start(0)
        try await waitUntilHeld(node, saying: "instead of founding its cluster again")
        await node.stop()
    }

    @Test("A node with Byzantine consensus starts without its votes only once")
    func lostVotes() async throws {
        let folder = try TemporaryFolder(inMemory: true)
        let founders = try Founders(1, in: folder.path)
        await (try founders.start(0, isBFT: true)).stop()
        try founders.loseLog(of: 0)
        await #expect(throws: MeshError.configuration("\(folder.path)/0/log: \(BFTFolder.loss)")) {
            _ = try await founders.start(0, isBFT: true)
        }
    }
}
