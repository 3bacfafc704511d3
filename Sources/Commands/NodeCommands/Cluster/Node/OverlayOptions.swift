import MeshOverlay
import MeshRuntime
import SimulationCommands

/// The settings that give a node few links and no vote, which `mesh init` and `mesh join` also take as options.
struct OverlayOptions: Sendable {
    /// What a node that is not an initial voter becomes in the replicated log.
    enum Role: String, Sendable { case voter, learner }

    var maxPeers: Int?
    var minPeers: Int?
    var role: Role?

    static let definitions: [NodeSetting] = [
        NodeSetting(
            name: "max-peers", value: "N",
            summary: "keep at most N links, and reach the other nodes through them (default: a link to every node)",
            apply: { $0.overlay.maxPeers = try OptionValueParser.count($1, of: "max-peers") }),
        NodeSetting(
            name: "min-peers", value: "N",
            summary: "with fewer links, full nodes make room for this one (default: 3, or 2 with max-peers 3)",
            apply: { $0.overlay.minPeers = try OptionValueParser.count($1, of: "min-peers", minimum: 0) }),
        NodeSetting(
            name: "role", value: "voter|learner",
            summary: "whether a joining node votes or only copies the log (default: voter, or learner with max-peers)",
            apply: { settings, text in
                guard let role = Role(rawValue: text) else { throw UsageError("the role must be voter or learner") }
                settings.overlay.role = role
            }),
    ]

    /// Whether the node asks to be a learner, unless it is a member of the replicated log already.
    var isLearner: Bool { role.map { $0 == .learner } ?? (maxPeers != nil) }

    /// The lines of a settings file.
    var lines: [(name: String, value: String)] {
        let values = [maxPeers?.description, minPeers?.description, role?.rawValue]
        return zip(Self.definitions, values).compactMap { setting, value in value.map { (setting.name, $0) } }
    }

    func settings(region: String) -> Mesh.OverlaySettings? {
        maxPeers.map { Mesh.OverlaySettings(maxPeers: $0, minPeers: minPeers, region: region) }
    }

    func check() throws {
        guard minPeers == nil || maxPeers != nil else {
            throw UsageError("min-peers needs max-peers", hint: "without a maximum, a node links with all others")
        }
        if let error = settings(region: "")?.machineSettings.validationError { throw UsageError(error) }
    }
}

extension OverlayOptions {
    /// Reads the options of a command that creates folders.
    init(_ arguments: Arguments) throws {
        var settings = NodeSettings()
        for setting in Self.definitions {
            if let text = arguments.value("--\(setting.name)") { try setting.apply(&settings, text) }
        }
        self = settings.overlay
        try check()
    }
}
