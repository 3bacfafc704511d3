import HistoryCheckers
import MeshCore
import Scenarios
import Simulator

/// What the runs to the states of a search have tested; a pass needs the same evidence as a replay.
struct SearchEvidence {
    /// The best outcome of each expectation so far.
    private var outcomes: [Outcome] = []
    private var hasChecked: Bool = false
    private var operations: EvidenceAccount

    init(_ scenario: Scenario) { operations = EvidenceAccount(mixOf: scenario) }

    private static func isTested(_ outcome: Outcome) -> Bool {
        if case .sometimes = outcome.expectation.claim { return outcome.occurrences > 0 }
        return outcome.result == .holds && outcome.untested == nil
    }

    mutating func add(_ report: Report) {
        func rank(_ outcome: Outcome) -> Int { Self.isTested(outcome) ? (outcome.note == nil ? 2 : 1) : 0 }
        outcomes = zip(outcomes.isEmpty ? report.outcomes : outcomes, report.outcomes).map {
            rank($1) > rank($0) ? $1 : $0
        }
        hasChecked = hasChecked || report.checkedVerdict == .held
        for row in report.outcomes.flatMap(\.evidence.rows) where row.topic == .operation {
            operations.add(row.topic, row.name, row.gap)
        }
    }

    /// Whether the evidence suffices for a pass.
    var isSufficient: Bool { hasChecked && operations.gap == nil && outcomes.allSatisfy(Self.isTested) }

    /// Whether further runs could not improve it.
    var isComplete: Bool { isSufficient && outcomes.allSatisfy { $0.note == nil } }

    var notes: [String] {
        outcomes.filter(Self.isTested).compactMap { outcome in outcome.note.map { "\(outcome.expectation): \($0)" } }
    }

    /// Why the evidence does not suffice.
    ///
    /// - Parameter scope: The runs that were examined, such as "within these bounds".
    func unknownReasons(_ scope: String) -> [String] {
        if !hasChecked, outcomes.isEmpty {
            return ["nothing was checked: the scenario has no \"always\" line for safety"]
        }
        return outcomes.compactMap { outcome in
            let text = "\(outcome.expectation) was not tested \(scope)"
            // The operations of all runs say more than the reason of one.
            if outcome.expectation.claim == .always(LinearizabilityProperties.linearizable.key),
                let reason = operations.gap?.reason
            {
                return "\(text): \(reason)"
            }
            if Self.isTested(outcome) { return nil }
            if case .sometimes = outcome.expectation.claim { return "\(outcome.expectation) was not met \(scope)" }
            if case .unknown(let reason) = outcome.result { return "\(text): \(reason)" }
            return text
        }
    }
}
