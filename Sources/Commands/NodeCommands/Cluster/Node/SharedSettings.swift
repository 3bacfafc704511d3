import MeshCore
import MeshRuntime
import SimulationCommands

/// The settings that must be the same on all nodes, as capabilities by which members compare them.
struct SharedSettings: Sendable {
    private let values: [(name: String, capability: Bytes)]

    init(_ settings: NodeSettings) {
        let rules = settings.checkpoints.map { "\($0.channels)=\($0.author.map { "\($0)" } ?? "")" }
        let texts: [(String, String)] = [
            ("channel-checkpoints", "\(Checksum.crc32c(Array(rules.joined(separator: ",").utf8)))"),
            ("channel-message-limit", "\(settings.channels.maxMessageBytes)"),
        ]
        values = texts.map { (name: $0, capability: Bytes("\($0):\($1)")) }
    }

    var capabilities: [Bytes] { values.map(\.capability) }

    /// Raises a warning for each setting in which a live member differs, and clears the others.
    func compare(with members: [Mesh.Member], reportingTo problems: ProblemRegistry) {
        for (name, own) in values {
            // Earlier releases publish no settings.
            let others = members.filter { member in
                member.status == .alive
                    && member.metadata?.capabilities.contains { $0.slice.starts(with: "\(name):".utf8) && $0 != own }
                        == true
            }.map(\.id.description)
            guard !others.isEmpty else {
                problems.clear(.settingsDiffer, subject: name)
                continue
            }
            let names = others.prefix(5).joined(separator: ", ") + (others.count > 5 ? " and others" : "")
            problems.raise(
                .settingsDiffer, subject: name, severity: .warning,
                "the setting \"\(name)\" differs from that of \(names), so channels may stop syncing; give all nodes "
                    + "the same value, which a joining node does not inherit")
        }
    }
}

extension Mesh.Problem.Kind {
    /// A member has another value of a setting that must be the same on all nodes; the subject is its name.
    static let settingsDiffer: Self = Self("settings-differ")
}
