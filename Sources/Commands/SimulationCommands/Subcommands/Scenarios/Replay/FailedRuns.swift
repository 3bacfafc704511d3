import Scenarios

/// The runs of a file that did not hold: a few to show in full, and the other unknown ones by reason.
struct FailedRuns {
    private(set) var shown: [Report] = []
    private var omitted: [UnknownRuns] = []
    /// The first run that checked nothing.
    private var unchecked: Report?
    private var count: UInt64 = 0

    mutating func add(_ report: Report) {
        guard report.verdictOfTestedLines != .held else {
            if unchecked == nil, report.checkedVerdict == .unknown { unchecked = report }
            return
        }
        shown.append(report)
        guard shown.count > TextPrinter.failureLimit else { return }
        // Unknown runs must not hide a broken one.
        let last = shown.remove(at: shown.lastIndex { $0.verdict == .unknown } ?? shown.count - 1)
        count += 1
        if let group = UnknownRuns(last, index: count, file: nil) { omitted = UnknownRuns.merged(omitted, [group]) }
    }

    /// Prints the runs, and why nothing was checked if no line of the sweep explains that.
    func print(_ file: ScenarioFile, _ sweep: Sweep, _ options: ReplaySubcommand.Options, cellExcesses: [String] = []) {
        let excesses = sweep.brokenCount == 0 ? sweep.excesses + cellExcesses : []
        for text in excesses { Terminal.print("        \(Terminal.yellow("!")) \(text)") }
        if !excesses.isEmpty { Terminal.print("          \(TextPrinter.excessAdvice)") }
        if let unchecked, sweep.heldCount == 0, sweep.verdict(isComplete: true) != .broken,
            unchecked.outcomes.allSatisfy({ $0.untested == nil })
        {
            for reason in unchecked.unknownReasons { Terminal.print("        \(Terminal.yellow("!")) \(reason)") }
        }
        for report in shown { TextPrinter.failure(file, report, options) }
        if !omitted.isEmpty { Terminal.print("") }
        for group in omitted { Terminal.print("\(Terminal.yellow("also unknown")): \(group.text)") }
    }
}
