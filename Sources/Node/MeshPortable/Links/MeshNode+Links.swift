package import MeshCore

extension MeshNode.Message {
    /// Whether the node may pass it on, and so needs its links to be up to date.
    package var mayCarryBroadcast: Bool {
        switch self {
        case .broadcast, .plumtree: true
        case .raft, .swim, .heartbeat, .gossip, .hyparview: false
        }
    }
}

// What follows for a node from the links that its transport has.
extension MeshNode {
    /// The linked peers, and the live members that an overlay reaches through them.
    package func reachablePeers(through linked: [NodeID], isSuspended: (NodeID) -> Bool) -> [NodeID] {
        guard !linked.isEmpty else { return [] }
        var all = linked
        swim?.forEachMember { member, status, _ in
            if status.isLive, member != id, !linked.contains(member), !isSuspended(member) { all.append(member) }
        }
        return all
    }

    /// The commands that make the links of broadcasts those of the transport.
    ///
    /// The failure detector offers every live member as a link, even one that it reaches only through others. A direct
    /// message to such a member would be dropped, and relayed only after its timeout.
    ///
    /// - Parameter linksOnDemand: Whether the transport makes a link with a member as soon as a message needs one.
    package func broadcastCommands(linked: [NodeID], guests: [NodeID], linksOnDemand: (NodeID) -> Bool) -> [Command] {
        // An overlay chooses its own links, and a custom transport may report none.
        guard hyparview == nil, !linked.isEmpty, let current = broadcast.map({ SortedSet($0.links) }) else { return [] }
        var wanted = SortedSet(linked + guests)
        swim?.forEachMember { member, status, _ in
            if !status.isLive {
                wanted.remove(member)
            } else if linksOnDemand(member) {
                wanted.insert(member)
            }
        }
        wanted.remove(id)
        let removals: [Command] = current.filter { !wanted.contains($0) }.map { .broadcast(.removeLink($0)) }
        return removals + wanted.filter { !current.contains($0) }.map { .broadcast(.addLink($0)) }
    }
}
