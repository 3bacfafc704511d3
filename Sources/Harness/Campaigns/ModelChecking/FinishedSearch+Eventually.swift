import MeshCore
import Scenarios
import Simulator

/// Checks liveness properties and `at end` lines where fair runs end; see ``StateSpace/End``.
extension FinishedSearch {
    /// A line holds if it is true in all states of all ends, and is broken by an end in which it is never true, unless
    /// a bound has cut that end.
    func checkEventualLines(in result: inout ExploreResult) {
        guard !plan.eventual.isEmpty else { return }
        guard let ends = space.ends(shouldContinue: shouldContinue) else {
            return result.unknownReasons.append(Self.stopped)
        }
        for line in plan.eventual where result.counterexample == nil { check(line, at: ends, &result) }
    }

    private func check(_ line: Scenario.Expectation, at ends: [StateSpace.End], _ result: inout ExploreResult) {
        var evaluator = StateEvaluator(model: model, space: space, claim: line.claim)
        var doubt = result.statistics.isCutAtDepth ? "the bound on the depth cuts runs short" : nil
        for (index, end) in ends.enumerated() {
            guard index % 1_024 != 0 || shouldContinue() else { return result.unknownReasons.append(Self.stopped) }
            let count = end.states.count { evaluator.isSatisfied(in: $0) }
            if let state = evaluator.trappedState {
                return addCounterexample(space.path(to: state), to: [line], in: &result)
            }
            guard count < end.states.count else { continue }
            if end.isCut {
                doubt = doubt ?? "it is false where the bound on timeouts cuts a run short"
            } else if count > 0 {
                doubt = doubt ?? "it is true only at times in a cycle that a run cannot leave"
            } else if needsMoreRequests(line, at: end) {
                doubt = doubt ?? "it is false where the bound on requests cuts a run short"
            } else {
                if end.states.count > 1 { result.notes.append("\(line): after these steps it stays false in a cycle") }
                return addCounterexample(space.path(to: end.states[0]), to: [line], in: &result)
            }
        }
        if let doubt { return result.unknownReasons.append("\(line): \(doubt)") }
        addEvidence(for: [line], and: ends.map { $0.states[0] }, to: &result)
    }

    /// Whether the clients of a real run might still make a line true.
    ///
    /// Liveness properties and agreement must hold whenever the clients stop, but a value may depend on their work.
    private func needsMoreRequests(_ line: Scenario.Expectation, at end: StateSpace.End) -> Bool {
        if case .atEnd(.fact) = line.claim, !plan.scenario.workloads.isEmpty { return true }
        return plan.clients.canRetry && model.run(in: end.states[0], of: space).awaitsRetry
    }
}
