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
    /// Whether a run that had to be decided is unknown, interrupted or missing.
    package var lacksResult: Bool
    private var hasGap: Bool = false

    package init(hasFailure: Bool, hasPass: Bool, lacksResult: Bool) {
        self.hasFailure = hasFailure
        self.hasPass = hasPass
        self.lacksResult = lacksResult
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
        return hasPass && !lacksResult && !hasGap ? .held : .unknown
    }
}
