import MeshCore
package import Scenarios
import Simulator

/// An explicit-state model checker for a subject's real machines.
///
/// Within its bounds it tries every order of deliveries, timers, disk completions, requests, crashes and restarts. It
/// does not check anything that depends on how long a message takes.
package enum ModelChecker {
    /// Searches the states of a scenario's cluster for a violation of its expectations.
    ///
    /// - Parameter shouldContinue: Gets the progress after every batch of work; `false` ends the search as unknown.
    package static func explore<Tested: Subject>(
        _ subject: Tested.Type, _ scenario: Scenario, _ options: ExploreOptions,
        shouldContinue: (ExploreStatistics) -> Bool = { _ in true }
    ) throws(ExploreRefusal) -> ExploreResult {
        let plan = try ExplorePlan(subject, scenario, options)
        let model = try SubjectModel<Tested>(plan, options)
        let declarationError = Tested.declarationError
        var search = Search(model, options)
        var interruption: Search.Interruption?
        do { try search.run(shouldContinue: shouldContinue) } catch { interruption = error }
        let statistics = search.statistics
        var result = ExploreResult(bounds: bounds(plan, model.rules, options, statistics), statistics: statistics)
        let progress = "no violation in the first \(statistics.depth) steps"
        withoutActuallyEscaping(shouldContinue) { shouldContinue in
            let finished = FinishedSearch(plan: plan, model: model, space: search.space) { shouldContinue(statistics) }
            if case .violation(let path) = interruption {
                finished.addCounterexample(path, to: plan.scenario.expectations, in: &result)
            } else if interruption == nil, declarationError == nil {
                conclude(search, finished, &result)
            }
        }
        guard result.counterexample == nil else { return result }
        switch interruption {
        case nil, .violation: break
        case .nondeterministic(let step):
            result.isDeterministic = false
            result.unknownReasons = [
                "not deterministic: \(step) had different results for the same state; do not iterate over a Set or a "
                    + "Dictionary, and use no clock, global variable or system randomness"
            ]
        case .stopped: result.unknownReasons = ["the search was stopped; " + progress]
        case .outOfMemory: result.unknownReasons = ["the search reached its memory limit; " + progress]
        case .opaque(let field):
            throw ExploreRefusal(
                "states cannot be compared: \(field.path.dropFirst()) holds a value of type \(field.type); use "
                    + "structures, enumerations and collections instead of classes, closures, pointers and \"any\"")
        case .asymmetric(let reason): throw ExploreRefusal("the nodes are not symmetric: \(reason)")
        }
        result.unknownReasons += plan.gaps + (declarationError.map { [$0] } ?? [])
        return result
    }

    /// Decides the lines that need all states, and looks for the evidence that a pass needs.
    private static func conclude(
        _ search: Search, _ finished: FinishedSearch<some Subject>, _ result: inout ExploreResult
    ) {
        finished.checkEventualLines(in: &result)
        guard result.counterexample == nil else { return result.unknownReasons = [] }
        finished.addEvidence(to: &result)
        for mark in search.marks.filter({ !$0.value }).keys.sorted() {
            result.unknownReasons.append("\(mark): no step within these bounds satisfies it")
        }
        result.notes += search.determinismCheck.notes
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
            counted(plan.duplicates, "duplicate", "duplicates"),
            plan.links.hasLossMoves && !plan.links.areLossy ? "reliable links" : "unlimited losses",
        ]
        if plan.links.areOrdered { parts.append("ordered links") }
        if statistics.isCutAtDepth { parts.append(counted(options.depth, "step", "steps")) }
        if options.hasInstantDisks { parts.append("instant disks") }
        if options.symmetricNodes.count > 1 {
            parts.append("symmetric " + options.symmetricNodes.map { "\($0)" }.joined(separator: " "))
        }
        return (parts + ["seed \(plan.seed)"]).joined(separator: ", ")
    }
}
