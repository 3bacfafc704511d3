import Foundation
import MeshCore
import Scenarios

/// `mesh bench`: measures how fast updates spread and compares with theory, or measures a parameter sweep.
enum BenchSubcommand {
    static let definition = Subcommand(
        name: "bench",
        group: .benchmarks,
        summary: "measure the speed and cost of dissemination, or a scenario's metrics",
        operands: "convergence|FILE",
        options: [
            Option(name: "--protocol", value: "NAME,...", summary: "the protocols (default: \(defaultProtocolNames))"),
            Option(name: "--nodes", value: "N,...", summary: "the cluster sizes (default: 10,100,1000,10000)"),
            Option(name: "--loss", value: "P%,...", summary: "the message loss rates (default: 0%,5%,20%)"),
            Option(
                name: "--fanout", value: "N,...", summary: "the number of peers per round (default: the protocol's)"),
            Option(name: "--topology", value: "NAME,...", summary: "full, ring, tree or regions (default: full)"),
            Option(name: "--seeds", value: "N|A..B", summary: "run these seeds (default: 1..3, or the file's)"),
            Option(name: "--quick", value: nil, summary: "use small sizes: seconds instead of minutes"),
            Option(name: "--csv", value: "OUT.csv", summary: "also write the table as CSV (- is stdout)"),
            Option(name: "--json", value: "OUT.json", summary: "also write the table as JSON (- is stdout)"),
            Option(name: "--plot", value: "OUT.svg", summary: "plot the results, with the formulas as dashed lines"),
            .maxUnknown,
            Option(name: "--jobs", value: "N", summary: "run N seeds in parallel (default: one per core)"),
        ],
        details: """
            "convergence" simulates each protocol and prints the time, messages, bytes and duplicates for each
            setting next to the formulas that predict them (see docs/guides/convergence-benchmarks.md).
            FILE is a scenario with "vary" and "measure"; each cell of its table covers all its seeds. The output is
            the same on every machine and for any --jobs. Ctrl-C prints the results so far.

            Protocols:
            \(ConvergenceProtocol.all.map { "  \($0.name): \($0.summary)" }.joined(separator: "\n"))
            """,
        exitStatuses: [
            .success: "the measurements finished",
            .failure: "an expectation of FILE was broken",
            .usage: "invalid arguments or files",
            .unknown: "stopped early by Ctrl-C, or too many runs of FILE are unknown or did not finish a measurement",
            .contractViolation: "an external program violated the contract",
        ],
        examples: [
            ("mesh bench convergence --plot spread.svg", "all protocols; takes minutes"),
            ("mesh bench convergence --protocol kv --nodes 100,1000 --loss 0%,20%", "one protocol, four settings"),
            ("mesh bench convergence --protocol push --nodes 1000000", "a million nodes, using a model"),
            ("mesh bench scenarios/gossip/convergence-table.mesh --seeds 1..20", "a scenario's parameter sweep"),
        ],
        operandKind: .wordAndFiles(["convergence"]),
        run: { try run($0) })

    private static var defaultProtocolNames: String {
        ConvergenceProtocol.defaults.map { $0.name }.joined(separator: ",")
    }

    static func run(_ arguments: Arguments) throws -> ExitStatus {
        guard let operand = arguments.operands.first.map(Gallery.path) else {
            throw UsageError(
                "\"mesh bench\" needs \"convergence\" or a scenario",
                hint: "write \"mesh bench convergence\", or name a scenario with vary and measure")
        }
        guard arguments.operands.count == 1 else {
            throw UsageError("\"mesh bench\" takes one argument besides its options")
        }
        let output = try BenchOutput(arguments)
        let stop = StopFlag()
        stop.raiseOnSignals()
        Interruption.exitWhenOverdue()
        // The table that says so may go to a file.
        defer { if stop.isRaised { Terminal.error("interrupted") } }
        if operand == "convergence" {
            guard !arguments.has("--max-unknown") else { throw UsageError("--max-unknown is for a scenario file") }
            let options = try ConvergenceOptions(arguments)
            let report = try ConvergenceReport.run(options, stop)
            try output.write(report)
            return report.isComplete ? .success : .unknown
        }
        guard Files.exists(operand) else {
            // An operand that looks like a path is reported as a missing file.
            if operand.contains("/") || operand.contains(".") { _ = try Files.find([operand]) }
            throw UsageError(
                "\(operand): there is no such file",
                hint: Suggestion.text(for: operand, among: ["convergence"])
                    ?? "name a scenario with vary and measure, or write \"mesh bench convergence\"")
        }
        let report = try ScenarioBenchReport.run(operand, arguments, stop)
        try output.write(report)
        return report.status
    }
}
