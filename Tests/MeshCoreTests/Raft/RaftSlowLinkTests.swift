import MeshCore
import MeshTestKit
import Testing

@Suite("Raft on saturated links")
struct RaftSlowLinkTests {
    private let large = Bytes([UInt8](repeating: 7, count: 20 << 10))

    private func leader() -> RaftHarness {
        var harness = RaftHarness()
        harness.lead()
        harness.receive(RaftMessages.accepted(1, 1), from: 2)
        return harness
    }

    private func heartbeatsUntilStepDown(_ harness: inout RaftHarness) -> Int {
        var count = 0
        while harness.node.role == .leader, count < 1_000 {
            harness.step(.timer(.heartbeat))
            count += 1
        }
        return count
    }

    @Test("A large command is announced until the link has carried one promptly")
    func announcedOnce() {
        var harness = leader()
        harness.step(.command(.propose(large, id: 1)))
        #expect(harness.appends(to: 2).map(\.isAnnouncement) == [true, false])
        harness.receive(RaftMessages.accepted(1, 2), from: 2)
        harness.step(.command(.propose(large, id: 2)))
        #expect(harness.appends(to: 2).map(\.isAnnouncement) == [false])
    }

    @Test("An announcement extends a follower's timeout until the next message or a report of the leader's failure")
    func followerWaits() throws {
        var sender = leader()
        sender.step(.command(.propose(large, id: 1)))
        let announcement = try #require(sender.sent(to: 2).first)
        let endings: [Input<Raft.Node>] = [
            .receive(RaftMessages.heartbeat(1), from: NodeID(1)), .command(.peerDown(NodeID(1))),
        ]
        for ending in endings {
            var follower = RaftHarness(id: 2)
            follower.receive(announcement, from: 1)
            #expect(follower.timer(.election) == follower.now + .milliseconds(150 * 11) && follower.sent.isEmpty)
            follower.step(ending)
            #expect(follower.timer(.election) == follower.now + .milliseconds(150))
        }
    }

    @Test("A leader waits longer for an announced message in either direction, but still steps down")
    func leaderWaits() throws {
        var idle = leader()
        #expect(heartbeatsUntilStepDown(&idle) == 7)
        var sending = leader()
        sending.step(.command(.propose(large, id: 1)))
        #expect(heartbeatsUntilStepDown(&sending) == 47)
        var follower = RaftHarness(id: 2)
        follower.receive(RaftMessages.heartbeat(1), from: 1)
        follower.step(.command(.propose(large, id: 1)))
        var receiving = leader()
        receiving.receive(try #require(follower.sent(to: 1).first), from: 2)
        #expect(heartbeatsUntilStepDown(&receiving) == 47)
    }

    @Test("An announcement confirms no read")
    func confirmsNothing() {
        var harness = leader()
        let announcement = Raft.AppendReply(term: Raft.Term(1), round: 1, read: 1, result: .stale)
        for id in 1...2 as ClosedRange<UInt64> {
            harness.step(.command(.read(id: id)))
            #expect(harness.outputs.isEmpty)
            harness.receive(.appendReply(announcement), from: 2)
            #expect(harness.outputs.isEmpty)
        }
        harness.receive(RaftMessages.accepted(1, 1, round: 1, read: 1), from: 2)
        #expect(harness.outputs == [.readReady(id: 1, index: Raft.LogIndex(1))])
    }
}
