import Foundation
import MeshCore
import ScenarioLanguage
import Scenarios
import Simulator
import Testing

/// The seeds of a randomised test: `MESH_HUB_RUNS` of them, or its default number.
func seeds(_ count: UInt64) -> ClosedRange<UInt64> {
    1...max(ProcessInfo.processInfo.environment["MESH_HUB_RUNS"].flatMap { UInt64($0) } ?? count, 1)
}

@Suite("Hubs and their clients in the simulator")
struct HubScenarioTests {
    private func report(_ text: String, seed: UInt64 = 1) throws -> Report {
        let scenario = try Scenario.parse(Array(text.utf8), knowing: SimulatedHubNode.vocabulary)
        var run = BasicRun<SimulatedHubNode>(scenario.sampled(seed: seed), seed: seed)
        while !run.advance() {}
        return run.report
    }

    /// A federation under random faults, after which some clients stop for good.
    private func generate(seed: UInt64) -> String {
        var generator = ScenarioGenerator(seed: seed)
        generator.chooseNodeCount([8, 10, 12])
        generator.begin("A federation of hubs", running: "hub")
        let (hubs, ids) = (generator.chooser.number(1, 4, "hubs"), generator.chooser.number(1, 1_000_000, "ids"))
        let isChain = generator.chooser.chance(50, "chain")
        generator.cluster.append("hub hubs \(hubs)  chain \(isChain ? "on" : "off")  id-seed \(ids)")
        let end = 2_000 + generator.chooser.number(5, 40, "storm") * 1_000
        (generator.faultStart, generator.faultEnd, generator.recoveryTime) = (2_000, end, 80_000)
        generator.network.append("latency uniform 1ms..30ms")
        generator.generateSwarm(share: 30, hasDisk: false)
        generator.timeline += [
            "every ~5s from 2s until \(end)ms  crash random 1 for 2s", "at \(end)ms  heal everything",
            "at \(end)ms  crash n\(generator.chooser.number(hubs + 1, generator.nodes, "lost"))",
        ]
        generator.expect += ["isolation", "connected", "directory", "delivery"].map { "always hub-" + $0 }
        return generator.text
    }

    @Test("A federation recovers from generated faults", arguments: seeds(3))
    func generated(seed: UInt64) throws {
        let text = generate(seed: seed)
        let report = try report(text, seed: seed)
        #expect(
            report.verdictOfTestedLines == .held,
            "\(report.violation?.text ?? "\(report.outcomes.map(\.result)) \(report.ineffectiveLines)")\n\(text)")
    }

    @Test(
        "The checker reports hubs that cannot federate, and networks that mix",
        arguments: [
            ("shared-secret off", "connected"), ("shared-secret off", "directory"), ("shared-secret off", "delivery"),
            ("mixed-networks on", "isolation"),
        ])
    func broken(setting: String, property: String) throws {
        let cluster = "cluster\n  nodes 5\n  run hub\n  hub hubs 2  \(setting)"
        let text = "scenario \"t\"\nformat 2\nduration 76s\n\(cluster)\nexpect\n  always hub-\(property)\n"
        #expect(try report(text).violation?.property.description == "hub-\(property)")
    }
}
