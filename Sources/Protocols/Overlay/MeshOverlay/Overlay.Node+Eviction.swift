import MeshCore

// Which link a full node gives up.
//
// A node never evicts its own ring neighbours, so the ring, which spans all running nodes, survives every eviction.
extension Overlay.Node {
    /// How much a link is needed.
    package enum Rank: Comparable, Sendable {
        case spare
        /// The peer has no closer ring neighbour, although this node has.
        case claimed
        /// The link is pinned, or leads to a ring neighbour.
        case essential
    }

    package func rank(of neighbour: Overlay.Neighbour) -> Rank {
        #if MUTANTS
        if Mutant.evictsByDistanceAlone.isEnabled { return .spare }
        #endif
        if pinned.contains(neighbour.id) || isRingNeighbour(neighbour.id) { return .essential }
        return neighbour.state.needsLink ? .claimed : .spare
    }

    /// The maximum number of links, which exceeds the setting only if that has no room for the essential ones.
    var capacity: Int {
        pinned.isEmpty ? settings.maxPeers : max(settings.maxPeers, neighbours.count { rank(of: $0) == .essential })
    }

    /// The index of the link that must make room for the last one; `nil` if that one is refused.
    func victim(forLastLink reason: Overlay.Reason) -> Int? {
        let last = neighbours.count - 1
        #if MUTANTS
        if Mutant.evictsByDistanceAlone.isEnabled {
            let distances = neighbours.map { $0.position.bits ^ position.bits }
            return distances.indices.max { distances[$0] < distances[$1] }.flatMap { $0 == last ? nil : $0 }
        }
        #endif
        let needed = rank(of: neighbours[last])
        guard needed == .spare else { return leastUseful(among: 0..<last) { rank(of: $0) < needed } }
        guard reason == .minimum else { return nil }
        // The victim must stay at its own minimum, or it would evict another node in turn.
        return leastUseful(among: 0..<last) { rank(of: $0) == .spare && $0.state.hasSurplus }
    }

    /// Evicts links until the node is within its capacity.
    mutating func trim(for reason: Overlay.Reason, into outbox: inout Effects) {
        while neighbours.count > capacity,
            let index = leastUseful(among: neighbours.indices, { rank(of: $0) < .essential })
        {
            evict(at: index, reason, into: &outbox)
        }
    }

    mutating func evict(at index: Int, _ reason: Overlay.Reason, into outbox: inout Effects) {
        let peer = neighbours.remove(at: index).id
        outbox.send(.close(reason), to: peer)
        outbox.output(.evicted(peer, reason))
    }

    /// Chooses by rank, then a link whose bucket has another, then the costliest.
    private func leastUseful(among indices: Range<Int>, _ isEligible: (Overlay.Neighbour) -> Bool) -> Int? {
        var worst: (index: Int, need: Int, cost: Interval)?
        for index in indices where isEligible(neighbours[index]) {
            let neighbour = neighbours[index]
            let bucket = position.bucket(of: neighbour.position)
            let isAlone = neighbours.count { position.bucket(of: $0.position) == bucket } == 1
            let need = (rank(of: neighbour) == .spare ? 0 : 2) + (isAlone ? 1 : 0)
            let cost = cost(neighbour.latency ?? .zero, neighbour.state)
            if let worst, worst.need < need || worst.need == need && worst.cost >= cost { continue }
            worst = (index, need, cost)
        }
        return worst?.index
    }

    /// The round-trip time of a link, plus 50 ms if it leaves the region, because such traffic is often billed.
    func cost(_ latency: Interval, _ state: Overlay.State) -> Interval {
        state.region == region ? latency : latency + .milliseconds(50)
    }
}
