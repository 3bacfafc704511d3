import Scenarios

/// The lines of a scenario file that tested nothing in any of its runs.
package struct UntestedFile: Equatable, Sendable {
    package struct Line: Equatable, Sendable {
        package var line: Int
        package var text: String
        package var reason: String
        package var advice: String
        /// Whether the line is an expectation, rather than a timeline line that had no effect.
        var isExpectation: Bool
        /// Whether the line is a `sometimes` that was never met.
        var isMissed: Bool = false

        package var what: String { isMissed ? "did not occur" : isExpectation ? "was not tested" : "had no effect" }

        var gap: VerdictBasis.Gap { isExpectation ? .expectation : .event }

        /// The place of the line in a file; a line of generated scenarios has the number 0.
        package func place(in file: String) -> String { line == 0 ? file : "\(file):\(line)" }
    }

    package var file: String
    /// Empty if every line was tested by some run.
    package var lines: [Line]
    /// The number of the campaign's own runs of the file, and the number that the file asks for.
    package var runs: UInt64 = 0
    package var plannedRuns: UInt64 = 1

    /// Merges the results of two sets of runs: a line stays untested only if neither set tested it.
    package static func merged(_ left: [UntestedFile], _ right: [UntestedFile]) -> [UntestedFile] {
        var merged = left
        for other in right {
            guard let index = merged.firstIndex(where: { $0.file == other.file }) else {
                merged.append(other)
                continue
            }
            merged[index].runs += other.runs
            merged[index].lines.removeAll { line in
                !other.lines.contains { $0.line == line.line && $0.text == line.text }
            }
            // A cell that one set has left undecided may not have been run by the other.
            merged[index].lines = merged[index].lines.map { line in
                other.lines.first {
                    $0.line == line.line && $0.text == line.text && $0.isExpectation && !line.isExpectation
                }
                    ?? line
            }
        }
        return merged
    }
}

extension UntestedFile {
    package init(_ runs: FileRuns) {
        let sweep = runs.sweep
        func line(_ line: UntestedLine, isExpectation: Bool, isMissed: Bool = false) -> Line {
            Line(
                line: Int(line.location.line), text: line.text, reason: line.reason, advice: line.advice,
                isExpectation: isExpectation, isMissed: isMissed)
        }
        // The crash that `--boundaries` adds is not a line of the file.
        var lines = sweep.ineffectiveLines.filter { $0.location.line > 0 }.map { line($0, isExpectation: false) }
        lines += sweep.untested(isComplete: false).map { line($0, isExpectation: true) }
        lines += sweep.missedLines.map { line($0.line, isExpectation: true, isMissed: $0.gap == .event) }
        self.init(
            file: runs.file, lines: lines + runs.undecidedCells, runs: runs.seedCount, plannedRuns: sweep.plannedRuns)
    }

    /// Creates the entry for the open rows of a campaign as a whole.
    init(_ source: String, _ evidence: CampaignEvidence) {
        let lines = evidence.openRows.map { text, reason, advice, isMark in
            Line(line: 0, text: text, reason: reason, advice: advice, isExpectation: true, isMissed: isMark)
        }
        self.init(file: source, lines: lines)
    }
}
