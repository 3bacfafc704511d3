import Foundation
import MeshCore
import Scenarios
import Simulator

/// `mesh diff`: finds the first event that differs between two runs.
enum DiffSubcommand {
    static let definition = Subcommand(
        name: "diff",
        group: .debugging,
        summary: "show the first event at which two runs differ",
        operands: "A B",
        options: [
            Option(name: "--seed", value: "N|N,M", summary: "the seeds of two scenarios (default: the first of each)"),
            Option(name: "--until", value: "T", summary: "compare up to this virtual time"),
            Option(name: "--json", value: nil, summary: "print one JSON object"),
        ],
        details: """
            A and B are scenarios, or traces from "mesh replay --trace", for example from two versions of this
            program. The output also shows the event before the first difference.
            """,
        exitStatuses: [
            .success: "the runs are equal",
            .failure: "the runs differ",
            .usage: "invalid arguments or files",
            .contractViolation: "the runs differ, and an external program violated the contract",
        ],
        examples: [
            ("mesh diff old.jsonl new.jsonl", "two recorded traces"),
            ("mesh diff FILE changed.mesh --seed 7", "the first effect of editing a scenario"),
            ("mesh diff FILE FILE --seed 7,8", "two seeds of one scenario"),
        ],
        run: { try run($0) })

    static func run(_ arguments: Arguments) throws -> ExitStatus {
        guard arguments.operands.count == 2 else {
            throw UsageError(
                "\"mesh diff\" needs two files", hint: "choose scenarios, or traces from \"mesh replay --trace\"")
        }
        let seeds = try arguments.value("--seed").map { try OptionValueParser.seeds($0) }
        if let seeds, seeds.count > 2 { throw UsageError("--seed takes at most two seeds", hint: "write --seed 7,8") }
        let until = try arguments.value("--until").map { try OptionValueParser.instant($0) }
        var traces: [[UInt8]] = []
        for (index, path) in arguments.operands.enumerated() {
            let seed = seeds.map { $0[min(UInt64(index), $0.count - 1)] }
            traces.append(try trace(of: path, seed, until))
        }
        guard let difference = TraceDifference.first(traces[0], traces[1]) else {
            let lines = traces[0].count { $0 == 10 }
            if arguments.has("--json") {
                Terminal.print("\(["same": .flag(true), "lines": .count(lines)] as JSON)")
            } else {
                Terminal.print("\(Terminal.green("same")): \(lines) lines")
            }
            return .success
        }
        let before = line(difference.line - 1, of: traces[0])
        if arguments.has("--json") {
            printJSON(difference, before)
        } else {
            Terminal.print("\(Terminal.red("the runs differ")) at line \(difference.line) of their traces")
            if let before { Terminal.print("  both  \(before)") }
            Terminal.print("  A     \(difference.left)")
            Terminal.print("  B     \(difference.right)")
        }
        return .failure
    }

    private static func trace(of path: String, _ seed: UInt64?, _ until: Instant?) throws -> [UInt8] {
        let trace = try Traces.trace(of: path, seed: seed, until: until)
        if Traces.isScenario(path) { return trace }
        let records = try Traces.records(of: trace, path)
        let kept = until.map { until in records.prefix { $0.time <= until }.count } ?? Int.max
        return TextFile.content(of: TextFile.Lines(trace).filter { !$0.isEmpty }.prefix(kept))
    }

    /// A line by its number; `nil` for a number past the end.
    private static func line(_ number: Int, of trace: [UInt8]) -> String? {
        guard number > 0 else { return nil }
        let lines = Array(TextFile.Lines(trace).prefix(number))
        return lines.count >= number ? String(decoding: lines[number - 1], as: UTF8.self) : nil
    }

    private static func printJSON(_ difference: TraceDifference, _ before: String?) {
        let json: JSON = [
            "same": .flag(false), "line": .count(difference.line), "before": .text(before ?? ""),
            "a": .text(difference.left), "b": .text(difference.right),
        ]
        Terminal.print("\(json)")
    }
}
