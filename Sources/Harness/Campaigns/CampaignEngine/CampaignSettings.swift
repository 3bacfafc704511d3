package import MeshCore
package import Scenarios

/// What a campaign runs, when it ends, and where it keeps its results.
package struct CampaignSettings: Sendable {
    package var profile: ScenarioProfile
    /// The files to run instead of the profile's scenarios.
    package var files: [ScenarioFile] = []
    /// The plan for `--boundaries`.
    package var boundaries: BoundaryPlan?
    /// The values of `--without`.
    package var omittedFaults: [FaultKind] = []
    /// The values of `--known`.
    package var known: [Scenario.KnownFailure] = []
    /// The value of `--explore`, which the subjects' policies may overrule.
    package var requestedExploration: (name: String, plan: ExplorationPlan)?
    /// The folder of a guided campaign.
    package var corpus: String?

    package var first: UInt64 = 1
    /// The number of seeds; `nil` for a campaign with another limit.
    package var count: UInt64?
    package var time: Duration?
    /// The time limit of one run; `nil` leaves it to ``RunWatchdog``.
    package var runTime: Duration?
    /// The share of unknown runs that the user accepts.
    package var maxUnknown: Ratio?
    /// Whether the campaign ends when it finds nothing new.
    package var untilStable: Bool = false
    /// Whether the campaign ends at the first broken property.
    package var untilFailure: Bool = false
    package var jobs: Int = 1
    package var shard: (index: UInt64, of: UInt64) = (0, 1)

    /// The maximum number of runs for shrinking one failure; 0 disables shrinking.
    package var shrinkBudget: UInt64 = 2_000
    /// The total time limit for shrinking.
    package var shrinkTime: Duration = .seconds(120)

    package var out: String?
    /// Whether the campaign continues from the record in `out`.
    package var resumes: Bool = false
    /// Whether each failure needs the text of its report even without a folder.
    package var needsReports: Bool = false

    /// The exploration name that the record stores for `--boundaries`.
    package static let everyBoundary: String = "every boundary"

    package init(profile: ScenarioProfile) { self.profile = profile }

    private var policies: [CampaignPolicy] { files.isEmpty ? [profile.policy] : files.map(\.scenario.policy) }

    /// Whether a seed determines each run, so that a repetition can check it.
    package var isDeterministic: Bool { policies.allSatisfy(\.isDeterministic) }

    /// How to explore each seed, which the most restrictive policy decides.
    package var exploration: (name: String, plan: ExplorationPlan) {
        let once = (name: "once", plan: ExplorationPlan.all(.once))
        guard boundaries == nil else { return (Self.everyBoundary, once.plan) }
        guard corpus == nil else { return once }
        switch policies.map(\.branching).max() ?? .byCopying {
        case .byCopying: return requestedExploration ?? ("mix", .mix)
        case .byRepeating: return requestedExploration ?? once
        case .impossible: return once
        }
    }
}
