import MeshCore

/// A scenario source with an added line, and the scenario parsed from it.
struct AddedLine {
    var source: [UInt8]
    var scenario: Scenario
    /// The number of the added line, from 1.
    var line: Int
}

/// Adding a line to the timeline of a scenario source, leaving the rest unchanged.
extension BasicDebugger {
    /// Adds `at T ACTION`.
    static func adding(
        _ action: String, at time: Instant, to source: [UInt8]
    ) throws(Failure) -> AddedLine {
        try adding("at \(time - Instant.zero) \(action)", to: source)
    }

    /// Adds a line after the last one of the timeline.
    ///
    /// It must be the last, because random decisions are keyed by the number of a line.
    ///
    /// - Complexity: O(size of the source).
    static func adding(_ line: String, to source: [UInt8]) throws(Failure) -> AddedLine {
        var rows = Array(TextFile.Lines(source))
        var indentation = Array("  ".utf8)
        let index: Int
        if let last = try lastLine(of: source, rows) {
            index = last
            let blanks = rows[last - 1].prefix { $0 == 32 || $0 == 9 }
            if !blanks.isEmpty { indentation = Array(blanks) }
        } else {
            while let row = rows.last, row.allSatisfy({ $0 == 32 }) { rows.removeLast() }
            rows += [[], Array("timeline".utf8)[...], []]
            index = rows.count - 1
        }
        rows.insert((indentation + Array(line.utf8))[...], at: index)
        let text = Array(rows.joined(separator: [10]))
        return AddedLine(source: text, scenario: try parsed(text), line: index + 1)
    }

    /// The number of the line after which to add to the timeline; `nil` if there is no timeline.
    private static func lastLine(
        of source: [UInt8], _ rows: [ArraySlice<UInt8>]
    ) throws(Failure) -> Int? {
        if let last = try parsed(source).timeline.last { return last.location.line }
        return rows.firstIndex { $0.starts(with: Array("timeline".utf8)) }.map { $0 + 1 }
    }

    private static func parsed(_ source: [UInt8]) throws(Failure) -> Scenario {
        do { return try Scenario.parse(source, knowing: Tested.vocabulary) } catch {
            throw .text(error, source: source)
        }
    }
}
