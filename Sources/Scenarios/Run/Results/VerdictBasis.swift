package import MeshCore

/// What a set of runs showed, from which every front end derives its verdict.
package struct VerdictBasis: Sendable {
    /// A kind of scenario line that none of the runs exercised.
    package enum Gap: Sendable {
        /// An expectation that could not have failed, or an expected failure that did not occur.
        case expectation
        /// A timeline line without an effect, or a `sometimes` that was not met; other seeds may exercise it.
        case event
    }

    /// Whether a run, or an expectation about all runs, was broken.
    package var hasFailure: Bool
    /// Whether a run checked something and held.
    package var hasPass: Bool
    /// Whether a run is interrupted or missing.
    package var lacksResult: Bool
    package private(set) var hasGap: Bool = false
    /// The share of unknown runs that the user accepts; `nil` if they have stated none.
    private let maxUnknown: Ratio?
    /// Describes each count that has more than that share of unknown runs.
    package private(set) var excesses: [String] = []

    /// The share of unknown runs that is accepted by default.
    ///
    /// It is twice the largest share that a correct system was seen to give; see docs/internals/benchmarks.md.
    package static var defaultMaxUnknown: Ratio { .percent(10) }

    /// The number of runs from which a part of a campaign, such as a shard, is held to the share by itself.
    ///
    /// If one run in a hundred is unknown, so many exceed the default share by chance once in 1,000 times.
    package static var sampleSize: UInt64 { 20 }

    package init(hasFailure: Bool, hasPass: Bool, lacksResult: Bool, maxUnknown: Ratio?) {
        self.hasFailure = hasFailure
        self.hasPass = hasPass
        self.lacksResult = lacksResult
        self.maxUnknown = maxUnknown
    }

    /// Adds counts of runs, each of which prevents a pass if too many of them are unknown.
    package mutating func add(_ counts: [RunCount]) {
        let limit = maxUnknown ?? Self.defaultMaxUnknown
        for count in counts where count.unknown &* 1_000_000 > count.runs &* UInt64(limit.millionths) {
            // A line adds nothing if its runs are unknown as a whole.
            let whole = counts.first { $0.line == nil && $0.source.utf8.elementsEqual(count.source.utf8) }
            if count.line != nil, let whole, whole.runs == count.runs, whole.unknown >= count.unknown { continue }
            var text = count.source.utf8.isEmpty ? "" : "\(count.source): "
            text += "\(count.unknown) of \(count.runs) runs are unknown"
            if let line = count.line { text += " for \"\(line)\"" }
            text += ", more than \(limit)"
            if let reason = count.reason { text += "; for example: \(reason)" }
            excesses.append(text)
        }
    }

    /// Adds a run that had to be decided but was not, which only a share that the user has stated can excuse.
    package mutating func addAbandonedRun() {
        if maxUnknown == nil { lacksResult = true }
    }

    /// Returns whether a gap prevents a pass.
    ///
    /// - Parameters:
    ///   - runs: The number of runs that left the gap.
    ///   - plannedRuns: The number of runs that the scenario asks for, within which its events must occur.
    package static func preventsPass(_ gap: Gap, runs: UInt64, of plannedRuns: UInt64) -> Bool {
        gap == .expectation || runs >= plannedRuns
    }

    /// Adds a gap; see ``preventsPass(_:runs:of:)``.
    package mutating func add(_ gap: Gap, runs: UInt64, of plannedRuns: UInt64) {
        hasGap = hasGap || Self.preventsPass(gap, runs: runs, of: plannedRuns)
    }

    /// A pass needs positive evidence: anything short of that is unknown.
    package var verdict: Verdict {
        if hasFailure { return .broken }
        return hasPass && !lacksResult && !hasGap && excesses.isEmpty ? .held : .unknown
    }
}
