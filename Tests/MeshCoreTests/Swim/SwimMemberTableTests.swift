import MeshCore
import MeshTestKit
import Testing

/// Tests the member table through the public API, against a reference model.
@Suite("SWIM member table")
struct SwimMemberTableTests {
    @Test("The table matches a dictionary after arbitrary claims", arguments: 1...8 as ClosedRange<UInt64>)
    func matchesModel(seed: UInt64) {
        var rng = RandomStream(seed: seed)
        var settings = Swim.Settings()
        settings.gossipFanout = 0
        settings.deadRetention = .seconds(3)
        settings.suspicionMultiplier = 1_000
        var harness = TimedHarness<Swim.Node>(members: [2], settings: settings, seed: seed)
        var model: [NodeID: Swim.Claim] = [NodeID(1): Swim.Claim(.alive, .zero), NodeID(2): Swim.Claim(.alive, .zero)]
        let ids = (0..<300).map { _ in (rng.number(below: 2) == 0 ? rng.bits() : UInt64(rng.number(below: 500))) | 4
        }
        for round in 0..<3_000 {
            let node = NodeID(rng.pick(ids))
            let claim = Swim.Claim(
                rng.pick([.alive, .alive, .suspect, .dead, .left]), .init(UInt32(rng.number(below: 4))))
            let update = Swim.Update(node, claim.status, claim.incarnation)
            harness.clearEffects()
            harness.receive(.gossip, from: 2, update)
            // A returning member may have to answer a challenge first.
            if let ping = harness.pings.last(where: { $0.target == node }) {
                harness.receive(.ack(sequence: ping.sequence, target: node, requester: nil), from: 2, update)
            }
            if let old = model[node] {
                if claim.overrides(old) { model[node] = claim }
            } else if claim.status.isLive {
                model[node] = claim
            }
            guard round % 500 == 499 else { continue }
            compare(harness.machine, model)
            // All dead members are removed at once, and the table stays consistent.
            for _ in 0..<5 {
                harness.receive(.gossip, from: 2, incarnation: UInt32(round))
                model[NodeID(2)] = Swim.Claim(.alive, .init(UInt32(round)))
                harness.advance(.seconds(1))
            }
            // The members pinged meanwhile did not answer. A probe can outlast the retention of the dead, and then
            // suspects a member that has rejoined, under its earlier incarnation.
            harness.machine.forEachMember { node, status, incarnation in
                let claim = Swim.Claim(status, incarnation)
                guard status == .suspect, let old = model[node], old.status.isLive, claim.overrides(old) else { return }
                model[node] = claim
            }
            for (node, claim) in model where !claim.status.isLive { model[node] = nil }
            compare(harness.machine, model)
        }
    }

    private func compare(_ node: Swim.Node, _ model: [NodeID: Swim.Claim]) {
        var seen: [NodeID] = []
        var hash: UInt64 = 0
        node.forEachMember { id, status, incarnation in
            seen.append(id)
            hash &+= Swim.Node.stateHash(of: id, status)
            #expect(model[id] == Swim.Claim(status, incarnation))
            #expect(node.status(of: id) == status)
        }
        #expect(seen == model.keys.sorted())
        #expect(node.memberCount == model.count)
        #expect(node.aliveCount == model.values.filter { $0.status == .alive }.count)
        #expect(node.liveCount == model.values.filter(\.status.isLive).count)
        #expect(node.stateHash == hash)
    }

    @Test("A round probes every live member once, even past 65,536 positions and while most are removed")
    func longRound() {
        var settings = Swim.Settings()
        settings.lifeguard = nil
        settings.gossipFanout = 0
        settings.suspicionMultiplier = 1_000
        // Each member is alone in its page of thirty-two positions.
        let members = (1...2_300).map { UInt64($0) * 64 }
        let living = members.filter { $0 % 192 == 0 }
        var harness = TimedHarness<Swim.Node>(members: members, settings: settings)
        for member in members where member % 192 != 0 { harness.receive(.gossip, from: 192, .of(member, .dead)) }
        #expect(harness.machine.liveCount == living.count + 1)
        #expect(harness.machine.memberCount == members.count + 1)
        harness.clearEffects()
        harness.advance(.seconds(Int64(living.count)))
        #expect(harness.pings.map(\.target.rawValue).sorted() == living)
        #expect(harness.machine.memberCount == living.count + 1)
    }

    @Test("The state hash distinguishes statuses and IDs, and omits only dead and departed members")
    func stateHash() {
        let hash = { Swim.Node.stateHash(of: NodeID($0), $1) }
        let live = (1...500).flatMap { [hash($0, .alive), hash($0, .suspect)] }
        #expect(Set(live).count == 1_000)
        #expect(hash(1, .dead) == 0 && hash(1, .left) == 0)
        #expect(Swim.Node(id: NodeID(7), seeds: [], random: Random(seed: 1)).stateHash == hash(7, .alive))
    }
}
