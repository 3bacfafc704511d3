import MeshCore
import Scenarios

/// Settings of a custom protocol that have the same value in every generated scenario.
struct PinnedSettings: Sendable {
    /// Why the settings cannot be pinned.
    struct Refusal: Error, CustomStringConvertible {
        let description: String
    }

    private let custom: Scenario.CustomProtocol
    private let settings: Scenario.ExplicitSettings

    /// Parses assignments such as `numbered=on`, whose values are written as in a scenario.
    init(_ assignments: [String], knowing vocabulary: Scenario.Vocabulary) throws(Refusal) {
        guard let custom = vocabulary.custom, !custom.settings.isEmpty else {
            throw Refusal(description: "the protocol has no settings of its own")
        }
        var text = "scenario \"settings\"\nformat 2\ncluster\n  nodes 3\n"
        text += "  run \(custom.name)\(custom.operand == nil ? "" : " \"\"")\n"
        for assignment in assignments {
            let parts = Array(assignment.utf8).split(separator: UInt8(ascii: "=")).map { Bytes(Array($0)) }
            guard parts.count == 2, assignment.utf8.allSatisfy({ $0 > UInt8(ascii: "#") }) else {
                throw Refusal(description: "\"\(Bytes(assignment))\" does not have the form NAME=VALUE")
            }
            guard custom.settings.contains(where: { $0.word == parts[0] }) else {
                let names = custom.settings.map { $0.word.description }.joined(separator: ", ")
                throw Refusal(description: "\(custom.name) has no setting \"\(parts[0])\"; it has \(names)")
            }
            text += "  \(custom.name) \(parts[0]) \(parts[1])\n"
        }
        do {
            settings = try Scenario.parse(Array(text.utf8), knowing: vocabulary).cluster.settings
        } catch {
            throw Refusal(description: error.errors[0].message)
        }
        self.custom = custom
    }

    /// The indices of the settings, which shrinking keeps.
    var indices: [Int] { settings.entries.map { $0.settingIndex } }

    /// Returns a generated scenario with these settings, and without its random ones if the two conflict.
    func applied(to scenario: Scenario, seed: UInt64) -> Scenario {
        var scenario = scenario
        for entry in settings.entries {
            scenario.cluster.settings.setCustom(entry.descriptor, at: entry.settingIndex, entry.value)
        }
        scenario = scenario.sampled(seed: seed)
        guard !custom.validationErrors(scenario.cluster.settings.customChanges()).isEmpty else { return scenario }
        scenario.cluster.settings = settings
        return scenario.sampled(seed: seed)
    }
}
