import HistoryCheckers
import MeshCore
import Scenarios
import Simulator

/// Prints results as text.
package enum TextPrinter {
    /// The maximum number of failing seeds per file that are shown in full.
    static let failureLimit = 3
    static let excessAdvice: String = "remove the cause, or accept a larger share with --max-unknown"

    package static func label(_ verdict: Verdict) -> String {
        switch verdict {
        case .held: Terminal.green("held   ")
        case .broken: Terminal.red("broken ")
        case .unknown: Terminal.yellow("unknown")
        }
    }

    static func file(_ file: ScenarioFile, _ sweep: Sweep, _ verdict: Verdict, _ wall: Duration, single: Report?) {
        Terminal.print("\(label(verdict)) \(Terminal.bold(file.path))  \(file.scenario.title)")
        let unknown = sweep.unknownCount > 0 ? ", \(sweep.unknownCount) unknown" : ""
        let seeds =
            single.map { "seed \($0.seed)" } ?? "\(sweep.heldCount) of \(sweep.runCount) seeds held\(unknown)"
        Terminal.print(
            "        \(seeds), \(sweep.simulated) simulated, \(Units.grouped(sweep.events)) events in "
                + "\(Units.wall(wall)) (\(Units.ratio(sweep.simulated, wall))), "
                + "digest \(single?.digest ?? sweep.digest)")
        if verdict == .held, let counts = tested(sweep.evidenceCounts, sweep.operations, runs: sweep.runCount) {
            Terminal.print("        tested: " + counts)
        }
        guard let single, single.verdictOfTestedLines == .held else { return }
        for outcome in single.outcomes { TextPrinter.outcome(outcome, hasLines: true) }
        metrics(single.metrics)
    }

    /// Returns the counts that a pass rests on; `nil` if there are none.
    static func tested(_ counts: EvidenceAccount, _ operations: OperationTotals, runs: UInt64) -> String? {
        let total: UInt64 = operations.succeeded + operations.failed + operations.unanswered
        let parts: [String?] = [
            total > 0 ? "\(Units.grouped(operations.succeeded)) of \(Units.grouped(total)) operations succeeded" : nil,
            counts.summary.isEmpty ? nil : (runs > 1 ? "per run up to " : "") + counts.summary,
        ]
        return parts == [nil, nil] ? nil : parts.compactMap(\.self).joined(separator: "; ")
    }

    private static func outcome(_ outcome: Outcome, hasLines: Bool) {
        let text = outcome.expectation.description
        switch outcome.result {
        case .holds:
            if case .sometimes = outcome.expectation.claim, outcome.occurrences == 0 {
                return Terminal.print("        \(Terminal.yellow("?")) \(text): not in this run")
            }
            var note = ""
            if case .sometimes = outcome.expectation.claim { note = " (\(outcome.occurrences) times in this run)" }
            if let remark = outcome.note { note = " (\(remark))" }
            if let failure = outcome.failure { note = ": \(failure.text)" }
            Terminal.print("        \(Terminal.green("+")) \(text)\(Terminal.faint(note))")
            if let failure = outcome.failure { evidence(failure) }
        case .broken(let violation):
            Terminal.print("        \(Terminal.red("x")) \(text): \(violation.text)")
            circumstances(outcome.failureContext, indent: "          ")
        case .unknown(let reason):
            let remark = outcome.untested == nil ? reason : hasLines ? "not tested" : "not tested, because \(reason)"
            Terminal.print("        \(Terminal.yellow("?")) \(text): \(remark)")
        }
    }

    private static func metrics(_ metrics: Metrics) {
        var parts: [String] = []
        func add(_ count: Int64, _ name: String) {
            if count > 0 { parts.append("\(Units.grouped(UInt64(count))) \(name)") }
        }
        add(metrics.elections, "elections")
        add(metrics.commit, "committed entries")
        add(metrics.refusedChanges, "refused changes")
        add(metrics.committed, "answers")
        if metrics.commitLatency.count > 0 {
            let median = Units.rounded(metrics.commitLatency.statistic(.p50))
            let tail = Units.rounded(metrics.commitLatency.statistic(.p99))
            parts.append("latency p50 \(median) p99 \(tail)")
        }
        add(metrics.writes, "gossip writes")
        add(metrics.storageFaults, "disk faults")
        add(metrics.withheldFaults, "withheld")
        add(metrics.refusedStarts, "refused starts")
        add(metrics.suspicions, "suspicions")
        add(metrics.deaths, "death reports")
        add(metrics.messages, "messages")
        add(metrics.lostMessages, "lost")
        if !parts.isEmpty { Terminal.print(Terminal.faint("        " + parts.joined(separator: ", "))) }
    }

    /// Prints a run in full, by default with its own verdict.
    static func seed(_ report: Report, _ verdict: Verdict? = nil) {
        let verdict = verdict ?? report.checkedVerdict
        Terminal.print(
            "\(label(verdict)) seed \(report.seed): \(report.end), \(Units.grouped(report.events)) events, "
                + "digest \(report.digest)")
        verdicts(report)
    }

    /// Prints every expectation of a run, the evidence against it, and the metrics.
    ///
    /// - Parameter hasLines: Whether the run has a scenario file that advice can refer to, which a recording lacks.
    package static func verdicts(_ report: Report, hasLines: Bool = true) {
        for outcome in report.outcomes {
            TextPrinter.outcome(outcome, hasLines: hasLines)
            if case .broken(let violation) = outcome.result { evidence(violation) }
        }
        idle(report.ineffectiveLines)
        if hasLines { untested(report.outcomes.compactMap { $0.untested }) }
        metrics(report.metrics)
    }

    /// Prints an expected failure of one of many runs.
    static func failure(_ outcome: Outcome, seed: UInt64) {
        guard let failure = outcome.failure else { return }
        let text = "\(outcome.expectation), such as seed \(seed)"
        Terminal.print("        \(Terminal.green("+")) \(text)\(Terminal.faint(": \(failure.text)"))")
        evidence(failure)
    }

    /// Prints the notes on a file's runs when the runs themselves are not shown.
    static func notes(_ outcomes: [Outcome]) {
        for outcome in outcomes {
            guard let note = outcome.note else { continue }
            Terminal.print("        \(Terminal.yellow("!")) \(outcome.expectation): \(note)")
        }
    }

    /// Returns a note on the measures that did not finish; `nil` if there are none.
    static func unfinishedMeasures(in sweeps: [Sweep]) -> String? {
        let count = sweeps.reduce(0) { $0 + $1.unfinishedMeasureCount }
        guard count > 0 else { return nil }
        return "in \(count) \(count == 1 ? "run" : "runs"), a measure has no value because it had not ended"
    }

    /// Prints the timeline lines that had no effect, with advice for each.
    static func idle(_ lines: [UntestedLine]) {
        for line in lines { explain(line, "had no effect") }
    }

    /// Prints the expectations that nothing could have broken, with advice for each.
    static func untested(_ lines: [UntestedLine]) {
        for line in lines { explain(line, "was not tested") }
    }

    /// Prints the workloads whose clients missed their target rate by more than 10%, and why.
    static func paces(_ paces: [WorkloadThroughput]) {
        for pace in paces {
            guard let (reason, advice) = pace.shortfall else { continue }
            explain(
                pace.location, "reached \(pace.reachedRate) instead of \(pace.askedRate): \(pace.text)", reason, advice)
        }
    }

    private static func explain(_ line: UntestedLine, _ what: String) {
        explain(line.location, "\(what): \(line.text)", line.reason, line.advice)
    }

    private static func explain(_ location: Scenario.Location, _ what: String, _ reason: String, _ advice: String) {
        Terminal.print("        \(Terminal.yellow("!")) line \(location.line) \(what)")
        Terminal.print("          \(reason): \(advice)")
    }

    /// Prints the expectations over all seeds that no seed met.
    static func missed(_ sweep: Sweep, isComplete: Bool) {
        for text in sweep.unsatisfiedMarks where sweep.brokenCount == 0 {
            Terminal.print("        \(Terminal.yellow("!")) \(text)")
        }
        guard isComplete, !sweep.hasAbortedRun else {
            for missed in sweep.missedLines { explain(missed.line, "did not occur") }
            return
        }
        for expectation in sweep.missed {
            Terminal.print("        \(Terminal.red("x")) \(expectation.claim.description): in none of the seeds")
        }
    }

    /// Prints a file's partial results after Ctrl-C.
    ///
    /// - Parameter count: The number of runs that the file asks for.
    static func stopped(
        _ file: ScenarioFile, _ sweep: Sweep, _ runs: [WorkerPool.Stopped], _ failures: [Report], of count: UInt64
    ) {
        Terminal.print("\(Terminal.yellow("stopped")) \(Terminal.bold(file.path))  \(file.scenario.title)")
        if count > 1 {
            Terminal.print(
                "        \(sweep.runCount) of \(count) runs ended: \(sweep.heldCount) held, "
                    + "\(sweep.brokenCount) broken, \(sweep.unknownCount) unknown")
        }
        for run in runs.prefix(failureLimit) {
            let broken = run.broken.isEmpty ? "nothing broken" : Terminal.red("broken: \(run.broken[0])")
            Terminal.print("        \(run.position): \(broken)")
        }
        for report in failures {
            Terminal.print("  reproduce: \(Terminal.bold("mesh replay \(file.path.shellWord) --seed \(report.seed)"))")
        }
    }

    static func total(_ totals: ReplayTotals, _ wall: Duration) {
        let colour = totals.held == totals.files ? Terminal.green : Terminal.red
        Terminal.print(
            colour("\(totals.held) of \(totals.files) scenarios held")
                + ": \(totals.runs) runs, \(totals.simulated) simulated, \(Units.grouped(totals.events)) events in "
                + "\(Units.wall(wall)) (\(Units.ratio(totals.simulated, wall)))")
    }

    package static func table(_ headers: [String], _ rows: [[String]]) {
        Terminal.print(String(TableFormat.table(headers, rows, indent: 8).dropLast()))
    }
}

// MARK: - Failures

extension TextPrinter {
    /// Prints a run that is broken or unknown: the property, the evidence, the last events and how to reproduce it.
    static func failure(_ file: ScenarioFile, _ report: Report, _ options: ReplaySubcommand.Options) {
        Terminal.print("")
        Terminal.print("\(label(report.verdict)) \(file.path), seed \(report.seed), at \(report.end)")
        var known: [FailureContext] = []
        let isOfPrograms = file.scenario.kind is any ExternalInspector
        for outcome in report.outcomes where isShown(outcome, report.verdict) {
            let line = outcome.expectation.location.line
            Terminal.print("  line \(line): \(Terminal.bold(outcome.expectation.claim.description))")
            switch outcome.result {
            case .broken(let violation):
                explain(violation, outcome.failureContext.filter { !known.contains($0) }, isOfPrograms: isOfPrograms)
                known += outcome.failureContext
            case .unknown(let reason): Terminal.print("    unknown: \(reason)")
            case .holds: break
            }
        }
        if report.verdict == .unknown, !report.outcomes.contains(where: { isShown($0, .unknown) }) {
            for reason in report.unknownReasons { Terminal.print("    unknown: \(reason)") }
        }
        if report.verdict == .broken {
            unlistedViolation(report, isOfPrograms: isOfPrograms)
            let explanation = FailureExplanation(report, of: file.scenario, until: options.until)
            for line in explanation?.context ?? [] { Terminal.print("  " + line) }
            if explanation?.record.showsLastEvents ?? true {
                lastEvents(of: file.scenario.run(seed: report.seed, trace: .text, until: options.until), report)
            }
        }
        for warning in file.scenario.advice { Terminal.print("  \(Terminal.yellow("!")) \(warning.message)") }
        var command = "mesh replay \(file.path.shellWord) --seed \(report.seed)"
        if let until = options.until { command += " --until \(until)" }
        Terminal.print("  reproduce: \(Terminal.bold(command))")
    }

    /// Whether to print an outcome: broken ones always, and unknown ones if the run's verdict is unknown.
    private static func isShown(_ outcome: Outcome, _ verdict: Verdict) -> Bool {
        switch outcome.result {
        case .holds: false
        case .broken: true
        case .unknown: verdict == .unknown
        }
    }

    /// Prints what prevented an expectation from holding, most relevant first.
    private static func circumstances(_ circumstances: [FailureContext], indent: String) {
        for line in FailureText.lines(of: circumstances) { Terminal.print("\(indent)- \(line)") }
    }

    private static func explain(_ violation: Violation, _ circumstances: [FailureContext], isOfPrograms: Bool) {
        if violation.property != ScenarioProperties.expectation {
            Terminal.print("    \(violation.property): \(violation.property.sentence)")
        }
        Terminal.print("    \(Terminal.red(violation.text))")
        self.circumstances(circumstances, indent: "    ")
        guard isOfPrograms else { return evidence(violation) }
        for line in FailureExplanation.lines(of: violation) { Terminal.print("  " + line) }
    }

    private static func evidence(_ violation: Violation) {
        for evidence in violation.evidence {
            guard evidence.event != 0 || evidence.node != NodeID(0) else {
                Terminal.print("      \(evidence.text)")
                continue
            }
            let nodePrefix = evidence.node.rawValue == 0 ? "" : "\(evidence.node) "
            Terminal.print("      event \(evidence.event) at \(evidence.time): \(nodePrefix)\(evidence.text)")
        }
    }

    /// Prints the violation of a property that every run must satisfy, which is not an expectation in the file.
    static func unlistedViolation(_ report: Report, isOfPrograms: Bool = false) {
        let isListed = report.outcomes.contains { if case .broken = $0.result { true } else { false } }
        guard report.verdict == .broken, !isListed, let violation = report.violation else { return }
        explain(violation, [], isOfPrograms: isOfPrograms)
    }

    /// Repeats a broken run, which must be set up to trace as text, and prints the end of its trace.
    static func lastEvents(of fresh: any ErasedRun, _ report: Report) {
        var run = fresh
        let noticed = report.violation?.evidence.last?.event ?? report.events
        let last = noticed == 0 ? report.events : noticed
        let lead = last > 40 ? last - 40 : 0
        while run.eventCount < lead, !run.advance(events: min(100_000, lead - run.eventCount)) { _ = run.takeTrace() }
        _ = run.takeTrace()
        _ = run.advance(events: last - min(last, run.eventCount))
        var lines = String(decoding: run.shortNames.short(run.takeTrace()), as: UTF8.self).split(separator: "\n")
        guard !lines.isEmpty else { return }
        if lines.count > 30 { lines.removeFirst(lines.count - 30) }
        Terminal.print("  the last events (number, time, node, event and its effects):")
        for line in lines { Terminal.print("  " + line) }
    }
}
