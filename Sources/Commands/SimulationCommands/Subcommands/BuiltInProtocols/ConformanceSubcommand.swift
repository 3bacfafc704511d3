import Foundation
import MeshCore
import Scenarios

/// `mesh conformance`: runs data-driven tests from files and reports the cases that fail.
enum ConformanceSubcommand {
    static let definition = Subcommand(
        name: "conformance",
        group: .builtInProtocols,
        summary: "run data-driven test files and show each output that differs",
        operands: "FILE...",
        options: [
            Option(name: "--rewrite", value: nil, summary: "replace the expected outputs with the actual ones"),
            Option(name: "--json", value: nil, summary: "print one JSON object per file"),
        ],
        details: """
            FILE is a test file, or a folder that is searched for .txt files. The files test quorum arithmetic, or
            drive a Raft group step by step and show every effect (see docs/internals/conformance-tests.md).
            Review every line of a rewritten file before you commit it.
            """,
        exitStatuses: [
            .success: "every case agrees, or --rewrite was given",
            .failure: "a case differs",
            .usage: "invalid arguments or files, or the files contain no case",
        ],
        examples: [
            ("mesh conformance Tests/Fixtures/Conformance", "every file of this repository"),
            ("mesh conformance raft/quorum/testdata", "the quorum tests of a copy of etcd-io/raft"),
            ("mesh conformance --rewrite FILE", "accept the actual outputs"),
        ],
        operandKind: .files("txt"),
        run: { try run($0) })

    /// The totals over all files.
    private struct Totals {
        var files = 0
        var cases = 0
        var differing = 0
        var rewritten = 0
        var unreadable = 0
    }

    static func run(_ arguments: Arguments) throws -> ExitStatus {
        guard !arguments.operands.isEmpty else {
            throw UsageError(
                "\"mesh conformance\" needs a file or a folder",
                hint: "write \"mesh conformance Tests/Fixtures/Conformance\"")
        }
        var totals = Totals()
        let isJSON = arguments.has("--json")
        for path in try Files.find(arguments.operands, suffix: ".txt") {
            let source = try Files.bytes(path)
            do {
                let outcome = try Conformance.check(source)
                totals.files += 1
                totals.cases += outcome.caseCount
                totals.differing += outcome.differences.count
                if isJSON { printJSON(path, outcome) } else { printText(path, outcome) }
                if arguments.has("--rewrite"), !outcome.differences.isEmpty {
                    totals.rewritten += 1
                    try Files.write(outcome.rewritten, to: path)
                }
            } catch let error as Scenario.ParseError {
                totals.unreadable += 1
                Terminal.write(error.render(source: source, file: path), to: .standardError)
            }
        }
        if !isJSON { printSummary(totals, isRewriting: arguments.has("--rewrite")) }
        if totals.unreadable > 0 { return .usage }
        guard totals.cases > 0 else {
            throw UsageError(
                "there is no case in these files", hint: "docs/internals/conformance-tests.md shows how to write one.")
        }
        return totals.differing == 0 || arguments.has("--rewrite") ? .success : .failure
    }

    private static func printText(_ path: String, _ outcome: Conformance.Outcome) {
        let cases = Units.counted(outcome.caseCount, "case", "cases")
        guard !outcome.differences.isEmpty else {
            return Terminal.print("\(Terminal.green("agrees ")) \(path)  \(cases)")
        }
        Terminal.print("\(Terminal.red("differs")) \(path)  \(outcome.differences.count) of \(cases)")
        for difference in outcome.differences {
            let lines = TextFile.Lines(Array(difference.render(file: path).utf8))
            for line in lines.dropLast() { Terminal.print("  \(String(decoding: line, as: UTF8.self))") }
        }
    }

    private static func printSummary(_ totals: Totals, isRewriting: Bool) {
        let summary =
            "\(Units.counted(totals.cases, "case", "cases")) in \(Units.counted(totals.files, "file", "files"))"
        if totals.cases == 0 {
            Terminal.print("no cases found")
        } else if totals.differing == 0 {
            Terminal.print("\(summary): \(Terminal.green("all agree"))")
        } else {
            let differ = totals.differing == 1 ? "1 differs" : "\(totals.differing) differ"
            Terminal.print("\(summary): \(Terminal.red(differ))")
        }
        if isRewriting { Terminal.print("\(Units.counted(totals.rewritten, "file", "files")) rewritten") }
        if totals.unreadable > 0 {
            Terminal.error("\(Units.counted(totals.unreadable, "file", "files")) cannot be read")
        }
    }

    private static func printJSON(_ path: String, _ outcome: Conformance.Outcome) {
        let differences: [JSON] = outcome.differences.map { difference in
            [
                "line": .count(difference.line), "command_line": .count(difference.commandLine),
                "command": .text(difference.command.description),
                "expected": .text(String(decoding: difference.expected.storage, as: UTF8.self)),
                "actual": .text(String(decoding: difference.actual.storage, as: UTF8.self)),
            ]
        }
        let verdict: JSON = differences.isEmpty ? "agrees" : "differs"
        let json: JSON = [
            "file": .text(path), "verdict": verdict, "cases": .count(outcome.caseCount),
            "differences": .list(differences),
        ]
        Terminal.print("\(json)")
    }
}
