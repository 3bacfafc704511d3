import MeshCore
import Scenarios
import Synchronization

/// A family of generated scenarios, from which a campaign without files gets one scenario per seed.
struct ScenarioProfile: Sendable {
    let name: String
    let generate: @Sendable (_ seed: UInt64) throws -> Scenario

    /// The values of `--profile`: the application's custom protocols, then the built-in profiles; the first is the
    /// default.
    static var all: [ScenarioProfile] {
        let profiles = [FuzzProfile.all] + FuzzProfile.allCases.filter { $0 != .all }
        let custom = CommandLineTool.current.customSubjects.map { subject in
            let probe = LeaderProbe(subject)
            let name = "\(subject.vocabulary.custom?.name ?? "")"
            return ScenarioProfile(name: name) { seed in
                // Finding out whether the protocol has leaders takes a run, which may trap.
                try ReproCommand("mesh fuzz \(option(name)) --seeds \(seed)+1").during {
                    try subject.fuzzed(seed: seed) { probe.hasLeaders }
                }
            }
        }
        return custom
            + profiles.map { profile in
                ScenarioProfile(name: profile.name) { seed in
                    if profile == .all, SimulatedChannelNode.isChosen(by: seed) {
                        return try SimulatedChannelNode.generateScenario(seed: seed)
                    }
                    return try Scenario.fuzzed(seed: seed, profile: profile)
                }
            } + [ScenarioProfile(name: "journal") { try SimulatedChannelNode.generateScenario(seed: $0) }]
    }

    /// What the scenarios generated for a custom protocol cannot check.
    var warnings: [String] {
        let subjects = CommandLineTool.current.customSubjects
        return subjects.first { "\($0.vocabulary.custom?.name ?? "")" == name }?.generatorWarnings ?? []
    }

    /// The prefix that precedes the command in the name of a ``program(_:)`` profile.
    private static let programName = "program "

    static func isProgram(_ name: String) -> Bool { name.hasPrefix(programName) }

    /// Looks up a profile by the name that a record stores.
    static func named(_ name: String) throws -> ScenarioProfile {
        if isProgram(name) { return program(String(name.dropFirst(programName.count))) }
        return try OptionValueParser.choice(name, "profile", among: all) { $0.name }
    }

    /// The command-line option that selects the profile with this name.
    static func option(_ name: String) -> String {
        isProgram(name) ? "--program \"\(name.dropFirst(programName.count))\"" : "--profile \(name)"
    }

    /// The profile for an external program, given the command that starts it.
    static func program(_ command: String) -> ScenarioProfile {
        ScenarioProfile(name: programName + command) { seed in
            // The command is not set yet, so no program can run to show whether it has leaders.
            var scenario = try ProgramSubject.fuzzed(seed: seed) { false }
            scenario.cluster.custom?.operand = Bytes(command)
            // Most programs serve only one workload, and it is not known which.
            scenario.workloads.removeAll { $0.kind == .own }
            return scenario
        }
    }
}

/// Finds out whether a protocol has leaders, which takes a run, and caches the answer.
private final class LeaderProbe: Sendable {
    private let subject: any Subject.Type
    private let answer = Mutex<Bool?>(nil)

    init(_ subject: any Subject.Type) { self.subject = subject }

    var hasLeaders: Bool {
        answer.withLock { answer in
            let hasLeaders = answer ?? subject.hasLeaders
            answer = hasLeaders
            return hasLeaders
        }
    }
}
