import MeshCore
import MeshTestKit
import Testing

/// The rules of the paper's section 4.2.
@Suite("SWIM membership updates")
struct SwimMembershipTests {
    typealias Harness = TimedHarness<Swim.Node>

    @Test(
        "Alive i overrides suspect j and alive j only when i > j",
        arguments: [Swim.Status.suspect, .alive], [(1, 1, false), (1, 2, true), (2, 1, false)])
    func aliveOverrides(_ old: Swim.Status, _ rule: (UInt32, UInt32, Bool)) {
        #expect(Swim.Claim(.alive, .init(rule.1)).overrides(Swim.Claim(old, .init(rule.0))) == rule.2)
    }

    @Test("Suspect i overrides suspect j when i > j, and alive j when i >= j")
    func suspectOverrides() {
        #expect(Swim.Claim(.suspect, .init(2)).overrides(Swim.Claim(.suspect, .init(1))))
        #expect(!Swim.Claim(.suspect, .init(1)).overrides(Swim.Claim(.suspect, .init(1))))
        #expect(Swim.Claim(.suspect, .init(1)).overrides(Swim.Claim(.alive, .init(1))))
        #expect(!Swim.Claim(.suspect, .init(0)).overrides(Swim.Claim(.alive, .init(1))))
    }

    @Test("Dead overrides alive and suspect up to its incarnation, and only a higher one revives a member")
    func deadOverrides() {
        #expect(Swim.Claim(.dead, .init(1)).overrides(Swim.Claim(.suspect, .init(1))))
        #expect(Swim.Claim(.dead, .init(1)).overrides(Swim.Claim(.alive, .init(1))))
        #expect(!Swim.Claim(.dead, .init(1)).overrides(Swim.Claim(.alive, .init(2))))
        #expect(Swim.Claim(.left, .init(1)).overrides(Swim.Claim(.dead, .init(1))))
        #expect(!Swim.Claim(.suspect, .init(1)).overrides(Swim.Claim(.left, .init(1))))
        #expect(Swim.Claim(.alive, .init(2)).overrides(Swim.Claim(.left, .init(1))))
    }

    @Test("The resulting status does not depend on the order in which claims arrive")
    func orderDoesNotMatter() {
        var rng = RandomStream(seed: 4)
        for _ in 0..<200 {
            var claims = (0..<6).map { _ in
                Swim.Update.of(3, rng.pick(Swim.Status.allCases), UInt32(rng.number(below: 3)))
            }
            // A node ignores the death of an unknown member, so both nodes must already know n3.
            var first = Harness(members: [2, 3])
            var second = Harness(members: [2, 3])
            // A suspicion alone does not revive a dead member, so each claim follows the refutation that it implies.
            let refutation = { (claim: Swim.Update) in Swim.Update(claim.node, .alive, claim.incarnation) }
            for claim in claims { first.receive(.gossip, from: 2, refutation(claim), claim) }
            claims.sort { $0.status.rawValue > $1.status.rawValue }
            for claim in claims { second.receive(.gossip, from: 2, refutation(claim), claim) }
            #expect(first.machine.status(of: NodeID(3)) == second.machine.status(of: NodeID(3)))
            #expect(first.machine.incarnation(of: NodeID(3)) == second.machine.incarnation(of: NodeID(3)))
        }
    }

    @Test("A suspect that does not refute is declared dead exactly when its timeout ends")
    func suspectDies() {
        var harness = Harness(members: [2, 3])
        harness.receive(.gossip, from: 2, .of(3, .suspect))
        harness.advance(.milliseconds(3_999))
        #expect(harness.machine.status(of: NodeID(3)) == .suspect)
        harness.advance(.milliseconds(1))
        #expect(harness.machine.status(of: NodeID(3)) == .dead)
        #expect(harness.statusChanges.filter { $0 == .suspect(NodeID(3)) }.count == 1)
        #expect(harness.statusChanges.filter { $0 == .dead(NodeID(3)) }.count == 1)
    }

    @Test("A timely refutation saves the suspect, and the old timeout does not affect its next suspicion")
    func refutedInTime() {
        var harness = Harness(members: [2, 3])
        harness.receive(.gossip, from: 2, .of(3, .suspect, 0))
        harness.advance(.milliseconds(3_000))
        harness.receive(.gossip, from: 2, .of(3, .alive, 1))
        #expect(harness.machine.status(of: NodeID(3)) == .alive)
        harness.receive(.gossip, from: 2, .of(3, .suspect, 1))
        harness.advance(.milliseconds(3_500))
        #expect(harness.machine.status(of: NodeID(3)) == .suspect)
        harness.advance(.milliseconds(500))
        #expect(harness.machine.status(of: NodeID(3)) == .dead)
    }

    @Test("Many suspicions share one timer, and each expires at its own time")
    func manySuspicions() {
        var settings = Swim.Settings()
        settings.lifeguard = nil
        var harness = Harness(members: Array(2...9), settings: settings)
        for member in 3...9 as ClosedRange<UInt64> {
            harness.receive(.gossip, from: 2, .of(member, .suspect))
            harness.advance(.milliseconds(100))
        }
        var deaths: [(NodeID, Interval)] = []
        while deaths.count < 7 && harness.elapsed < .seconds(20) {
            harness.clearEffects()
            harness.advance(.milliseconds(1))
            for case .dead(let node) in harness.outputs { deaths.append((node, harness.elapsed)) }
        }
        #expect(deaths.map(\.0) == (3...9).map(NodeID.init))
        for (earlier, later) in zip(deaths, deaths.dropFirst()) {
            #expect(later.1 - earlier.1 == .milliseconds(100))
        }
    }

    @Test("A suspect is pinged with the suspicion each time half of the remaining timeout passes, and can refute")
    func warning() {
        var harness = Harness(members: [2, 3])
        harness.receive(.gossip, from: 2, .of(3, .suspect, 6))
        harness.clearEffects()
        func warnings() -> [[Swim.Update]] {
            harness.pings.filter { $0.sequence == 0 && $0.target == NodeID(3) }.map(\.updates)
        }
        harness.advance(.milliseconds(1_999))
        #expect(warnings().isEmpty)
        harness.advance(.milliseconds(1))
        #expect(warnings().count == 1)
        #expect(warnings()[0].first == .of(3, .suspect, 6))
        harness.advance(.milliseconds(1_000))
        #expect(warnings().count == 2)
        harness.advance(.milliseconds(999))
        #expect(warnings().count == 3)
        harness.receive(.ack(sequence: 0, target: NodeID(3), requester: nil), from: 3, incarnation: 7)
        harness.advance(.seconds(3))
        #expect(!harness.outputs.contains(.dead(NodeID(3))))
        #expect(!harness.outputs.contains(.ignored(.unexpectedAck)))
    }

    @Test("When many members fail at once, a node pings at most eight suspects per period")
    func warningsAreBounded() {
        var harness = Harness(members: Array(2...202))
        for member in 3...202 as ClosedRange<UInt64> {
            for accuser in 203...205 as ClosedRange<UInt64> {
                harness.receive(.gossip, from: 2, .of(member, .suspect, by: accuser))
            }
        }
        harness.clearEffects()
        harness.advance(.seconds(6))
        let count = harness.pings.filter { $0.sequence == 0 }.count
        #expect(count >= 8 && count <= 8 * 7)
        harness.advance(.seconds(6))
        #expect(harness.machine.liveCount == 2)
    }

    @Test("A failed probe suspects the incarnation that was pinged, not a later one")
    func staleProbe() {
        var harness = Harness(members: [2])
        harness.advance(to: .period)
        #expect(harness.pings.count == 1)
        harness.receive(.gossip, from: 2, incarnation: 1)
        harness.advance(.seconds(1))
        #expect(harness.machine.status(of: NodeID(2)) == .alive)
    }

    @Test("Each status change is reported once, however often it is claimed")
    func oncePerTransition() {
        var harness = Harness(members: [2, 3])
        for _ in 0..<5 {
            harness.receive(.gossip, from: 2, .of(3, .suspect))
            harness.receive(.gossip, from: 2, .of(3, .dead))
            harness.receive(.gossip, from: 2, .of(3, .dead))
        }
        #expect(harness.statusChanges == [.suspect(NodeID(3)), .dead(NodeID(3))])
    }

    @Test("A member that hears its own suspicion raises its incarnation above it and spreads that")
    func refutation() {
        var harness = Harness(members: [2, 3])
        harness.receive(.gossip, from: 2, .of(1, .suspect, 4))
        #expect(harness.machine.incarnation == Swim.Incarnation(5))
        #expect(harness.statusChanges == [.refuted(Swim.Incarnation(5))])
        harness.clearEffects()
        harness.receive(.ping(sequence: 1, requester: nil), from: 3)
        #expect(harness.sent[0].message.sender == Swim.Claim(.alive, .init(5)))
        #expect(harness.sent[0].message.updates.contains(.of(1, .alive, 5)))
    }

    @Test("Stale suspicions are not refuted again")
    func staleAccusation() {
        var harness = Harness(members: [2, 3])
        harness.receive(.gossip, from: 2, .of(1, .suspect, 4))
        harness.clearEffects()
        harness.receive(.gossip, from: 2, .of(1, .suspect, 4), .of(1, .dead, 3), .of(1, .alive, 1))
        #expect(harness.statusChanges.isEmpty)
        #expect(harness.machine.incarnation == Swim.Incarnation(5))
    }

    @Test("A restarted member that is believed dead learns it and comes back with a higher incarnation")
    func restartAfterDeath() {
        var harness = Harness(members: [2])
        harness.receive(.gossip, from: 2, .of(1, .dead, 7))
        #expect(harness.machine.incarnation == Swim.Incarnation(8))
        #expect(harness.machine.status(of: NodeID(1)) == .alive)
        #expect(harness.statusChanges == [.refuted(Swim.Incarnation(8))])
    }

    @Test("A restarted member adopts the incarnation number from before its restart")
    func restartInTime() {
        var harness = Harness(members: [2])
        harness.receive(.gossip, from: 2, .of(1, .alive, 7))
        #expect(harness.machine.incarnation == Swim.Incarnation(7))
        #expect(harness.statusChanges.isEmpty)
    }

    @Test("The incarnation saturates: a suspicion at the maximum is reported and cannot be refuted")
    func saturation() {
        var harness = Harness(members: [2])
        harness.receive(.gossip, from: 2, .of(1, .suspect, UInt32.max - 1))
        #expect(harness.machine.incarnation == .limit)
        harness.receive(.gossip, from: 2, .of(1, .suspect, UInt32.max))
        #expect(harness.outputs.contains(.ignored(.incarnationExhausted)))
        #expect(harness.machine.incarnation == .limit)
        #expect(Swim.Incarnation.limit.next == .limit)
    }

    @Test("A death spreads as a rumor, so members need not each time out")
    func deathSpreads() {
        var harness = Harness(members: [2, 3])
        harness.receive(.gossip, from: 2, .of(3, .dead))
        harness.clearEffects()
        harness.receive(.ping(sequence: 1, requester: nil), from: 2)
        #expect(harness.sent[0].message.updates.contains(.of(3, .dead)))
    }

    @Test("The sender of any message, even an ack, becomes a member that is reported and probed")
    func unknownSender() {
        var harness = Harness(members: [2])
        harness.receive(.ack(sequence: 9, target: NodeID(5), requester: nil), from: 5, incarnation: 3)
        #expect(harness.statusChanges == [.alive(NodeID(5))])
        #expect(harness.machine.incarnation(of: NodeID(5)) == Swim.Incarnation(3))
        harness.clearEffects()
        harness.advance(.seconds(4))
        #expect(harness.pings.contains { $0.target == NodeID(5) })
    }

    @Test("An unknown member that first appears as a suspect is reported as alive, then as suspect")
    func unknownSuspect() {
        var harness = Harness(members: [2])
        harness.receive(.gossip, from: 2, .of(5, .suspect))
        #expect(harness.statusChanges == [.alive(NodeID(5)), .suspect(NodeID(5))])
        harness.receive(.gossip, from: 2, .of(6, .dead), .of(7, .left))
        #expect(harness.machine.status(of: NodeID(6)) == nil)
        #expect(harness.machine.status(of: NodeID(7)) == nil)
    }

    @Test("Dead members are kept for the retention period despite stale rumors, and then removed")
    func tombstones() {
        var settings = Swim.Settings()
        settings.deadRetention = .seconds(20)
        var harness = Harness(members: [2, 3], settings: settings)
        harness.receive(.gossip, from: 2, .of(3, .dead, 1))
        for _ in 0..<18 {
            harness.receive(.gossip, from: 2, .of(3, .alive, 1))
            harness.advance(.seconds(1))
            #expect(harness.machine.status(of: NodeID(3)) == .dead)
        }
        harness.advance(.seconds(4))
        #expect(harness.machine.status(of: NodeID(3)) == nil)
        #expect(harness.machine.memberCount == 2)
    }

    @Test("A member that came back is not removed when its old tombstone expires")
    func resurrectedIsKept() {
        var settings = Swim.Settings()
        settings.deadRetention = .seconds(20)
        var harness = Harness(members: [2, 3], settings: settings)
        harness.receive(.gossip, from: 2, .of(3, .dead, 1))
        harness.advance(.seconds(10))
        harness.receive(.gossip, from: 3, incarnation: 2)
        let challenge = harness.pings.last?.sequence ?? 0
        harness.receive(.ack(sequence: challenge, target: NodeID(3), requester: nil), from: 3, incarnation: 2)
        for _ in 0..<5 { harness.receive(.gossip, from: 3, incarnation: 2) }
        #expect(harness.statusChanges.filter { $0 == .alive(NodeID(3)) }.count == 1)
        harness.receive(.gossip, from: 2, .of(3, .dead, 2))
        harness.advance(.seconds(15))
        #expect(harness.machine.status(of: NodeID(3)) == .dead)
        harness.advance(.seconds(8))
        #expect(harness.machine.status(of: NodeID(3)) == nil)
    }

    @Test(
        "Clock jumps shift a suspicion timeout by at most one period",
        arguments: [-86_400, -30, -2, 2, 30, 86_400] as [Int64], [0, 300, 900] as [Int64])
    func clockJumps(_ seconds: Int64, _ moment: Int64) {
        var harness = Harness(members: [2, 3])
        harness.advance(to: .period)
        harness.advance(.milliseconds(moment))
        harness.clockOffset = .seconds(seconds)
        harness.receive(.gossip, from: 2, .of(3, .suspect))
        let start = harness.elapsed
        while harness.machine.status(of: NodeID(3)) != .dead && harness.elapsed - start < .seconds(20) {
            harness.advance(.milliseconds(10))
            harness.clockOffset = harness.clockOffset + .seconds(seconds)
        }
        let taken = harness.elapsed - start
        #expect(taken >= .seconds(3) && taken <= .seconds(5), "took \(taken)")
    }

    @Test("A flood of contradictory claims does not change the timeout of the last suspicion")
    func suspicionFlood() {
        var harness = Harness(members: [2, 3])
        for incarnation in 0..<20_000 as Range<UInt32> {
            harness.receive(.gossip, from: 2, .of(3, .suspect, incarnation * 2), .of(3, .alive, incarnation * 2 + 1))
        }
        harness.receive(.gossip, from: 2, .of(3, .suspect, 50_000))
        harness.advance(.milliseconds(4_000))
        #expect(harness.machine.status(of: NodeID(3)) == .dead)
    }
}
