import Foundation
import VirtualHosts

/// The verdict of `mesh run`, on the terminal and as JUnit XML.
struct RunReport {
    private typealias Problem = (isFailure: Bool, message: String, text: String)

    /// As much of the output as CI systems show.
    private static let outputLimit: Int = 1 << 16

    var passedCount: UInt64 = 0
    private let command: SimulatedCommand
    private let start: ContinuousClock.Instant = .now

    init(_ command: SimulatedCommand) { self.command = command }

    func pass() throws -> Int32 {
        if command.options.seeds.count > 1 { Terminal.print("all \(Units.grouped(passedCount)) seeds passed") }
        try write(nil)
        return 0
    }

    /// Ends without a failing seed to show.
    func end(_ status: ExitStatus, _ text: String, output: String = "") throws -> Int32 {
        Terminal.error("mesh: \(text)")
        try write((status == .failure, text, text + "\n" + output.suffix(Self.outputLimit)))
        return status.rawValue
    }

    func fail(_ failure: FailingSeed, _ explanation: [String]) throws -> Int32 {
        let result: RunResult = failure.result
        let summary: String =
            "seed \(failure.seed) " + (result.isUnknown ? "is unknown" : "fails with status \(result.status)")
        let line: String = command.line(seed: failure.seed, failure.variation)
        let saved: String? = RunFiles.save(result.changes, seed: failure.seed)
        // The status of a single seed is the program's own answer.
        let isSilent: Bool = command.options.seeds.count == 1 && result.reason == nil && saved == nil
        for text in explanation + (saved.map { [$0] } ?? []) + (isSilent ? [] : ["\(summary): \(line)"]) {
            Terminal.error(text)
        }
        let text: String = ([line] + explanation + [String(result.text.suffix(Self.outputLimit))]).joined(
            separator: "\n")
        try write((!result.isUnknown, summary, text))
        return result.status
    }

    /// Lists each test with its rate, and each that has failed with its command.
    ///
    /// - Parameter doubt: Why a search without a failure is no pass.
    func list(_ tests: [(name: String, entry: TestTally.Entry)], doubt: (status: ExitStatus, text: String)?) throws
        -> Int32
    {
        var cases: [(name: String, problem: Problem?)] = []
        for (name, entry) in tests {
            var lines: [String] = []
            if let failure = entry.example {
                let saved: String? =
                    entry.kind == "flaky" ? RunFiles.save(failure.result.changes, seed: failure.seed) : nil
                lines =
                    [failure.result.reason, failure.lateness?.text, saved].compactMap { $0?.trimmingPrefix("mesh: ") }
                    .map(String.init) + [command.line(seed: failure.seed, failure.variation)]
            }
            Terminal.print("\(entry.kind.padding(toLength: 7, withPad: " ", startingAt: 0)) \(name): \(entry.rate)")
            for line in lines { Terminal.print("        \(line)") }
            cases.append(
                (name, lines.isEmpty ? nil : (true, "\(entry.kind): \(entry.rate)", lines.joined(separator: "\n"))))
        }
        let counts: [String] = ["stable", "broken", "flaky"].map { kind in
            "\(tests.count { $0.entry.kind == kind }) \(kind)"
        }
        let unknown: Int = tests.count { $0.entry.kind == "unknown" }
        Terminal.print(counts.joined(separator: ", ") + (unknown == 0 ? "" : ", \(unknown) unknown"))
        if let doubt {
            Terminal.error("mesh: \(doubt.text)")
            cases.append((commandName, (doubt.status == .failure, doubt.text, doubt.text)))
        }
        try write(cases)
        return (tests.contains { $0.entry.failureCount > 0 } ? .failure : doubt?.status ?? .success).rawValue
    }

    /// The test has no seed in its name, so that CI can track it over time.
    private var commandName: String { command.words.map(\.shellWord).joined(separator: " ") }

    private func write(_ problem: Problem?) throws { try write([(commandName, problem)]) }

    private func write(_ cases: [(name: String, problem: Problem?)]) throws {
        guard let path = command.options.junit else { return }
        let seconds: Int64 = (ContinuousClock.now - start).components.seconds
        let (failures, errors) = (
            cases.count { $0.problem?.isFailure == true }, cases.count { $0.problem?.isFailure == false }
        )
        let elements: [String] = cases.map { name, problem in
            let tag: String = problem?.isFailure == true ? "failure" : "error"
            let element: String? = problem.map {
                "<\(tag) message=\"\(JUnitReport.escaped($0.message))\">\(JUnitReport.escaped($0.text))</\(tag)>"
            }
            return JUnitReport.test("mesh run", name, element ?? "")
        }
        let text: String = JUnitReport.document(
            named: "mesh run",
            counts: "tests=\"\(cases.count)\" failures=\"\(failures)\" errors=\"\(errors)\" time=\"\(seconds)\"",
            ["    <properties><property name=\"passed seeds\" value=\"\(passedCount)\"/></properties>"] + elements)
        try Files.replace(path, with: Array(text.utf8))
    }
}
