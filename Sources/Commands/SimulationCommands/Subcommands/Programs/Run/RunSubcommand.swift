import Foundation
import MeshCore
import Scenarios
import VirtualHosts

/// `mesh run`: runs one command under virtual time.
enum RunSubcommand {
    static let definition: Subcommand = Subcommand(
        name: "run",
        group: .customProtocols,
        summary: "run any Linux program under virtual time, with seeded randomness and order of threads",
        operands: "-- COMMAND...",
        options: [
            Option(name: "--seed", value: "N|A..B", summary: "the seed, or seeds to try until one fails (default: 1)"),
            Option(name: "--cpus", value: "N", summary: "the processors that the program sees (default: 1, or varied)"),
            Option(name: "--date", value: "DATE", summary: "the date at the start, in UTC (default: today, or varied)"),
            Option(
                name: "--max-delay", value: "T",
                summary: "how late the threads of a run may be in total; 0s for no preemptions (default: 2s)"),
            Option(
                name: "--preempt", value: "POINT", summary: "preempt a thread here, and nowhere else",
                isRepeatable: true),
            Option(
                name: "--count", value: "COUNTERS",
                summary: "the counters of a printed command, or none; off makes computing free"),
            Option(
                name: "--keep-going", value: nil, summary: "run all seeds; list each test as stable, broken or flaky"),
            Option(
                name: "--collect", value: "PATH",
                summary: "copy what runs write here to \(RunFiles.outputFolder)/seed-N",
                isRepeatable: true),
            Option(name: "--in-place", value: nil, summary: "change the real files, one seed after the other"),
            Option(name: "--isolate", value: nil, summary: "discard the changes to files, even if MESH_IN_PLACE is 1"),
            Option(name: "--jobs", value: "N", summary: "run N seeds in parallel (default: one per core)"),
            Option(name: "--junit", value: "FILE.xml", summary: "write the result in the JUnit format, for CI"),
            Option(name: "--until", value: "T", summary: "stop at this virtual time, such as 5s"),
            Option(name: "--attach", value: nil, summary: "with --until: keep the stopped processes for a debugger"),
            Option(name: "--calls", value: nil, summary: "print each simulated system call to standard error"),
            Option(name: "--verify", value: nil, summary: "run twice, and show the first call that differs"),
            Option(
                name: "--spin-limit", value: "T",
                summary: "for how long a thread may compute without a system call (default: 10s)"),
        ],
        details: """
            The program and its children run one thread at a time. They change none of your files, and their only
            network is the loopback. With one seed, the output and the exit status are the program's.
            A range begins with a calm run. Its other seeds preempt threads between system calls, and vary the date
            and the processors. It shrinks the first failure, and prints a command that repeats it.
            This is not a sandbox. It needs Linux on x86-64; see docs/guides/flaky-tests.md.
            """,
        exitStatuses: [
            .success: "the program succeeded with every seed",
            .failure: "a deadlock, an endless loop or a broken assertion; a failing program's own status",
            .usage: "invalid arguments, or this machine cannot simulate or isolate processes",
            .unknown: "the program does not end, a file was edited meanwhile, or a test result was cached",
            .notDeterministic: "--verify found a difference",
            .interrupted: "interrupted by Ctrl-C",
        ],
        examples: [
            ("mesh run -- sh -c 'sleep 3600; date'", "an hour in a few milliseconds"),
            ("mesh run --seed 1..100 -- python3 test_queue.py", "find a seed with which a flaky test fails"),
            ("mesh run --seed 17 --until 2s --attach -- ./server", "stop after two seconds, for gdb"),
        ],
        operandKind: .wordAndFiles([]),
        run: { try run($0) })

    private static func run(_ arguments: Arguments) throws -> ExitStatus {
        guard !arguments.operands.isEmpty else {
            throw UsageError("\"mesh run\" needs a command", hint: "write \"mesh run --seed 1 -- COMMAND\"")
        }
        if arguments.operands[0].hasSuffix(".mesh") {
            throw UsageError("\"mesh run\" takes a program", hint: "run a scenario with \"mesh replay\"")
        }
        if let word = arguments.operands.first(where: { $0.contains(/^\/dev\/fd\/\d\d+$/) }) {
            throw UsageError("the command does not inherit \(word)", hint: "make that pipe inside it, with bash -c")
        }
        let options: RunOptions = try RunOptions(arguments)
        let command: SimulatedCommand = SimulatedCommand(options)
        if let reason = command.obstacle { throw UsageError(reason) }
        // An earlier report must not pass for that of a run which is killed.
        if let path = options.junit { try JUnitReport.invalidate(["--junit", path]) }
        let owner: NSNumber? = try? FileManager.default.attributesOfItem(atPath: ".")[.ownerAccountID] as? NSNumber
        if geteuid() == 0, let owner, owner.intValue != 0 {
            Terminal.error(
                "warning: this folder belongs to user \(owner), and on a virtual host root has no rights to it")
        }
        var search: SeedSearch = SeedSearch(command)
        let status: Int32 = options.seeds.count > 1 ? try search.run() : try runOnce(command)
        if status != 0 { exit(status) }
        return .success
    }

    private static func runOnce(_ command: SimulatedCommand) throws -> Int32 {
        let (options, seed) = (command.options, command.options.seeds[0])
        let variation: Variation = options.planner.plan(seed: seed, index: 0).variation
        var (line, report) = (StatusLine(), RunReport(command))
        let result: RunResult = command.run(seed: seed, variation, .init(printsAtOnce: true, explainsDeadlock: true)) {
            if let time = $0 {
                line.show { _ in "seed \(seed), \(Units.rounded(.nanoseconds(Int64(time))))" }
            } else {
                line.clear()
            }
            return true
        }
        line.clear()
        if options.verifies, let difference = command.difference(from: result, seed: seed) {
            return try report.end(.notDeterministic, difference)
        }
        for unused in variation.preemptions where !result.preemptions.contains(where: { $0.preemption == unused }) {
            Terminal.error("warning: no thread has reached \(unused.text); was the program built anew?")
        }
        if result.output.last.map({ $0.bytes.last != 10 }) == true, !result.changes.isEmpty || result.reason != nil {
            Terminal.error("")
        }
        var files: RunFiles = RunFiles(options)
        if result.status == 0 || !options.collectedPaths.isEmpty { try files.take(result.changes, seed: seed) }
        try files.finish()
        guard result.status == 0 else {
            return try report.fail(FailingSeed(seed: seed, result), result.remarks + result.explanation)
        }
        for line in result.remarks { Terminal.error(line) }
        if let doubt = result.staleBuild { return try report.end(.unknown, "unknown: \(doubt)") }
        report.passedCount = 1
        return try report.pass()
    }
}
