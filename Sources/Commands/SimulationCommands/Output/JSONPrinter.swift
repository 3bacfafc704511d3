import MeshCore
import Scenarios
import Simulator

/// Prints results as JSON: one object for each run, then one for the file.
enum JSONPrinter {
    static func run(_ file: ScenarioFile, _ report: Report, cell: [String] = []) {
        var json: JSON = ["file": .text(file.path), "title": .text(file.scenario.title.description)]
        if !cell.isEmpty { json.add("cell", .texts(cell)) }
        json += JSON(report)
        let measures = zip(file.scenario.measures, report.measures).map { measure, value in
            (measure.metric.description, value.map { JSON.digits("\($0)") } ?? .null)
        }
        if !measures.isEmpty { json.add("measures", .object(measures)) }
        let unfinished = zip(measures, report.measurements).filter { $0.1 == .unfinished }.map { $0.0.0 }
        if !unfinished.isEmpty { json.add("unfinished_measures", .texts(unfinished)) }
        Terminal.print("\(json)")
    }

    /// - Parameters:
    ///   - isComplete: Whether every seed of the file was run.
    ///   - isStopped: Whether Ctrl-C interrupted the runs.
    static func file(
        _ file: ScenarioFile, _ sweep: Sweep, _ verdict: Verdict, isComplete: Bool, isStopped: Bool = false,
        cellExcesses: [String] = []
    ) {
        var json: JSON = [
            "file": .text(file.path), "verdict": .text(verdict.text), "runs": .number(sweep.runCount),
            "held": .number(sweep.heldCount), "broken": .number(sweep.brokenCount),
            "unknown": .number(sweep.unknownCount), "events": .number(sweep.events),
            "simulated_ns": .number(UInt64(max(sweep.simulated.nanoseconds, 0))),
            "sweep_digest": .text(sweep.digest.description),
        ]
        if isStopped { json.add("complete", .flag(false)) }
        json += [
            "missed": .texts(sweep.missed.map { $0.claim.description }),
            "idle_lines": .list(sweep.ineffectiveLines.map { JSON($0) }),
            "untested": .list(sweep.untested(isComplete: isComplete).map { JSON($0) }),
            "workloads": .list(sweep.throughputs.map { JSON($0) }),
        ]
        // A digest's note is in the object of its run.
        let notes = sweep.notes.filter { if case .digest = $0.expectation.claim { false } else { true } }
        let texts = notes.map { "\($0.expectation): \($0.note ?? "")" } + sweep.unsatisfiedMarks
        if !texts.isEmpty { json.add("notes", .texts(texts)) }
        if verdict == .unknown { json.add("gaps", .texts(sweep.gapReasons(isComplete: isComplete) + cellExcesses)) }
        Terminal.print("\(json)")
    }
}
