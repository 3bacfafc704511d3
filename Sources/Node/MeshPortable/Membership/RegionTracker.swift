import MeshCore

/// Tells gossip which peers are near, namely those whose metadata names this node's region.
struct RegionTracker: Sendable {
    /// This node's region; empty if it has none.
    private var name = Bytes()
    private var peerRegions: SortedMap<NodeID, Bytes> = SortedMap()

    /// Sets this node's region, and reclassifies the peers.
    mutating func setOwnRegion(_ name: Bytes) -> [MeshNode.Command] {
        let before = self.name
        self.name = name
        guard name != before else { return [] }
        return peerRegions.flatMap { node, region in
            Self.classify(node, in: name, from: region == before, region)
        }
    }

    /// Updates the regions of members from a membership event.
    ///
    /// Gossip treats a returning member as a far peer at first, like a new one.
    mutating func handle(_ output: Swim.Output) -> [MeshNode.Command] {
        switch output {
        case .described(let node, let metadata):
            let old = exchange(&peerRegions[node], with: metadata.region)
            return Self.classify(node, in: name, from: old == name && old != nil, metadata.region)
        case .alive(let node): return peerRegions[node].map { Self.classify(node, in: name, from: false, $0) } ?? []
        case .left(let node):
            peerRegions[node] = nil
            return []
        case .dead, .suspect, .refuted, .ignored: return []
        }
    }

    /// The commands that make a peer near, or far again.
    private static func classify(
        _ node: NodeID, in name: Bytes, from wasNear: Bool, _ region: Bytes
    ) -> [MeshNode.Command] {
        if !name.isEmpty, region == name { return [.gossip(.addNearPeer(node))] }
        return wasNear ? [.gossip(.removePeer(node)), .gossip(.addPeer(node))] : []
    }
}
