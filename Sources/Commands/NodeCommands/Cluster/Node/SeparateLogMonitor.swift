import MeshCore
import MeshRuntime
import SimulationCommands

/// Tells the other members which replicated log a node belongs to, and warns about those that belong to another.
///
/// The node's metadata also carries its ``SharedSettings``.
struct SeparateLogMonitor: Sendable {
    private let mesh: Mesh
    private let settings: NodeSettings
    private let shared: SharedSettings
    private var published: Swim.Metadata?
    /// The result of the previous check.
    private var separate: [NodeID] = []

    init(_ mesh: Mesh, _ settings: NodeSettings) {
        self.mesh = mesh
        self.settings = settings
        shared = SharedSettings(settings)
    }

    /// The warning about members with another log.
    static func warning(about nodes: [String]) -> String {
        let names = nodes.prefix(5).joined(separator: ", ") + (nodes.count > 5 ? " and others" : "")
        return "two clusters trust each other but have separate logs: this node shares gossip state and channels with "
            + "\(names), but not the replicated store; to form one cluster, let those nodes join with new folders"
    }

    /// Checks twice a second, until the task is cancelled.
    mutating func run() async {
        while (try? await Task.sleep(for: .milliseconds(500))) != nil { await check() }
    }

    /// Publishes the node's metadata if it has changed, and raises or clears the warning.
    mutating func check() async {
        let sponsor = settings.token?.issuer.id
        let view = try? await mesh.inspect {
            ($0.node.logCapability(sponsor: sponsor), $0.liveSeparateLogMembers, $0.members)
        }
        guard let (capability, found, members) = view else { return }
        var metadata = settings.metadata
        if let capability { metadata.capabilities.append(capability) }
        metadata.capabilities += shared.capabilities
        shared.compare(with: members.filter { $0.id != mesh.id }, reportingTo: mesh.problems)
        if metadata != published { mesh.describe(metadata) }
        published = metadata
        // A node that is catching up may briefly not recognise a new member, so a result counts the second time.
        defer { separate = found ?? [] }
        guard let found else { return }
        if found.isEmpty {
            mesh.problems.clear(.separateLogs)
        } else if found == separate {
            mesh.problems.raise(.separateLogs, severity: .warning, Self.warning(about: found.map(\.description)))
        }
    }
}

extension Mesh.Problem.Kind {
    /// Members that this node trusts belong to another replicated log.
    static let separateLogs: Self = Self("separate-logs")
}
