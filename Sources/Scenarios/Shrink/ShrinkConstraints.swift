import MeshCore

/// Restricts shrinking so that the result shows the original failure rather than an unsatisfiable expectation.
///
/// `within 5s after crash: n3 dead everywhere` also fails if n4 crashes instead, or if the failure detector uses its
/// slower default. An `at end` expectation also fails if the run ends a second after the crash. Properties need no such
/// restrictions, because their checkers take the course of the run into account.
struct ShrinkConstraints {
    /// The original's fault-free time at the start, in which the nodes discover each other.
    private let minFaultFreeStart: Interval
    /// The original's fault-free time at the end, if the expectation depends on it.
    private let minFaultFreeEnd: Interval
    private let comparesMetric: Bool

    /// Returns `nil` if the failed expectation depends on neither timing nor a quantity.
    init?(_ claim: Scenario.Claim, in scenario: Scenario) {
        guard claim.isAboutSpeed else { return nil }
        minFaultFreeStart = scenario.faultFreeStart
        if case .within = claim { minFaultFreeEnd = .zero } else { minFaultFreeEnd = scenario.faultFreeEnd }
        if case .compares = claim { comparesMetric = true } else { comparesMetric = false }
    }

    /// Whether the expectation is as fair in the candidate as in the original scenario.
    func allows(_ candidate: Scenario, derivedFrom scenario: Scenario) -> Bool {
        if comparesMetric, candidate.end < scenario.end || candidate.workloads != scenario.workloads { return false }
        return candidate.openFaults <= scenario.openFaults
            && candidate.faultFreeStart >= min(minFaultFreeStart, scenario.faultFreeStart)
            && candidate.faultFreeEnd >= min(minFaultFreeEnd, scenario.faultFreeEnd)
            && candidate.cluster.hasSameTiming(as: scenario.cluster)
            && (candidate.timelineNamesExpectedNodes || !scenario.timelineNamesExpectedNodes)
    }
}

extension Scenario {
    /// The fault-free time before the first timeline line, ignoring message faults; unlimited if there is no such line.
    fileprivate var faultFreeStart: Interval {
        var first = Interval(nanoseconds: Int64.max)
        for statement in timeline where !statement.isAboutMessages { first = min(first, statement.moment ?? .zero) }
        return first
    }

    /// The time at the end of the run without node faults or client requests.
    ///
    /// Message faults do not count: they may continue until the end, and are later replaced by lines for single
    /// messages.
    fileprivate var faultFreeEnd: Interval {
        for workload in workloads where workload.until == nil { return .zero }
        var nodeActions = self
        nodeActions.timeline.removeAll { $0.isAboutMessages }
        for statement in nodeActions.timeline where statement.isEndless { return .zero }
        return max(end - nodeActions.lastChange, .zero)
    }

    /// The number of faults without a duration, minus the number of lines that end faults.
    fileprivate var openFaults: Int {
        var count = 0
        for case .event(let event) in timeline {
            switch event.action.info.role {
            case .fault: if event.lasting == nil { count += 1 }
            case .restoring: count -= 1
            case .change, .preparation: break
            }
        }
        return count
    }

    /// Whether the timeline names every node that the expectations name.
    ///
    /// For an expectation that follows an action, a line with that action must name them.
    fileprivate var timelineNamesExpectedNodes: Bool {
        for expectation in expectations {
            let condition: Condition
            var cause: Verb?
            switch expectation.claim {
            case .within(_, after: let event, let expected):
                condition = expected
                if case .ran(let verb, _) = event { cause = verb }
            case .atEnd(let expected): condition = expected
            case .always, .never, .sometimes, .compares, .failure, .digest: continue
            }
            var named: [NodeID] = []
            for case .event(let event) in timeline where cause == nil || event.action.verb == cause {
                for target in event.action.targets { named += target.namedNodes }
            }
            for node in condition.namedNodes where !named.contains(node) { return false }
        }
        return true
    }
}

extension Scenario.TimelineStatement {
    fileprivate var isAboutMessages: Bool {
        if case .event(let event) = self, case .degrade = event.action { true } else { false }
    }

    /// Whether it may act until the end of the run.
    fileprivate var isEndless: Bool {
        switch self {
        case .chaos(let chaos): return chaos.until == nil
        case .event(let event):
            switch event.trigger {
            case .at: return false
            case .every(let repetition): return repetition.until == nil
            case .when(let reaction): return reaction.until == nil
            }
        }
    }
}

extension Scenario.Condition {
    /// The explicitly named nodes.
    fileprivate var namedNodes: [NodeID] {
        var nodes: [NodeID] = []
        _ = mapped { target in
            nodes += target.namedNodes
            return target
        }
        return nodes
    }
}

extension Scenario.Target {
    /// The explicitly named nodes, one by one.
    var namedNodes: [NodeID] {
        switch self {
        case .node(let node): return [node]
        case .nodes(from: let low, to: let high): return (low.rawValue...high.rawValue).map { NodeID($0) }
        case .list(let parts): return parts.flatMap { $0.namedNodes }
        case _: return []
        }
    }
}
