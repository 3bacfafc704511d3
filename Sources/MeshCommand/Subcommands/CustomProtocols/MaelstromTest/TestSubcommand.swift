import Foundation
import MeshCore

/// `mesh test`: tests programs that were written for Maelstrom, without needing Maelstrom.
enum TestSubcommand {
    static let definition = Subcommand(
        name: "test",
        group: .customProtocols,
        summary: "test programs written for Maelstrom, in real time and without a JVM",
        operands: "-w WORKLOAD --bin FILE [-- ARGUMENT...]",
        options: [
            Option(name: "-w", value: "NAME", summary: "the workload: \(TestWorkloads.names.joined(separator: ", "))"),
            Option(name: "--workload", value: "NAME", summary: "the same as -w"),
            Option(name: "--bin", value: "FILE", summary: "the program that runs a node"),
            Option(name: "--node-count", value: "N", summary: "the number of nodes (default: 1)"),
            Option(name: "--time-limit", value: "S", summary: "how many seconds to send requests for (default: 10)"),
            Option(name: "--rate", value: "R", summary: "the total number of requests per second (default: 5)"),
            Option(name: "--concurrency", value: "N", summary: "client count; 4n is four per node (default: 1n)"),
            Option(name: "--latency", value: "MS", summary: "the delay of messages between nodes (default: 0)"),
            Option(
                name: "--latency-dist", value: "NAME",
                summary: "constant, uniform (0 to twice the latency) or exponential (default: constant)"),
            Option(name: "--p-loss", value: "P", summary: "the message loss rate, such as 0.05 (default: 0)"),
            Option(
                name: "--nemesis", value: "LIST",
                summary: "faults: \(TestNemesis.Kind.names.joined(separator: ", ")); comma-separated"),
            Option(
                name: "--nemesis-interval", value: "S",
                summary: "seconds between fault changes (default: 10, or a quarter of a shorter test)"),
            Option(name: "--topology", value: "NAME", summary: "grid, line, total or tree2 to tree4 (default: grid)"),
            Option(
                name: "--consistency-models", value: "NAME",
                summary: "for transactions: \(ConsistencyModel.allCases.map(\.rawValue).joined(separator: ", "))"),
            Option(name: "--availability", value: "A", summary: "total, or the fraction of requests that must succeed"),
            Option(
                name: "--recovery", value: "S",
                summary: "the seconds between the last fault and the final reads (default: 10)"
            ),
            Option(name: "--seed", value: "N", summary: "the seed for requests, latencies and faults (default: 1)"),
            Option(name: "--log-stderr", value: nil, summary: "show what the programs write to standard error"),
            Option(
                name: "--out", value: "FOLDER", summary: "write the history, the messages and a diagram of them"),
            Option(name: "--json", value: nil, summary: "print one JSON object"),
        ],
        details: """
            The programs run in real time, so a seed reproduces the requests and faults but not the order of events.
            For deterministic runs, see "run program" in docs/guides/external-programs.md.
            --out writes run.html for a browser, and trace.jsonl for "mesh view" and "mesh trace".
            The services lin-kv, seq-kv, lww-kv and lin-tso behave like Maelstrom's.
            """,
        exitStatuses: [
            .success: "every property held",
            .failure: "a property was broken",
            .usage: "invalid arguments",
            .unknown:
                "the verdict is unknown: no write or read succeeded, a final read failed, or the history is too long",
            .contractViolation: "a program exited, did not respond, or wrote an invalid message",
            .interrupted: "interrupted by Ctrl-C",
        ],
        examples: [
            (
                "mesh test -w lin-kv --bin ./node --node-count 5 --time-limit 20 --rate 100 --latency 10 "
                    + "--nemesis partition",
                "a key-value store under partitions"
            ),
            ("mesh test -w broadcast --bin ./node --node-count 25 --rate 100 --latency 100", "with stable latencies"),
            ("mesh test -w g-set --bin ./node --node-count 3 --nemesis crash,one-way", "faults that Maelstrom lacks"),
        ],
        operandKind: .files("*"),
        run: { try run($0) })

    private static func run(_ arguments: Arguments) throws -> ExitStatus {
        let options = try TestOptions(arguments)
        var test = MaelstromTest(options, workload: try TestWorkloads.make(options.workload, options.model))
        test.run()
        // The checks of a long history do not watch for signals.
        Interruption.exitWhenOverdue()
        return try TestReport(test).write()
    }
}
