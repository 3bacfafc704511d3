import MeshCore

/// Lists what a run must track for the lines of its scenario.
extension Scenario {
    /// The conditions that expectations and reactions wait for.
    var awaitedConditions: [Condition] {
        var conditions: [Condition] = []
        var events: [Event] = []
        for expectation in expectations {
            if let start = expectation.claim.window?.after { events.append(start) }
            switch expectation.claim {
            case .never(let event), .sometimes(let event): events.append(event.withoutWindow)
            case .within(_, let event, let condition):
                conditions.append(condition)
                if let event { events.append(event) }
            case .always, .atEnd, .compares, .failure, .digest: break
            }
        }
        for case .event(let line) in timeline {
            if case .when(let reaction) = line.trigger { events.append(reaction.event) }
        }
        for case .becameTrue(let condition) in events { conditions.append(condition) }
        return conditions
    }

    /// Every metric that a line refers to, each after those that it depends on.
    var referencedMetrics: [Metric] {
        var metrics: [Metric] = measures.map { $0.metric }
        metrics += expectations.compactMap { $0.claim.finalComparison?.metric }
        for case .compares(let comparison) in awaitedConditions { metrics.append(comparison.metric) }
        return metrics.flatMap { $0.withDependencies }
    }
}

extension Scenario.Metric {
    /// The conditions that start and stop a `time until`.
    var awaitedConditions: [Scenario.Condition] {
        guard case .timeUntil(let condition, let event) = self else { return [] }
        if case .becameTrue(let start)? = event { return [start, condition] }
        return [condition]
    }

    fileprivate var withDependencies: [Scenario.Metric] {
        var metrics: [Scenario.Metric] = []
        for case .compares(let comparison) in awaitedConditions { metrics += comparison.metric.withDependencies }
        return metrics + [self]
    }
}
