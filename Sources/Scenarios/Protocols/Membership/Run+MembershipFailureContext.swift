import MeshCore
import Simulator

/// Explains why the views of failure detectors contradict a condition.
extension Run {
    /// Reports the nodes whose view of the target's membership status contradicts a condition.
    func beliefContext(
        on target: Scenario.Target, _ membership: Scenario.Membership, _ extent: Scenario.Quantifier,
        among observers: [NodeID]
    ) -> [FailureContext] {
        var found: [FailureContext] = []
        for subject in candidates(of: target) {
            var facts: [(node: NodeID, fact: String)] = []
            for observer in observers where observer != subject {
                let belief = belief(observer, subject, comparedWith: membership)
                if matches(belief, membership) == (extent == .nowhere) { facts.append((observer, Self.word(belief))) }
            }
            for (nodes, fact) in Phrase.group(facts) {
                let text =
                    fact.isEmpty
                    ? Phrase.sentence(nodes, "does", "do") + " not know \(subject)"
                    : Phrase.sentence(nodes, "thinks", "think") + " that \(subject) \(fact)"
                found.append(FailureContext(.belief, nodes, text))
            }
        }
        return found
    }

    /// Reports a view that keeps the failure detectors from having converged.
    func wrongViewContext(among observers: [NodeID]) -> [FailureContext] {
        guard let (observer, subject, belief) = firstWrongView(among: observers) else { return [] }
        let view = belief == .unknown ? "does not know \(subject)" : "thinks that \(subject) \(Self.word(belief))"
        return [FailureContext(.belief, [observer], "\(observer) \(view)")]
    }

    private static func word(_ belief: Belief) -> String {
        switch belief {
        case .alive: "is alive"
        case .suspect: "may be dead"
        case .dead: "is dead"
        case .left: "has left"
        case .unknown: ""
        }
    }
}
