import MeshCore
import Simulator

/// How many runs of a file or a profile were undecided, as a whole or for one expectation.
package struct RunCount: Sendable {
    /// The file or the profile; empty in a ``Sweep``.
    package var source: String
    /// The expectation; `nil` for the runs as a whole.
    package var line: String?
    package var runs: UInt64
    package var unknown: UInt64
    /// Why one of the unknown runs was so.
    package var reason: String?

    package init(source: String, line: String?, runs: UInt64, unknown: UInt64, reason: String?) {
        self.source = source
        self.line = line
        self.runs = runs
        self.unknown = unknown
        self.reason = reason
    }

    /// Returns the counts of one run: its own, and one for each expectation about the answers to clients.
    ///
    /// A system that stops answering leaves those untested while all others hold. Any other line may wait for a rare
    /// event, so one run that tests it is enough.
    package static func all(in report: Report, source: String = "") -> [RunCount] {
        func count(_ line: String?, _ reason: String?) -> RunCount {
            RunCount(source: source, line: line, runs: 1, unknown: reason == nil ? 0 : 1, reason: reason)
        }
        var counts = [count(nil, report.unknownReasons.first)]
        for outcome in report.outcomes {
            guard case .always(let name) = outcome.expectation.claim, clientProperties.contains(name) else { continue }
            var reason: String?
            if case .unknown(let text) = outcome.result, report.verdictOfTestedLines != .broken { reason = text }
            counts.append(count(outcome.expectation.description, reason))
        }
        return counts
    }

    private static var clientProperties: [Bytes] {
        ["linearizable", "exactly-once", "process-history", "process-progress", "program-workload"]
    }

    /// Adds the counts of other runs; the result does not depend on their order.
    package static func merge(_ others: [RunCount], into counts: inout [RunCount]) {
        for other in others {
            let index = counts.firstIndex { !$0.precedes(other) } ?? counts.count
            guard index < counts.count, !other.precedes(counts[index]) else {
                counts.insert(other, at: index)
                continue
            }
            counts[index].runs += other.runs
            counts[index].unknown += other.unknown
            guard let reason = other.reason else { continue }
            if counts[index].reason?.utf8.lexicographicallyPrecedes(reason.utf8) != true {
                counts[index].reason = reason
            }
        }
    }

    private func precedes(_ other: RunCount) -> Bool {
        guard source.utf8.elementsEqual(other.source.utf8) else {
            return source.utf8.lexicographicallyPrecedes(other.source.utf8)
        }
        return (line ?? "").utf8.lexicographicallyPrecedes((other.line ?? "").utf8)
    }
}
