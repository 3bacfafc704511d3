import MeshCore
import Scenarios
import Simulator
import Testing

private func finishedRun(_ body: String) throws -> Run {
    var run = Run(try Scenario.parse(Array("scenario \"t\"\nformat 2\n\(body)\n".utf8)), seed: 1)
    _ = run.advance()
    return run
}

@Suite("Measures have a stated start, and cover all writes")
struct MeasureTests {
    private static let gossip = "duration 12s\ncluster nodes 4 run gossip\nworkload gossip rate 5/s from 2s until 4s\n"
    private static let partition = "timeline\n at 1s partition halves\n at 8s heal\n"

    private func milliseconds(_ body: String) throws -> [Int64?] {
        try finishedRun(body).report.measures.map { $0.map { $0 / 1_000_000 } }
    }

    @Test("A time counts from the end of the last fault, or from the event that it names")
    func start() throws {
        let lines = ["", " after heal", " after partition"].map { " time until converged\($0)\n" }.joined()
        let times = try milliseconds(Self.gossip + Self.partition + "measure\n" + lines)
        let afterHeal = try #require(times[0])
        #expect((1..<3_000).contains(afterHeal) && times == [afterHeal, afterHeal, afterHeal + 7_000])
        let undone = "timeline at 1s partition halves for 7s\nmeasure\n"
        #expect(try milliseconds(Self.gossip + undone + lines) == times)
    }

    @Test(
        "A bound on a time holds only if the condition was false and became true in time",
        arguments: [
            (partition, "time until converged < 3s", "held"),
            (partition, "time until converged after partition < 3s", "broken"),
            ("timeline at 1s partition halves\n", "time until converged < 3s", "broken"),
            (partition, "time until converged after crash < 3s", "unknown: the metric has no value: its event"),
            (
                "timeline at 7s partition halves for 1s\n", "time until converged < 3s",
                "unknown: the metric has no value: the condition was never false"
            ),
            (
                "timeline at 7s partition halves for 1s\n", "at end: time until converged < 3s",
                "unknown: the metric has no value: the condition was never false"
            ),
        ])
    func bound(timeline: String, claim: String, expected: String) throws {
        #expect(try verdictAndReasons(Self.gossip + timeline + "expect \(claim)").hasPrefix(expected))
    }

    @Test(
        "Any event can start a time",
        arguments: [
            "one leader after leader lost", "one leader after no leader", "progress after leader changes", "progress",
        ])
    func events(measure: String) throws {
        let scenario =
            "duration 4s\ncluster nodes 3 run raft\nworkload propose retry 50ms\ntimeline at 2s crash leader\n"
        #expect(try verdictAndReasons(scenario + "expect\n time until \(measure) < 1s") == "held")
        #expect(try verdictAndReasons(scenario + "expect\n time until \(measure) < 1us") == "broken")
    }

    @Test("Each write has its own convergence time, whether a workload or the timeline makes it")
    func writes() throws {
        let run = try finishedRun(Self.gossip + Self.partition + " at 11s set \"a\" = \"1\" on n1")
        let times = run.metrics.convergenceTime
        #expect(times.count == 11)
        #expect(times.statistic(.min) < .seconds(1) && times.statistic(.p50) > .seconds(4))
    }

    @Test("A write has converged while later ones still spread")
    func busy() throws {
        let scenario = "duration 3s\ncluster nodes 4 run gossip\nnetwork latency 50ms\nworkload gossip rate 50/s\n"
        #expect(try verdictAndReasons(scenario + "expect max convergence time < 1s") == "held")
    }

    @Test(
        "No bound holds for a write that does not cross a partition",
        arguments: [
            ("workload gossip rate 50/s keys 2\n", "", "3s", "broken"),
            ("", "at 2s set \"a\" = \"1\" on n1\n at 3s crash n3..n4 for 2s", "3s", "broken"),
            ("", "at 2s set \"a\" = \"1\" on n1\n at 3s crash all", "3s", "broken"),
            ("", "at 2s set \"a\" = \"1\" on n1\n every 1s from 3s crash n3..n4 for 100ms", "3s", "broken"),
            ("", "at 2s set \"a\" = \"1\" on n1\n every 1s from 3s crash n1..n2 for 100ms", "3s", "broken"),
            ("", "at 2s set \"a\" = \"1\" on n1\n at 3s crash n1..n2", "3s", "unknown"),
            ("workload gossip rate 5/s\n", "", "60s", "unknown"),
        ])
    func split(workload: String, events: String, bound: String, expected: String) throws {
        let scenario =
            "duration 12s\ncluster nodes 4 run gossip\n\(workload)"
            + "timeline\n at 1s partition {n1, n2} | rest\n \(events)\nexpect max convergence time < \(bound)"
        #expect(try verdictAndReasons(scenario).hasPrefix(expected))
    }

    @Test("A bound on the latency does not hold while no node is up")
    func allDown() throws {
        let scenario = "duration 6s\ncluster nodes 3 run raft\nworkload kv\ntimeline at 3s crash all\n"
        #expect(try verdictAndReasons(scenario + "expect max commit latency < 1s").hasPrefix("unknown"))
    }

    @Test("The probes do not overload a slow link with the workload's large values")
    func slowLink() throws {
        let scenario = "duration 1s\ncluster nodes 2 run raft\nnetwork bandwidth 64KiB/s\nworkload kv values 128KiB\n"
        #expect(try verdictAndReasons(scenario + "expect always cluster-recovers") == "held")
    }

    @Test("The recovery phase changes no measure")
    func recovery() throws {
        let scenario = Self.gossip + "timeline at 1s partition halves\nmeasure\n time until converged\n messages\n"
        let plain = try finishedRun(scenario).report.measures
        #expect(plain[0] == nil && plain[1] != nil)
        #expect(try finishedRun(scenario + "expect always cluster-recovers").report.measures == plain)
    }

    @Test(
        "A claim about the end rests on no earlier success",
        arguments: ["progress", "clients get answers"],
        [
            ("", "", "held"), ("", "at 3s crash n1..n2", "broken"),
            ("until 2s", "at 3s crash n1..n2", "unknown"), ("", "at 5.5s crash n1..n2", "unknown"),
        ])
    func end(condition: String, row: (clients: String, fault: String, expected: String)) throws {
        let scenario =
            "duration 6s\ncluster nodes 3 run raft\nworkload propose \(row.clients)\n"
            + "timeline\n at 1s pause random follower for 100ms\n \(row.fault)\nexpect at end: \(condition)"
        #expect(try verdictAndReasons(scenario).hasPrefix(row.expected))
    }

    @Test("The probes of a slow store wait for their earlier requests")
    func probes() throws {
        let run = try finishedRun(
            """
            duration 25s
            cluster nodes 3 run raft
            raft election-timeout 5s..6s heartbeat 500ms
            network latency 400ms..900ms
            workload kv clients 1 rate 2/s keys 1 on leader mix get 40% put 30% cas 30%
            expect
              always linearizable
              always cluster-recovers
            """)
        let history = String(decoding: try #require(run.jepsenHistory), as: UTF8.self).split(separator: "\n")
        var (open, mostOpen) = (0, 0)
        for line in history {
            open += line.contains(":invoke") ? 1 : -1
            mostOpen = max(mostOpen, open)
        }
        #expect(run.report.verdict == .held && mostOpen <= 12)
    }

    @Test(
        "A report has the verdict that a command prints for its seed",
        arguments: [
            ("expect always raft-election-safety", Verdict.held), ("", .unknown),
            ("expect\n always raft-election-safety\n within 1s after heal: one leader", .unknown),
            ("timeline at 1s resume n1\nexpect always raft-election-safety", .unknown),
            ("expect at end: no leader", .broken),
        ])
    func verdict(lines: String, expected: Verdict) throws {
        let run = try finishedRun("duration 2s\ncluster nodes 3 run raft\n" + lines)
        var sweep = Sweep(run.scenario)
        sweep.add(run.report)
        #expect(run.report.verdict == expected && sweep.verdict(isComplete: false) == expected)
    }

    @Test("A line without effect leaves a verdict open only if no other seed could give it one")
    func otherSeeds() throws {
        let lines =
            "duration 2s\ncluster nodes 3 run raft\ntimeline at 1s resume n1\nexpect always raft-election-safety"
        #expect(try finishedRun("seeds 1..20\n" + lines).report.verdict == .held)
        #expect(try finishedRun("seed 1\n" + lines).report.verdict == .unknown)
    }
}
