import MeshCore
import MeshTestKit
import Testing

extension RaftHarness {
    /// Delivers a vote request for the next term.
    fileprivate mutating func endTerm() {
        receive(.vote(RaftMessages.vote(node.term.rawValue + 1, last: 99, of: node.term.rawValue)), from: 2)
        persistAll()
    }

    /// The election timeout after a heartbeat from the leader, in milliseconds.
    fileprivate mutating func electionTimeout() -> Int64? {
        receive(RaftMessages.heartbeat(node.term.rawValue), from: 3)
        return timer(.election).map { ($0 - now).nanoseconds / 1_000_000 }
    }
}

@Suite("Raft election backoff")
struct RaftElectionBackoffTests {
    private var bare: Raft.Settings {
        var settings = Raft.Settings()
        settings.checkQuorum = false
        return settings
    }

    @Test("From the third consecutive election on, the timeout doubles, up to eight times its base")
    func doubles() {
        var harness = RaftHarness(settings: bare)
        var seen: [Int64?] = []
        for _ in 0..<7 {
            harness.endTerm()
            seen.append(harness.electionTimeout())
        }
        #expect(seen == [150, 150, 300, 600, 1_200, 1_200, 1_200])
    }

    @Test("A prompt commit by the leader resets the timeout to its configured value")
    func promptCommit() {
        var harness = RaftHarness(settings: bare)
        for _ in 0..<5 { harness.endTerm() }
        let slow = harness.electionTimeout()
        harness.receive(RaftMessages.append(5, "5", commit: 1), from: 3)
        let quick = harness.electionTimeout()
        #expect(slow == 1_200 && quick == 150)
    }

    @Test("During backoff, a candidate repeats its request to the voters that have not answered")
    func repeatsRequests() {
        var harness = RaftHarness(of: 5)
        harness.step(.timer(.election))
        #expect(harness.timer(.heartbeat) == nil)
        for _ in 0..<4 { harness.endTerm() }
        harness.step(.timer(.election))
        let request = harness.sent(to: 2)
        #expect(harness.timer(.heartbeat) == harness.now + .milliseconds(150))
        for case .preVote(let body) in request { harness.receive(.preVoteReply(body.granted), from: 2) }
        harness.step(.timer(.heartbeat))
        #expect(harness.sent.map(\.to.rawValue) == [3, 4, 5] && harness.sent(to: 3) == request)
    }

    @Test("A leader's check-quorum timeout backs off like the election timeout")
    func leader() {
        var harness = RaftHarness()
        for _ in 0..<4 { harness.endTerm() }
        harness.lead()
        var heartbeats = 0
        while harness.node.role == .leader, heartbeats < 100 {
            harness.step(.timer(.heartbeat))
            heartbeats += 1
        }
        #expect(heartbeats == 6 * 8 + 1)
    }
}
