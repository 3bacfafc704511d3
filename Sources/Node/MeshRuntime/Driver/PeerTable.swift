import MeshCore

/// What a node's loop knows about its peers from the transport's events.
struct PeerTable: Sendable {
    /// The peers to which the transport has a link, including a suspended one that it cannot close.
    var open: [NodeID] = []
    /// The peers with which the node exchanges messages.
    var linked: [NodeID] = []
    /// The linked peers and, in an overlay, the live members that the node reaches through them.
    var reachable: [NodeID] = []
    var suspension: LinkSuspension = LinkSuspension()
    /// The wall-clock time of each peer's last message.
    var lastSeen: [NodeID: Instant] = [:]
    /// The nodes that discovery has found and not lost, trusted or not.
    var found: [NodeID: Contact] = [:]

    /// Updates ``reachable``; returns the peers that it has gained, or `nil` if nothing has changed.
    mutating func updateReachable(from node: borrowing MeshNode, hasOverlay: Bool) -> [NodeID]? {
        var all = linked
        if hasOverlay, !linked.isEmpty {
            let id = node.id
            node.swim?.forEachMember { member, status, _ in
                if status.isLive, member != id, !linked.contains(member), !suspension.contains(member) {
                    all.append(member)
                }
            }
        }
        let before = Set(exchange(&reachable, with: all))
        return before == Set(all) ? nil : all.filter { !before.contains($0) }
    }

    /// The commands that make the links of broadcasts those of the transport.
    ///
    /// The failure detector offers every live member as a link, even one that it reaches only through others. A direct
    /// message to such a member would be dropped, and relayed only after its timeout.
    func broadcastCommands(for node: borrowing MeshNode, guests: [NodeID], isSparse: Bool) -> [MeshNode.Command] {
        // An overlay chooses its own links, and a custom transport may report none.
        guard node.hyparview == nil, !linked.isEmpty, let current = node.broadcast.map({ Set($0.links) }) else {
            return []
        }
        var wanted = Set(linked + guests)
        node.swim?.forEachMember { id, status, _ in
            if !status.isLive {
                wanted.remove(id)
            } else if isSparse, !suspension.contains(id) {
                wanted.insert(id)
            }
        }
        wanted.remove(node.id)
        return current.subtracting(wanted).sorted().map { .broadcast(.removeLink($0)) }
            + wanted.subtracting(current).sorted().map { .broadcast(.addLink($0)) }
    }
}
