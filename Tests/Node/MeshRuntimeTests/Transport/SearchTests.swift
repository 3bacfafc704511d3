import MeshCore
import MeshRuntime
import Synchronization
import Testing

@Suite("Peer discovery")
struct SearchTests {
    private let identities = [Identity(), Identity(), Identity(), Identity()]

    private var keys: [PublicKey] { identities.map(\.publicKey) }

    /// A node that knows keys and no address.
    private func node(
        _ index: Int, trusting others: [Int], token: JoinToken? = nil, _ search: TCPTransport.Search,
        names: (@Sendable (Address) -> [Address])? = nil
    ) throws -> TCPTransport {
        var configuration = TCPTransport.Configuration(
            identity: identities[index], listen: Address(host: "127.0.0.1", port: 0),
            peers: others.map { Contact(key: keys[$0], address: nil) })
        configuration.token = token
        configuration.search = search
        configuration.names = names
        configuration.limits.dialDelay = .milliseconds(100)
        return try TCPTransport(configuration)
    }

    private func isWhole(_ network: LocalNetwork<TCPTransport>, _ nodes: Range<Int>) -> Bool {
        nodes.allSatisfy { node in nodes.allSatisfy { $0 == node || network.isLinked(node, with: $0) } }
    }

    @Test("Nodes of one network link by their keys alone, also with one that comes back at another port")
    func local() throws {
        var search = TCPTransport.Search()
        search.local = LocalDiscovery.Settings()
        search.local?.mesh = "\(keys[0].id)"
        search.local?.port = UInt16.random(in: 20_000...30_000)
        search.local?.interval = .milliseconds(50)
        // The last one is on the network, and nobody trusts it.
        let network = try LocalNetwork(keys.map(\.id)) { index in
            try node(index, trusting: index < 3 ? [0, 1, 2].filter { $0 != index } : [0], search)
        }
        #expect(network.move { isWhole(network, 0..<3) })
        network.stop(1)
        #expect(network.move { !network.isLinked(0, with: 1) && !network.isLinked(2, with: 1) })
        try network.restart(1)
        #expect(network.move { isWhole(network, 0..<3) })
        let isNoticed = network.move {
            network.events(of: 0).contains {
                if case .neighbour(.found(let contact)) = $0 { contact.key == keys[3] } else { false }
            }
        }
        #expect(isNoticed)
        #expect((0..<3).allSatisfy { !network.isLinked($0, with: 3) })
        // Until a member says that it belongs to the mesh.
        let stranger = Contact(key: keys[3], address: nil)
        #expect(network.with(0) { $0.apply(.trust(stranger)) } == true)
        #expect(network.move { isWhole(network, 0..<4) })
    }

    @Test("A name with several addresses leads to every member behind it, also for a node with a token")
    func names() throws {
        let places = Mutex<[Address]>([])
        let search = try { () throws(TransportError) in
            var search = TCPTransport.Search()
            search.hosts = [try Address("members.test:7001")]
            search.interval = .milliseconds(200)
            return search
        }()
        let token = JoinToken(by: identities[1], for: .seconds(60), at: SystemClock.now.wall)
        let network = try LocalNetwork(keys.map(\.id)) { index in
            // Each knows the first one's key alone, and the last one nobody's but what its token says.
            let known = [[1, 2], [0], [0], []][index]
            let made = try node(index, trusting: known, token: index == 3 ? token : nil, search) { name in
                name.host == "members.test" ? places.withLock { $0 } : []
            }
            if let address = made.address { places.withLock { $0.append(address) } }
            return made
        }
        #expect(network.move { isWhole(network, 0..<4) }, "\((0..<4).map { network.events(of: $0) })")
    }
}
