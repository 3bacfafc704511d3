package import CampaignEngine
import MeshCore
package import Scenarios

/// Stepped programs and Maelstrom's programs, as campaigns and commands see them.
package struct ExternalKind: ProfileSource {
    package init() {}

    package var subject: any Subject.Type { ExternalSubject.self }
    package var nondeterminismHint: String? { "does the program keep files between runs?" }

    package func policy(for scenario: Scenario) -> CampaignPolicy {
        Self.policy(ofCommand: "\(scenario.cluster.custom?.operand ?? "")")
    }

    /// A stepped program is a state machine in another process, and one for Maelstrom keeps its own time.
    package static func policy(ofCommand command: String) -> CampaignPolicy {
        MaelstromProcess.isStarted(by: command) ? MaelstromKind.policy : .stateMachines
    }

    // MARK: - Profiles

    /// The profile for the program that a command starts.
    package static func profile(_ command: String, workload: String?, consistency: String?) throws -> ScenarioProfile {
        let trial = try ExternalTrial(command, workload: workload, consistency: consistency)
        let head = ["program", workload, consistency].compactMap { $0 }.joined(separator: ":")
        return ScenarioProfile(
            name: "\(head) \(command)", policy: policy(ofCommand: command), omittedFaults: trial.omittedFaults,
            warnings: { trial.warnings }, generate: { try trial.scenario(seed: $0) })
    }

    package func profile(named name: String) throws -> ScenarioProfile? {
        guard let (command, choices) = Self.parts(name) else { return nil }
        return try Self.profile(command, workload: choices.first, consistency: choices.dropFirst().first)
    }

    package func options(ofProfile name: String) -> String? {
        guard let (command, choices) = Self.parts(name) else { return nil }
        return "--program \"\(command)\""
            + zip(["--workload", "--consistency"], choices).map { " \($0) \($1)" }.joined()
    }

    /// Takes apart the name of a program's profile: `program`, `:WORKLOAD` and `:MODEL` if given, and the command.
    private static func parts(_ name: String) -> (command: String, choices: [String])? {
        let head = name.prefix { $0 != " " }
        let words = head.split(separator: ":").map(String.init)
        guard words.first == "program", head.count < name.count else { return nil }
        return (String(name.dropFirst(head.count + 1)), Array(words.dropFirst()))
    }
}
