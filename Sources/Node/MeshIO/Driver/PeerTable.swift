package import MeshCore

/// What a node's loop knows about its peers from the transport's events.
package struct PeerTable: Sendable {
    /// The peers to which the transport has a link, including a suspended one that it cannot close.
    var open: [NodeID] = []
    /// The peers with which the node exchanges messages.
    var linked: [NodeID] = []
    /// The linked peers and, in an overlay, the live members that the node reaches through them.
    package var reachable: [NodeID] = []
    package var suspension: LinkSuspension = LinkSuspension()
    /// The wall-clock time of each peer's last message.
    var lastSeen: [NodeID: Instant] = [:]
    /// The nodes that discovery has found and not lost, trusted or not.
    package var found: [NodeID: Contact] = [:]

    /// Updates ``reachable``; returns the peers that it has gained, or `nil` if nothing has changed.
    mutating func updateReachable(from node: borrowing MeshNode, hasOverlay: Bool) -> [NodeID]? {
        let all = hasOverlay ? node.reachablePeers(through: linked, isSuspended: suspension.contains) : linked
        let before = Set(exchange(&reachable, with: all))
        return before == Set(all) ? nil : all.filter { !before.contains($0) }
    }
}
