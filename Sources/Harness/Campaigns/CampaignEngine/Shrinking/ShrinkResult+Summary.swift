import MeshCore
package import Scenarios
import Simulator

extension ShrinkResult {
    /// The scenario as a file, with the seed and the failure in `about`.
    package func text(from original: Scenario, seed: UInt64, file: String? = nil) -> String {
        var scenario = scenario
        if let file { original.kind.relativizePaths(in: &scenario, toFile: file) }
        scenario.title = original.title
        scenario.about = Bytes("Shrunk from seed \(seed): \(report.violation?.text ?? signature.description)")
        return scenario.description
    }

    /// Describes what the shrinker changed, such as `shrunk 4 -> 1 timeline lines, 5 -> 3 nodes (80 runs)`.
    ///
    /// - Parameter isOutOfTime: Whether a time limit ended the search, rather than the budget of runs.
    package func summary(from source: Scenario, seed: UInt64, isOutOfTime: Bool = false) -> String {
        let original = source.sampled(seed: seed)
        var reductions: [String] = []
        func compare<Count: BinaryInteger>(_ before: Count, _ after: Count, _ what: String) {
            if after < before { reductions.append("\(before) -> \(after) \(what)") }
        }
        compare(original.timeline.count, scenario.timeline.count, "timeline lines")
        compare(original.cluster.nodeCount, scenario.cluster.nodeCount, "nodes")
        compare(original.workloads.count, scenario.workloads.count, "workloads")
        let listed = scenario.workloads.flatMap(\.only).reduce(0) { $0 + $1.count }
        if scenario.workloads.allSatisfy({ !$0.only.isEmpty }), listed > 0, scenario.workloads != original.workloads {
            reductions.append("\(listed) \(listed == 1 ? "operation" : "operations") left")
        }
        if scenario.end < original.end { reductions.append("\(original.end) -> \(scenario.end) duration") }
        let limit = isMinimal ? "" : isOutOfTime ? ", out of time" : ", out of budget"
        var effort = "(\(runs) \(runs == 1 ? "run" : "runs")\(limit))"
        // A bug that needs no fault replaces any other with the same symptom.
        if scenario.runsProcesses, original.hasTimelineFault, !scenario.hasTimelineFault {
            effort += "; no fault is left, so this may be another bug: after your fix, replay the original too"
        }
        if !reductions.isEmpty { return "shrunk \(reductions.joined(separator: ", ")) \(effort)" }
        return "\(isRewritten(from: original) ? "rewritten, but not shrunk" : "not shrunk") \(effort)"
    }

    private func isRewritten(from original: Scenario) -> Bool {
        scenario.timeline != original.timeline || scenario.cluster != original.cluster
            || scenario.network != original.network || scenario.disk != original.disk
            || scenario.workloads != original.workloads || scenario.expectations != original.expectations
    }
}

extension Scenario {
    fileprivate var hasTimelineFault: Bool {
        timeline.contains { if case .event(let event) = $0 { event.action.info.role == .fault } else { true } }
    }
}
