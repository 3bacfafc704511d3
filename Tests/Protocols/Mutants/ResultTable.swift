#if MUTANTS
import MeshCore

/// Prints the table of results.
enum ResultTable {
    private static let titles = [
        "mutant", "seen in", "campaign", "result", "seeds", "time", "lines", "shrunk in", "property",
    ]
    private static let widths = [28, 40, 12, 18, 6, 9, 6, 10, 0]

    static func printHeader(isMarkdown: Bool) {
        if isMarkdown {
            printLine("| " + titles.joined(separator: " | ") + " |")
            printLine("|" + titles.map { _ in "---|" }.joined())
        } else {
            line(titles)
        }
    }

    static func printRow(_ spec: MutantSpec, isCaught: Bool, _ found: MutantResult, campaigns: Int, isMarkdown: Bool) {
        let (seeds, times) = (found.seeds, found.times)
        var result = isCaught ? "caught \(seeds.count)/\(campaigns)" : "MISSED \(found.misses)/\(campaigns)"
        if found.timeouts > 0 { result += " (time)" }
        let medianSeeds = median(seeds).map { "\($0)" } ?? ""
        let time = median(times).map { text($0) } ?? ""
        let lines = median(found.lines).map { "\($0)" } ?? ""
        let shrinkTimes = median(found.shrinkTimes).map { text($0) } ?? ""
        var kinds: [String] = []
        for property in found.properties where !kinds.contains(property) { kinds.append(property) }
        let cells = [
            "\(spec.mutant)", spec.seenIn, "\(spec.campaign)", result, medianSeeds, time, lines, shrinkTimes,
            kinds.joined(separator: ", "),
        ]
        if isMarkdown {
            printLine("| " + cells.joined(separator: " | ") + " |")
        } else {
            line(cells)
        }
    }

    private static func median<Value: Comparable>(_ values: [Value]) -> Value? {
        values.isEmpty ? nil : values.sorted()[values.count / 2]
    }

    private static func line(_ cells: [String]) {
        var line = ""
        for (cell, width) in zip(cells, widths) {
            line += cell + String(repeating: " ", count: max(width - cell.count, 1))
        }
        printLine(line)
    }

    /// Formats a wall-clock duration in milliseconds or seconds.
    static func text(_ duration: Duration) -> String {
        let milliseconds = duration / .milliseconds(1)
        if milliseconds < 1_000 { return "\(Int(milliseconds.rounded())) ms" }
        return "\((milliseconds / 100).rounded() / 10) s"
    }
}
#endif
