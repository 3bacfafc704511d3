package import MeshCore
import Scenarios

/// The runs and branches that one known failure has set aside.
package struct KnownRuns: Equatable, Sendable {
    /// The entry, as it follows `known` in a scenario.
    package var entry: String
    var runs: UInt64
    var branches: UInt64
    /// The first of them: its index in the campaign, from 0, and its seed, file and violation.
    var index: UInt64
    var seed: UInt64
    var file: String?
    var message: String

    package var text: String {
        let more: String = branches == 0 ? "" : " and \(branches) \(branches == 1 ? "branch" : "branches")"
        return "\(entry) set aside \(runs) \(runs == 1 ? "run" : "runs")\(more), "
            + "first \(file.map { "\($0), " } ?? "")seed \(seed): \(message)"
    }

    /// Merges the counts of two disjoint sets of runs.
    static func merged(_ left: [KnownRuns], _ right: [KnownRuns]) -> [KnownRuns] {
        var merged: [KnownRuns] = left
        for other in right {
            guard let position = merged.firstIndex(where: { $0.entry == other.entry }) else {
                merged.append(other)
                continue
            }
            let earlier: KnownRuns = merged[position]
            if other.index < earlier.index { merged[position] = other }
            merged[position].runs = earlier.runs + other.runs
            merged[position].branches = earlier.branches + other.branches
        }
        return merged.sorted { $0.entry < $1.entry }
    }
}

extension KnownRuns: RecordValue {
    package init(json: JSON) throws(RecordError) {
        entry = try json.field("entry")
        runs = try json.field("runs")
        branches = try json.field("branches")
        index = try json.field("place")
        seed = try json.field("seed")
        file = try json.optionalField("file")
        message = try json.field("text")
    }

    package var json: JSON {
        .fields([
            "entry": entry, "runs": runs, "branches": branches, "place": index, "seed": seed, "file": file,
            "text": message,
        ])
    }
}

extension Scenario.KnownFailure {
    /// The entry in summaries and records.
    var label: String { "\"\(text)\"" + (needs.map { " with \($0.rawValue)" } ?? "") }
}
