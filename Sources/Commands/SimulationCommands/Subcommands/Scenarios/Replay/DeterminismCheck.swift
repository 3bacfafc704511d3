import Foundation
import MeshCore
import Scenarios
import Simulator

/// `mesh replay --verify`: checks that another process gets the same digests for the same seeds.
///
/// A second process has different hash seeds, addresses and start times. If any of them affects a run, the digests
/// differ.
enum DeterminismCheck {
    static func run(_ files: [ScenarioFile], _ options: ReplaySubcommand.Options) throws -> ExitStatus {
        var worst = ExitStatus.success
        if let file = files.first(where: { !$0.scenario.policy.isDeterministic }) {
            throw UsageError(
                "\(file.path) runs a program in real time, so its runs are not deterministic",
                hint: "see docs/guides/unmodified-programs.md for what virtual time needs")
        }
        for file in files {
            let seeds = options.seeds ?? file.scenario.seeds
            let unit = file.scenario.variations.isEmpty ? "seeds" : "runs"
            var runs: [Fingerprint] = []
            var sweep = Sweep(file.scenario, maxUnknown: options.maxUnknown)
            var cells: [Sweep] = []
            var failures = FailedRuns()
            // Each cell of a sweep is a separate scenario; both processes run them in the same order.
            for cell in file.scenario.cells {
                var cellSweep = Sweep(cell.scenario, maxUnknown: options.maxUnknown)
                try WorkerPool.run(cell.scenario, seeds, options, label: file.path) { report in
                    runs.append(Fingerprint(seed: report.seed, digest: report.digest.description))
                    sweep.add(report)
                    cellSweep.add(report)
                    failures.add(report)
                }
                cells.append(cellSweep)
            }
            let isComplete = options.isComplete
            let verdict = sweep.verdict(isComplete: isComplete, cells: cells)
            worst = ReplaySubcommand.worse(worst, ExitStatus(verdict))
            let others = try otherRuns(file, options)
            let shared = zip(runs, others).prefix { $0 == $1 }.count
            guard shared < max(runs.count, others.count) else {
                Terminal.print("\(Terminal.green("same")) \(file.path): \(runs.count) \(unit), two processes")
                if verdict != .held { Terminal.print("\(TextPrinter.label(verdict)) \(file.path)") }
                TextPrinter.idle(sweep.ineffectiveLines)
                TextPrinter.untested(sweep.untested(isComplete: isComplete))
                TextPrinter.missed(sweep, isComplete: isComplete)
                failures.print(file, sweep, options)
                continue
            }
            let seed = (shared < runs.count ? runs[shared] : others[shared]).seed
            worst = .notDeterministic
            Terminal.print("\(Terminal.red("not deterministic")) \(file.path): seed \(seed)")
            if file.scenario.variations.isEmpty {
                Terminal.print(try firstDifference(file, seed, options))
                if let hint = file.scenario.kind.nondeterminismHint { Terminal.print("  \(hint)") }
            } else {
                Terminal.print("  in cell \(UInt64(shared) / max(seeds.count, 1) + 1) of its table")
            }
        }
        return worst
    }

    private struct Fingerprint: Equatable {
        var seed: UInt64
        var digest: String
    }

    /// Repeats the runs in a second process of this executable, in the same order.
    private static func otherRuns(_ file: ScenarioFile, _ options: ReplaySubcommand.Options) throws -> [Fingerprint] {
        try call(file, options, ["--json"]).split(separator: 10).compactMap { line in
            guard let run = try? JSON(parsing: Array(line)), let seed = run["seed"]?.literal.flatMap({ UInt64($0) }),
                let digest = run["digest"]?.string
            else { return nil }
            return Fingerprint(seed: seed, digest: digest)
        }
    }

    /// Repeats the run in both processes with a trace, and compares line by line.
    private static func firstDifference(
        _ file: ScenarioFile, _ seed: UInt64, _ options: ReplaySubcommand.Options
    ) throws -> String {
        var run = file.scenario.run(seed: seed, trace: .jsonLines, until: options.until)
        _ = run.advance()
        var narrowed = options
        narrowed.seeds = Scenario.Seeds([Scenario.SeedRange(seed, seed)])
        let theirs = try call(file, narrowed, ["--trace", "-"])
        guard let difference = TraceDifference.first(run.takeTrace(), theirs) else {
            return "  the traces of a second pair of runs are equal: the difference is intermittent"
        }
        return """
              the first event that differs is line \(difference.line) of the trace
                here   \(difference.left)
                there  \(difference.right)
            """
    }

    private static func call(_ file: ScenarioFile, _ options: ReplaySubcommand.Options, _ extraArguments: [String])
        throws -> [UInt8]
    {
        let process = Process()
        process.executableURL = Platform.executable
        var arguments = ["replay", file.path] + extraArguments
        if let seeds = options.seeds {
            let texts = seeds.ranges.map { $0.first == $0.last ? "\($0.first)" : "\($0.first)..\($0.last)" }
            arguments += ["--seed", texts.joined(separator: ",")]
        }
        if let until = options.until { arguments += ["--until", "\(until.nanoseconds)ns"] }
        process.arguments = arguments
        let pipe = Pipe()
        process.standardOutput = pipe
        do { try process.run() } catch { throw UsageError("cannot start the second process: \(error)") }
        ProcessGroups.add(process.processIdentifier)
        defer { ProcessGroups.remove(process.processIdentifier) }
        let output = [UInt8](pipe.fileHandleForReading.readDataToEndOfFile())
        process.waitUntilExit()
        return output
    }
}
