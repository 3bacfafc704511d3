import MeshCore
import Scenarios
import Simulator
import Testing

private func result(run: String, _ timeline: String, _ claim: String, duration: Int = 40) throws -> CheckResult {
    let workload = ["raft": "workload kv on n1\n", "broadcast": "workload broadcast on n1 until 6s\n"][run] ?? ""
    let text =
        "scenario \"t\"\nformat 2\nduration \(duration)s\ncluster\n  nodes 3\n  run \(run)\n\(workload)"
        + "timeline\n  \(timeline)\nexpect\n  \(claim)\n"
    var run = Run(try Scenario.parse(Array(text.utf8)), seed: 1)
    while !run.advance() {}
    return run.report.outcomes[0].result
}

extension CheckResult {
    fileprivate var word: String {
        switch self {
        case .holds: "held"
        case .broken: "broken"
        case .unknown: "unknown"
        }
    }
}

@Suite("A metric counts an interval that never ends")
struct OpenIntervalTests {
    /// The protocol, lines whose intervals end, a further line that leaves one open, and a bound.
    private static let cases: [[String]] = [
        [
            "gossip", "at 1s set \"a\" = \"1\" on n1\n  at 6s set \"b\" = \"1\" on n1", "at 5s isolate n3",
            "max convergence time < 3s",
        ],
        ["raft", "at 2s crash leader for 1s", "at 5s crash all but n1", "max election time < 3s"],
        ["raft", "at 2s transfer leader to n1", "at 5s stall disk on n2..n3", "max commit latency < 3s"],
        ["broadcast", "at 1s slow n1 by 2x", "at 3s isolate n3", "max delivery time < 3s"],
        ["broadcast", "at 1s slow n1 by 2x", "at 3s isolate n3", "max last delivery time < 3s"],
        ["gossip", "at 1s set \"a\" = \"1\" on n1", "at 0s isolate n3", "time until all know \"a\" < 3s"],
    ]

    @Test("It breaks a bound that the intervals which end keep", arguments: cases)
    func open(row: [String]) throws {
        #expect(try result(run: row[0], row[1], row[3]).word == "held")
        #expect(try result(run: row[0], row[1] + "\n  " + row[2], row[3]).word == "broken")
    }

    @Test("A request that its client has given up counts beyond the client's timeout")
    func abandoned() throws {
        let lines = "at 2s transfer leader to n1\n  at 5s stall disk on n2..n3"
        #expect(try result(run: "raft", lines, "max commit latency < 30s").word == "broken")
    }

    @Test(
        "A percentile says nothing about a store that has stopped, although most of its samples are short",
        arguments: ["p50 commit latency < 1s", "p90 commit latency < 1s", "at end: commit latency <= 1s"])
    func hung(claim: String) throws {
        #expect(try result(run: "raft", "at 4s stall disk on n2..n3 for 2s", claim, duration: 14).word == "held")
        let stopped = try result(run: "raft", "at 10s stall disk on n2..n3", claim, duration: 14)
        #expect(stopped.word == "unknown" && "\(stopped)".contains("succeeded after"), "\(stopped)")
    }

    @Test("A measure of a condition that never becomes true is the time so far")
    func measured() throws {
        let text =
            "scenario \"t\"\nformat 2\nduration 3s\ncluster\n  nodes 3\n  run gossip\ntimeline\n  at 1s isolate n3\n"
            + "  at 2s set \"a\" = \"1\" on n1\nmeasure\n  time until all know \"a\"\n"
        var run = Run(try Scenario.parse(Array(text.utf8)), seed: 1)
        while !run.advance() {}
        #expect(run.report.measures == [nil] && run.report.hasUnfinishedMeasure)
    }

    @Test("A crash that nobody has detected yet exceeds a bound below the detector's timeout")
    func detection() throws {
        #expect(try result(run: "heartbeat", "at 5s crash n3", "max detection time < 1s", duration: 8).word == "broken")
    }

    @Test("While it is shorter than the bound, it decides nothing in either direction")
    func undecided() throws {
        let lines = "at 0s isolate n3\n  at 1s set \"a\" = \"1\" on n1"
        for claim in ["max convergence time < 5s", "min convergence time > 5s", "time until all know \"a\" < 5s"] {
            #expect(try result(run: "gossip", lines, claim, duration: 3).word == "unknown", "\(claim)")
        }
    }
}
