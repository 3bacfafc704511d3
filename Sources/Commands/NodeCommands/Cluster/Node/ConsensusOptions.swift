import MeshCore
import MeshRuntime
import SimulationCommands

/// The settings that select Byzantine consensus instead of Raft.
struct ConsensusOptions: Sendable {
    var isBFT: Bool = false
    var viewTimeout: Interval?

    static let definitions: [NodeSetting] = [
        NodeSetting(
            name: "consensus", value: "raft|bft",
            summary: "whether the store tolerates only crashes, or also Byzantine voters (default: raft)",
            apply: { $0.consensus.isBFT = try isBFT($1) }),
        NodeSetting(
            name: "view-timeout", value: "D",
            summary: "with bft, how long a leader may take before the next one's turn (default: 500ms)",
            apply: { $0.consensus.viewTimeout = try OptionValueParser.interval($1) }),
    ]

    /// Parses the value of `consensus`.
    static func isBFT(_ text: String) throws -> Bool {
        guard ["raft", "bft"].contains(text) else { throw UsageError("the consensus must be raft or bft") }
        return text == "bft"
    }

    func check() throws {
        guard isBFT || viewTimeout == nil else {
            throw UsageError("view-timeout applies only to \"consensus bft\"", hint: "Raft has election-timeout")
        }
    }

    func settings(founders: [Contact]) -> Mesh.BFTSettings? {
        guard isBFT else { return nil }
        var settings = Mesh.BFTSettings(founders: founders.map(\.key))
        settings.viewTimeout = viewTimeout ?? settings.viewTimeout
        return settings
    }
}
