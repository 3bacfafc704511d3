import MeshCore
import MeshTestKit
import Testing

@Suite("SWIM challenges of returning members")
struct SwimChallengeTests {
    typealias Harness = TimedHarness<Swim.Node>

    private let member = NodeID(3)
    private let view = Swim.Message.Purpose.syncReply(lower: 0, upper: .max, isComplete: false)

    /// A node that knows n2 and has seen n3 die or leave at incarnation 1.
    private func afterDeath(_ status: Swim.Status = .dead, isExpired: Bool) -> Harness {
        var settings = Swim.Settings()
        settings.deadRetention = .seconds(isExpired ? 1 : 600)
        var harness = Harness(members: [2, 3], settings: settings)
        harness.receive(.gossip, from: 2, .of(3, status, 1))
        harness.advance(to: .period)
        #expect(harness.machine.status(of: member) == (isExpired ? nil : status))
        harness.clearEffects()
        return harness
    }

    private func challenge(_ harness: Harness) throws -> UInt32 {
        try #require(harness.pings.last { $0.target == member }).sequence
    }

    @Test(
        "No claim revives a former member",
        arguments: [Swim.Status.dead, .left], [0, 1, 2] as [UInt32])
    func formerMember(status: Swim.Status, incarnation: UInt32) {
        var harness = afterDeath(status, isExpired: true)
        harness.receive(.gossip, from: 2, .of(3, .alive, incarnation), .of(3, .suspect, incarnation))
        harness.receive(view, from: 2, .of(3, .alive, incarnation))
        harness.receive(.gossip, from: 3, incarnation: incarnation)
        let notice = Swim.MetadataNotice(member, at: .init(incarnation), Swim.Metadata())
        harness.feed(.receive(Swim.Message(.gossip, sender: .init(.alive, .zero), notices: [notice]), from: NodeID(2)))
        #expect(harness.statusChanges.isEmpty)
        #expect(harness.pings.count == 1, "a burst of claims costs one ping")
    }

    @Test("While the tombstone is kept, only a refutation that a live member gossips needs no challenge")
    func tombstone() {
        var harness = afterDeath(isExpired: false)
        harness.receive(.gossip, from: 3, incarnation: 2, .of(3, .alive, 2))
        harness.receive(view, from: 2, .of(3, .alive, 2))
        harness.receive(.gossip, from: 2, .of(3, .suspect, 2))
        #expect(harness.statusChanges.isEmpty)
        harness.receive(.gossip, from: 2, .of(3, .alive, 2))
        #expect(harness.statusChanges == [.alive(member)])
    }

    @Test("A member returns with the ack of its challenge, and not with another", arguments: [false, true])
    func answer(isExpired: Bool) throws {
        var harness = afterDeath(isExpired: isExpired)
        harness.receive(.sync(viewHash: 0), from: 3)
        let sequence = try challenge(harness)
        harness.receive(.ack(sequence: sequence &- 1, target: member, requester: nil), from: 3, incarnation: 2)
        #expect(harness.statusChanges.isEmpty)
        harness.receive(.ack(sequence: sequence, target: member, requester: nil), from: 3, incarnation: 2)
        #expect(harness.statusChanges == [.alive(member)])
    }

    @Test("An unanswered challenge is repeated through the informant, whose relayed ack counts")
    func relayedAnswer() throws {
        var harness = afterDeath(isExpired: true)
        harness.receive(view, from: 2, .of(3, .alive))
        let sequence = try challenge(harness)
        harness.advance(to: .challenge)
        #expect(harness.sent.contains { $0.message.purpose == .pingRequest(sequence: sequence, target: member) })
        harness.receive(.ack(sequence: sequence, target: member, requester: NodeID(1)), from: 2, .of(3, .alive))
        #expect(harness.machine.status(of: member) == .alive)
    }

    @Test("The informant is told when a challenge fails, and an ack that is held back for long does not count")
    func failure() throws {
        var harness = afterDeath(isExpired: true)
        harness.receive(view, from: 2, .of(3, .alive, 1))
        let sequence = try challenge(harness)
        harness.advance(.milliseconds(500))
        #expect(harness.sent.contains { $0.peer == NodeID(2) && $0.message.updates == [.of(3, .suspect, 1, by: 1)] })
        harness.advance(.seconds(60))
        harness.receive(.ack(sequence: sequence, target: member, requester: nil), from: 3, incarnation: 1)
        #expect(harness.machine.status(of: member) == nil)
    }

    @Test("A node that was never a member joins without a challenge")
    func newMember() {
        var harness = afterDeath(isExpired: true)
        harness.receive(.gossip, from: 2, .of(4, .alive))
        #expect(harness.statusChanges == [.alive(NodeID(4))])
        #expect(harness.pings.isEmpty)
    }

    @Test("Only the latest 4,096 former members are remembered")
    func limit() {
        var harness = afterDeath(isExpired: true)
        for id in 10..<4_106 as Range<UInt64> { harness.receive(.gossip, from: 2, .of(id, .alive), .of(id, .left)) }
        harness.advance(to: .period)
        harness.clearEffects()
        harness.receive(.gossip, from: 2, .of(3, .alive), .of(10, .alive))
        #expect(harness.statusChanges == [.alive(member)])
    }
}
