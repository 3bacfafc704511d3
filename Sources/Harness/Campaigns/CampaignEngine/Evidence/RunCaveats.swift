import FaultSearch
import MeshCore
package import Scenarios

/// What the runs of a campaign left undecided or remarked on; every field is optional in the stored format.
package struct RunCaveats: Sendable {
    /// The unknown runs by reason, and the decided runs with an unknown branch.
    package var unknownReasons: [UnknownRuns] = []
    /// The runs that did not recover, without having promised to.
    package var stalledRuns: [UnknownRuns] = []
    /// The runs that reached their own time limit.
    package var timedOutRuns: [UnknownRuns] = []
    /// The remarks that do not affect a verdict, such as a deadline that was still open at the end.
    package var notes: [UnknownRuns] = []
    /// The numbers of unknown runs, without branches, which may drop expectations.
    package var counts: [RunCount] = []
    /// The runs that were set aside, which are neither broken nor held.
    package var knownRuns: [KnownRuns] = []
    var points: PointCoverage = PointCoverage()

    /// The points that runs have reached, with and without a fault that was aimed there.
    package var hitPoints: [String] { points.points(hit: true) }
    package var missedPoints: [String] { points.points(hit: false) }

    /// What precedes the reason of a decided run with an unknown branch.
    static let branchPrefix: String = "in a branch: "

    /// Adds the caveats of other runs.
    mutating func add(_ other: RunCaveats) {
        unknownReasons = UnknownRuns.merged(unknownReasons, other.unknownReasons)
        stalledRuns = UnknownRuns.merged(stalledRuns, other.stalledRuns)
        timedOutRuns = UnknownRuns.merged(timedOutRuns, other.timedOutRuns)
        notes = UnknownRuns.merged(notes, other.notes)
        knownRuns = KnownRuns.merged(knownRuns, other.knownRuns)
        points.merge(other.points)
        RunCount.merge(other.counts, into: &counts)
    }
}

extension RunCaveats {
    /// Collects the caveats of one run.
    ///
    /// - Parameter source: The file or profile whose share of unknown runs it counts towards, if any.
    init(_ result: CampaignRunner.Result, index: UInt64, source: String?) {
        func groups(_ texts: [String?]) -> [UnknownRuns] {
            texts.compactMap { $0 }.map {
                UnknownRuns(reason: $0, index: index, seed: result.job.seed, file: result.job.path, runs: 1)
            }
        }
        points = result.points
        let report = result.report
        let branchReason = result.branches.lazy.compactMap(\.report.unknownReasons.first).first
        unknownReasons = groups([report.unknownReasons.first ?? branchReason.map { Self.branchPrefix + $0 }])
        stalledRuns = groups([report.recoveryShortfall])
        if result.isTimedOut {
            timedOutRuns = groups(["it was cut short at its time limit: look for a busy loop, or raise --run-time"])
        }
        notes = groups([result.repetitionError.map { "a fresh process could not repeat the run: \($0)" }])
        // Nobody can act on a remark about the lines of one generated scenario.
        if result.job.path != nil {
            notes += groups(report.outcomes.map { outcome in outcome.note.map { "\(outcome.expectation): \($0)" } })
        }
        knownRuns = result.knownRuns(at: index)
        if let source, result.known[0] == nil { counts = RunCount.all(in: report, source: source) }
    }
}
