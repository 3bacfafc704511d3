import Foundation
import MeshCore
import MeshOverlay
import OverlaySimulation
import ScenarioLanguage
import Scenarios
import Simulator
import Testing

@Suite("Scenarios of the overlay")
struct OverlayScenarioTests {
    private func report(nodes: Int, _ rest: String) throws -> Report {
        let text = "scenario \"t\"\nformat 2\nduration 30s\ncluster\n  nodes \(nodes)\n  run overlay\n\(rest)\n"
        let scenario = try Scenario.parse(Array(text.utf8), knowing: SimulatedOverlayNode.vocabulary)
        var run = BasicRun<SimulatedOverlayNode>(scenario, seed: 1)
        while !run.advance() {}
        return run.report
    }

    @Test("Generated scenarios parse, and one of them holds")
    func generated() throws {
        let scenarios = try (1...40).map { try SimulatedOverlayNode.generateScenario(seed: $0) }
        var run = BasicRun<SimulatedOverlayNode>(scenarios[0], seed: 1)
        while !run.advance() {}
        #expect(run.report.verdictOfTestedLines == .held)
    }

    @Test("Generated scenarios with relay sessions test them, and hold")
    func sessions() throws {
        let count = ProcessInfo.processInfo.environment["MESH_SESSION_RUNS"].flatMap { Int($0) } ?? 2
        let scenarios = try (1...UInt64(count * 12)).map { try SimulatedOverlayNode.generateScenario(seed: $0) }
        let chosen = scenarios.filter { $0.description.contains("sessions on") }.prefix(count)
        #expect(chosen.count == count)
        for scenario in chosen {
            let text = scenario.description + "  always overlay-session\n"
            let expecting = try Scenario.parse(Array(text.utf8), knowing: SimulatedOverlayNode.vocabulary)
            var run = BasicRun<SimulatedOverlayNode>(expecting, seed: 1)
            while !run.advance() {}
            #expect(run.report.verdictOfTestedLines == .held, "\(String(describing: run.report.violation)) in \(text)")
        }
    }

    @Test(
        "No property passes in a run that could not have broken it",
        arguments: ["degree", "eviction", "delivery", "secrecy", "authentic", "session"])
    func evidence(property: String) throws {
        #expect(try report(nodes: 3, "expect\n  always overlay-\(property)").outcomes[0].untested != nil)
    }

    @Test("The checker reports an overlay that never forms", arguments: ["connected", "minimum", "delivery"])
    func neverForms(property: String) throws {
        let rest = "  overlay interval 1000000s\nworkload overlay\n  until 14s\nexpect\n  always overlay-\(property)"
        #expect(try report(nodes: 4, rest).violation?.property.description == "overlay-\(property)")
    }

    @Test("Shortcuts prefer the node's region, and without regions a low latency", arguments: [true, false])
    func proximity(hasRegions: Bool) {
        var settings = SimulatedOverlayNode.Settings()
        settings.overlay.maxPeers = 5
        let experiment = Convergence.Experiment(.journal, nodes: 48, topology: hasRegions ? .full : .regions)
        let nodes = Convergence.TopologyBuilder.allNodes(experiment)
        func group(_ node: NodeID) -> UInt64 { (node.rawValue - 1) / 12 }
        var simulation = Convergence.TopologyBuilder.simulation(experiment, latency: .milliseconds(1)) {
            SimulatedOverlayNode(
                id: $0, nodes: nodes, region: Bytes(hasRegions ? "r\(group($0))" : ""), settings: settings, random: $1)
        }
        for node in nodes { simulation.start(node) }
        simulation.run(until: .zero + .seconds(10))
        let areNear = nodes.flatMap { node in
            let overlay = simulation[node].overlay
            return overlay.neighbours.filter { overlay.rank(of: $0) == .spare }.map { group($0.id) == group(node) }
        }
        // A random choice among four groups would make 23 % of them near.
        #expect(areNear.count > 100 && areNear.count { $0 } * 100 > areNear.count * 33)
    }

    @Test("Invalid limits are refused", arguments: ["max-peers 2", "max-peers 4  min-peers 5"])
    func invalid(settings: String) {
        #expect(throws: Scenario.ParseFailure.self) { try report(nodes: 4, "  overlay \(settings)") }
    }

    @Test("A broadcast over 30 nodes reaches all, at a cost that the maximum bounds")
    func convergence() throws {
        var experiment = Convergence.Experiment(.journal, nodes: 30)
        (experiment.fanout, experiment.trials) = (4, 3)
        let outcome = try #require(SimulatedOverlayNode.measureConvergence(experiment) { true })
        #expect(outcome.missed == 0 && outcome.times[0].samples.count == 3)
        // In each direction a link carries a copy or an announcement, and may answer a copy by leaving the tree.
        #expect((29 * 3...30 * 4 * 2 * 3).contains(outcome.load.messages))
    }
}
