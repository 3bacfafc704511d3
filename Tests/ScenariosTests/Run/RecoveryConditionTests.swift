import MeshCore
import Scenarios
import Simulator
import Testing

@Suite("Conditions beside the recovery phase")
struct RecoveryConditionTests {
    @Test(
        "The probes of the recovery phase do not change the verdict on a condition",
        arguments: ["clients get answers", "one leader", "no leader", "converged", "committed > 3"],
        ["at end:", "never", "within 1500ms:", "measure\n  time until"])
    func verdict(condition: String, use: String) throws {
        for workload in ["workload kv\n", "workload kv\nworkload propose\n"] {
            let start = "scenario \"s\"\nformat 2\nduration 2s\ncluster\n  nodes 3\n  run raft\n" + workload
            let verdicts = try ["", "  always cluster-recovers\n"].map { recovery in
                let text = start + "expect\n  always raft-election-safety\n\(recovery)\(use) \(condition)\n"
                var run = Run(try Scenario.parse(Array(text.utf8)), seed: 1)
                while !run.advance() {}
                return run.report.verdict
            }
            #expect(verdicts[0] == verdicts[1], "\(workload)")
        }
    }
}
