import HistoryCheckers
import MeshCore
import Simulator

/// How often the generated scenarios of a campaign tested one of their `always` lines.
package struct PropertyTests: Equatable, Sendable {
    /// The number of runs after which a line of a built-in profile that none of them tested prevents a pass.
    package static var sampleSize: UInt64 { 20 }

    package var text: String
    /// The number of runs in which the line held or was untested.
    package var runs: UInt64
    /// Why the line was untested, with advice; `nil` once a run has tested it.
    package var untested: String?
    /// Whether it only deserves a note if no run tests it.
    package var isOptional: Bool

    package init(text: String, runs: UInt64, untested: String?, isOptional: Bool = false) {
        (self.text, self.runs, self.untested, self.isOptional) = (text, runs, untested, isOptional)
    }

    private init(_ text: String, _ untested: EvidenceAccount.Gap?, isOptional: Bool = false) {
        self.init(text: text, runs: 1, untested: untested.map { "\($0.reason): \($0.advice)" }, isOptional: isOptional)
    }

    /// Returns the `always` lines of a run, and one more entry for each operation and group member that they check.
    package static func all(in report: Report) -> [PropertyTests] {
        var all = report.ownReplies.rows.map {
            PropertyTests("the recovery of \"\($0.name)\"", $0.gap, isOptional: !report.needsOwnReplies)
        }
        all += report.codeEvidence.rows.map { PropertyTests("\($0.name)", $0.gap) }
        for outcome in report.outcomes {
            guard case .always(let name) = outcome.expectation.claim else { continue }
            if outcome.untested == nil, case .unknown = outcome.result { continue }
            // The generator adds this line without knowing whether the operations have replies.
            if outcome.untested != nil, outcome.expectation.claim.concernsRecovery { continue }
            let text = outcome.expectation.description
            all.append(PropertyTests(text, outcome.untested.map { EvidenceAccount.Gap($0.reason, $0.advice) }))
            guard !outcome.expectation.claim.concernsRecovery else { continue }
            // The faults and workloads of one generated scenario are not those of the next.
            for row in outcome.evidence.rows where [.operation, .property].contains(row.topic) && row.name != name {
                all.append(PropertyTests("\(text), for \(row.name)", row.gap))
            }
        }
        return all
    }

    /// Merges the counts of two disjoint sets of runs; the result does not depend on their order.
    package static func merged(_ left: [PropertyTests], _ right: [PropertyTests]) -> [PropertyTests] {
        var merged = left
        for other in right {
            let index = merged.firstIndex { $0.text >= other.text } ?? merged.count
            guard index < merged.count, merged[index].text == other.text else {
                merged.insert(other, at: index)
                continue
            }
            merged[index].runs += other.runs
            if !other.isOptional { merged[index].isOptional = false }
            merged[index].untested = merged[index].untested.flatMap { known in other.untested.map { min(known, $0) } }
        }
        return merged
    }
}
