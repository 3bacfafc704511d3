import MeshCore
import MeshRuntime
import Synchronization
import Testing

@Suite("Signed channels on a transport other than TCP")
struct SignedTransportTests {
    private let network: InProcessNetwork = InProcessNetwork()

    /// A portable host in the same network as native nodes.
    private final class Guest {
        let node: PortableNode = PortableNode(seed: 1, at: SystemClock.now)
        private var transport: InProcessTransport

        init(in network: InProcessNetwork) throws { transport = try InProcessTransport(network, key: node.key) }

        /// Runs the host while a native node performs an operation, and returns its result.
        func during<Value: Sendable>(_ operation: @escaping @Sendable () async throws -> Value) async throws -> Value {
            let isDone = Atomic(false)
            async let result = {
                defer { isDone.store(true, ordering: .relaxed) }
                return try await operation()
            }()
            try await wait { isDone.load(ordering: .relaxed) }
            return try await result
        }

        func wait(until condition: () async throws -> Bool) async throws {
            try await LinkedNodes.wait {
                node.now = SystemClock.now
                for (content, peer) in transport.takeOwnMessages() { node.receive(content, from: peer) }
                node.advance()
                for (content, peer) in exchange(&node.outgoing, with: []) { transport.send(own: content, to: peer) }
                return try await condition()
            }
        }
    }

    private func configuration(_ id: NodeID) -> Mesh.Configuration {
        var configuration = Mesh.Configuration(id: id, peers: [id])
        configuration.node.raft = nil
        configuration.operationTimeout = .seconds(60)
        return configuration
    }

    private func start(_ identity: Identity = Identity()) async throws -> (mesh: Mesh, key: PublicKey) {
        let key = identity.publicKey
        let mesh = Mesh(configuration(key.id), identity: identity) { [network] () throws(MeshError) in
            try InProcessTransport(network, key: key)
        }
        try await mesh.start()
        return (mesh, key)
    }

    private static func entries(_ channel: SharedChannel) async throws -> [Bytes] {
        try await channel.stream("s").content.log.entries.map(\.value).sorted()
    }

    @Test("A native node and a portable host share an open channel, and a sync confirms that they match")
    func openChannel() async throws {
        let guest = try Guest(in: network)
        let (mesh, key) = try await start()
        guest.node.link(to: [key])
        guest.node.append("portable", to: "c")
        let channel = mesh.channel("c")
        _ = try await guest.during { try await channel.stream("s").append("native", until: .heldBy(1)) }
        #expect(try await guest.during { try await channel.sync() } == [guest.node.key.id])
        #expect(guest.node.entries(in: "c").sorted() == ["native", "portable"])
        #expect(try await Self.entries(channel) == ["native", "portable"])
        await mesh.stop()
    }

    @Test("A portable host joins a native node's closed channel, and gets nothing after its removal")
    func closedChannel() async throws {
        let guest = try Guest(in: network)
        let (mesh, key) = try await start()
        guest.node.link(to: [key])
        let (name, member) = (ClosedChannelName("c", creator: key).qualified, guest.node.key)
        let channel = try await guest.during {
            let channel = try await mesh.createClosedChannel("c")
            try await channel.stream("s").append("native")
            try await channel.add(member, as: .writer)
            return channel
        }
        try await guest.wait { guest.node.entries(in: name) == ["native"] }
        guest.node.append("portable", to: name)
        try await guest.wait { try await Self.entries(channel) == ["native", "portable"] }
        _ = try await guest.during {
            try await channel.remove(member)
            return try await channel.stream("s").append("later")
        }
        try await guest.wait { guest.node.host[name]?.role == .outsider }
        #expect(guest.node.entries(in: name).sorted() == ["native", "portable"])
        await mesh.stop()
    }

    @Test("A node with an identity ignores the unsigned edits of a node without one", .timeLimit(.minutes(2)))
    func unsignedEdits() async throws {
        let (signed, _) = try await start()
        let unsigned = Mesh(configuration(NodeID(1))) { [network] () throws(MeshError) in
            try InProcessTransport(network, NodeID(1))
        }
        try await unsigned.start()
        let notices = signed.notices
        try await signed.channel("c").stream("s").append("signed")
        try await unsigned.channel("c").stream("s").append("unsigned")
        #expect(await notices.contains { $0.problem?.kind == .messageIgnored })
        #expect(try await Self.entries(signed.channel("c")) == ["signed"])
        await signed.stop()
        await unsigned.stop()
    }

    @Test("A node whose id is not that of its key does not start")
    func wrongID() async {
        let mesh = Mesh(configuration(NodeID(1)), identity: Identity()) { [network] () throws(MeshError) in
            try InProcessTransport(network, NodeID(1))
        }
        let error = await #expect(throws: MeshError.self) { try await mesh.start() }
        #expect(error?.description.contains("must match its key") == true)
    }
}
