import MeshCore
package import Scenarios
import Simulator

/// The runs that are unknown for the same reason, or have the same caveat, apart from the numbers in it.
package struct UnknownRuns: Equatable, Sendable {
    /// The maximum number of reasons that are listed; runs with other reasons are only counted.
    package static let limit = 20

    /// The first of these runs: its reason, its index in the campaign, from 0, and its seed and file.
    package var reason: String
    package var index: UInt64
    package var seed: UInt64
    package var file: String?
    package var runs: UInt64
    /// The next runs of the group, at most ``otherLimit``.
    var others: [Other] = []

    struct Other: Equatable, Sendable {
        var index: UInt64
        var seed: UInt64
        var file: String?
    }

    static let otherLimit: Int = 500

    /// The reason with each number replaced by `#`.
    package var shape: String {
        var shape = ""
        for character in reason {
            let isInNumber = shape.last == "#" && (character == "." || character == ",")
            guard character.isNumber || isInNumber else {
                shape.append(character)
                continue
            }
            if shape.last != "#" { shape.append("#") }
        }
        return shape
    }

    /// The count, the first seed, the reason and the next seeds.
    package var text: String {
        let text = "\(runs) \(runs == 1 ? "run" : "runs"), first \(file.map { "\($0), " } ?? "")seed \(seed): \(reason)"
        guard !others.isEmpty else { return text }
        let seeds = others.prefix(10).map { "\($0.seed)" + ($0.file == file ? "" : " of \($0.file ?? "the profile")") }
        return "\(text) (other seeds: \(seeds.joined(separator: ", "))\(others.count > seeds.count ? ", ..." : ""))"
    }

    private var listedRuns: [Other] { [Other(index: index, seed: seed, file: file)] + others }

    /// Merges the groups of two disjoint sets of runs, and keeps those that occurred first.
    package static func merged(_ left: [UnknownRuns], _ right: [UnknownRuns]) -> [UnknownRuns] {
        var merged = left
        for other in right {
            let shape = other.shape
            guard let index = merged.firstIndex(where: { $0.shape == shape }) else {
                merged.append(other)
                continue
            }
            let runs = merged[index].runs + other.runs
            let known = merged[index].listedRuns
            // A run can have several notes of one shape.
            let listed = known + other.listedRuns.filter { run in !known.contains { $0.index == run.index } }
            if other.index < merged[index].index { merged[index] = other }
            merged[index].runs = runs
            merged[index].others = Array(listed.sorted { $0.index < $1.index }.dropFirst().prefix(otherLimit))
        }
        return Array(merged.sorted { $0.index < $1.index }.prefix(limit))
    }
}

extension UnknownRuns {
    /// Creates the group of one run; `nil` unless its verdict is unknown.
    package init?(_ report: Report, index: UInt64, file: String?) {
        guard let reason = report.unknownReasons.first else { return nil }
        self.init(reason: reason, index: index, seed: report.seed, file: file, runs: 1)
    }
}
