import MeshCore
import Synchronization

/// Marks each warning of a past loss in the gossip state, so that it outlasts its node's folder and membership.
///
/// A node that finds its own marker without the warning raises that again. The markers of a departed node are shown by
/// all others, and any of them can acknowledge those. A marker has no details, which could name a closed channel.
struct SharedWarnings {
    static let kinds: [Mesh.Problem.Kind] = [.writesMayBeLost, .editsLost, .dataLeftBehind]
    private static let prefix: Bytes = key("")

    /// Says that a node has an unacknowledged warning of a kind.
    struct Marker: Hashable {
        let owner: NodeID
        let kind: Mesh.Problem.Kind

        var key: Bytes { SharedWarnings.key("\(owner) \(kind)") }

        /// The warning as a node shows it that has only the marker.
        func text(on node: NodeID) -> String {
            if kind == .dataLeftBehind {
                return "\(owner) was told to leave with --force while it had data that other nodes may lack, or has "
                    + "removed such a node; keep its folder; \(OfflineBackup.advice)"
            }
            let loss = kind == .editsLost ? "channel edits" : "acknowledged writes"
            let source = owner == node ? "before its folder lost data, this node" : "before its departure, \(owner)"
            return "\(source) warned that \(loss) may be lost; its output of that time has the details"
        }
    }

    private var nextCheck: Instant = .zero

    static func markers(of owners: [NodeID], in gossip: Gossip.Node) -> [Marker] {
        owners.flatMap { owner in kinds.map { Marker(owner: owner, kind: $0) } }
            .filter { gossip.value(of: $0.key) != nil }
    }

    /// The key of a note that nodes keep for each other, which is no data of the application.
    static func key(_ name: String) -> Bytes { ChunkedGossipValue.key(ofNote: name) }

    /// The key of the summary of a node's last audit.
    static func auditKey(of node: NodeID) -> Bytes { key("audit \(node)") }

    static func isMarker(_ key: Bytes) -> Bool { key.hasPrefix(prefix) }

    /// Whether the loss of an entry loses no data: a warning then only returns, and a count is repeated.
    static func isDispensable(_ entry: Gossip.Entry) -> Bool {
        isMarker(entry.key) && (entry.isTombstone || ["voters ", "audit "].contains { entry.key.hasPrefix(key($0)) })
    }

    /// Notes an entry that a peer has sent.
    mutating func note(_ entry: Gossip.Entry) { if Self.isMarker(entry.key) { checkSoon() } }

    mutating func checkSoon() { nextCheck = .zero }

    /// Compares the warnings with the markers after a change and once a second, and returns the writes to make.
    mutating func advance(
        _ node: borrowing MeshNode, revoked: Set<NodeID>, _ problems: ProblemRegistry, at now: Instant
    ) -> [Gossip.Command] {
        guard now >= nextCheck || problems.unacknowledged.withLock({ $0.hasChanged }), let gossip = node.gossip else {
            return []
        }
        nextCheck = now + .seconds(1)
        var left: [NodeID] = []
        node.swim?.forEachMember { id, status, _ in if status == .left { left.append(id) } }
        var owners = [node.id] + revoked
        for id in left where node.hasDeparted(id, revoked: revoked) { owners.append(id) }
        let (missing, obsolete) = problems.reconcile(Set(Self.markers(of: owners, in: gossip)), as: node.id)
        return missing.map { .set(key: $0.key, value: "1") } + obsolete.map { .delete(key: $0.key) }
    }
}
