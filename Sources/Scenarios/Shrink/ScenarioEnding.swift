import MeshCore

/// What a shrunk scenario keeps of the original's ending, which a failure seldom needs but a fixed system does.
///
/// A run holds only if its faults end, and its clients then get the time to read what they wrote.
struct ScenarioEnding {
    /// The time that a shortened scenario leaves after its last line and after its failure.
    let margin: Interval
    /// Whether a recovery phase ends all faults and makes the final reads.
    let hasRecovery: Bool
    private let original: Scenario
    /// Whether the failed check depends on the state at the end of the duration.
    private let concernsEnd: Bool

    init(of original: Scenario, settlingTime: Interval, concernsEnd: Bool) {
        self.original = original
        self.concernsEnd = concernsEnd
        hasRecovery = original.asksForRecovery || original.drivesClients
        // A second lets the last fault meet a message. A restarted server gets the shortest recovery phase, and a
        // state machine as long as a client waits.
        let timeout: Interval = ClientTracker.requestTimeout
        margin = hasRecovery ? .seconds(1) : max(settlingTime, original.runsProcesses ? timeout * 6 : timeout)
    }

    /// Whether a candidate leaves a fixed system as much room to recover as the scenario that it derives from.
    func allows(_ candidate: Scenario, derivedFrom scenario: Scenario) -> Bool {
        if hasRecovery, !concernsEnd { return true }
        guard candidate.unendedFaultCount <= scenario.unendedFaultCount else { return false }
        // Half of the margin is left to the rounding of times.
        let needed: Interval = min(min(margin, original.timeAfterLines) / 2, scenario.timeAfterLines)
        return candidate.timeAfterLines >= needed
    }

    /// Adds the recovery phase, if the original has one or if its operations must make up for removed ones.
    func completing(_ candidate: Scenario) -> Scenario {
        guard !candidate.asksForRecovery, candidate.steps == nil else { return candidate }
        // The phase would restart a node that the original keeps down, which the system need not survive.
        let replacesOperations: Bool =
            !concernsEnd && original.unendedFaultCount == 0 && candidate.workloads != original.workloads
            && candidate.workloads.contains { $0.expectsAnswers }
        var completed: Scenario = candidate
        if original.asksForRecovery || replacesOperations { completed.checkRecovery(isPromised: false) }
        return completed
    }
}

extension Scenario {
    fileprivate var asksForRecovery: Bool {
        expectations.contains { $0.claim.concernsRecovery }
            || measures.contains { $0.metric == RecoveryProperties.time }
    }

    /// The time from the end of the last `at` line to the end of the duration.
    fileprivate var timeAfterLines: Interval {
        max(end - (timeline.compactMap { $0.period?.upperBound }.max() ?? .zero), .zero)
    }

    /// The number of faults that neither a `for` nor another line ends.
    fileprivate var unendedFaultCount: Int {
        timeline.count { line in
            guard case .event(let fault) = line, fault.lasting == nil, fault.action.canBeUndone else { return false }
            return !timeline.contains { other in
                guard case .event(let event) = other, event.action.mayEnd(fault.action) else { return false }
                return other.moment ?? end >= line.moment ?? .zero
            }
        }
    }

    /// The scenario without its faults, in which a flawed system stands in for the fixed one.
    var control: Scenario {
        var control: Scenario = self
        control.timeline.removeAll { $0.isFault || $0.isCleanup }
        control = control.without([.loss, .duplication, .reordering])
        // A fixed system may refuse the operations during a fault, and an audit needs a write that has succeeded.
        let periods: [ClosedRange<Interval>] = timeline.filter { $0.isFault }.compactMap { $0.period }
        for index in workloads.indices where workloads[index].generated != nil && !workloads[index].only.isEmpty {
            control.workloads[index].dropOperations(
                during: periods, upTo: operationCount(of: workloads[index], until: end), nodeCount: cluster.nodeCount)
        }
        return control
    }
}

extension Scenario.TimelineStatement {
    var isFault: Bool { if case .event(let event) = self { event.action.info.role == .fault } else { true } }

    /// Whether the line ends faults, or audits what they have left.
    var isCleanup: Bool {
        guard case .event(let event) = self else { return false }
        return event.action.info.role == .restoring || event.action == .audit
    }

    /// The time from the start to the end of an `at` line.
    var period: ClosedRange<Interval>? {
        guard case .event(let event) = self, let moment else { return nil }
        return moment...(moment + (event.lasting?.longest ?? .zero))
    }
}

extension Scenario.Action {
    fileprivate func mayEnd(_ fault: Scenario.Action) -> Bool {
        switch self {
        case .healEverything: true
        case .restart, .start: fault.verb == .crash
        case .resume: fault.verb == .pause
        case _: info.role == .restoring && info.category == fault.info.category
        }
    }
}
