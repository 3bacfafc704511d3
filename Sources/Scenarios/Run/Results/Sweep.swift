package import HistoryCheckers
public import MeshCore
import Simulator

/// Aggregates the reports of one scenario over many seeds.
///
/// Reports must be added in the order of the seeds, because the digest depends on it.
public struct Sweep: Sendable {
    /// The number of runs.
    public private(set) var runCount: UInt64 = 0
    /// The number of runs that checked something and held.
    public private(set) var heldCount: UInt64 = 0
    /// The number of runs with a violation.
    public private(set) var brokenCount: UInt64 = 0
    /// The number of runs that have the verdict unknown or checked nothing.
    public private(set) var unknownCount: UInt64 = 0
    /// The number of machine inputs in all runs.
    public private(set) var events: UInt64 = 0
    /// The total virtual time of all runs.
    public private(set) var simulated = Interval.zero
    /// The digest of all runs, which depends on their order.
    public private(set) var digest = Digest()
    /// For each expectation in the order of the file, the number of occurrences of its event in all runs; for a
    /// `failure`, the number of runs with one.
    public private(set) var occurrences: [UInt64]

    /// The timeline lines that had no effect in any run.
    public private(set) var ineffectiveLines: [UntestedLine] = []
    /// Whether a run was cut short, so that it might still have met a `sometimes` or a `failure`.
    package private(set) var hasAbortedRun: Bool = false

    /// The number of runs with a measure that had not ended.
    package private(set) var unfinishedMeasureCount: UInt64 = 0
    /// The share of unknown runs that the user accepts.
    package private(set) var maxUnknown: Ratio?
    private var runCounts: [RunCount] = []

    /// The throughput of each workload over all runs.
    public private(set) var throughputs: [WorkloadThroughput] = []

    /// The number of runs that the scenario asks for.
    package let plannedRuns: UInt64
    /// Whether a checker could not decide a run, as opposed to a run that only tested nothing.
    private var hasUndecidedRun: Bool = false
    private let expectations: [Scenario.Expectation]
    /// The expectations that no run tested, with the first reason.
    private var untested: [UntestedLine] = []
    /// For each expectation, whether a run tested it.
    private var isTested: [Bool]
    /// For each expectation, the rows that some run must close.
    private var accounts: [EvidenceAccount]
    /// The most rows of each topic that one run has closed.
    package private(set) var evidenceCounts: EvidenceAccount = EvidenceAccount()
    package private(set) var operations: OperationTotals = OperationTotals()
    /// The `outbox.sometimes` marks that some run evaluated.
    private var codeMarks: [CodeMark] = []
    /// For each expectation, the first outcome with a note.
    private var noted: [Outcome?]
    /// For each `always` line, whether it held in a run without a note.
    private var hasHeldWithoutNote: [Bool]
    /// The `digest` expectations whose seeds have not been run.
    private var missedDigests: [UntestedLine] = []

    public init(_ scenario: Scenario) { self.init(scenario.expectations, plannedRuns: scenario.plannedRuns) }

    /// Creates the sweep of a single run.
    package init(only report: Report) {
        self.init(report.outcomes.map { $0.expectation }, plannedRuns: report.plannedRuns)
        add(report)
    }

    private init(_ expectations: [Scenario.Expectation], plannedRuns: UInt64) {
        self.plannedRuns = plannedRuns
        self.expectations = expectations
        self.occurrences = [UInt64](repeating: 0, count: expectations.count)
        self.isTested = [Bool](repeating: false, count: expectations.count)
        self.hasHeldWithoutNote = [Bool](repeating: false, count: expectations.count)
        self.accounts = expectations.map { _ in EvidenceAccount() }
        self.noted = [Outcome?](repeating: nil, count: expectations.count)
        for (index, expectation) in expectations.enumerated() {
            guard case .digest(let seed, _) = expectation.claim else { continue }
            missedDigests.append(
                UntestedLine(
                    location: expectation.location, text: expectation.description,
                    reason: "seed \(seed) is none of the file's seeds", advice: "add it to \"seeds\"", index: index))
        }
    }

    package init(_ scenario: Scenario, maxUnknown: Ratio?) {
        self.init(scenario)
        self.maxUnknown = maxUnknown
    }

    /// Adds the report of the next seed.
    public mutating func add(_ report: Report) {
        if runCount == 0 {
            throughputs = report.throughputs
            ineffectiveLines = report.ineffectiveLines
        }
        for (index, throughput) in report.throughputs.enumerated() where runCount > 0 && index < throughputs.count {
            throughputs[index].add(throughput)
        }
        ineffectiveLines.removeAll { idle in !report.ineffectiveLines.contains { $0.index == idle.index } }
        missedDigests.removeAll { line in
            if case .digest(report.seed, _) = expectations[line.index].claim { true } else { false }
        }
        runCount += 1
        RunCount.merge(RunCount.all(in: report), into: &runCounts)
        events += report.events
        operations.add(report.operations)
        evidenceCounts.merge(report.evidenceCounts)
        simulated = simulated + (report.end - Instant.zero)
        digest.mix(report.digest.value)
        if report.verdictOfTestedLines == .unknown { hasUndecidedRun = true }
        if report.hasUnfinishedMeasure { unfinishedMeasureCount += 1 }
        if report.abortReason != nil { hasAbortedRun = true }
        for mark in report.codeMarks where !mark.isFault {
            if let index = codeMarks.firstIndex(where: { $0.name == mark.name }) {
                codeMarks[index].count += mark.count
            } else {
                codeMarks.append(mark)
            }
        }
        switch report.checkedVerdict {
        case .held: heldCount += 1
        case .broken: brokenCount += 1
        case .unknown: unknownCount += 1
        }
        for index in 0..<min(occurrences.count, report.outcomes.count) {
            add(report.outcomes[index], at: index, isDecided: report.verdictOfTestedLines != .unknown)
            if case .failure = expectations[index].claim {
                if report.outcomes[index].result == .holds { occurrences[index] += 1 }
            } else {
                occurrences[index] += report.outcomes[index].occurrences
            }
        }
    }

    private mutating func add(_ outcome: Outcome, at index: Int, isDecided: Bool) {
        accounts[index].merge(outcome.evidence)
        if noted[index] == nil, outcome.note != nil { noted[index] = outcome }
        if case .always = outcome.expectation.claim, outcome.result == .holds, outcome.note == nil {
            hasHeldWithoutNote[index] = true
        }
        guard !isTested[index] else { return }
        if let line = outcome.untested {
            guard !untested.contains(where: { $0.index == index }) else { return }
            untested.insert(line, at: untested.firstIndex { $0.index > index } ?? untested.count)
        } else if isDecided || outcome.result == .holds {
            isTested[index] = true
            untested.removeAll { $0.index == index }
        }
    }

    /// The outcomes whose notes apply to the runs as a whole, at most one for each expectation.
    package var notes: [Outcome] { noted.indices.compactMap { hasHeldWithoutNote[$0] ? nil : noted[$0] } }

    /// Describes each `outbox.sometimes` that was false in every run; it prevents the pass of a campaign only,
    /// because one scenario need not reach all of the code.
    package var unsatisfiedMarks: [String] {
        codeMarks.filter { $0.count == 0 }.map { "no run satisfied \($0.text)" }
    }

    /// The `sometimes` and `failure` expectations that no run satisfied.
    public var missed: [Scenario.Expectation] {
        var missed: [Scenario.Expectation] = []
        for index in 0..<expectations.count where occurrences[index] == 0 {
            switch expectations[index].claim {
            case .sometimes, .failure: missed.append(expectations[index])
            case .always, .never, .within, .atEnd, .compares, .digest: break
            }
        }
        return missed
    }

    /// Returns the expectations that no run tested, or that have a row of evidence which no run closed.
    ///
    /// - Parameter isComplete: Whether every seed of the scenario was run; only then are the digests of other seeds
    ///   included.
    public func untested(isComplete: Bool) -> [UntestedLine] {
        var lines = untested
        for (index, expectation) in expectations.enumerated() where isTested[index] {
            guard let untested = accounts[index].gap else { continue }
            lines.append(
                UntestedLine(
                    location: expectation.location, text: expectation.description, reason: untested.reason,
                    advice: untested.advice, index: index))
        }
        return lines + (isComplete ? missedDigests : [])
    }

    /// The ``missed`` expectations, with the kind of gap that each one leaves.
    package var missedLines: [(line: UntestedLine, gap: VerdictBasis.Gap)] {
        missed.map { expectation in
            var gap = VerdictBasis.Gap.event
            if case .failure = expectation.claim { gap = .expectation }
            let line = UntestedLine(
                location: expectation.location, text: expectation.description, reason: "no run met it",
                advice: "run more seeds, or add a line that causes it", index: 0)
            return (line, gap)
        }
    }

    /// The verdict over all runs.
    ///
    /// It is unknown if a run is, if more than a tenth of the runs checked nothing or left the clients' history
    /// untested, or if no run tested an expectation or had an expected failure. After as many runs as the scenario has
    /// seeds, it is also unknown if a timeline line never had an effect or a `sometimes` was never met.
    ///
    /// - Parameter isComplete: Whether the runs are those of the scenario's own seeds; a `sometimes` or `failure` that
    ///   none of them met is then broken.
    public func verdict(isComplete: Bool) -> Verdict { verdict(isComplete: isComplete, cells: []) }

    /// Returns the verdict over all runs of a table.
    ///
    /// - Parameters:
    ///   - cells: The runs of each cell.
    ///   - isInterrupted: Whether some of the chosen runs did not end.
    package func verdict(isComplete: Bool, cells: [Sweep], isInterrupted: Bool = false) -> Verdict {
        let isComplete = isComplete && !isInterrupted
        var basis = basis(isComplete: isComplete)
        if cells.contains(where: { $0.verdict(ofCell: isComplete) == .broken }) { basis.hasFailure = true }
        if isInterrupted || cells.contains(where: { $0.runCount > 0 && $0.verdict(ofCell: false) == .unknown }) {
            basis.lacksResult = true
        }
        let planned = isComplete ? 0 : plannedRuns
        if !untested(isComplete: isComplete).isEmpty { basis.add(.expectation, runs: runCount, of: planned) }
        if !ineffectiveLines.isEmpty { basis.add(.event, runs: runCount, of: planned) }
        for missed in missedLines { basis.add(missed.gap, runs: runCount, of: planned) }
        return basis.verdict
    }

    /// Returns the verdict for one cell of a table, ignoring untested lines because another cell may test them.
    ///
    /// - Parameter isComplete: Whether every seed of the cell was run.
    public func verdict(ofCell isComplete: Bool) -> Verdict { basis(isComplete: isComplete).verdict }

    package func basis(isComplete: Bool) -> VerdictBasis {
        var basis = VerdictBasis(
            hasFailure: brokenCount > 0 || (isComplete && !hasAbortedRun && !missed.isEmpty), hasPass: heldCount > 0,
            lacksResult: false, maxUnknown: maxUnknown)
        if hasUndecidedRun { basis.addAbandonedRun() }
        basis.add(runCounts)
        return basis
    }

    /// Describes the excessive shares of unknown runs; a single run, or runs without a pass, explain themselves.
    package var excesses: [String] { runCount > 1 && heldCount > 0 ? basis(isComplete: false).excesses : [] }

    /// Describes the lines that no run exercised and that therefore prevent a pass.
    package func gapReasons(isComplete: Bool) -> [String] {
        var lines = untested(isComplete: isComplete)
        let planned = isComplete ? 0 : plannedRuns
        if VerdictBasis.preventsPass(.event, runs: runCount, of: planned) { lines += ineffectiveLines }
        for missed in missedLines where VerdictBasis.preventsPass(missed.gap, runs: runCount, of: planned) {
            lines.append(missed.line)
        }
        return excesses + lines.map { "line \($0.location.line), \($0.text): \($0.reason): \($0.advice)" }
    }
}

extension Scenario {
    /// The number of its seeds in every cell of its table.
    var plannedRuns: UInt64 {
        variations.reduce(seeds.count) { count, variation in
            let (product, overflow) = count.multipliedReportingOverflow(by: UInt64(variation.values.count))
            return overflow ? UInt64.max : product
        }
    }
}
