import Foundation
import MeshCore
import Scenarios
import Simulator

/// `mesh replay`: runs scenarios and prints the results.
package enum ReplaySubcommand {
    static let definition = Subcommand(
        name: "replay",
        group: .scenarios,
        summary: "run scenarios and check their expectations",
        operands: "FILE...",
        options: [
            Option(name: "--seed", value: "N|A..B", summary: "run these seeds instead of the file's own"),
            Option(name: "--until", value: "T", summary: "stop at this virtual time, such as 5s"),
            Option(
                name: "--trace", value: "OUT.jsonl",
                summary: "write every step of one seed of one file (- is stdout)"),
            Option(
                name: "--trace-format", value: "NAME",
                summary: "jsonl, or etcd-raft for the trace validation of etcd-io/raft (default: jsonl)"),
            Option(
                name: "--disks", value: "FOLDER",
                summary: "write the final disk of every node as real files, for one seed of one file"),
            Option(
                name: "--out", value: "FOLDER",
                summary: "when recordings break a property, save the report, trace, diagram and recordings"),
            Option(
                name: "--without-payloads", value: nil,
                summary: "with --out: replace all values in the recordings, to share them"),
            Option(name: "--json", value: nil, summary: "print one JSON object per run, then one per file"),
            Option(
                name: "--effective", value: nil,
                summary: "print the scenario with the values that the seed chooses, and exit"),
            Option(name: "--verify", value: nil, summary: "run twice, in two processes, and show the first difference"),
            Option(
                name: "--real", value: nil,
                summary:
                    "run one seed with real local processes, in real time; see docs/guides/replaying-in-real-time.md"),
            Option(name: "--keep", value: "FOLDER", summary: "with --real: save the nodes' disks and recordings here"),
            Option(
                name: "--output", value: nil, summary: "print what the processes of one run print, with virtual times"),
            Option(name: "--attach", value: nil, summary: "with --until: keep the stopped processes for a debugger"),
            .maxUnknown,
            Option(name: "--jobs", value: "N", summary: "run N seeds in parallel (default: one per core)"),
            Option(name: "--verbose", value: nil, summary: "show every seed with its expectations and metrics"),
        ],
        details: """
            FILE is a scenario, or a folder that is searched for .mesh files. The same seed gives the same digest on
            every machine; unmodified programs also need the same environment.
            FILE.recording holds the inputs of one real node (see docs/guides/recordings.md). "mesh replay" runs the
            node on them again, and checks several recordings together as one cluster.
            """,
        exitStatuses: [
            .success: "every expectation held",
            .failure: "an expectation or a property was broken, or --real found a resource leak",
            .usage: "invalid arguments or files",
            .unknown: "the verdict is unknown: a checker could not decide, or a line or too many runs tested nothing",
            .notDeterministic: "a run was not deterministic, or differs from its recording",
            .contractViolation: "an external program violated the contract",
            .interrupted: "interrupted by Ctrl-C",
        ],
        examples: [
            ("mesh replay scenarios/raft/leader-cut-off.mesh", "every seed of the file"),
            ("mesh replay scenarios --seed 1..100", "a hundred seeds of every scenario"),
            ("mesh replay FILE --seed 7 --trace run.jsonl", "one run, with a trace of every step"),
            (
                "mesh replay FILE --trace-format etcd-raft --until 2s",
                "the steps of Raft, for etcd's TLA+ trace validation"
            ),
            ("mesh replay FILE --seed 7 --disks disks", "then \"mesh wal inspect disks/n1\" shows what node 1 wrote"),
            ("mesh replay n1.recording n2.recording n3.recording", "three real nodes, checked as one cluster"),
            ("mesh replay n1.recording n2.recording --out failure", "save the failure, with a diagram: run.html"),
            ("mesh replay FILE --seed 7 --effective", "the values that seed 7 chooses from the file's ranges"),
        ],
        run: { try run($0) })

    struct Options: Sendable {
        var seeds: Scenario.Seeds?
        var until: Instant?
        var trace: String?
        var isTraceForEtcd: Bool
        var disks: String?
        var isJSON: Bool
        var isVerbose: Bool
        var jobs: Int
        var maxUnknown: Ratio?
        /// Raised by Ctrl-C.
        let stop = StopFlag()

        init(_ arguments: Arguments) throws {
            seeds = try arguments.value("--seed").map { try OptionValueParser.seeds($0) }
            until = try arguments.value("--until").map { try OptionValueParser.instant($0) }
            let format = arguments.value("--trace-format") ?? "jsonl"
            isTraceForEtcd =
                try Suggestion.choice(format, "trace format", among: ["jsonl", "etcd-raft"]) { $0 }
                == "etcd-raft"
            trace = arguments.value("--trace") ?? (isTraceForEtcd ? "-" : nil)
            disks = arguments.value("--disks")
            isJSON = arguments.has("--json")
            isVerbose = arguments.has("--verbose")
            jobs = try arguments.jobs()
            maxUnknown = try arguments.maxUnknown()
        }

        /// The file and seed for an option that needs exactly one run.
        func single(_ files: [ScenarioFile], for option: String) throws -> (file: ScenarioFile, seed: UInt64) {
            guard files.count == 1, let file = files.first else {
                throw UsageError(
                    "\(option) takes one scenario file", hint: "choose one of the \(files.count) files")
            }
            let first = seeds?[0] ?? file.scenario.seeds[0]
            guard seeds?.count ?? 1 == 1 else {
                throw UsageError("\(option) takes one seed", hint: "add --seed \(first)")
            }
            return (file, first)
        }

        /// Whether the runs are those that the file asks for.
        var isComplete: Bool { seeds == nil && until == nil }

        /// Prints a single run in full, followed by a remark on the files written.
        func show(_ file: ScenarioFile, _ report: Report, _ remark: String) -> ExitStatus {
            let sweep = Sweep(only: report)
            let verdict = report.verdict
            if isJSON {
                JSONPrinter.run(file, report)
            } else {
                TextPrinter.seed(report, verdict)
                TextPrinter.missed(sweep, isComplete: false)
                var failures = FailedRuns()
                failures.add(report)
                failures.print(file, sweep, self)
                Terminal.print(remark)
            }
            return ExitStatus(verdict)
        }
    }

    static func run(_ arguments: Arguments) throws -> ExitStatus {
        try Files.protectInput(from: "--trace", in: arguments)
        if arguments.operands.contains(where: TabRecording.isAt) { try TabRecording.replay(arguments) }
        if try Recordings.areRecordings(arguments.operands) {
            return try Recordings.replay(arguments.operands, arguments)
        }
        if arguments.has("--out") || arguments.has("--without-payloads") {
            throw UsageError(
                "--out needs recordings",
                hint: "for scenarios, use \"mesh fuzz FILE --out FOLDER\"")
        }
        let options = try Options(arguments)
        try checkModes(arguments)
        guard !arguments.operands.isEmpty else {
            throw UsageError(
                "\"mesh replay\" needs a scenario file", hint: "\"mesh list\" shows the available scenarios")
        }
        var files: [ScenarioFile] = []
        var errors = ""
        for path in try Files.find(arguments.operands) {
            do { files.append(try Files.read(path)) } catch let error as ScenarioError { errors += error.text }
        }
        guard errors.isEmpty else {
            Terminal.write(errors, to: .standardError)
            return .usage
        }
        for file in files {
            guard let custom = file.scenario.cluster.custom else { continue }
            for option in ["--real", "--trace-format"] where arguments.has(option) {
                throw UsageError(
                    "\(option) is for the built-in protocols Raft, membership, gossip and broadcast",
                    hint: "\(file.path) runs \(custom.name); omit \(option)")
            }
        }
        if arguments.has("--real"), let file = files.first(where: { $0.scenario.steps != nil }) {
            throw UsageError("real processes cannot follow the \"steps\" of \(file.path)", hint: "omit --real")
        }
        if arguments.has("--real") { return try CommandLineTool.current.nodes.replay(files, arguments) }
        if arguments.has("--effective") { return printEffective(files, options) }
        for file in files { try file.checkRunnable() }
        if arguments.has("--output") || arguments.has("--attach") {
            return try ProcessWatch.watch(files, options, arguments)
        }
        if let disks = options.disks { return try DiskExport.write(files, options, to: disks) }
        if let trace = options.trace { return try writeTrace(files, options, to: trace) }
        if arguments.has("--verify") { return try DeterminismCheck.run(files, options) }
        return try replay(files, options)
    }

    /// Throws if the options ask for several ways to run a file, of which only one would happen.
    private static func checkModes(_ arguments: Arguments) throws {
        let modes = [
            ["--disks"], ["--trace", "--trace-format"], ["--output", "--attach"], ["--verify"], ["--effective"],
        ]
        let given = modes.compactMap { $0.first { arguments.has($0) && arguments.value($0) != "jsonl" } }
        guard given.count > 1 else { return }
        throw UsageError(
            "\(given[0]) and \(given[1]) cannot be combined", hint: "run the same seed once with each of them")
    }

    private static func printEffective(_ files: [ScenarioFile], _ options: Options) -> ExitStatus {
        for file in files {
            let seeds = options.seeds ?? file.scenario.seeds
            Terminal.write(file.scenario.sampled(seed: seeds[0]).explained, to: .standardOutput)
        }
        return .success
    }

    /// Runs all seeds of all files and prints the results.
    private static func replay(_ files: [ScenarioFile], _ options: Options) throws -> ExitStatus {
        var worst = ExitStatus.success
        var totals = ReplayTotals()
        options.stop.raiseOnSignals()
        Interruption.exitWhenOverdue()
        let start = ContinuousClock.now
        for file in files {
            let isTable = !file.scenario.variations.isEmpty
            let status =
                try isTable ? VariationTable.run(file, options, &totals) : replayOne(file, options, &totals)
            FailureExplanation.forgetAll()
            worst = worse(worst, status)
            if status == .interrupted { break }
        }
        if files.count > 1 && !options.isJSON { TextPrinter.total(totals, .now - start) }
        return worst
    }

    private static func replayOne(
        _ file: ScenarioFile, _ options: Options, _ totals: inout ReplayTotals
    ) throws -> ExitStatus {
        let seeds = options.seeds ?? file.scenario.seeds
        let start = ContinuousClock.now
        var sweep = Sweep(file.scenario, maxUnknown: options.maxUnknown)
        var failures = FailedRuns()
        var shown: Report?
        var expected: [(failure: Outcome, seed: UInt64)] = []
        let stopped = try WorkerPool.run(file.scenario, seeds, options, label: file.path) { report in
            sweep.add(report)
            failures.add(report)
            if options.until == nil { file.scenario.kind.didReplay(file, report) }
            if shown == nil { shown = report }
            for outcome in report.outcomes where outcome.failure != nil {
                let location = outcome.expectation.location
                guard !expected.contains(where: { $0.failure.expectation.location == location }) else { continue }
                expected.append((outcome, report.seed))
            }
            if options.isJSON { JSONPrinter.run(file, report) }
            if options.isVerbose && !options.isJSON { TextPrinter.seed(report) }
        }
        let isStopped = sweep.runCount < seeds.count
        let isComplete = options.isComplete && !isStopped
        let verdict = sweep.verdict(isComplete: isComplete, cells: [], isInterrupted: isStopped)
        totals.add(sweep, verdict)
        if isStopped {
            if options.isJSON {
                JSONPrinter.file(file, sweep, verdict, isComplete: false, isStopped: true)
            } else {
                TextPrinter.stopped(file, sweep, stopped, failures.shown, of: seeds.count)
            }
            return .interrupted
        }
        if options.isJSON {
            JSONPrinter.file(file, sweep, verdict, isComplete: isComplete)
        } else {
            TextPrinter.file(file, sweep, verdict, .now - start, single: seeds.count == 1 ? shown : nil)
            if !options.isVerbose || seeds.count > 1 {
                TextPrinter.idle(sweep.ineffectiveLines)
                TextPrinter.untested(sweep.untested(isComplete: isComplete))
            }
            TextPrinter.paces(sweep.throughputs)
            TextPrinter.missed(sweep, isComplete: isComplete)
            if seeds.count > 1 && !options.isVerbose {
                for (failure, seed) in expected { TextPrinter.failure(failure, seed: seed) }
                TextPrinter.notes(sweep.notes)
            }
            failures.print(file, sweep, options)
        }
        return ExitStatus(verdict)
    }

    /// The more severe of two exit statuses.
    package static func worse(_ left: ExitStatus, _ right: ExitStatus) -> ExitStatus {
        let order: [ExitStatus] = [.success, .unknown, .failure, .usage, .notDeterministic, .interrupted]
        let ranks = [left, right].map { order.firstIndex(of: $0) ?? 0 }
        return ranks[0] >= ranks[1] ? left : right
    }

    private static func writeTrace(_ files: [ScenarioFile], _ options: Options, to path: String) throws -> ExitStatus {
        let (file, seed) = try options.single(files, for: "--trace")
        let handle = try Files.writer(path)
        var run = file.scenario.run(
            seed: seed, trace: options.isTraceForEtcd ? nil : .jsonLines,
            writesEtcdTrace: options.isTraceForEtcd, until: options.until, countsBytes: options.isJSON)
        var line = StatusLine()
        var isOver = false
        options.stop.raiseOnSignals()
        Interruption.exitWhenOverdue()
        while !isOver, !options.stop.isRaised {
            isOver = run.advance(events: 20_000) { options.stop.isRaised }
            let position = RunPosition(run)
            line.show { "\(file.path): \(position)\(position.remaining(after: $0))" }
            do {
                try handle.write(contentsOf: Data(run.takeTrace()))
            } catch {
                throw UsageError("\(path): cannot be written: \(Files.reason(error))", hint: "is the disk full?")
            }
        }
        line.clear()
        guard isOver else {
            Terminal.error("stopped: the trace in \(path) ends with \(RunPosition(run))")
            return .interrupted
        }
        let report = run.report
        guard path != "-" else { return ExitStatus(report.verdict) }
        FailureExplanation.keep(run)
        return options.show(file, report, "trace of \(report.events) events written to \(path)")
    }
}

/// The totals over all files of one `mesh replay`.
struct ReplayTotals {
    var files = 0
    var held = 0
    var runs: UInt64 = 0
    var events: UInt64 = 0
    var simulated = Interval.zero

    mutating func add(_ sweep: Sweep, _ verdict: Verdict) {
        files += 1
        if verdict == .held { held += 1 }
        runs += sweep.runCount
        events += sweep.events
        simulated = simulated + sweep.simulated
    }
}
