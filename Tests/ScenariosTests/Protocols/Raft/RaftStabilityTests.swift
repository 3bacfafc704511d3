import MeshCore
import Scenarios
import Simulator
import Testing

@Suite("Raft under lasting load and repeated faults")
struct RaftStabilityTests {
    private func report(_ text: String) throws -> Report {
        var run = Run(try Scenario.parse(Array("scenario \"a test\"\nformat 2\n\(text)\n".utf8)), seed: 1)
        while !run.advance(events: 10_000) {}
        return run.report
    }

    private func expectPass(_ report: Report, sourceLocation: SourceLocation = #_sourceLocation) {
        #expect(
            report.verdictOfTestedLines == .held, "\(report.outcomes.map { $0.result })", sourceLocation: sourceLocation
        )
        #expect(report.outcomes.compactMap { $0.untested?.reason } == [], sourceLocation: sourceLocation)
    }

    @Test(
        "Load alone deposes no leader",
        arguments: [
            (3, "64KiB/s", "clients 100  rate 500/s  values 1KiB  on leader"),
            (5, "64KiB/s", "clients 100  rate 500/s  values 1KiB"),
            (2, "128KiB/s", "clients 4  rate 20/s  values 64KiB  on followers"),
            (3, "128KiB/s", "clients 2  rate 20/s  values 255KiB  on followers"),
        ])
    func load(nodes: Int, bandwidth: String, clients: String) throws {
        let report = try report(
            """
            duration 10s
            cluster
              nodes \(nodes)
              run raft
            network
              bandwidth \(bandwidth)
            workload kv
              \(clients)  from 2s until 4s
              mix put 100%
            expect
              always raft-stability
              elections == 1
              committed >= 2
            """)
        expectPass(report)
    }

    @Test(
        "A learner reaches a quiescent group without a failure detector",
        arguments: [
            ("at 5s restart n4", "within 1s after restart: caught up"),
            ("at 5s crash n4 wiped\n  at 5100ms restart n4", "within 1s after restart: caught up"),
            ("at 5s restart n4\n  at 6s add n4 on n4", "at end: voters n1..n4"),
            ("at 5s crash leader\n  at 6s propose \"x\" on n4", "within 2s after propose: one leader"),
            ("at 5s isolate n4\n  at 5s restart n4\n  at 7s heal", "within 1s after heal: caught up"),
            ("at 4s cut n4 -> leader\n  at 5s restart n4", "at end: caught up\n  elections == 1"),
        ])
    func learner(timeline: String, expectation: String) throws {
        let report = try report(
            """
            duration 9s
            cluster
              nodes 4
              run raft
              raft voters n1..n3  learner n4  quiesce-after 4
            workload propose rate 5/s from 1s until 2s
            timeline
              \(timeline)
            expect
              within 4s: asleep
              \(expectation)
            """)
        expectPass(report)
    }

    @Test(
        "An unfit preferred voter causes few elections, and leads again after it has recovered",
        arguments: [
            "every 2s from 3s until 40s stall disk on n1 for 1s", "every 2s from 3s until 40s crash n1 for 1s",
            "at 3s slow disk on n1 to 200ms..300ms for 37s",
        ])
    func unfitVoter(fault: String) throws {
        let report = try report(
            """
            duration 125s
            cluster
              nodes 3
              run raft
              raft priority n1 10
            workload propose rate 5/s on n2 until 40s
            timeline
              \(fault)
            expect
              always raft-stability
              elections <= 16
              at end: leader is n1
            """)
        expectPass(report)
    }

    @Test(
        "raft-stability is untested without a lasting leader, or if the environment may cause elections",
        arguments: [
            "duration 1s", "timeline\n  at 0s crash n1, n2", "network\n  loss 10%", "network\n  latency 100ms",
            "network\n  bandwidth 1KiB/s", "disk\n  fsync 100ms..200ms",
        ])
    func untested(condition: String) throws {
        let report = try report("cluster\n  nodes 3\n  run raft\n\(condition)\nexpect\n  always raft-stability")
        #expect(report.outcomes[0].untested != nil)
    }

    @Test("Two replicas and a witness have no leader while the only current replica is down")
    func witnessLimit() throws {
        let report = try report(
            """
            duration 20s
            cluster
              nodes 3
              run raft
              raft witness n3  priority n1 1
            workload kv
              rate 10/s  on n1  from 2s until 4s
              mix put 100%
            timeline
              at 3s  crash n2
              at 5s  crash n1
              at 5s  restart n2
              at 15s  start n1
            expect
              always raft-safety
              never n2 elected
              leaderless time > 10s
              at end: leader is n1
              at end: caught up
            """)
        expectPass(report)
    }
}
