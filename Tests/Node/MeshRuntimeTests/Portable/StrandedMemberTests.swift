import MeshCore
import MeshRuntime
import Testing

@Suite("A member whose peers were all replaced")
struct StrandedMemberTests {
    /// Node 1 is away while 0 admits 2, which admits 3.
    private func successors() throws -> TrustingGroup {
        var group = TrustingGroup(count: 5, founders: 2, admins: [])
        for (node, sponsor) in [(2, 0), (3, 2)] {
            let key = group.keys[sponsor]
            var token = JoinToken(unsignedBy: key, until: .zero + .seconds(60), isReusable: false, serial: 1)
            token.signature = TrustingGroup.signature(of: token.signedMessage, by: key.bytes)
            group.step(node) { $0.apply(.trust(Contact(key: key, address: nil))) }
            #expect(group.connect(node, sponsor, token: token) == nil)
            group.settle()
            try group.restart(node)
        }
        return group
    }

    @Test("It trusts a successor, unless it knows that a key of the lineage is revoked", arguments: [0, 2, 3, 4])
    func rejoins(revoked: Int) throws {
        var group = try successors()
        let key = group.keys[revoked]
        group.step(1) { $0.apply(.revoke(key)) }
        let refusal = group.connect(3, 1)
        #expect((refusal == nil) == (revoked == 4))
    }

    @Test("A lineage that is another node's, damaged or incomplete admits nobody")
    func invalid() throws {
        var group = try successors()
        let keys = group.keys
        let hello = group.nodes[3].hello(for: keys[1], instance: 1, isLoopback: false)
        try #require(hello.lineage.count == 2)
        var (damaged, incomplete) = (hello, hello)
        damaged.lineage[1].signature[0] ^= 1
        incomplete.lineage.removeFirst()
        for (key, hello) in [(keys[4], hello), (keys[3], damaged), (keys[3], incomplete)] {
            let refusal = group.step(1) { $0.verify(key, hello, at: .zero) }
            #expect(refusal == .unknownKey)
        }
    }

    @Test("A lasting refusal or lack of links is reported until a link opens")
    func reported() {
        var isolation = Isolation()
        let (own, other) = (NodeID(1), NodeID(2))
        for (time, stranded) in [(Int64(0), []), (19, []), (20, [own, other])] {
            isolation.check(own, members: [other], linked: [], refusing: [other], at: .zero + .seconds(time))
            #expect(isolation.stranded == stranded)
        }
        isolation.check(own, members: [other], linked: [other], refusing: [], at: .zero + .seconds(21))
        #expect(isolation.stranded.isEmpty)
    }
}
