import MeshCore
import Scenarios

/// A built-in protocol that runs without a `MeshNode`, with everything that the subcommands need to know about it.
package struct StandaloneProtocol: Sendable {
    let entry: SubjectCatalog.BuiltIn
    /// How `mesh bench convergence` measures it, unless it is a `Convergence.Family`.
    let convergence: ConvergenceProtocol?

    static let channels: StandaloneProtocol = StandaloneProtocol(
        SimulatedChannelNode.self, profile: "journal", share: 7, convergence: nil
    ) { try SimulatedChannelNode.generateScenario(seed: $0) }

    package init(
        _ subject: any Subject.Type, profile: String, share: UInt64, convergence: ConvergenceProtocol?,
        generate: @escaping @Sendable (_ seed: UInt64) throws -> Scenario
    ) {
        entry = SubjectCatalog.BuiltIn(
            subject, profile: ScenarioProfile(name: profile, generate: generate), share: share)
        self.convergence = convergence
    }
}
