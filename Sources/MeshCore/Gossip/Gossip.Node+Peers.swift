extension Gossip {
    /// The peers of a node, near and far.
    struct Neighbours: Sendable {
        private(set) var all: PeerList
        private(set) var near = PeerList()
        private(set) var far: PeerList

        init(_ peers: [NodeID], near: [NodeID], of owner: NodeID) {
            all = PeerList(peers, without: owner)
            far = all
            for peer in near where peer != owner { insert(peer, isNear: true) }
        }

        /// Adds a peer; a peer that is already near stays near.
        ///
        /// - Complexity: O(peers).
        mutating func insert(_ peer: NodeID, isNear: Bool) {
            let isKnown = all.index(of: peer) != nil
            all.insert(peer)
            if isNear {
                near.insert(peer)
                far.remove(peer)
            } else if !isKnown {
                far.insert(peer)
            }
        }

        /// - Complexity: O(peers).
        mutating func remove(_ peer: NodeID) {
            all.remove(peer)
            near.remove(peer)
            far.remove(peer)
        }

        /// Chooses a random peer, which is far with probability `farShare` if both kinds exist; there must be a peer.
        func choose(_ farShare: Ratio, from bits: UInt64) -> NodeID {
            let isFar = near.isEmpty || (!far.isEmpty && Random.isHit(farShare, from: Random.further(bits, 1)))
            let list = isFar ? far : near
            return list[Int(Random.number(below: UInt64(UInt(list.count)), from: bits))]
        }
    }
}

extension Gossip.Node {
    /// The near peers, ascending.
    package var nearPeers: [NodeID] { (0..<neighbours.near.count).map { neighbours.near[$0] } }

    package var peerCount: Int { neighbours.all.count }

    /// The peers in ascending order, excluding this node.
    ///
    /// - Complexity: O(peers).
    public var peers: [NodeID] { (0..<neighbours.all.count).map { neighbours.all[$0] } }

    /// Adds a peer, unless it is this node.
    mutating func insertPeer(_ peer: NodeID, isNear: Bool) {
        if peer != id { neighbours.insert(peer, isNear: isNear) }
    }

    /// Removes a peer; its entries stay.
    mutating func removePeer(_ peer: NodeID) {
        neighbours.remove(peer)
        reconciler.close(with: peer)
    }

    /// Samples ``Gossip/Settings/fanout`` distinct peers, choosing far ones according to the far share.
    ///
    /// - Complexity: O(fanout squared), regardless of the number of peers.
    func targets(_ salt: UInt64, except sender: NodeID?) -> [NodeID] {
        let near = Gossip.Node.others(neighbours.near, sender)
        let far = Gossip.Node.others(neighbours.far, sender)
        let total = near + far
        let count = settings.fanout < total ? settings.fanout : total
        var fromFar = 0
        for turn in 0..<count where near > 0 {
            let bits = random.bits(.gossipDistance, id.rawValue, salt, UInt64(UInt(turn)))
            if Random.isHit(settings.farShare, from: bits) { fromFar += 1 }
        }
        if fromFar > far { fromFar = far }
        if count - fromFar > near { fromFar = count - near }
        var chosen: [NodeID] = []
        chosen.reserveCapacity(count)
        sample(fromFar, of: neighbours.far, salt, except: sender, into: &chosen)
        sample(count - fromFar, of: neighbours.near, ~salt, except: sender, into: &chosen)
        return chosen
    }

    private static func others(_ list: Gossip.PeerList, _ sender: NodeID?) -> Int {
        guard let sender, list.index(of: sender) != nil else { return list.count }
        return list.count - 1
    }

    /// Appends distinct random nodes from a list.
    ///
    /// Source: Floyd's sampling, in Bentley, "Programming Pearls: A Sample of Brilliance", CACM 1987.
    private func sample(
        _ count: Int, of list: Gossip.PeerList, _ salt: UInt64, except sender: NodeID?, into chosen: inout [NodeID]
    ) {
        guard count > 0 else { return }
        let excluded = sender.flatMap { list.index(of: $0) } ?? list.count
        let candidates = excluded < list.count ? list.count - 1 : list.count
        var indices: [Int] = []
        indices.reserveCapacity(count)
        for bound in (candidates - count)..<candidates {
            let bits = random.bits(.gossipTarget, id.rawValue, salt, UInt64(UInt(bound)))
            let sampled = Int(Random.number(below: UInt64(UInt(bound)) + 1, from: bits))
            indices.append(indices.contains(sampled) ? bound : sampled)
        }
        for index in indices { chosen.append(list[index < excluded ? index : index + 1]) }
    }
}
