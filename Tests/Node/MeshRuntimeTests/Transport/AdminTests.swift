import Foundation
import MeshCore
import MeshRuntime
import Testing

@Suite("The right to admit and revoke")
struct AdminTests {
    /// Four nodes that trust each other, and restart with their trust files.
    private final class Cluster {
        let identities: [Identity]
        let network: LocalNetwork<TCPTransport>
        private let folder: TemporaryFolder

        var keys: [PublicKey] { identities.map(\.publicKey) }

        /// - Parameter configure: Changes the configuration of the node with an index, given all keys.
        init(_ configure: @escaping (inout TCPTransport.Configuration, Int, [PublicKey]) -> Void) throws {
            let folder = try TemporaryFolder(inMemory: true)
            let (identities, path) = ((0..<4).map { _ in Identity() }, folder.path)
            let keys = identities.map(\.publicKey)
            var addresses = [Address?](repeating: nil, count: 4)
            network = try LocalNetwork(keys.map(\.id)) { index in
                let peers = keys.indices.filter { $0 != index }.map { Contact(key: keys[$0], address: addresses[$0]) }
                var configuration = TCPTransport.Configuration(
                    identity: identities[index], listen: Address(host: "127.0.0.1", port: 0), peers: peers)
                configuration.trustFile = "\(path)/trusted-\(index)"
                configuration.limits.dialDelay = .milliseconds(20)
                configure(&configuration, index, keys)
                let transport = try TCPTransport(configuration)
                addresses[index] = transport.address
                return transport
            }
            self.identities = identities
            self.folder = folder
            try #require(network.move { (0..<4).allSatisfy { node in (0..<4).allSatisfy { isLinked(node, $0) } } })
        }

        func isLinked(_ node: Int, _ other: Int) -> Bool { node == other || network.isLinked(node, with: other) }

        func trusts(_ node: Int, _ key: PublicKey) -> Bool {
            network.with(node) { $0.contacts.contains { $0.key == key } } == true
        }

        func isShutOut(_ node: Int) -> Bool {
            network.events(of: node).contains { if case .shutOut = $0 { true } else { false } }
        }

        /// Waits until a node has processed everything that another has sent it so far.
        func drain(from sender: Int, to receiver: Int) -> Bool {
            let number = UInt64.random(in: 1...1 << 40)
            network.send(.numbered(number), from: sender, to: receiver)
            return network.move { network.numbers(at: receiver, from: sender).contains(number) }
        }

        func trustFile(of node: Int) -> String {
            (try? String(contentsOfFile: "\(folder.path)/trusted-\(node)", encoding: .utf8)) ?? ""
        }
    }

    @Test("A member whose own settings allow everything cannot admit, revoke or stop others", arguments: [true, false])
    func unauthorized(hasAdmins: Bool) throws {
        let cluster = try Cluster { configuration, index, keys in
            if hasAdmins { configuration.admins = [keys[index == 3 ? 3 : 0]] }
            configuration.isOpen = hasAdmins || index == 3
        }
        let (network, keys, stranger) = (cluster.network, cluster.keys, Identity().publicKey)
        for change in [TrustChange.trust(Contact(key: stranger, address: nil)), .revoke(keys[1]), .shutOut(keys[1].id)]
        {
            // Its peers object, and so does the node itself, which knows that from their handshakes.
            for node in [0, 3] {
                #expect(network.with(node) { $0.objection(to: change, by: keys[3].id) != nil } == true)
            }
        }
        #expect(network.with(0) { $0.objection(to: .shutOut(keys[3].id), by: keys[3].id) == nil } == true)
        #expect(network.with(3) { $0.learn(Contact(key: stranger, address: nil)) && $0.revoke(keys[1]) } == true)
        #expect(cluster.drain(from: 3, to: 0) && cluster.drain(from: 3, to: 2))
        #expect(network.move { !cluster.isLinked(1, 3) })
        for node in [0, 2] { #expect(cluster.trusts(node, keys[1]) && !cluster.trusts(node, stranger)) }
        #expect(!cluster.isShutOut(1) && cluster.isLinked(1, 0))
    }

    @Test("An admin's decisions reach a node through another member, after that member's restart")
    func relayed() throws {
        let cluster = try Cluster { configuration, _, keys in configuration.admins = [keys[0]] }
        let (network, keys, newcomer) = (cluster.network, cluster.keys, Identity().publicKey)
        network.stop(2)
        #expect(network.with(0) { $0.learn(Contact(key: newcomer, address: nil)) && $0.revoke(keys[3]) } == true)
        #expect(network.move { cluster.trustFile(of: 1).contains("revoked \(keys[3])") && cluster.isShutOut(3) })
        for node in [0, 1, 3] { network.stop(node) }
        for node in [1, 2] { try network.restart(node) }
        #expect(network.move { cluster.trusts(2, newcomer) && !cluster.trusts(2, keys[3]) })
    }

    @Test("Any member may leave, and what an admin decided before it left still counts")
    func leaving() throws {
        let cluster = try Cluster { configuration, _, keys in configuration.admins = [keys[0]] }
        let (network, keys, newcomer) = (cluster.network, cluster.keys, Identity().publicKey)
        network.stop(2)
        #expect(network.with(0) { $0.learn(Contact(key: newcomer, address: nil)) } == true)
        for node in [0, 3] {
            // The notice is sent once, and a link may still be replaced if both ends dialed at the start.
            let hasLeft = network.move {
                network.with(node) { $0.apply(.shutOut(keys[node].id)) } == true && !cluster.trusts(1, keys[node])
            }
            #expect(hasLeft)
            network.stop(node)
        }
        try network.restart(2)
        #expect(network.move { !cluster.trusts(2, keys[0]) && !cluster.trusts(2, keys[3]) })
        #expect(cluster.trusts(2, newcomer))
    }

    @Test("A node that has missed an admission accepts the newcomer by its certificate", arguments: [true, false])
    func missedAdmission(isByAdmin: Bool) throws {
        let identities = [Identity(), Identity(), Identity()]
        let keys = identities.map(\.publicKey)
        var addresses: [Address?] = [nil, nil, nil]
        let network = try LocalNetwork(keys.map(\.id)) { index in
            let peers = [[1], [0], [0, 1]][index].map { Contact(key: keys[$0], address: addresses[$0]) }
            var configuration = TCPTransport.Configuration(
                identity: identities[index], listen: Address(host: "127.0.0.1", port: 0), peers: peers)
            configuration.admins = [index == 1 && !isByAdmin ? keys[1] : keys[0]]
            configuration.limits.dialDelay = .milliseconds(20)
            let transport = try TCPTransport(configuration)
            addresses[index] = transport.address
            return transport
        }
        network.stop(1)
        // The admin sends its certificates only to a node that lacks some key.
        for key in [keys[2], Identity().publicKey] { _ = network.with(0) { $0.learn(Contact(key: key, address: nil)) } }
        #expect(network.move { network.with(2) { $0.contacts.count } == 3 })
        network.stop(0)
        try network.restart(1)
        _ = network.with(2) { $0.learn(Contact(key: keys[1], address: addresses[1])) }
        #expect(network.move { network.isLinked(1, with: 2) || network.with(1) { $0.counters[.unknownKey] } != 0 })
        #expect(network.isLinked(1, with: 2) == isByAdmin)
    }

    @Test("An admin that was revoked has lost its right")
    func revokedAdmin() throws {
        let cluster = try Cluster { configuration, _, keys in configuration.admins = [keys[0], keys[1]] }
        let (network, keys) = (cluster.network, cluster.keys)
        network.stop(3)
        #expect(network.with(0) { $0.revoke(keys[1]) } == true)
        #expect(network.move { cluster.trustFile(of: 2).contains("revoked \(keys[1])") })
        // Node 3 has missed that, so it believes node 1 and relays its certificate.
        for node in [0, 2] { network.stop(node) }
        let stranger = Identity().publicKey
        #expect(network.with(1) { $0.learn(Contact(key: stranger, address: nil)) } == true)
        try network.restart(3)
        #expect(network.move { cluster.trusts(3, stranger) })
        try network.restart(2)
        #expect(network.move { !cluster.trusts(3, keys[1]) })
        #expect(cluster.drain(from: 3, to: 2) && !cluster.trusts(2, stranger))
    }

    @Test("With introductions off, keys from earlier are not trusted, but return when they are on again")
    func suspended() throws {
        var isOpen = true
        let cluster = try Cluster { configuration, _, _ in configuration.isOpen = isOpen }
        let (network, keys, earlier) = (cluster.network, cluster.keys, Identity().publicKey)
        #expect(network.with(0) { $0.learn(Contact(key: earlier, address: nil)) } == true)
        #expect(network.move { cluster.trustFile(of: 0).contains("\(earlier)") })
        for node in 0..<4 { network.stop(node) }
        isOpen = false
        try network.restart(0)
        #expect(!cluster.trusts(0, earlier) && cluster.trusts(0, keys[1]))
        #expect(network.with(0) { $0.revoke(keys[3]) } == true)
        #expect(network.move { cluster.trustFile(of: 0).contains("revoked") })
        network.stop(0)
        isOpen = true
        try network.restart(0)
        #expect(cluster.trusts(0, earlier))
    }

    @Test("The token of a node that may not admit members is refused", arguments: [true, false])
    func token(hasAdmins: Bool) throws {
        let (member, newcomer) = (Identity(), Identity())
        var address: Address?
        let network = try LocalNetwork([member.publicKey.id, newcomer.publicKey.id]) { index in
            var configuration = TCPTransport.Configuration(
                identity: [member, newcomer][index], listen: Address(host: "127.0.0.1", port: 0))
            configuration.limits.dialDelay = .milliseconds(20)
            if index == 1 {
                configuration.peers = [Contact(key: member.publicKey, address: address)]
                configuration.token = JoinToken(by: member, for: .seconds(600), at: SystemClock.now.wall)
            } else if hasAdmins {
                configuration.admins = [Identity().publicKey]
            } else {
                configuration.isOpen = false
            }
            let transport = try TCPTransport(configuration)
            if index == 0 { address = transport.address }
            return transport
        }
        #expect(network.move { network.with(0) { $0.counters[.unauthorizedToken] > 0 } == true })
        #expect(network.with(0) { $0.contacts.isEmpty } == true)
    }
}
