import MeshCore
package import Scenarios
import Simulator

/// An explicit-state model checker for the safety properties of a subject's real machines.
///
/// Within its bounds it tries every order of deliveries, timers, disk completions, requests, crashes and restarts. A
/// lost message is one that is never delivered. It does not check liveness, nor anything that depends on how long a
/// message takes.
package enum ModelChecker {
    /// Searches the states of a scenario's cluster for a violation of its `always` lines.
    ///
    /// - Parameter shouldContinue: Gets the progress after every batch of work; `false` ends the search as unknown.
    package static func explore<Tested: Subject>(
        _ subject: Tested.Type, _ scenario: Scenario, _ options: ExploreOptions,
        shouldContinue: (ExploreStatistics) -> Bool = { _ in true }
    ) throws(ExploreRefusal) -> ExploreResult {
        let plan = try ExplorePlan(subject, scenario, options)
        let model = try SubjectModel<Tested>(plan, options)
        var search = Search(model, options)
        var interruption: Search.Interruption?
        do { try search.run(shouldContinue: shouldContinue) } catch { interruption = error }
        let statistics = search.statistics
        var result = ExploreResult(bounds: bounds(plan, model.rules, options, statistics), statistics: statistics)
        let progress = "no violation in the first \(statistics.depth) steps"
        switch interruption {
        case nil: addEvidence(to: &result, plan, model, search.space) { shouldContinue(statistics) }
        case .violation(let path):
            result.counterexample = replay(path, plan, model, search.space).flatMap { scenario, report in
                guard let violation = report.violation, report.verdict == .broken else { return nil }
                var scenario = scenario
                scenario.about = Bytes(String("A shortest counterexample: \(violation.text)".prefix(1_000)))
                return ExploreResult.Counterexample(scenario: scenario, violation: violation)
            }
            guard result.counterexample == nil else { return result }
            result.unknownReasons = ["a violation did not recur in its replay; " + nondeterminismAdvice]
        case .stopped: result.unknownReasons = ["the search was stopped; " + progress]
        case .outOfMemory: result.unknownReasons = ["the search reached its memory limit; " + progress]
        case .opaque(let field):
            throw ExploreRefusal(
                "states cannot be compared: \(field.path.dropFirst()) holds a value of type \(field.type); use "
                    + "structures, enumerations and collections instead of classes, closures, pointers and \"any\"")
        case .asymmetric(let reason): throw ExploreRefusal("the nodes are not symmetric: \(reason)")
        }
        result.unknownReasons += plan.gaps
        return result
    }

    private static var nondeterminismAdvice: String {
        "a machine is not deterministic, or a checker depends on virtual time, event numbers or messages in flight"
    }

    /// Runs a path as any other scenario is run.
    private static func replay<Tested: Subject>(
        _ path: [Move], _ plan: ExplorePlan, _ model: SubjectModel<Tested>, _ space: StateSpace
    ) -> (scenario: Scenario, report: Report)? {
        guard let steps = model.steps(along: path, in: space) else { return nil }
        let scenario = plan.scenario(performing: steps)
        var run = BasicRun<Tested>(scenario, seed: plan.seed)
        while !run.advance() {}
        return (scenario, run.report)
    }

    /// Collects evidence from paths to a sample of the states, deepest first, and to a larger one if that has none.
    private static func addEvidence<Tested: Subject>(
        to result: inout ExploreResult, _ plan: ExplorePlan, _ model: SubjectModel<Tested>, _ space: StateSpace,
        shouldContinue: () -> Bool
    ) {
        var evidence = SearchEvidence(plan.scenario)
        let count = space.visited.count
        var hasSeenAll = false
        for isLarge in [false, true] where !evidence.isSufficient && !hasSeenAll {
            let step = max(count / (isLarge ? 10_000 : 100), 1)
            hasSeenAll = step == 1
            for state in stride(from: count - 1, through: 0, by: -step) {
                guard let report = replay(space.path(to: state), plan, model, space)?.report, report.verdict != .broken
                else { return result.unknownReasons = ["a replay differs from the search; " + nondeterminismAdvice] }
                evidence.add(report)
                if isLarge ? evidence.isSufficient : evidence.isComplete { break }
                if isLarge, !shouldContinue() {
                    return result.unknownReasons = ["the search was stopped while it looked for evidence"]
                }
            }
        }
        result.notes += evidence.notes
        result.unknownReasons += evidence.unknownReasons(
            hasSeenAll ? "within these bounds" : "in a sample of the states (smaller bounds may help)")
    }

    private static func bounds(
        _ plan: ExplorePlan, _ rules: MoveRules, _ options: ExploreOptions, _ statistics: ExploreStatistics
    ) -> String {
        func counted(_ count: Int?, _ singular: String, _ plural: String) -> String {
            "\(count.map { "\($0)" } ?? "unlimited") \(count == 1 ? singular : plural)"
        }
        var parts = [
            counted(rules.nodeCount, "node", "nodes"), counted(plan.requests, "request", "requests"),
            counted(plan.timeouts, "timeout", "timeouts"), counted(plan.crashes, "crash", "crashes"),
            counted(plan.duplicates, "duplicate", "duplicates"), "unlimited losses",
        ]
        if statistics.isCutAtDepth { parts.append(counted(options.depth, "step", "steps")) }
        if options.hasInstantDisks { parts.append("instant disks") }
        if options.symmetricNodes.count > 1 {
            parts.append("symmetric " + options.symmetricNodes.map { "\($0)" }.joined(separator: " "))
        }
        return (parts + ["seed \(plan.seed)"]).joined(separator: ", ")
    }
}
