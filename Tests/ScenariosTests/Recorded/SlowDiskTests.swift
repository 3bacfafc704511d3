import MeshCore
import Scenarios
import Testing

@Suite("Performance expectations on slow disks")
struct SlowDiskTests {
    private static let source = """
        scenario "a test"
        about "a test"
        seed 1
        cluster
          nodes 3
          run raft
          raft election-timeout 150ms..300ms  heartbeat 50ms
        network
          latency 1ms..5ms
        workload kv
          clients 4  rate 200/s
          from 1s until 8s
        duration 10s
        expect
          always raft-safety
          committed >= 400
          elections <= 3
          leaderless time < 1500ms
          at end: caught up

        """

    /// What is expected on a disk whose syncs take this long.
    private func demands(on sync: Interval) throws -> (claims: [String], changed: Int) {
        var scenario = try Scenario.parse(Array(Self.source.utf8))
        func end(_ scenario: Scenario) -> Run {
            var run = Run(scenario, seed: 1)
            while !run.advance() {}
            return run
        }
        let slow = end(scenario.syncing(in: Scenario.IntervalRange(sync, sync)))
        let relaxations = scenario.relax(from: end(scenario), to: slow)
        return (scenario.expectations.map { $0.claim.description }, relaxations.count)
    }

    @Test("A disk as the file assumes it: half the work and twice the time, and nothing else is relaxed")
    func same() throws {
        let (claims, changed) = try demands(on: .zero)
        #expect(
            claims == [
                "always raft-safety", "committed >= 200", "elections <= 3", "leaderless time < 3s", "at end: caught up",
            ])
        #expect(changed == 2)
    }

    @Test("A slow disk scales expectations as in a simulation; a far too slow one leaves only the properties")
    func slow() throws {
        let count = try #require(try demands(on: .milliseconds(5)).claims.first { $0.hasPrefix("committed") })
        let bound = try #require(Int(count.split(separator: " ").last ?? ""))
        #expect((50..<200).contains(bound), "\(count)")
        let hopeless = try demands(on: .milliseconds(400)).claims
        #expect(hopeless.contains("always raft-safety") && hopeless.contains("elections <= 3"))
        #expect(!hopeless.contains { $0.hasPrefix("committed") }, "\(hopeless)")
    }

    @Test("A leader that was paused for a moment is not missed until the next election")
    func pausedLeader() throws {
        let report = try run(
            """
            cluster
              nodes 3
              run raft
              raft election-timeout 500ms..1s  heartbeat 100ms
            duration 20s
            timeline
              at 3s  pause leader for 100ms
              at 15s  crash leader
            expect
              always raft-safety
              elections == 2
              leaderless time < 5s

            """)
        #expect(report.verdictOfTestedLines == .held, "\(report.outcomes.map { $0.result })")
        #expect(report.metrics.electionTime.statistic(.max) < .seconds(3))
    }
}
