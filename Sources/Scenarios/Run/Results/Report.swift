package import HistoryCheckers
public import MeshCore
public import Simulator

/// The result of a run.
public enum Verdict: UInt8, Sendable, Equatable {
    case held
    case broken
    /// A checker could not decide, for a stated reason.
    case unknown

    public var text: String {
        switch self {
        case .held: "held"
        case .broken: "broken"
        case .unknown: "unknown"
        }
    }
}

/// An expectation of a scenario with its result.
public struct Outcome: Sendable {
    public var expectation: Scenario.Expectation
    /// The result in this run.
    public var result: CheckResult
    /// The number of occurrences of the expectation's event; `sometimes` needs at least one over all seeds.
    public var occurrences: UInt64
    /// A remark that does not affect the verdict, such as that a digest from another build was not compared.
    public var note: String?
    /// The failure that `failure CHECKER` expects, if it occurred.
    public var failure: Violation?
    /// Why the expectation could not have failed in this run, with advice; `nil` if it was tested.
    ///
    /// This makes ``Report/verdict`` unknown, but not that of a ``Sweep`` in which another seed tests it.
    public var untested: UntestedLine?
    /// The facts that explain a failure, most relevant first.
    public var failureContext: [FailureContext] = []
    /// The rows that some run must close for the expectation to pass.
    package var evidence: EvidenceAccount = EvidenceAccount()

    /// Whether the run was compared with this expectation, which is not so for a digest of another seed or build.
    func isChecked(seed: UInt64) -> Bool {
        switch expectation.claim {
        case .sometimes: occurrences > 0
        case .failure: true
        case .digest(let digestSeed, _): digestSeed == seed && note == nil && result == .holds
        case .always, .never, .within, .atEnd, .compares: result == .holds
        }
    }
}

/// The result of one run of a scenario.
public struct Report: Sendable {
    /// The seed of the run.
    public var seed: UInt64
    /// The verdict over the expectations that this run tested, which is `held` even if there are none.
    package var verdictOfTestedLines: Verdict
    /// The number of runs that the scenario asks for.
    var plannedRuns: UInt64
    /// The outcome of each expectation, in file order.
    public var outcomes: [Outcome]
    /// The first violation of a required property, if any.
    public var violation: Violation?
    /// Violations of properties that the scenario does not require.
    public var otherViolations: [Violation]
    public var digest: Digest
    /// The number of inputs to machines.
    public var events: UInt64
    /// Virtual time at the end.
    public var end: Instant
    public var metrics: Metrics
    package var measurements: [MeasureResult]
    /// The timeline lines that had no effect.
    public var ineffectiveLines: [UntestedLine]
    /// The requested and achieved throughput of each workload.
    public var throughputs: [WorkloadThroughput]
    /// The run's state signatures, in order of first occurrence; see ``StateSet``.
    public var states: [UInt64]
    /// The coverage marks and fault points that the machines' code evaluated.
    public var codeMarks: [CodeMark] = []
    /// Why the run did not reach its end, unless a violation or the caller's time limit ended it.
    var abortReason: String?
    /// Whether an assertion or invariant was checked, which needs no expectation.
    var hasCheckedInvariant: Bool = false
    package var operations: OperationTotals = OperationTotals()
    /// Why the cluster did not recover, in a scenario that measures its recovery but does not expect it.
    package var recoveryShortfall: String?
    /// The kinds of own operations, and whether the recovery that the scenario expects rests on their replies.
    var ownReplies: EvidenceAccount = EvidenceAccount()
    var needsOwnReplies: Bool = false
    /// The rows that no expectation needs, but that a campaign of generated scenarios does.
    var codeEvidence: EvidenceAccount = EvidenceAccount()
}

extension Report {
    /// The verdict of this run by itself, which `mesh replay --seed` prints.
    ///
    /// It is unknown if the run checked nothing, or left an expectation untested. Another seed may test that: to judge
    /// several runs together, add their reports to a ``Sweep``.
    public var verdict: Verdict {
        verdictOfTestedLines == .held ? Sweep(only: self).verdict(isComplete: false) : verdictOfTestedLines
    }

    /// The values of the scenario's `measure` lines, in their smallest unit; `nil` for a missing or unfinished one.
    public var measures: [Int64?] { measurements.map { $0.value } }

    package var hasUnfinishedMeasure: Bool { measurements.contains(.unfinished) }

    /// How many rows of each topic the run has closed, over all of its expectations.
    package var evidenceCounts: EvidenceAccount {
        outcomes.reduce(into: metrics.evidence) { $0.merge($1.evidence) }.counts
    }

    /// How the run counts among others, which may test what it did not: a run that checked nothing is unknown.
    package var checkedVerdict: Verdict {
        guard verdictOfTestedLines == .held else { return verdictOfTestedLines }
        if outcomes.contains(where: { $0.isChecked(seed: seed) }) { return .held }
        // Invariants suffice only if the scenario asks for nothing else that the run failed to test.
        return hasCheckedInvariant && !outcomes.contains { $0.untested != nil } ? .held : .unknown
    }

    /// Why ``checkedVerdict`` is unknown; empty if it is not.
    package var unknownReasons: [String] {
        guard checkedVerdict == .unknown else { return [] }
        var reasons: [String] = []
        for outcome in outcomes where outcome.untested == nil || verdictOfTestedLines == .held {
            if case .failure = outcome.expectation.claim { continue }
            guard case .unknown(let reason) = outcome.result else { continue }
            reasons.append("\(outcome.expectation): \(reason)\(outcome.untested.map { ": \($0.advice)" } ?? "")")
        }
        guard reasons.isEmpty else { return reasons }
        if let abortReason { return [abortReason] }
        let cause = outcomes.isEmpty ? "the scenario has no expectation" : "no expectation applies to this run"
        return ["nothing was checked: \(cause)"]
    }
}

extension BasicRun {
    /// Ends the run and performs the end-of-run checks.
    mutating func finish() {
        guard !isFinished else { return }
        isFinished = true
        unknownReason = Tested.declarationError ?? unknownReason
        if unknownReason == nil, stopsAt == nil, !recorder.isViolated { unknownReason = recorder.hostReport.openReason }
        observers.checkAtEnd(simulation)
        settlePendingFaults()
        for index in 0..<expectations.count {
            // A line that was decided before the recovery phase may name safety properties as well.
            if recovery != nil, case .always(let name) = expectations[index].expectation.claim,
                violations.contains(where: { Tested.Dialect.promises(named: name).contains($0.property) })
            {
                (expectations[index].result, expectations[index].untested) = (nil, nil)
            }
            decideAtEnd(index)
        }
        recheckReplies()
    }

    /// Decides an expectation that is still open.
    mutating func decideAtEnd(_ index: Int) {
        guard expectations[index].result == nil else { return }
        let faultFreeTime = simulation.now - lastActivity
        if case .failure(let name) = expectations[index].expectation.claim {
            expectations[index].failure = failure(of: name, faultFreeTime)
        }
        decide(index, evaluate(index, faultFreeTime))
        noteIfUntested(index)
    }

    /// The time of the last disturbance or write.
    private var lastActivity: Instant {
        var last = lastDisturbance
        for state in workloads.prefix(scenario.workloads.count) where !state.awaitsAnswers {
            let until = state.workload.until.map { Instant.zero + $0.value } ?? end
            last = max(last, min(until, simulation.now))
        }
        return last
    }

    private func evaluate(_ index: Int, _ faultFreeTime: Interval) -> CheckResult {
        let monitor = expectations[index]
        if recorder.isViolated {
            switch monitor.expectation.claim {
            case .always, .failure: break
            case .never, .sometimes, .within, .atEnd, .compares, .digest:
                return .unknown("a violation ended the run at \(simulation.now)")
            }
        }
        switch monitor.expectation.claim {
        case .always(let name): return checkProperties(name, faultFreeTime)
        case .failure(let name): return monitor.failure == nil ? .unknown("\(name) held in this run") : .holds
        case .within where stopsAt != nil && monitor.decided == 0: return .unknown(unknownReason ?? cutShortReason)
        case .never, .sometimes, .within: return unknownReason.map { .unknown($0) } ?? .holds
        case .atEnd(let condition):
            return resultAtEnd(isTrue(condition), "it is not true at the end")
        case .compares(let comparison):
            guard let exact = value(for: comparison) else { return .unknown("the metric has no value in this run") }
            let value = exact.whole
            let word = isMedian(comparison.metric) ? "median" : "value"
            let above = exact.thousandths != 0 && value == comparison.bound.units.highest ? "above " : ""
            return resultAtEnd(
                compares(comparison), "the \(word) is \(above)\(Amount.text(value, beside: comparison))")
        case .digest(let seed, let expected):
            guard seed == self.seed else { return .holds }
            if unknownReason != nil || stopsAt != nil { return .unknown("the run was cut short") }
            guard monitor.expectation.digestVersion == Self.digestVersion else { return .holds }
            return resultAtEnd(
                simulation.digest.value == expected, "the digest is \(simulation.digest.description)")
        }
    }

    /// Returns whether a sampled metric is named without a statistic and therefore means the median.
    private func isMedian(_ metric: Scenario.Metric) -> Bool {
        guard case .named(let name, statistic: nil, _) = metric else { return false }
        if name.hasPrefix(Scenario.CustomProtocol.factPrefix) { return true }
        return Tested.Dialect.vocabulary.metrics.contains { $0.name == name && $0.isSampled }
    }

    private var cutShortReason: String { "the run was cut short at \(simulation.now)" }

    private func resultAtEnd(_ holds: Bool, _ text: String) -> CheckResult {
        if let unknownReason { return .unknown(unknownReason) }
        if stopsAt != nil { return .unknown(cutShortReason) }
        if holds { return .holds }
        let evidence = Evidence(event: simulation.eventCount, time: simulation.now, node: NodeID(0), "the run ends")
        return .broken(Violation(ScenarioProperties.expectation, text, evidence: [evidence]))
    }

    private func checkProperties(_ name: Bytes, _ faultFreeTime: Interval) -> CheckResult {
        if name == RecoveryProperties.recovers.key { return checkRecovery() }
        let properties = Tested.Dialect.promises(named: name)
        for violation in violations where properties.contains(violation.property) { return .broken(violation) }
        // An incomplete history can prove a violation, but not its absence.
        if !recorder.isViolated, properties.contains(LinearizabilityProperties.linearizable) {
            let result = checkHistory()
            if result != .holds { return result }
        }
        if let unknownReason {
            return violationOfRepliesSoFar(among: properties).map { .broken($0) } ?? .unknown(unknownReason)
        }
        // If another violation ended the run early, this property has held so far.
        if recorder.isViolated { return .holds }
        for property in properties where Tested.Dialect.needsQuiet(property) {
            let result = Tested.Dialect.judge(property, after: faultFreeTime, in: self)
            if result != .holds { return result }
        }
        return .holds
    }

    /// Returns the first violation of the named properties, or `nil` if they held.
    private func failure(of name: Bytes, _ faultFreeTime: Interval) -> Violation? {
        if name == RecoveryProperties.recovers.key, case .broken(let violation) = checkRecovery() { return violation }
        let properties = Tested.Dialect.promises(named: name)
        for violation in violations where properties.contains(violation.property) { return violation }
        if properties.contains(LinearizabilityProperties.linearizable), case .broken(let violation) = checkHistory() {
            return violation
        }
        for property in properties where Tested.Dialect.needsQuiet(property) {
            if case .broken(let violation) = Tested.Dialect.judge(property, after: faultFreeTime, in: self) {
                return violation
            }
        }
        return nil
    }

    /// The default limit for attempts to apply an operation to a state.
    private static var checkBudget: UInt64 { 2_000_000 }

    private func checkHistory(shouldStop: () -> Bool = { false }) -> CheckResult {
        if let historyResult { return historyResult }
        // Processes print a history of their own, which their dialect checks.
        guard !scenario.runsProcesses else { return .holds }
        let budget = scenario.budget.checks.map { UInt64(clamping: $0) } ?? Self.checkBudget
        return clients.history?.check(budget: budget, shouldStop: shouldStop) ?? .unknown("the run recorded no history")
    }

    /// Searches for a linearization of the clients' history, if the end-of-run checks need one.
    ///
    /// - Returns: `false` if the search was stopped; the next call starts it again.
    mutating func searchHistory(_ shouldStop: () -> Bool) -> Bool {
        guard clients.history != nil, !recorder.isViolated || hasFailureExpectation else { return true }
        let result = checkHistory(shouldStop: shouldStop)
        if case .unknown = result, shouldStop() { return false }
        historyResult = result
        return true
    }

    /// All violations, including those of properties that the scenario does not require.
    var violations: [Violation] {
        checkers.violations + observers.propertyChecker.violations + recorder.assertions.violations
    }

    /// The report; complete once ``advance(events:)`` returned true.
    public var report: Report {
        var outcomes: [Outcome] = []
        let abortReason = isFinished ? unknownReason : "the run is not over"
        var verdict: Verdict = abortReason == nil ? .held : .unknown
        for monitor in expectations {
            let result = monitor.result ?? .unknown("the run is not over")
            outcomes.append(
                Outcome(
                    expectation: monitor.expectation, result: result, occurrences: monitor.occurrences,
                    note: result == .holds ? note(on: monitor) : nil, failure: monitor.failure,
                    untested: monitor.untested,
                    failureContext: monitor.failureContext, evidence: evidence(of: monitor)))
            if case .failure = monitor.expectation.claim { continue }
            if monitor.untested != nil { continue }
            switch result {
            case .holds: break
            case .broken: verdict = .broken
            case .unknown: if verdict == .held { verdict = .unknown }
            }
        }
        // Assertions and invariants apply to every scenario, even if no expectation names them.
        let constant = Tested.PropertyChecker.alwaysCheckedProperties
        if !recorder.assertions.violations.isEmpty || violations.contains(where: { constant.contains($0.property) }) {
            verdict = .broken
        }
        if verdict == .broken, recorder.isViolated, areFailuresExpected(outcomes) { verdict = .held }
        let otherViolations = violations.filter { !recorder.requiredProperties.contains($0.property) }
        return Report(
            seed: seed, verdictOfTestedLines: verdict, plannedRuns: plannedRuns, outcomes: outcomes,
            violation: firstViolation(outcomes),
            otherViolations: otherViolations, digest: simulation.digest, events: simulation.eventCount,
            end: simulation.now,
            metrics: metrics, measurements: measurements,
            ineffectiveLines: ineffectiveLines,
            throughputs: workloadThroughputs, states: recorder.states.found, codeMarks: recorder.assertions.marks,
            abortReason: abortReason,
            hasCheckedInvariant: recorder.assertions.hasEvaluated || (!constant.isEmpty && simulation.eventCount > 0),
            operations: operationTotals, recoveryShortfall: recoveryShortfall,
            ownReplies: ownReplies, needsOwnReplies: needsOwnReplies, codeEvidence: observers.snapshotEvidence)
    }

    /// The properties whose violation a `failure` line expects.
    private var expectedFailures: [Property] {
        var properties: [Property] = []
        for monitor in expectations {
            if case .failure(let name) = monitor.expectation.claim {
                properties += Tested.Dialect.promises(named: name)
            }
        }
        return properties
    }

    /// Returns whether `failure` lines expect everything that broke in this run.
    private func areFailuresExpected(_ outcomes: [Outcome]) -> Bool {
        guard hasFailureExpectation else { return false }
        let expected = expectedFailures
        // One step can violate several properties, so the others are effects of an expected violation.
        guard violations.contains(where: { expected.contains($0.property) }) else { return false }
        return !outcomes.contains { outcome in
            guard case .broken(let violation) = outcome.result else { return false }
            return violation.property == ScenarioProperties.expectation
        }
    }

    /// The note for an expectation that the run tested only in part, or for a digest from another build.
    private func note(on monitor: ExpectationMonitor) -> String? {
        let expectation = monitor.expectation
        if let unmet = monitor.open.first(where: { !$0.hasHeldThroughout }) {
            return "the run ended before the deadline that began at \(unmet.armed), which was not met yet"
        }
        if expectation.claim == .always(RecoveryProperties.recovers.key) { return silentOperationsNote }
        if case .always(let name) = expectation.claim { return cutShortNote ?? coverageNote(for: name) }
        if case .never = expectation.claim { return cutShortNote }
        if let comparison = expectation.claim.finalComparison, let length = unfinishedInterval(of: comparison.metric) {
            return "its longest interval had not ended after \(Amount.text(length)), when the run did"
        }
        guard case .digest(seed, _) = expectation.claim, expectation.digestVersion != Self.digestVersion else {
            return nil
        }
        var renewed = Scenario.Expectation(.digest(seed: seed, simulation.digest.value))
        renewed.digestVersion = Self.digestVersion
        return "recorded by another build, not compared; this build gives: \(renewed)"
    }

    /// Names the first line of the timeline that a time limit kept from running.
    private var cutShortNote: String? {
        guard stopsAt != nil else { return nil }
        let index = scenario.timeline.indices.first { actionCounter.countsByLine[$0] == 0 }
        return index.map { "\(cutShortReason), before \"\(scenario.timeline[$0])\" ran" }
    }

    private func firstViolation(_ outcomes: [Outcome]) -> Violation? {
        if let violation = violations.first(where: { recorder.requiredProperties.contains($0.property) }) {
            return violation
        }
        for outcome in outcomes {
            if case .broken(let violation) = outcome.result { return violation }
        }
        return nil
    }
}
