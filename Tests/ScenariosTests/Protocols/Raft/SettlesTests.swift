import MeshCore
import Scenarios
import Simulator
import Testing

@Suite("A group that is left alone settles")
struct SettlesTests {
    private func source(_ raft: String, _ network: String) -> String {
        """
        cluster
          nodes 3
          run raft
          raft \(raft)
        network
          latency 1ms..5ms
          \(network)
        workload kv
          clients 2  rate 50/s
          from 1s until 3s
        duration 12s
        expect
          always raft-settles

        """
    }

    private func violation(_ raft: String, _ network: String) throws -> Violation? {
        let report = try run(source(raft, network))
        #expect(report.verdict == .broken, "\(report.outcomes.map { $0.result })")
        return report.violation
    }

    @Test("A group on a network that is faster than its election timeout settles")
    func healthy() throws {
        #expect(
            try run(source("election-timeout 100ms..200ms  heartbeat 30ms", "loss 1%")).verdictOfTestedLines == .held)
    }

    @Test("A group whose votes never arrive is found to have no leader")
    func noLeader() throws {
        let violation = try violation("pre-vote off", "loss 100% of raft.voteReply")
        #expect(violation?.property == RaftProperties.settles)
        #expect(violation?.text == "no leader is followed by a majority")
    }

    @Test("A group whose heartbeats always arrive too late is found to have no stable leader")
    func impatient() throws {
        let violation = try violation("election-timeout 5ms..6ms  heartbeat 2ms", "link all -> all latency 40ms")
        #expect(violation?.property == RaftProperties.settles)
    }

    @Test("A member that never catches up is reported, with its progress")
    func leftBehind() throws {
        let violation = try violation("priority n1 5", "link any -> n3 loss 100% of raft.append")
        #expect(violation?.property == RaftProperties.settles)
        #expect(violation?.text.hasPrefix("n3 has applied up to 0; ") == true, "\(violation?.text ?? "")")
        #expect(violation?.text.hasSuffix(" was committed a second ago") == true)
    }

    @Test("Without a majority nothing can settle, and nothing is tested")
    func minority() throws {
        let crash = "timeline\n  at 4s  crash n1, n2\n"
        let text = source("heartbeat 50ms", "loss 1%").replacing("expect\n", with: crash + "expect\n")
        let report = try run(text)
        #expect(report.verdictOfTestedLines == .held)
        #expect(report.outcomes.first?.untested?.reason == "no majority was up at the end")
    }

    private func withFault(_ fault: String, _ network: String = "loss 1%") throws -> Report {
        let timeline = "timeline\n  at 4s  \(fault)\n"
        return try run(
            source("election-timeout 100ms..200ms  heartbeat 30ms", network)
                .replacing("expect\n", with: timeline + "expect\n"))
    }

    @Test(
        "A fault that never ends leaves its nodes out: the healthy majority has to settle",
        arguments: [
            "isolate n3", "pause n3", "stall disk on n3", "slow n3 by 10x", "cut n3 -> any", "cut any -> n3",
            "clog n3 -> any", "bandwidth 16KiB/s on any -> n3", "partition {n3} | rest",
        ])
    func healthyMajority(fault: String) throws {
        #expect(try withFault(fault).outcomes.first?.result == .holds)
        let report = try withFault(fault, "loss 100% of raft.voteReply")
        #expect(report.violation?.property == RaftProperties.settles, "\(report.outcomes.map { $0.result })")
    }

    @Test("No node can lead when the newest log needs a voter that receives nothing, and nothing is blamed")
    func newestLogNeedsTheDeaf() throws {
        let timeline = """
            timeline
              at 3s  partition {n1} | {n2} | rest for 30ms
              at 3005ms  remove n3
              at 3015ms  cut any -> n2
              at 3020ms  crash n1 for 50ms

            """
        let text = source("election-timeout 100ms..200ms  heartbeat 30ms  priority n1 5", "loss 0%")
        let report = try run(text.replacing("expect\n", with: timeline + "expect\n  at end: no leader\n"))
        #expect(report.verdictOfTestedLines == .held, "\(report.outcomes.map { $0.result })")
        #expect(report.metrics.membershipChanges == 1)
    }

    @Test("A learner with the newest log cannot lead, so nothing is blamed when the voters have no majority")
    func newestLogAtLearner() throws {
        let timeline = """
            timeline
              at 1s  add n3 as learner
              at 1500ms  add n4 as learner
              at 4s  cut n1 -> n2, n3 for 1s
              at 4005ms  promote n3
              at 4020ms  crash n1

            """
        let text = source("election-timeout 100ms..200ms  heartbeat 30ms  priority n1 5  voters n1..n2", "loss 0%")
            .replacing("nodes 3", with: "nodes 4")
        let report = try run(text.replacing("expect\n", with: timeline + "expect\n  at end: no leader\n"))
        #expect(report.verdictOfTestedLines == .held, "\(report.outcomes.map { $0.result })")
        #expect(report.outcomes.last?.untested?.reason == "no majority was up at the end")
    }

    @Test("A follower that lags while a slow link works off a backlog is not blamed")
    func backlog() throws {
        let report = try run(
            """
            duration 120s
            cluster
              nodes 3  run raft
              raft election-timeout 500ms..1s  snapshot-after 30
            network latency 10ms..30ms  bandwidth 20KiB/s
            disk fsync 1ms..5ms  torn-writes on
            workload kv
              clients 24  rate 500/s  keys 8  values 4KiB
              mix put 40% get 40% cas 20%
              until 25s
              retry 400ms  sessions on  reads index
            timeline
              chaos crashes losing unsynced every ~3s lasting ~1s until 20s
            expect always raft-settles
            """, seed: 2)
        guard case .unknown(let reason)? = report.outcomes.first?.result else {
            Issue.record("\(report.outcomes.map { $0.result })")
            return
        }
        #expect(reason.contains("still carries a backlog"))
    }

    @Test("While faults concern a majority, or every link, nothing is checked", arguments: ["isolate n1", "loss 2%"])
    func noHealthyMajority(fault: String) throws {
        let both = fault == "isolate n1" ? "isolate n1\n  at 4s  isolate n2" : fault
        guard case .unknown(let reason)? = try withFault(both).outcomes.first?.result else {
            Issue.record("it was judged")
            return
        }
        #expect(reason.contains("without faults"))
    }
}
