import Scenarios

/// How often the generated scenarios of a campaign tested one of their `always` lines.
struct PropertyTests: Equatable, Sendable {
    /// The number of runs after which a line that none of them tested prevents a pass.
    static let sampleSize: UInt64 = 20

    var text: String
    /// The number of runs in which the line held or was untested.
    var runs: UInt64
    /// Why the line was untested, with advice; `nil` once a run has tested it.
    var untested: String?

    /// Returns the `always` lines of a run.
    static func all(in report: Report) -> [PropertyTests] {
        report.outcomes.compactMap { outcome in
            guard case .always = outcome.expectation.claim else { return nil }
            if outcome.untested == nil, case .unknown = outcome.result { return nil }
            let untested = outcome.untested.map { "\($0.reason): \($0.advice)" }
            return PropertyTests(text: outcome.expectation.description, runs: 1, untested: untested)
        }
    }

    /// Merges the counts of two disjoint sets of runs; the result does not depend on their order.
    static func merged(_ left: [PropertyTests], _ right: [PropertyTests]) -> [PropertyTests] {
        var merged = left
        for other in right {
            let index = merged.firstIndex { $0.text >= other.text } ?? merged.count
            guard index < merged.count, merged[index].text == other.text else {
                merged.insert(other, at: index)
                continue
            }
            merged[index].runs += other.runs
            merged[index].untested = merged[index].untested.flatMap { known in other.untested.map { min(known, $0) } }
        }
        return merged
    }
}
