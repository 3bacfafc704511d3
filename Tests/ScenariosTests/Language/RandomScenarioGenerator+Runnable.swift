import MeshCore
import Scenarios

extension RandomScenarioGenerator {
    /// A short scenario whose workloads, timeline and expectations may use any part of the language.
    mutating func runnableScenario() throws -> Scenario {
        (shortestTime, horizon) = (.milliseconds(20), .seconds(2))
        let protocols = pick(["raft", "raft", "swim, gossip", "heartbeat, gossip", "raft, swim, gossip", "broadcast"])
        let header = "scenario \"s\"\nformat \(pick([1, 2, 2]))\nduration 3s\nbudget events 20000\n"
        var scenario = try Scenario.parse(Array("\(header)cluster nodes 6 run \(protocols)\n".utf8))
        scenario.cluster.groups = [
            Scenario.NodeGroup(count: .fixed(3), name: "alpha", region: "eu-west"),
            Scenario.NodeGroup(count: .fixed(3), name: nil, region: nil),
        ]
        for _ in 0..<4 {
            var workload = workload()
            (workload.clients, workload.rate) = (.fixed(2), maybe { $0.setting(below: 50_000) })
            scenario.changeIfValid { $0.workloads.append(workload) }
        }
        for _ in 0..<number(8) { scenario.changeIfValid { $0.timeline.append(statement()) } }
        for _ in 0...number(12) { scenario.changeIfValid { $0.expectations.append(Scenario.Expectation(claim())) } }
        for checker in Scenario.Vocabulary.standard.checkers where isOne(in: 4) {
            scenario.changeIfValid { $0.expectations.append(Scenario.Expectation(.always(checker.name))) }
        }
        return try Scenario.parse(scenario.text)
    }
}

extension Scenario {
    /// Applies a change unless the parser would reject the result.
    mutating func changeIfValid(_ change: (inout Scenario) -> Void) {
        var changed = self
        change(&changed)
        if (try? Scenario.parse(changed.text)) != nil { self = changed }
    }
}
