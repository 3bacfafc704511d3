package import MeshCore

/// Marks each warning of a past loss in the gossip state, so that it outlasts its node's folder and membership.
///
/// A node that finds its own marker without the warning raises that again. The markers of a departed node are shown by
/// all others, and any of them can acknowledge those. A marker has no details, which could name a closed channel.
package struct SharedWarnings: Sendable {
    private static let prefix: Bytes = key("")
    /// The longest time until a departure is noticed, which no event announces here.
    private static var checkInterval: Interval { .seconds(1) }

    /// The warnings that are shared.
    package enum Kind: CaseIterable, Comparable, Sendable {
        case writesMayBeLost, editsLost, dataLeftBehind

        fileprivate var name: String {
            switch self {
            case .writesMayBeLost: "writes-may-be-lost"
            case .editsLost: "channel-edits-lost"
            case .dataLeftBehind: "data-left-behind"
            }
        }
    }

    /// Says that a node has an unacknowledged warning of a kind.
    package struct Marker: Comparable, Sendable {
        package let owner: NodeID
        package let kind: Kind

        var key: Bytes { SharedWarnings.key("\(owner) \(kind.name)") }

        package static func < (left: Marker, right: Marker) -> Bool {
            (left.owner, left.kind) < (right.owner, right.kind)
        }
    }

    /// What brings the warnings and the markers into line.
    package struct Changes: Sendable {
        package var writes: [Gossip.Command] = []
        /// This node's markers whose warnings it has lost, and must keep again.
        package var restored: [Marker] = []
        /// The markers of departed nodes that this node shows in their place.
        package var shown: [Marker] = []
        /// Those that it has shown, and that another node has acknowledged.
        package var cleared: [Marker] = []
    }

    private var inherited: SortedSet<Marker> = []
    /// The warnings that were acknowledged since the last check.
    private var acknowledged: (own: SortedSet<Kind>, inherited: SortedSet<Marker>) = ([], [])
    private var nextCheck: Instant = .zero

    package init() {}

    // MARK: - Keys

    package static func markers(of owners: [NodeID], in gossip: Gossip.Node) -> [Marker] {
        owners.flatMap { owner in Kind.allCases.map { Marker(owner: owner, kind: $0) } }
            .filter { gossip.value(of: $0.key) != nil }
    }

    /// The key of a note that nodes keep for each other, which is no data of the application.
    private static func key(_ name: String) -> Bytes { ChunkedGossipValue.key(ofNote: name) }

    /// The key of the summary of a node's last audit.
    package static func auditKey(of node: NodeID) -> Bytes { key("audit \(node)") }

    package static func isMarker(_ key: Bytes) -> Bool { key.hasPrefix(prefix) }

    /// Whether the loss of an entry loses no data: a warning then only returns, and a count is repeated.
    package static func isDispensable(_ entry: Gossip.Entry) -> Bool {
        isMarker(entry.key) && (entry.isTombstone || ["voters ", "audit "].contains { entry.key.hasPrefix(key($0)) })
    }

    // MARK: - Checking

    /// Notes that a warning, a marker or the set of departed nodes has changed.
    package mutating func checkSoon() { nextCheck = .zero }

    /// Notes an acknowledgement, and returns the markers of departed nodes that it clears.
    ///
    /// - Parameter wasRaised: Whether this node has had a warning of its own.
    package mutating func acknowledge(_ kind: Kind, wasRaised: Bool, includesInherited: Bool) -> [Marker] {
        if wasRaised { acknowledged.own.insert(kind) }
        let cleared: [Marker] = inherited.filter { includesInherited && $0.kind == kind }
        for marker in cleared {
            inherited.remove(marker)
            acknowledged.inherited.insert(marker)
        }
        checkSoon()
        return cleared
    }

    /// Compares the warnings with the markers after a change and periodically; `nil` in between.
    ///
    /// - Parameter isRaised: Whether this node has a warning of its own.
    package mutating func advance(
        _ node: borrowing MeshNode, revoked: some Collection<NodeID>, at now: Instant, isRaised: (Kind) -> Bool
    ) -> Changes? {
        guard now >= nextCheck, let gossip = node.gossip else { return nil }
        nextCheck = now + Self.checkInterval
        var left: [NodeID] = []
        node.swim?.forEachMember { id, status, _ in if status == .left { left.append(id) } }
        var owners: [NodeID] = [node.id] + Array(revoked)
        for id in left where node.hasDeparted(id, revoked: revoked) { owners.append(id) }
        return reconcile(SortedSet(Self.markers(of: owners, in: gossip)), as: node.id, isRaised)
    }

    private mutating func reconcile(_ markers: SortedSet<Marker>, as id: NodeID, _ isRaised: (Kind) -> Bool) -> Changes
    {
        let done = exchange(&acknowledged, with: ([], []))
        var changes = Changes()
        for kind in Kind.allCases {
            let marker = Marker(owner: id, kind: kind)
            switch (isRaised(kind), markers.contains(marker)) {
            case (true, false): changes.writes.append(.set(key: marker.key, value: "1"))
            case (false, true) where done.own.contains(kind): changes.writes.append(.delete(key: marker.key))
            case (false, true): changes.restored.append(marker)
            case (true, true), (false, false): break
            }
        }
        for marker in done.inherited where markers.contains(marker) { changes.writes.append(.delete(key: marker.key)) }
        let shown: [Marker] = markers.filter { $0.owner != id && !done.inherited.contains($0) }
        (changes.shown, changes.cleared) = (shown, inherited.filter { !shown.contains($0) })
        inherited = SortedSet(shown)
        return changes
    }
}
