import Foundation
import MeshCore
import MeshRuntime
import Testing

@Suite("Joining")
struct JoiningTests {
    private func node(
        _ identity: Identity, _ peers: [Contact] = [], token: JoinToken? = nil, file: String? = nil
    ) throws -> TCPTransport {
        var configuration = TCPTransport.Configuration(
            identity: identity, listen: Address(host: "127.0.0.1", port: 0), peers: peers)
        configuration.token = token
        configuration.trustFile = file
        configuration.limits.dialDelay = .milliseconds(100)
        return try TCPTransport(configuration)
    }

    private func token(of member: Identity) -> JoinToken {
        JoinToken(by: member, for: .seconds(60), at: SystemClock.now.wall)
    }

    @Test("A new node with a token is admitted, introduced to the others, and known after a restart")
    func introductions() throws {
        let folder = try TemporaryFolder(inMemory: true)
        let identities = [Identity(), Identity(), Identity()]
        let keys = identities.map(\.publicKey)
        let tokens = identities.map { token(of: $0) }
        var addresses: [Address?] = [nil, nil, nil]
        // The first invites the second, which invites the third.
        let network = try LocalNetwork(keys.map(\.id)) { index in
            let isNew = addresses[index] == nil
            let peers = index > 0 && isNew ? [Contact(key: keys[index - 1], address: addresses[index - 1])] : []
            let made = try node(
                identities[index], peers, token: index > 0 && isNew ? tokens[index - 1] : nil,
                file: "\(folder.path)/trust-\(index)")
            addresses[index] = made.address
            return made
        }
        let isWhole = {
            (0..<3).allSatisfy { node in (0..<3).allSatisfy { $0 == node || network.isLinked(node, with: $0) } }
        }
        #expect(network.move(until: isWhole), "\((0..<3).map { network.events(of: $0) })")
        // The third comes back without peers and without its token.
        network.stop(2)
        #expect(network.move { !network.isLinked(0, with: 2) && !network.isLinked(1, with: 2) })
        try network.restart(2)
        #expect(network.move(until: isWhole))
        // Nobody talks to it once anybody has revoked it.
        #expect(network.with(0) { $0.revoke(keys[2]) } == true)
        #expect(network.move { !network.isLinked(0, with: 2) && !network.isLinked(1, with: 2) })
        for _ in 0..<200 { network.move() }
        #expect(!network.isLinked(1, with: 2) && network.isLinked(0, with: 1))
        let rest = network.with(1) { $0.contacts.map(\.key) }
        #expect(rest == [keys[0]])
        #expect((0..<3).map { isShutOut(network.events(of: $0)) } == [false, false, true])
    }

    @Test("A revoked key that a node still trusts does not circulate among the others")
    func outdatedIntroduction() throws {
        let identities = (0..<4).map { _ in Identity() }
        let gone = Identity().publicKey
        var addresses: [Address?] = [nil, nil, nil, nil]
        let network = try LocalNetwork(identities.map(\.publicKey.id)) { index in
            let peers = (0..<4).filter { $0 != index }.map {
                Contact(key: identities[$0].publicKey, address: addresses[$0])
            }
            var made = try node(identities[index], peers)
            if index < 3 { made.revoke(gone) }
            addresses[index] = made.address
            return made
        }
        network.stop(3)
        #expect(network.move { network.isLinked(0, with: 1) && network.isLinked(1, with: 2) })
        #expect(network.move { network.isLinked(0, with: 2) })
        try network.restart(3)
        _ = network.with(3) { $0.learn(Contact(key: gone, address: nil)) }
        #expect(network.move { (0..<3).allSatisfy { network.isLinked(3, with: $0) } })
        for _ in 0..<500 { network.move() }
        let sent = try #require(network.with(0) { $0.counters.bytesSent })
        #expect(sent < 20_000)
    }

    private func isShutOut(_ events: [TransportEvent]) -> Bool {
        events.contains { if case .shutOut = $0 { true } else { false } }
    }

    @Test("A node that revokes a key while connecting to its owner does not consider itself revoked")
    func revokedWhileCalled() throws {
        // It listens, and never answers.
        let silent = try node(Identity())
        let key = Identity().publicKey
        var member = try node(Identity(), [Contact(key: key, address: silent.address)])
        var events: [TransportEvent] = []
        for _ in 0..<100 where member.counters.dials == 0 {
            member.wait(until: SystemClock.now.elapsed + .milliseconds(20), into: &events)
        }
        member.revoke(key)
        for _ in 0..<100 where member.counters[.revoked] == 0 {
            member.wait(until: SystemClock.now.elapsed + .milliseconds(20), into: &events)
        }
        let cutCount = member.counters[.revoked]
        #expect(cutCount == 1)
        #expect(!isShutOut(events), "\(events)")
    }

    @Test("A file of trusted keys that lost a line or a bit is refused, so that nobody revoked comes back")
    func damagedFile() throws {
        let folder = try TemporaryFolder(inMemory: true)
        let (own, path) = (Identity(), folder.path + "/trusted")
        var member = try node(own, [Contact(key: Identity().publicKey, address: nil)], file: path)
        member.revoke(Identity().publicKey)
        var events: [TransportEvent] = []
        for _ in 0..<100 where !FileManager.default.fileExists(atPath: path) {
            member.wait(until: SystemClock.now.elapsed + .milliseconds(20), into: &events)
        }
        let whole = try Data(contentsOf: URL(fileURLWithPath: path))
        for damaged in [Data(), whole.dropLast(20), whole.dropLast(whole.count / 2)] {
            try damaged.write(to: URL(fileURLWithPath: path))
            #expect(throws: TransportError.damaged(path: path)) { _ = try node(own, file: path) }
        }
        try whole.write(to: URL(fileURLWithPath: path))
        #expect(try node(own, file: path).contacts.count == 1)
    }

    @Test("A stolen token is refused once it was used, and one of another member always is")
    func stolen() throws {
        let (member, other, first, thief) = (Identity(), Identity(), Identity(), Identity())
        let stolen = token(of: member)
        var address: Address?
        let keys = [member, first, thief].map(\.publicKey)
        let network = try LocalNetwork(keys.map(\.id)) { index in
            let peers = address.map { [Contact(key: keys[0], address: $0)] } ?? []
            let made = try node([member, first, thief][index], peers, token: index > 0 ? stolen : nil)
            if index == 0 { address = made.address }
            return made
        }
        #expect(network.move { network.isLinked(1, with: 0) || network.isLinked(2, with: 0) })
        let isRefused = network.move { network.with(0) { $0.counters[.usedToken] > 0 } == true }
        #expect(isRefused)
        #expect(network.isLinked(1, with: 0) != network.isLinked(2, with: 0))
        #expect(stolen != token(of: other))
    }
}
