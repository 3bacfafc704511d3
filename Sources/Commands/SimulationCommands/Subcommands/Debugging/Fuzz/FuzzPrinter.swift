import HistoryCheckers
import Foundation
import MeshCore
import Scenarios
import Simulator

/// Prints the results of a campaign.
enum FuzzPrinter {
    /// Prints one failure: the property, the size of the shrunk scenario, and the command that reproduces it.
    static func failure(_ bundle: FailureBundle, _ options: FuzzOptions) {
        let failure = bundle.failure
        if options.annotates { Terminal.print(annotation(bundle)) }
        guard !options.isJSON else { return }
        let text = (bundle.shrunk?.report ?? bundle.first).violation?.text ?? ""
        let from = bundle.job.path.map { "\($0), " } ?? ""
        Terminal.print(
            "\(Terminal.red("FAILED")) \(Terminal.bold("\(failure.signature.property)"))  "
                + "(\(from)seed \(bundle.job.seed), \(failure.count) runs)")
        Terminal.print("  \(text)")
        for line in bundle.explanation?.lines ?? [] { Terminal.print("  \(line)") }
        if let shrunk = bundle.shrunk {
            let job = bundle.job
            Terminal.print("  " + shrunk.summary(from: job.scenario, seed: job.seed, isOutOfTime: bundle.isOutOfTime))
            if bundle.folder == nil {
                for line in shrunk.text(from: bundle.job.scenario, seed: bundle.job.seed).split(
                    separator: "\n", omittingEmptySubsequences: false)
                {
                    Terminal.print("    \(line)")
                }
            }
        }
        if bundle.shrunk == nil, bundle.isOutOfTime { Terminal.print("  not shrunk: out of time") }
        if let diskModel = bundle.diskModel { Terminal.print("  \(diskModel.text)") }
        Terminal.print("  reproduce with: \(Terminal.bold(bundle.command))")
        Terminal.print("  set aside with: --known \(failure.signature.name)")
        for line in bundle.otherCauseLines { Terminal.print("  \(line)") }
    }

    /// Prints GitHub Actions annotations for the coverage marks that were missed.
    static func annotate(_ missed: [CoverageMarkFile.MissedMark], in path: String?) {
        let location =
            "file=\(escapedProperty(path ?? "")),title=\(escapedProperty("a coverage mark is no longer reached"))"
        for mark in missed {
            Terminal.print("::error \(location)::\(escapedData(mark.text))")
        }
    }

    /// Formats a failure as a GitHub Actions annotation.
    private static func annotation(_ bundle: FailureBundle) -> String {
        let violation = bundle.first.violation?.text ?? ""
        let file = bundle.job.path ?? bundle.folder.map { "\($0)/scenario.mesh" } ?? "scenario.mesh"
        let message = "\(violation)\nreproduce with: \(bundle.command)"
        return
            "::error file=\(escapedProperty(file)),title=\(escapedProperty("\(bundle.failure.signature.property)"))::"
            + escapedData(message)
    }

    private static func escapedData(_ text: String) -> String {
        escaped(text, ["%", "\r", "\n"])
    }

    private static func escapedProperty(_ text: String) -> String {
        escaped(text, ["%", "\r", "\n", ":", ","])
    }

    /// Percent-encodes the given scalars; it works on scalars because CR LF is a single character.
    private static func escaped(_ text: String, _ special: [Unicode.Scalar]) -> String {
        var result = ""
        for scalar in text.unicodeScalars {
            if special.contains(scalar) {
                result += "%" + (scalar.value < 16 ? "0" : "") + String(scalar.value, radix: 16, uppercase: true)
            } else {
                result.unicodeScalars.append(scalar)
            }
        }
        return result
    }

    static func summary(_ outcome: CampaignOutcome, isJSON: Bool) {
        guard !isJSON else { return Terminal.print(json(outcome)) }
        let record = outcome.record
        let tally = record.campaign
        for run in record.nondeterministicRuns {
            Terminal.print("\(Terminal.red("NOT DETERMINISTIC")) \(run.file ?? "generated"), seed \(run.seed)")
            Terminal.print("  \(run.text)")
        }
        printOmittedFailures(outcome)
        if record.regressions.runs > 0 {
            Terminal.print("regressions: \(record.regressions.runs) runs, \(record.regressions.broken) broken")
        }
        for group in outcome.knownRuns { Terminal.print("\(Terminal.yellow("known")): \(group.text)") }
        printUnknownRuns(outcome)
        let failed =
            switch outcome.verdict {
            case .held: Terminal.green(outcome.headline)
            case .broken: Terminal.red(outcome.headline)
            case .unknown: Terminal.yellow(outcome.headline)
            }
        let unknownBranches = tally.unknown - tally.unknownRuns
        let known: String = outcome.knownCount > 0 ? "\(outcome.knownCount) set aside, " : ""
        let early = outcome.isMerged ? "runs are missing: " : "stopped early: "
        Terminal.print(
            "\(outcome.isComplete ? failed : Terminal.yellow(early) + failed): "
                + "\(Units.grouped(tally.runs)) runs from seed \(record.plan.firstSeed) on, \(tally.broken) broken in "
                + "\(tally.failures.count)\(tally.unlisted > 0 ? " and more" : "") ways, \(tally.unknownRuns) unknown, "
                + "\(known)\(tally.verified) run twice, \(tally.branches) more branches"
                + (unknownBranches > 0 ? " (\(unknownBranches) unknown)" : ""))
        let simulated = Interval(nanoseconds: tally.simulatedNanoseconds)
        let wall = outcome.isMerged ? .milliseconds(Int64(record.milliseconds)) : outcome.wall
        Terminal.print(
            "\(simulated) simulated, \(Units.grouped(tally.events)) events in \(Units.wall(wall)): "
                + "\(Units.perSecond(tally.runs, wall)) runs/s\(DebugBuild.isCurrent ? " of a debug build" : ""), "
                + "\(Units.ratio(simulated, wall)) real time; "
                + "\(tally.marks.count { $0.first != nil }) of \(tally.marks.count) marks reached")
        if record.plan.exploration == CampaignSettings.everyBoundary {
            Terminal.print(
                "\(Units.grouped(tally.runs)) of \(Units.grouped(record.plan.runs ?? 0)) boundaries: "
                    + "a crash before and after each sync of each node")
        }
        printOperations(outcome)
        printPoints(tally.caveats)
        Terminal.print(states(outcome))
        if outcome.shrinkTimeouts > 0 {
            Terminal.print(
                Terminal.yellow("\(outcome.shrinkTimeouts) of \(shown(outcome)) failures are not fully shrunk")
                    + ": --shrink-time ended after \(Units.wall(outcome.shrinkTime)); \"mesh shrink\" continues")
        }
        for mark in tally.marks where mark.first == nil { Terminal.print("  never: \(mark.text)") }
        for mark in outcome.missedMarks { Terminal.print("\(Terminal.red("COLD")) \(mark.text)") }
        if let path = outcome.marks, !outcome.missedMarks.isEmpty {
            Terminal.print(
                "  after an intended change to the generator or checkers, run --marks \(path) --update-marks")
        } else if outcome.marks != nil, !outcome.isComplete {
            Terminal.print("coverage marks not checked: the campaign is incomplete")
        }
        for problem in record.problems { Terminal.print("\(Terminal.red("PROBLEM")) \(problem)") }
        for file in outcome.untested {
            for line in file.lines {
                Terminal.print("\(Terminal.yellow("note")): \(line.place(in: file.file)) \(line.what): \(line.text)")
                Terminal.print("  \(line.reason): \(line.advice)")
            }
        }
        for note in outcome.notes { Terminal.print("\(Terminal.yellow("note")): \(note)") }
        Terminal.print("campaign digest \(tally.digest)")
    }

    /// Prints what became of the clients' operations.
    private static func printOperations(_ outcome: CampaignOutcome) {
        let totals = outcome.record.campaign.operations
        var parts: [String] = []
        if totals.succeeded + totals.failed + totals.unanswered > 0 {
            parts = [
                "\(Units.grouped(totals.succeeded)) succeeded", "\(Units.grouped(totals.failed)) failed",
                "\(Units.grouped(totals.unanswered)) unanswered",
            ]
        }
        if totals.unobserved > 0 { parts.append("\(Units.grouped(totals.unobserved)) of kinds without replies") }
        if !parts.isEmpty { Terminal.print("operations: \(parts.joined(separator: ", "))") }
        let counts: String = outcome.record.campaign.evidenceCounts.summary
        if outcome.verdict == .held, !counts.isEmpty { Terminal.print("tested: per run up to \(counts)") }
    }

    /// Prints why runs were unknown, and the files that no run decided.
    private static func printUnknownRuns(_ outcome: CampaignOutcome) {
        let label = Terminal.yellow("unknown")
        for group in outcome.unknownReasons { Terminal.print("\(label): \(group.text)") }
        if outcome.unlistedUnknown > 0 {
            Terminal.print("\(label): \(outcome.unlistedUnknown) runs whose reasons are not listed")
        }
        for text in outcome.record.unfinished { Terminal.print("\(label): \(text)") }
        for group in outcome.timedOutRuns { Terminal.print("\(Terminal.yellow("TIMED OUT")) \(group.text)") }
        guard outcome.verdict == .unknown else { return }
        for source in outcome.neverDecided { Terminal.print("\(Terminal.yellow("NEVER DECIDED")) \(source)") }
        for text in outcome.excesses { Terminal.print("\(Terminal.yellow("TOO MANY UNKNOWN")) \(text)") }
        if !outcome.excesses.isEmpty { Terminal.print("  \(TextPrinter.excessAdvice)") }
    }

    /// Describes the number of state classes, and whether more are likely.
    private static func states(_ outcome: CampaignOutcome) -> String {
        let states = outcome.record.states
        let count = "\(states.isFull ? "at least " : "")\(Units.grouped(states.count)) state classes"
        return outcome.isStable == true ? "\(count); new ones are rare" : count
    }

    /// The number of failures that are shown in full.
    private static func shown(_ outcome: CampaignOutcome) -> Int {
        outcome.findings.count { $0.failure.bundle != nil }
    }

    /// Prints the number of failures that are not shown in full.
    private static func printOmittedFailures(_ outcome: CampaignOutcome) {
        let withoutBundle = outcome.findings.filter { $0.failure.bundle == nil }
        let shown = shown(outcome)
        if let first = withoutBundle.first {
            let location = outcome.folders.map { "listed in \($0)/\(CampaignRecord.fileName)" } ?? "listed by --json"
            Terminal.print(
                Terminal.yellow("\(withoutBundle.count) more distinct failures")
                    + ": only \(shown) are shrunk and saved; the others are \(location), such as")
            Terminal.print("  \(outcome.command(of: first.failure))")
        }
        let unlisted = outcome.record.campaign.unlisted
        guard unlisted > 0 else { return }
        Terminal.print(
            Terminal.yellow("\(unlisted) runs")
                + " had failures beyond the first \(FuzzTally.signatureLimit) distinct ones, and are only counted")
    }

    private static func printPoints(_ caveats: RunCaveats) {
        let all: [String] = caveats.missedPoints
        guard !all.isEmpty || !caveats.hitPoints.isEmpty else { return }
        let head: String =
            "faults were aimed at \(caveats.hitPoints.count) of \(caveats.hitPoints.count + all.count) points"
        Terminal.print(head + (all.isEmpty ? "" : "; none has hit:"))
        // A server has hundreds of log lines, which matter least.
        let shown: ArraySlice<String> = (all.filter { !$0.hasPrefix("print") } + all.filter { $0.hasPrefix("print") })
            .prefix(8)
        for point in shown { Terminal.print("  \(point)") }
        if all.count > shown.count { Terminal.print("  and \(all.count - shown.count) more, which --json lists") }
    }

    private static func json(_ outcome: CampaignOutcome) -> String {
        let record = outcome.record
        let tally = record.campaign
        var json: JSON = [
            "first_seed": .number(record.plan.firstSeed), "runs": .number(tally.runs),
            // "complete" and "stable" are strings in the released format.
            "complete": outcome.isComplete ? "yes" : "no", "is_complete": .flag(outcome.isComplete),
        ]
        json.add("missing", outcome.isMerged ? .texts(record.missing) : nil)
        json += [
            "futures": .number(tally.branches), "broken": .number(tally.broken), "undecided": .number(tally.unknown),
            "run_twice": .number(tally.verified), "not_deterministic": .count(record.nondeterministicRuns.count),
            "events": .number(tally.events), "simulated_ns": .number(UInt64(max(tally.simulatedNanoseconds, 0))),
            "wall_ms": .number(record.milliseconds), "campaign_digest": .text(tally.digest),
            "states": .number(record.states.count),
        ]
        if let isStable = outcome.isStable {
            json += ["stable": isStable ? "yes" : "no", "is_stable": .flag(isStable)]
        }
        json += ["hit_points": .texts(tally.caveats.hitPoints), "missed_points": .texts(tally.caveats.missedPoints)]
        json.add("not_shrunk_wholly", outcome.shrinkTimeouts > 0 ? .number(UInt64(outcome.shrinkTimeouts)) : nil)
        let untested = outcome.untested.flatMap { file in
            file.lines.map { line -> JSON in
                [
                    "file": .text(file.file), "line": .number(UInt64(line.line)), "text": .text(line.text),
                    "what": .text(line.what), "reason": .text(line.reason), "advice": .text(line.advice),
                ]
            }
        }
        let marks = tally.marks.map { mark -> JSON in
            [
                "text": .text(mark.text), "count": .number(mark.count), "runs": .number(mark.runs),
                "asked": .number(mark.asked),
            ]
        }
        json += [
            "regression_runs": .number(record.regressions.runs),
            "regressions_broken": .number(record.regressions.broken), "problems": .texts(record.problems),
            "untested": .list(untested), "marks": .list(marks),
        ]
        json.add("cold_marks", outcome.marks == nil ? nil : .texts(outcome.missedMarks.map(\.mark.text)))
        json += [
            "verdict": .text(outcome.verdict.text), "never_decided": .texts(outcome.neverDecided),
            "unknown_reasons": .list(outcome.unknownReasons.map(\.json)),
            "unlisted_unknown": .number(outcome.unlistedUnknown), "unfinished": .texts(outcome.record.unfinished),
        ]
        json += [
            "unknown_runs": .number(tally.unknownRuns), "run_counts": .list(tally.caveats.counts.map(\.json)),
            "too_many_unknown": .texts(outcome.excesses), "timed_out": .list(outcome.timedOutRuns.map(\.json)),
            "notes": .texts(outcome.notes), "known": .list(outcome.knownRuns.map(\.json)),
        ]
        json += [
            "operations": tally.operations.json, "tested": tally.evidenceCounts.json,
            "not_recovered": .list(tally.caveats.stalledRuns.map(\.json)),
            "unlisted_broken": .number(tally.unlisted),
            "failures": .list(outcome.findings.map { Self.json($0.failure, outcome) }),
        ]
        return "\(json)"
    }

    private static func json(_ failure: TallyRecord.Failure, _ outcome: CampaignOutcome) -> JSON {
        var json: JSON = [
            "promise": .text(failure.property), "signature": .text(failure.signature), "shape": .text(failure.shape),
            "text": .text(failure.text), "seed": .number(failure.seed),
        ]
        json.add("file", failure.file.map { .text($0) })
        json += ["runs": .number(failure.runs), "digest": .text(failure.digest)]
        if let shrunk = failure.bundle?.shrunk {
            json += [
                "shrunk_lines": .number(shrunk.lines), "shrunk_nodes": .number(shrunk.nodes),
                "shrunk": .text(shrunk.text),
            ]
        }
        json.add("disk_model", failure.bundle?.diskModel.map { .text($0) })
        json.add("folder", outcome.folder(of: failure).map { .text($0) })
        json.add("command", .text(outcome.command(of: failure)))
        return json
    }
}
