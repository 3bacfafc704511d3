package import CampaignEngine
package import Scenarios

/// The scenarios of `mesh test`, as campaigns and commands see them.
package struct MaelstromKind: SubjectKind {
    package init() {}

    package var subject: any Subject.Type { MaelstromSubject.self }

    package func policy(for scenario: Scenario) -> CampaignPolicy { Self.policy }

    /// The policy for any program that was written for Maelstrom.
    static var policy: CampaignPolicy {
        VirtualProcess.isAvailable
            ? CampaignPolicy(branching: .byRepeating, cost: .processes)
            : CampaignPolicy(branching: .impossible, cost: .realTime)
    }

    /// The tests that these options ask for.
    package static func plan(_ options: TestOptions) -> CampaignPlan {
        let profile = ScenarioProfile(name: "test", policy: policy) { try Scenario(testWith: options, seed: $0) }
        var settings = CampaignSettings(profile: profile)
        (settings.first, settings.count) = (options.seed, UInt64(options.testCount))
        return CampaignPlan(settings)
    }
}
