import Foundation
import MeshCore
import ModelChecking
import Scenarios
import Simulator

/// `mesh explore`: visits every state of a small cluster, and reports a shortest path to a violation.
enum ExploreSubcommand {
    static let definition = Subcommand(
        name: "explore",
        group: .debugging,
        summary: "check every order of events in a small cluster",
        operands: "FILE",
        options: [
            Option(name: "--timeouts", value: "N", summary: "at most N timers fire, or \"unlimited\" (default: 2)"),
            Option(
                name: "--crashes", value: "N",
                summary: "at most N crashes (default: 1 if the timeline crashes nodes, otherwise 0)"),
            Option(
                name: "--duplicates", value: "N",
                summary: "at most N duplicates, or \"unlimited\" (default: 1 if the file has any, otherwise 0)"),
            Option(
                name: "--requests", value: "N",
                summary: "at most N requests and retries of clients (default: 2 with a workload)"),
            Option(name: "--depth", value: "N", summary: "at most N steps in a run (default: no limit)"),
            Option(name: "--instant-disks", value: nil, summary: "complete every write before anything else happens"),
            Option(
                name: "--seed", value: "N",
                summary: "the seed of the machines' random choices (default: the first seed of the file)"),
            Option(
                name: "--symmetric", value: "NODES",
                summary: "merge states that differ only in the names of these nodes, such as n2..n4"),
            Option(name: "--no-reduction", value: nil, summary: "also visit states that cannot change the verdict"),
            Option(name: "--memory", value: "SIZE", summary: "stop at this much memory (default: 2GiB)"),
            Option(name: "--time", value: "T", summary: "stop after this time, such as 30s (default: no limit)"),
            Option(name: "--jobs", value: "N", summary: "search with N threads (default: one per core)"),
            Option(name: "-o", value: "OUT.mesh", summary: "save the counterexample (default: print it)"),
        ],
        details: """
            Tries every order of deliveries, timers, disk writes, requests, crashes and restarts within the bounds,
            and checks the "always", "sometimes" and "at end" lines of FILE, but not timing. The search replaces the
            file's timeline and network; "reorder 0%" keeps its links ordered. A counterexample is a scenario with as
            few steps as possible, for "mesh replay", "mesh debug" and "mesh view". The result does not depend on
            --jobs. See docs/guides/model-checking.md.
            """,
        exitStatuses: [
            .success: "there is no violation within the bounds",
            .failure: "a counterexample was found",
            .usage: "invalid arguments or files, or the scenario cannot be explored",
            .unknown: "the search ran out of memory or time, or could not check or test an expectation",
            .notDeterministic: "a step had different results for the same state and input",
            .interrupted: "interrupted by Ctrl-C",
        ],
        examples: [
            ("mesh explore FILE --timeouts 3 --crashes 1", "every run with up to three timeouts and one crash"),
            ("mesh explore FILE -o bug.mesh", "save a counterexample; then \"mesh view bug.mesh\" draws it"),
        ],
        run: { try run($0) })

    static func run(_ arguments: Arguments) throws -> ExitStatus {
        guard arguments.operands.count == 1, let path = arguments.operands.first else {
            throw UsageError("\"mesh explore\" takes one scenario file")
        }
        let options = try options(arguments)
        let limit = try arguments.value("--time").map {
            Duration.nanoseconds(try OptionValueParser.interval($0).nanoseconds)
        }
        let file = try Files.read(path)
        let paths = [path, arguments.value("-o")].map { $0.map { URL(fileURLWithPath: $0).resolvingSymlinksInPath() } }
        guard paths[0] != paths[1] else {
            throw UsageError("the counterexample would replace \(path)", hint: "give -o another file")
        }
        DebugBuild.warn()
        Platform.varyHashOrders()
        let stop = StopFlag()
        stop.raiseOnSignals()
        Interruption.exitWhenOverdue()
        var line = StatusLine()
        let subject = SubjectCatalog.current.subject(for: file.scenario.cluster.custom?.name)
        let result: ExploreResult
        do {
            defer { line.clear() }
            result = try ReproCommand("mesh explore \(path.shellWord)").during {
                Result { () throws(ExploreRefusal) in
                    try ModelChecker.explore(subject, file.scenario, options) { statistics in
                        line.show { "\(file.path): \(text(of: statistics, after: $0))" }
                        return !stop.isRaised && limit.map { line.elapsed < $0 } ?? true
                    }
                }
            }.get()
        } catch {
            throw UsageError(
                "\(file.path): \(error)", hint: "docs/guides/model-checking.md lists what a search covers.")
        }
        try report(result, of: file, after: line.elapsed, to: arguments.value("-o"))
        guard result.isDeterministic else { return .notDeterministic }
        switch result.verdict {
        case .held: return .success
        case .broken: return .failure
        case .unknown: return stop.isRaised ? .interrupted : .unknown
        }
    }

    private static func options(_ arguments: Arguments) throws -> ExploreOptions {
        func count(_ name: String) throws -> Int? {
            try arguments.value(name).map { try OptionValueParser.count($0, of: name, minimum: 0) }
        }
        func bound(_ name: String) throws -> ExploreOptions.Bound? {
            try arguments.value(name) == "unlimited" ? .unlimited : count(name).map { .atMost($0) }
        }
        var options = ExploreOptions()
        options.timeouts = try bound("--timeouts") ?? options.timeouts
        options.duplicates = try bound("--duplicates")
        options.crashes = try count("--crashes")
        options.requests = try count("--requests")
        options.depth = try count("--depth")
        options.hasInstantDisks = arguments.has("--instant-disks")
        options.seed = try arguments.value("--seed").map(OptionValueParser.seed)
        options.isReducing = !arguments.has("--no-reduction")
        options.symmetricNodes = try arguments.value("--symmetric").map(nodes) ?? []
        options.jobs = try arguments.jobs()
        options.memoryBytes = try arguments.value("--memory").map(bytes) ?? options.memoryBytes
        return options
    }

    /// Parses `n2..n4` or `n1,n3`.
    private static func nodes(_ text: String) throws -> [NodeID] {
        guard let numbers = try? OptionValueParser.seeds(text.filter { $0 != "n" }), (2...64).contains(numbers.count)
        else { throw UsageError("\"\(text)\" is not a list of nodes", hint: "write --symmetric n2..n4 or n1,n3") }
        return (0..<numbers.count).map { NodeID(numbers[$0]) }
    }

    /// Parses `500MiB` or `2GiB`.
    private static func bytes(_ text: String) throws -> Int {
        guard let shift = ["MiB": 20, "GiB": 30][String(text.suffix(3))], let count = Int(text.dropLast(3)),
            (1...1_000_000).contains(count)
        else { throw UsageError("\"\(text)\" is not an amount of memory", hint: "write --memory 500MiB or 8GiB") }
        return count << shift
    }

    private static func text(of statistics: ExploreStatistics, after elapsed: Duration) -> String {
        [
            Units.counted(statistics.states, "state", "states"),
            Units.counted(statistics.transitions, "transition", "transitions")
                + " (\(Units.grouped(UInt64(statistics.executions))) executed)",
            "depth \(statistics.depth)", "\(statistics.memoryBytes >> 20) MiB", Units.wall(elapsed),
        ].joined(separator: ", ")
    }

    private static func report(
        _ result: ExploreResult, of file: ScenarioFile, after elapsed: Duration, to path: String?
    ) throws {
        let indent = "        "
        Terminal.print("\(TextPrinter.label(result.verdict)) \(Terminal.bold(file.path))  \(file.scenario.title)")
        let heading = result.verdict == .held ? "no violation within these bounds" : "bounds"
        Terminal.print("\(indent)\(heading): \(result.bounds)")
        Terminal.print(indent + Terminal.faint(text(of: result.statistics, after: elapsed)))
        for reason in result.unknownReasons { Terminal.print("\(indent)\(Terminal.yellow("?")) \(reason)") }
        for note in result.notes { Terminal.print("\(indent)\(Terminal.yellow("!")) \(note)") }
        guard let counterexample = result.counterexample else { return }
        let (violation, steps) = (counterexample.violation, counterexample.scenario.steps ?? [])
        Terminal.print("\(indent)\(Terminal.red("x")) \(violation.property): \(violation.text)")
        Terminal.print("\(indent)a shortest counterexample has \(Units.counted(steps.count, "step", "steps")):")
        guard let path else { return Terminal.write("\n" + counterexample.scenario.description, to: .standardOutput) }
        for step in steps { Terminal.print("\(indent)  \(step.text)") }
        try Files.write(counterexample.scenario.text, to: path)
        Terminal.print("\(indent)reproduce: mesh replay \(path.shellWord)")
        Terminal.print("\(indent)see it:    mesh view \(path.shellWord)")
    }
}
