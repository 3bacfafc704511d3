import CommandSupport
import Scenarios

/// Searches the runs that share a failure signature for those that fail for another reason than the first.
///
/// Otherwise a frequent bug would hide a rare one that violates the same property in the same words.
struct OtherCauses {
    struct Finding {
        /// What earlier causes need and this one does not.
        var lacks: [FailureCause.Ingredient]
        var shrunk: ShrinkResult
        var job: CampaignPlan.Job

        var headline: String { "also fails without " + lacks.map(\.description).joined(separator: " and ") }
        var text: String { shrunk.text(from: job.scenario, seed: job.seed) }
    }

    /// The maximum number of runs that a campaign keeps for one signature.
    static var runLimit: Int { 500 }
    /// The maximum number of findings for one signature.
    static var limit: Int { 3 }

    private(set) var findings: [Finding] = []
    private var causes: [FailureCause] = []
    private let signature: FailureSignature
    private let pinned: [Int]
    private let known: [Scenario.KnownFailure]
    /// Whether the runs are those of a file with generated faults.
    private let isOfFile: Bool

    init(
        besides shrunk: ShrinkResult, of signature: FailureSignature, pinned: [Int], known: [Scenario.KnownFailure],
        isOfFile: Bool
    ) {
        self.signature = signature
        self.pinned = pinned
        self.known = known
        self.isOfFile = isOfFile
        causes = [cause(of: shrunk)]
    }

    private func cause(of shrunk: ShrinkResult) -> FailureCause {
        isOfFile ? FailureCause(faultsOf: shrunk.scenario) : FailureCause(shrunk.scenario, pinned: pinned)
    }

    /// Puts first the runs of a file that lack a kind of fault as they are, because there may be time for only a few.
    private func ordered(_ jobs: [CampaignPlan.Job]) -> [CampaignPlan.Job] {
        guard isOfFile else { return jobs }
        func hasAll(_ job: CampaignPlan.Job) -> Bool {
            causes[0].ingredients.allSatisfy { ingredient in
                var rest: Scenario = job.scenario
                ingredient.remove(from: &rest)
                return rest.timeline != job.scenario.timeline
            }
        }
        return jobs.filter { !hasAll($0) } + jobs.filter(hasAll)
    }

    /// Repeats failed runs without an ingredient of each known cause, and shrinks those that still fail.
    ///
    /// - Parameter budget: The maximum number of these repetitions, and of the runs for shrinking each finding.
    mutating func search(_ jobs: [CampaignPlan.Job], budget: UInt64, watching monitor: inout ShrinkMonitor) {
        var runs: UInt64 = 0
        for var job in ordered(jobs) {
            // Nothing can be left out to avoid a failure that needs no fault and no setting.
            let counts = causes.map(\.ingredients.count)
            guard findings.count < Self.limit, !counts.contains(0) else { return }
            let original = job.scenario.sampled(seed: job.seed)
            for choice in 0..<(counts.max() ?? 0) {
                guard runs < budget, !monitor.wantsStop else { return }
                runs += 1
                monitor.line.show { [label = monitor.label, runs] _ in "\(label): \(runs) runs" }
                var lacks: [FailureCause.Ingredient] = []
                for cause in causes where !cause.ingredients.contains(where: lacks.contains) {
                    lacks.append(cause.ingredients[choice % cause.ingredients.count])
                }
                job.scenario = original
                for ingredient in lacks { ingredient.remove(from: &job.scenario) }
                guard fails(job, monitor),
                    let shrunk = job.scenario.shrunk(
                        seed: job.seed, budget: budget, pinned: pinned, known: known, watching: &monitor)
                else { continue }
                findings.append(Finding(lacks: lacks, shrunk: shrunk, job: job))
                causes.append(cause(of: shrunk))
                break
            }
        }
    }

    private func fails(_ job: CampaignPlan.Job, _ monitor: ShrinkMonitor) -> Bool {
        // The remaining settings may be invalid without the one that was removed.
        guard let scenario = try? SubjectCatalog.current.parse(Array(job.scenario.description.utf8)) else {
            return false
        }
        var run = scenario.run(seed: job.seed)
        return run.advance(events: .max) { monitor.wantsStop } && FailureSignature(run.report) == signature
            && !known.contains { $0.matches(run.report) }
    }
}
