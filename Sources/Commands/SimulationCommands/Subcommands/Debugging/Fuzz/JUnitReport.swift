import Foundation

/// The result of a campaign as JUnit XML for continuous integration.
///
/// Test names never contain a seed, so that CI can track one property over time. Duplicate names are numbered, because
/// GitLab shows only the first. The first line of a failure's text is the command that reproduces it, because some CI
/// systems show nothing else.
enum JUnitReport {
    /// The name of the test that passes if the campaign does.
    private static let mainTest = "no promise breaks"

    /// Replaces an earlier report at the path of `--junit` by an error, so that it cannot pass for this campaign's.
    ///
    /// It takes the unparsed words, because they may be what is wrong.
    static func invalidate(_ words: [String]) throws {
        guard !words.contains(where: ["--effective", "--help", "-h"].contains) else { return }
        let words = words.flatMap {
            $0.hasPrefix("--junit=") ? ["--junit", String($0.trimmingPrefix("--junit="))] : [$0]
        }
        for (option, path) in zip(words, words.dropFirst()) where option == "--junit" && Files.isRegularFile(path) {
            guard (try? String(contentsOfFile: path, encoding: .utf8))?.contains("<testsuite") == true else { continue }
            try writeError(to: path)
        }
    }

    /// Writes the report that remains if the campaign is killed.
    static func writeError(to path: String) throws {
        let error = "<error message=\"the campaign ended without a result; see its output\" type=\"unknown\"/>"
        let text = document(
            counts: "tests=\"1\" failures=\"0\" errors=\"1\" skipped=\"0\" time=\"0\"",
            [test("mesh fuzz", "every run is made", error)])
        try Files.replace(path, with: Array(text.utf8))
    }

    static func document(named name: String = "mesh fuzz", counts: String, _ body: [String]) -> String {
        let head = [
            "<?xml version=\"1.0\" encoding=\"UTF-8\"?>", "<testsuites \(counts)>",
            "  <testsuite name=\"\(name)\" \(counts)>",
        ]
        return (head + body + ["  </testsuite>", "</testsuites>", ""]).joined(separator: "\n")
    }

    static func text(_ outcome: CampaignOutcome) -> String {
        let record = outcome.record
        let findings = outcome.findings.map { finding in
            let failure = finding.failure
            let report = outcome.reports[finding.key] ?? failure.text
            return failed(
                failure.file, "\(failure.property): \(failure.shape)", failure.text, failure.property,
                "\(outcome.command(of: failure))\n\(report)")
        }
        let nondeterministicRuns = record.nondeterministicRuns.map {
            failed(
                $0.file, "the same seed gives the same run", "not deterministic", "determinism",
                "seed \($0.seed)\n\($0.text)")
        }
        let cases =
            findings + nondeterministicRuns
            + outcome.missedMarks.map { failed("mesh fuzz", "reached: \($0.mark.text)", $0.text, "marks", $0.text) }
        let problems = record.problems.map { text in
            test(
                "mesh fuzz", "everything can be read and written",
                "<error message=\"\(escaped(text))\" type=\"files\"/>")
        }
        // An untested line is reported as a skipped test.
        let untested = outcome.untested.flatMap { file in
            file.lines.map { line in
                let message = escaped(
                    "\(line.line == 0 ? "it" : "line \(line.line)") \(line.what): \(line.reason): \(line.advice)")
                return test(file.file, line.text, "<skipped message=\"\(message)\"/>")
            }
        }
        let errors = problems + undecided(outcome)
        let skipped = untested + unknownRuns(outcome)
        let hasPassed = outcome.status == .success && errors.isEmpty && !outcome.isEmptyShard
        let passed = hasPassed ? ["    <testcase classname=\"mesh fuzz\" name=\"\(mainTest)\" time=\"0\"/>"] : []
        let time =
            "\(record.milliseconds / 1_000).\(String(record.milliseconds % 1_000 + 1_000).dropFirst())"
        let counts =
            "tests=\"\(cases.count + errors.count + passed.count + skipped.count)\" failures=\"\(cases.count)\" "
            + "errors=\"\(errors.count)\" skipped=\"\(skipped.count)\" time=\"\(time)\""
        var properties: [(String, String)] = [
            ("runs", "\(record.campaign.runs)"), ("first seed", "\(record.plan.firstSeed)"),
            ("campaign digest", record.campaign.digest), ("undecided", "\(record.campaign.unknown)"),
        ]
        if !outcome.isComplete { properties.append(("stopped early", "yes")) }
        for text in outcome.isMerged ? record.missing : [] { properties.append(("missing", text)) }
        if record.campaign.unlisted > 0 { properties.append(("failed, not listed", "\(record.campaign.unlisted)")) }
        let lines = properties.map { "      <property name=\"\($0.0)\" value=\"\(escaped($0.1))\"/>" }
        let tests = distinct(passed + cases + errors + skipped)
        return document(counts: counts, ["    <properties>"] + lines + ["    </properties>"] + tests)
    }

    /// The errors of a campaign that is unknown or incomplete; CI systems would count skipped tests as a success.
    private static func undecided(_ outcome: CampaignOutcome) -> [String] {
        guard outcome.verdict != .broken else { return [] }
        func error(_ className: String, _ name: String, _ message: String, _ lines: [String]) -> String {
            let text = escaped(lines.joined(separator: "\n"))
            return test(className, name, "<error message=\"\(escaped(message))\" type=\"unknown\">\(text)</error>")
        }
        let reasons = outcome.unknownReasons.map(\.text) + outcome.record.unfinished
        let errors = outcome.neverDecided.map { error($0, "a run is decided", outcome.headline, reasons) }
        if outcome.isMerged, !outcome.isComplete {
            return errors + [error("mesh fuzz", "every run is made", "runs are missing", outcome.record.missing)]
        }
        guard errors.isEmpty else { return errors }
        if !outcome.isComplete { return [error("mesh fuzz", "every run is made", "stopped early", reasons)] }
        guard outcome.verdict == .unknown else { return [] }
        guard outcome.hasGap else {
            let lines = outcome.excesses + outcome.timedOutRuns.map(\.text) + reasons
            return [error("mesh fuzz", "enough runs are decided", outcome.headline, lines)]
        }
        let lines = outcome.untested.flatMap { file in
            file.lines.map { "\($0.place(in: file.file)) \($0.what): \($0.text): \($0.reason)" }
        }
        return [error("mesh fuzz", "every line is tested", outcome.headline, lines + outcome.excesses)]
    }

    /// A skipped test for each reason for unknown runs, for each known failure and note, and for a shard without runs.
    private static func unknownRuns(_ outcome: CampaignOutcome) -> [String] {
        func skipped(_ name: String, _ message: String) -> String {
            test("mesh fuzz", name, "<skipped message=\"\(escaped(message))\"/>")
        }
        var tests = outcome.unknownReasons.map { skipped("unknown: \($0.shape)", $0.text) }
        if outcome.unlistedUnknown > 0 { tests.append(skipped("unknown: other", "\(outcome.unlistedUnknown) runs")) }
        tests += outcome.record.unfinished.map { skipped("unknown: ended by the time limit", $0) }
        tests += outcome.timedOutRuns.map { skipped("unknown: timed out", $0.text) }
        tests += outcome.knownRuns.map { skipped("known: \($0.entry)", $0.text) }
        tests += outcome.notes.map { skipped("note", $0) }
        if outcome.isEmptyShard { tests.append(skipped(mainTest, outcome.headline)) }
        return tests
    }

    /// Appends a number to duplicate test case names.
    private static func distinct(_ cases: [String]) -> [String] {
        var counts: [Substring: Int] = [:]
        return cases.map { text in
            guard let end = text.firstRange(of: "\" time=\"0\"")?.lowerBound else { return text }
            let name = text[..<end]
            counts[name, default: 0] += 1
            guard let count = counts[name], count > 1 else { return text }
            return name + " (\(count))" + text[end...]
        }
    }

    static func test(_ className: String, _ name: String, _ result: String) -> String {
        """
            <testcase classname="\(escaped(className))" name="\(escaped(name))" time="0">
              \(result)
            </testcase>
        """
    }

    private static func failed(
        _ file: String?, _ name: String, _ message: String, _ type: String, _ text: String
    ) -> String {
        let head = "<failure message=\"\(escaped(message))\" type=\"\(escaped(type))\">"
        return test(file ?? "drawn worlds", name, "\(head)\(escaped(text))</failure>")
    }

    static func escaped(_ text: String) -> String { SVGText.escaped(text, keepsLines: true) }
}
