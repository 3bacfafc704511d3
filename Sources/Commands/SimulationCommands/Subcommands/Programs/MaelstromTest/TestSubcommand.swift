import MeshCore
import ExternalPrograms

/// `mesh test`: tests programs that were written for Maelstrom, without needing Maelstrom.
enum TestSubcommand {
    static let definition: Subcommand = Subcommand(
        name: "test",
        group: .customProtocols,
        summary: "test programs written for Maelstrom, in real time and without a JVM",
        operands: "-w WORKLOAD --bin FILE [-- ARGUMENT...]",
        options: options + ignoredOptions,
        details: """
            The options and defaults are Maelstrom's. The results are in store/latest: open index.html in a browser.
            The programs run in real time, so a seed reproduces the faults but not the order of events.
            Each test is a generated scenario; "mesh replay store/latest/scenario.mesh" runs it deterministically.
            Programs can use the services lin-kv, seq-kv, lww-kv and lin-tso.
            """,
        exitStatuses: [
            .success: "every property held",
            .failure: "a property was broken",
            .usage: "invalid arguments, or the results cannot be written",
            .unknown: "the verdict is unknown: a kind of request did not succeed after the faults, "
                + "a final read failed, or the check is too long",
            .contractViolation: "a program exited, did not respond, or wrote an invalid message",
            .interrupted: "interrupted by Ctrl-C",
        ],
        examples: [
            (
                "mesh test -w lin-kv --bin ./node --time-limit 20 --rate 100 --concurrency 2n --nemesis partition",
                "a key-value store under partitions"
            ),
            ("mesh test -w broadcast --bin ./node --node-count 25 --rate 100 --latency 100", "with stable latencies"),
            ("mesh test -w g-set --bin ./node --node-count 3 --nemesis crash,one-way", "crashes and one-way cuts"),
        ],
        operandKind: .files("*"),
        run: { try run($0) })

    private static let options: [Option] = [
        Option(name: "-w", value: "NAME", summary: "the workload: \(TestWorkloads.names.joined(separator: ", "))"),
        Option(name: "--workload", value: "NAME", summary: "the same as -w (default: lin-kv)"),
        Option(name: "--bin", value: "FILE", summary: "the program that runs a node"),
        Option(name: "--node-count", value: "N", summary: "run N nodes, named from n0 (default: five, n1 to n5)"),
        Option(name: "--nodes", value: "LIST", summary: "the names of the nodes, comma-separated"),
        Option(name: "--node", value: "NAME", summary: "the name of one node; repeat it for more", isRepeatable: true),
        Option(name: "-n", value: "NAME", summary: "the same as --node", isRepeatable: true),
        Option(name: "--nodes-file", value: "FILE", summary: "a file with the name of a node on each line"),
        Option(name: "--time-limit", value: "S", summary: "how many seconds to send requests for (default: 60)"),
        Option(name: "--test-count", value: "N", summary: "run up to N tests, until one does not hold (default: 1)"),
        Option(name: "--rate", value: "R", summary: "the total number of requests per second (default: 5)"),
        Option(name: "--concurrency", value: "N", summary: "client count; 4n is four per node (default: 1n)"),
        Option(name: "--latency", value: "MS", summary: "the delay of messages between nodes (default: 0)"),
        Option(
            name: "--latency-dist", value: "NAME",
            summary: "constant, uniform (0 to twice the latency) or exponential (default: constant)"),
        Option(name: "--p-loss", value: "P", summary: "the message loss rate, such as 0.05 (default: 0)"),
        Option(
            name: "--nemesis", value: "LIST",
            summary: "faults: \(TestFault.Kind.names.joined(separator: ", ")); comma-separated"),
        Option(name: "--nemesis-interval", value: "S", summary: "the mean seconds between fault changes (default: 10)"),
        Option(name: "--topology", value: "NAME", summary: "grid, line, total, tree or tree2 to tree4 (default: grid)"),
        Option(
            name: "--consistency-models", value: "LIST",
            summary: "such as read-committed (default for transactions: strict-serializable)"),
        Option(name: "--key-count", value: "N", summary: "the keys in use by transactions and kafka (default: 10)"),
        Option(name: "--max-txn-length", value: "N", summary: "the most operations in a transaction (default: 4)"),
        Option(name: "--max-writes-per-key", value: "N", summary: "the writes before a key is retired (default: 16)"),
        Option(name: "--availability", value: "A", summary: "total, or the fraction of requests that must succeed"),
        Option(
            name: "--recovery", value: "S",
            summary: "the seconds to wait for progress after the faults, and before final reads (default: 10)"),
        Option(name: "--seed", value: "N", summary: "the seed for requests, latencies and faults (default: random)"),
        Option(name: "--log-stderr", value: nil, summary: "show what the programs write to standard error"),
        Option(name: "--log-net-send", value: nil, summary: "show each message when it is sent"),
        Option(name: "--log-net-recv", value: nil, summary: "show each message when it is received"),
        Option(name: "--out", value: "FOLDER", summary: "write the results here instead of store/, with all messages"),
        Option(name: "--json", value: nil, summary: "print one JSON object for each test"),
    ]

    /// The options that Maelstrom inherits from Jepsen, and that do not change a test.
    private static let ignoredOptions: [Option] = [
        ("--username", "NAME"), ("--password", "TEXT"), ("--ssh-private-key", "FILE"),
        ("--strict-host-key-checking", nil), ("--no-ssh", nil), ("--leave-db-running", nil), ("--logging-json", nil),
    ].map { Option(name: $0, value: $1, summary: "an option of Jepsen, accepted and ignored") }

    private static func run(_ arguments: Arguments) throws -> ExitStatus {
        let options = try TestOptions(arguments)
        // Some web pages print "--" as a dash, which silently turns an option into an argument of the program.
        if let word = arguments.operands.first(where: { $0.hasPrefix("\u{2013}") || $0.hasPrefix("\u{2014}") }) {
            Terminal.error("note: \"\(word)\" is passed to the program; an option starts with two plain hyphens")
        }
        let stop = StopFlag()
        stop.raiseOnSignals()
        // Neither a long step of a program nor the check of a long history watches for signals.
        Interruption.exitWhenOverdue()
        var status = ExitStatus.success
        let words = CommandLine.arguments.drop { $0 != "test" }.dropFirst().map(\.shellWord).joined(separator: " ")
        let hasSeed = arguments.has("--seed")
        try CampaignRunner.runInTurn(MaelstromKind.plan(options)) { job in
            "mesh test \(hasSeed ? "" : "--seed \(job.seed) ")\(words)"
        } _: { job, run in
            status = try runOnce(options, job, run, stop: stop)
            return status == .success
        }
        return status
    }

    private static func runOnce(
        _ options: TestOptions, _ job: CampaignPlan.Job, _ run: () -> Void, stop: StopFlag
    ) throws -> ExitStatus {
        let folder = try options.out.map { try ResultFolder(out: $0) } ?? store(options.workload)
        let console = TerminalConsole(folder: folder, stop: stop)
        let test = try MaelstromTest(options, job, console: console)
        let outcome = test.record(run)
        console.clearProgress()
        guard let outcome else { throw UsageError("the scenario ended before its test") }
        let report = TestReport(result: TestResult(test, outcome, isInterrupted: stop.isRaised))
        // The verdict comes first, so that it survives a full disk.
        if options.isJSON {
            Terminal.print(report.json(folder: folder?.path).description)
        } else {
            Terminal.print(report.lines(hasColours: true).joined(separator: "\n"))
        }
        guard let folder else { return report.result.status }
        try report.write(to: folder)
        if !options.isJSON {
            let diagram = Files.exists(folder.path + "/run.html") ? "; diagram of messages in run.html" : ""
            Terminal.print("  results in \(folder.path)/index.html\(diagram)")
        }
        return report.result.status
    }

    /// The folder in `store`; `nil` if it cannot be created, which must not prevent a test in a read-only folder.
    private static func store(_ workload: String) -> ResultFolder? {
        do { return try ResultFolder(storing: workload) } catch {
            Terminal.error("note: \(error); the results are not saved unless --out names a folder")
            return nil
        }
    }
}
