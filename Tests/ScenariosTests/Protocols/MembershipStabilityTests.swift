import MeshCore
import ScenarioLanguage
import Scenarios
import Simulator
import Testing

@Suite("Failure detection after long absences and without faults")
struct MembershipStabilityTests {
    private static let swim = "run swim\n  swim period 500ms  probe-timeout 200ms  retention 3s  rejoin 2s"
    private static let heartbeat = "run heartbeat\n  heartbeat interval 500ms  suspect 2s  dead 5s"

    private func report(
        _ detector: String, network: String = "latency 1ms..5ms", _ timeline: [String], seconds: Int, _ expect: [String]
    ) throws -> Report {
        func lines(_ head: String, _ lines: [String]) -> String {
            lines.isEmpty ? "" : ([head] + lines).joined(separator: "\n  ") + "\n"
        }
        let text =
            "scenario \"Test\"\nformat 2\nduration \(seconds)s\n" + lines("cluster", ["nodes 5", detector])
            + lines("network", [network]) + lines("timeline", timeline) + lines("expect", expect)
        var run = Run(try Scenario.parse(Array(text.utf8)), seed: 1)
        _ = run.advance()
        return run.report
    }

    @Test(
        "No long absence revives a member that crashed or left",
        arguments: [
            ["at 2s pause n1 for 30s"], ["at 2s pause n1, n2 for 30s"], ["at 2s isolate n1 for 30s"],
            ["at 2s cut any -> n1 for 30s"], ["at 2s clog n1 <-> any for 30s"], ["at 2s clog n5 -> any for 30s"],
            ["at 2s pause n1 for 30s", "at 31s cut n4 <-> n2, n3 for 3s", "at 32s start n4"],
        ], ["crash", "leave"])
    func absence(faults: [String], departure: String) throws {
        let report = try report(
            Self.swim, faults + ["at 5s \(departure) n5"], seconds: 65,
            ["always swim-safety", "always swim-accuracy", "at end: n5 alive nowhere"])
        #expect(report.outcomes.allSatisfy { $0.result == .holds }, "\(report.outcomes.map { $0.result })")
    }

    @Test(
        "The detectors are stable before and after faults",
        arguments: [swim, heartbeat, "run heartbeat\n  heartbeat interval 500ms  phi 8"])
    func stable(detector: String) throws {
        let timeline = ["at 15s partition halves for 10s", "at 20s reorder 5% by 8s for 6s"]
        #expect(try report(detector, timeline, seconds: 60, ["always swim-stability"]).outcomes[0].result == .holds)
    }

    @Test("Heartbeats beside SWIM do not count as repeated reports")
    func bothDetectors() throws {
        let timeline = ["at 5s crash n5 for 40s", "at 10s leave n4"]
        #expect(
            try report("run swim, heartbeat", timeline, seconds: 60, ["always swim-safety"]).verdictOfTestedLines
                == .held)
    }

    @Test("Stability is unknown if nothing could be measured", arguments: [swim, heartbeat])
    func unmeasured(detector: String) throws {
        let expect = ["always swim-stability"]
        let reports = [
            try report(detector, [], seconds: 2, expect),
            try report(detector, ["at 1s crash n5"], seconds: 20, expect),
            try report(detector, ["at 1s leave n5"], seconds: 20, expect),
            try report(detector, ["at 0s loss 100%"], seconds: 20, expect),
            try report(detector, network: "loss 20%", [], seconds: 20, expect),
            try report(detector, network: "latency 1ms..3s", [], seconds: 20, expect),
        ]
        for report in reports { #expect(report.outcomes[0].untested != nil) }
    }
}
