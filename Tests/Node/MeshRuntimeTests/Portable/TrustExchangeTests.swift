import Foundation
import MeshCore
import MeshRuntime
import Testing

@Suite("The exchange of trust")
struct TrustExchangeTests {
    private func token(by issuer: PublicKey, serial: UInt64) -> JoinToken {
        var token = JoinToken(unsignedBy: issuer, until: .zero + .seconds(60), isReusable: false, serial: serial)
        token.signature = TrustingGroup.signature(of: token.signedMessage, by: issuer.bytes)
        return token
    }

    /// Performs random changes and faults; the first node is never revoked.
    private func disturb(_ group: inout TrustingGroup, seed: UInt64) throws {
        let keys = group.keys
        for step in UInt64(0)..<160 {
            func draw(_ index: UInt64, below limit: Int) -> Int {
                Int(Random.number(below: UInt64(limit), from: Random.further(Random.further(seed, step), index)))
            }
            let (node, other, links) = (draw(0, below: keys.count), draw(1, below: keys.count), group.links)
            var change: TrustChange?
            switch draw(2, below: 100) {
            case 0..<8: change = .trust(Contact(key: keys[other], address: Address(host: "n\(other)", port: 1)))
            case 8..<10 where other > 0: change = .revoke(keys[other])
            case 10..<12 where node > 0: change = .shutOut(keys[node].id)
            case 12..<16: group.connect(node, 0, token: token(by: keys[0], serial: step))
            case 16..<19: try group.restart(node)
            case 19..<22:
                let sides = draw(3, below: 1 << keys.count)
                for link in links where (sides >> link[0] ^ sides >> link[1]) & 1 == 1 {
                    group.disconnect(link[0], link[1])
                }
            case 22..<55: group.connect(node, other)
            case _: for link in links.sample(at: draw(3, below: 1_000)) { group.deliver(on: link) }
            }
            if let change, group.nodes[node].objection(to: change, by: keys[node].id) == nil {
                group.step(node) { $0.apply(change) }
            }
        }
    }

    @Test(
        "After partitions and restarts the members agree on all keys, and no revoked key returns",
        arguments: [false, true])
    func convergence(hasAdmin: Bool) throws {
        let runs = ProcessInfo.processInfo.environment["MESH_TRUST_RUNS"].flatMap { UInt64($0) } ?? 30
        var (revocations, admissions) = (0, 0)
        for seed in 1...runs {
            var group = TrustingGroup(count: 7, founders: 4, admins: hasAdmin ? [0] : [])
            try disturb(&group, seed: seed)
            group.settle()
            // The links that are open suffice, without a new handshake.
            for link in group.links {
                let trusted = group.nodes[link[0]].trust.contacts.map(\.key)
                #expect(!trusted.contains { group.nodes[link[1]].trust.isRevoked($0) }, "seed \(seed), link \(link)")
            }
            for _ in 0..<3 {
                for node in 0..<7 { for other in 0..<7 { group.connect(node, other) } }
                group.settle()
            }
            let first = group.nodes[0].trust
            for node in 1..<7 where group.links.contains([0, node]) {
                let trust = group.nodes[node].trust
                let members = Set(trust.contacts.map(\.key) + [trust.own])
                #expect(members == Set(first.contacts.map(\.key) + [first.own]), "seed \(seed), node \(node)")
                #expect(trust.revoked == first.revoked, "seed \(seed), node \(node)")
                if node >= 4 { admissions += 1 }
            }
            // A member without that link has revoked it, or was never admitted by it.
            for node in 1..<7 where group.trusts(0, node) { #expect(group.links.contains([0, node]), "seed \(seed)") }
            revocations += first.revoked.count
        }
        #expect(revocations > runs / 2 && admissions > runs / 2)
    }

    @Test("A node that hears of a departure before the admission does not keep the key")
    func departureBeforeAdmission() {
        var group = TrustingGroup(count: 5, founders: 4, admins: [0])
        let (stale, witness, late, leaver) = (1, 2, 3, 4)
        let key = group.keys[leaver]
        group.step(0) { $0.apply(.trust(Contact(key: key, address: nil))) }
        for node in [stale, witness, leaver] { group.connect(0, node) }
        group.settle()
        for node in [stale, witness, leaver] { group.disconnect(0, node) }
        #expect(group.connect(leaver, witness) == nil)
        group.step(leaver) { $0.apply(.shutOut(key.id)) }
        group.settle()
        for node in [witness, stale] {
            #expect(group.connect(late, node) == nil)
            group.settle()
        }
        #expect([stale, witness, late].allSatisfy { group.nodes[$0].trust.isRevoked(key) })
    }

    @Test("Only an admin's token admits, only once, and only if it is genuine")
    func tokens() {
        var group = TrustingGroup(count: 4, founders: 2, admins: [0])
        var forged = token(by: group.keys[0], serial: 1)
        forged.signature[5] ^= 1
        #expect(group.connect(2, 0) == .unknownKey)
        #expect(group.connect(2, 0, token: forged) == .malformedToken)
        #expect(group.connect(2, 0, token: token(by: group.keys[0], serial: 1)) == nil)
        #expect(group.connect(3, 0, token: token(by: group.keys[0], serial: 1)) == .usedToken)
        let member = Contact(key: group.keys[1], address: nil)
        group.step(3) { $0.apply(.trust(member)) }
        #expect(group.connect(3, 1, token: token(by: member.key, serial: 2)) == .unauthorizedToken)
    }
}

extension Array {
    /// A few elements, from a position that a number chooses.
    fileprivate func sample(at number: Int) -> [Element] {
        isEmpty ? [] : (0..<6).map { self[(number + $0 * 5) % count] }
    }
}
