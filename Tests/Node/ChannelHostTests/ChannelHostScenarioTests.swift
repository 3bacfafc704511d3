import Foundation
import MeshCore
import ScenarioLanguage
import Scenarios
import Simulator
import Testing

@Suite("The channel host of real nodes in scenarios")
struct ChannelHostScenarioTests {
    private func report(_ scenario: Scenario, seed: UInt64 = 1) -> Report {
        var run = BasicRun<SimulatedChannelHost>(scenario, seed: seed)
        while !run.advance() {}
        return run.report
    }

    private func report(mix: String = "open 50% closed 50%", _ timeline: [String], expect: [String]) throws -> Report {
        let text = """
            scenario "t"
            format 2
            duration 26s
            cluster
              nodes 3
              run channel-host
            workload channel-host
              clients 3  rate 8/s  until 14s  mix \(mix)
            timeline
              \(timeline.joined(separator: "\n  "))
            expect
              \(expect.joined(separator: "\n  "))

            """
        return report(try Scenario.parse(Array(text.utf8), knowing: SimulatedChannelHost.vocabulary))
    }

    private func summary(of report: Report) -> String {
        "\(report.verdict): \(report.violation?.text ?? "") \(report.outcomes.compactMap(\.untested))"
    }

    /// `MESH_HOST_SEEDS=A..B` runs a campaign instead.
    @Test("In generated scenarios a node recovers from the loss of its disk")
    func generated() throws {
        let bounds = (ProcessInfo.processInfo.environment["MESH_HOST_SEEDS"] ?? "1..3").split(separator: ".")
        for seed in try #require(UInt64(bounds[0]))...#require(UInt64(bounds[1])) {
            let scenario = try SimulatedChannelHost.generateScenario(seed: seed)
            let result = report(scenario, seed: seed)
            #expect(result.verdictOfTestedLines == .held, "seed \(seed) is \(summary(of: result))\n\(scenario)")
        }
    }

    @Test("A member that is rolled back before a demotion does not warn of the edits that the creator has kept")
    func rollbackBeforeDemotion() throws {
        let timeline = [
            "at 4s  fault \"disk copied\" on n2 for 300ms", "at 6s  fault \"demotes the last node\" on n1 for 300ms",
            "at 10s  fault \"disk rolled back\" on n2 for 300ms",
        ]
        let properties = ["always host-true-warnings", "always host-whole", "at end: n2 recovered == yes"]
        let result = try report(mix: "closed 100%", timeline, expect: properties)
        #expect(result.verdictOfTestedLines == .held, "\(summary(of: result))")
    }

    @Test("A channel that one node uses survives its disk, and does not return to a node that has deleted it")
    func copies() throws {
        let timeline = [
            "at 3s  fault \"edits its notes\" on n2 for 300ms", "at 6s  fault \"deletes the notes\" on n3 for 300ms",
            "at 8s  fault \"disk wiped\" on n2 for 300ms", "at 15s  fault \"disk wiped\" on n3 for 300ms",
        ]
        let facts = ["n1 notes == yes", "n2 notes == yes", "n3 notes == no"]
        let result = try report(timeline, expect: facts.map { "at end: \($0)" })
        #expect(result.verdictOfTestedLines == .held, "\(summary(of: result))")
    }

    @Test("The checker finds the edits that are lost with all disks")
    func lostEdits() throws {
        let wipes = (1...3).map { "at 6s  fault \"disk wiped\" on n\($0) for 300ms" }
        let result = try report(mix: "open 100%", wipes, expect: ["always host-whole"])
        #expect(result.violation?.text.contains("is lost") == true, "\(summary(of: result))")
    }

    @Test("The checker finds the second history of a node that is rolled back while it is isolated")
    func fork() throws {
        let timeline = [
            "at 3s  fault \"disk copied\" on n2 for 300ms", "at 6s  isolate n2 for 7s",
            "at 7s  fault \"disk rolled back\" on n2 for 300ms",
        ]
        let result = try report(mix: "open 100%", timeline, expect: ["always host-no-fork"])
        #expect(result.violation?.text.contains("two histories") == true, "\(summary(of: result))")
    }
}
