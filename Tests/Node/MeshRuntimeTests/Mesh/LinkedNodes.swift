import MeshCore
import MeshRuntime
import Testing

/// Nodes in this process that are linked over TCP only in chosen pairs, without disks.
struct LinkedNodes {
    let nodes: [Mesh]

    /// Creates the nodes without starting them.
    init(_ count: Int, links: [(Int, Int)], configure: (inout Mesh.Configuration) -> Void = { _ in }) throws {
        let identities = (0..<count).map { _ in Identity() }
        let contacts = try identities.map { Contact(key: $0.publicKey, address: try ReservedAddress.next()) }
        nodes = (0..<count).map { index in
            let peers = links.compactMap { $0 == index ? contacts[$1] : $1 == index ? contacts[$0] : nil }
            var configuration = Mesh.Configuration(id: contacts[index].key.id, peers: contacts.map(\.key.id))
            configuration.node.raft = nil
            configuration.operationTimeout = .seconds(60)
            configure(&configuration)
            var transport = TCPTransport.Configuration(
                identity: identities[index], listen: contacts[index].address, peers: peers)
            transport.isOpen = false
            transport.presumesFirstStart = true
            transport.limits.dialDelay = .milliseconds(50)
            return Mesh(configuration, over: transport)
        }
    }

    subscript(index: Int) -> Mesh { nodes[index] }

    func start() async throws { for node in nodes { try await node.start() } }

    func stop() async { for node in nodes { await node.stop() } }

    /// What one node knows about another.
    func peer(_ other: Int, of index: Int) async throws -> Mesh.Peer? {
        try await nodes[index].status.peerDetails.first { $0.id == nodes[other].id }
    }

    /// Waits until a condition holds, for a minute at most.
    static func wait(
        sourceLocation: SourceLocation = #_sourceLocation, until condition: () async throws -> Bool
    ) async throws {
        let end = ContinuousClock.now + .seconds(60)
        while try await !condition() {
            try #require(ContinuousClock.now < end, "the condition never held", sourceLocation: sourceLocation)
            try await Task.sleep(for: .milliseconds(10))
        }
    }

    /// Waits until the nodes have these numbers of links.
    func wait(forLinks counts: [Int]) async throws {
        for (node, count) in zip(nodes, counts) { try await Self.wait { try await node.peers.count == count } }
    }
}
