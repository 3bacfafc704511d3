import DHTSimulation
import MeshCore
import ScenarioLanguage
import Scenarios
import Simulator
import Testing

@Suite("Scenarios of the DHT")
struct ScenarioTests {
    private func report(_ scenario: Scenario, seed: UInt64) -> Report {
        var run = BasicRun<SimulatedDHT>(scenario, seed: seed)
        while !run.advance() {}
        return run.report
    }

    @Test("Generated scenarios are valid, and the first ones break no property")
    func generated() throws {
        for seed in UInt64(1)...30 {
            let scenario = try SimulatedDHT.generateScenario(seed: seed)
            if seed <= 2 { #expect(report(scenario, seed: seed).verdict != .broken, "seed \(seed)") }
        }
    }

    @Test("A watched value expires on a drifting clock without stalling the node")
    func driftingClock() throws {
        let seed: UInt64 = 500_056
        #expect(report(try SimulatedDHT.generateScenario(seed: seed), seed: seed).verdictOfTestedLines == .held)
    }

    @Test("Without clients, or without a connected majority, no property about values counts as tested")
    func evidence() throws {
        let isolated = "workload dht\n  rate 5/s\ntimeline\n  at 0s  crash n2\n  at 0s  crash n3\n"
        for lines in ["", isolated] {
            let head = "scenario \"idle\"\nformat 2\nduration 13s\ncluster\n  nodes 3\n  run dht\n"
            let text = head + lines + "expect\n  always dht-safety\n  always dht-values-found\n"
            let scenario = try Scenario.parse(Array(text.utf8), knowing: SimulatedDHT.vocabulary)
            let outcomes = report(scenario, seed: 1).outcomes
            #expect(outcomes.count == 2 && outcomes.allSatisfy { if case .unknown = $0.result { true } else { false } })
        }
    }

    @Test(
        "A run says that it has not checked freshness where that is not promised",
        arguments: [
            ("", "", nil), ("known 2", "", "iterative lookups may find different nodes"),
            ("", "at 2s  crash n1 wiped for 100ms", "n1 lost records from its disk"),
        ] as [(String, String, String?)])
    func uncheckedFreshness(setting: String, fault: String, reason: String?) throws {
        let text = """
            scenario "more nodes than replicas"
            format 2
            duration 4s
            cluster
              nodes 6
              run dht
              dht replicas 4  \(setting)
            workload dht
              rate 10/s  keys 1  mix put 40% get 60%
            \(fault.isEmpty ? "" : "timeline\n  \(fault)")
            expect
              always dht-fresh
            """
        let scenario = try Scenario.parse(Array(text.utf8), knowing: SimulatedDHT.vocabulary)
        #expect(report(scenario, seed: 1).outcomes.map { $0.result } == [reason.map { .unknown($0) } ?? .holds])
    }

    @Test("While a node is Byzantine, values are found, but lookups may be inexact", arguments: ["twins", "forges"])
    func lastingByzantineFault(fault: String) throws {
        let text = """
            scenario "a lasting fault"
            format 2
            duration 15s
            cluster
              nodes 4
              run dht
            workload dht
              rate 5/s  mix put 100%  on n1..n3  until 2s
            timeline
              at 0s  byzantine n4 \(fault)
            expect
              always dht-values-found
              always dht-closest-set
            """
        let scenario = try Scenario.parse(Array(text.utf8), knowing: SimulatedDHT.vocabulary)
        let results = report(scenario, seed: 1).outcomes.map { $0.result }
        #expect(results == [.holds, .unknown("n4 is still Byzantine at the end")])
    }

    @Test("Values count as found only if a disk has kept one", arguments: [("all", false), ("n1", true)])
    func lostDisks(target: String, isHeld: Bool) throws {
        let text = """
            scenario "lost disks"
            format 2
            duration 18s
            cluster
              nodes 3
              run dht
            workload dht
              rate 5/s  mix put 100%  until 2s
            timeline
              at 3s  crash \(target) wiped for 1s
            expect
              always dht-values-found
              always dht-replicated
            """
        let scenario = try Scenario.parse(Array(text.utf8), knowing: SimulatedDHT.vocabulary)
        let untested = report(scenario, seed: 1).outcomes.count { if case .unknown = $0.result { true } else { false } }
        #expect(untested == (isHeld ? 0 : 2))
    }
}
