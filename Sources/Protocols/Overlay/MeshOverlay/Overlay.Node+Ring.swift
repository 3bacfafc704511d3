package import MeshCore

// The links to the nearest live member on each side, which keep the overlay connected.
extension Overlay.Node {
    /// Whether a node is the first neighbour in one of the two directions around the ring.
    package func isRingNeighbour(_ node: NodeID) -> Bool {
        guard let index = index(of: node) else { return false }
        let offset = neighbours[index].position.bits &- position.bits
        return neighbours.allSatisfy { $0.position.bits &- position.bits >= offset }
            || neighbours.allSatisfy { $0.position.bits &- position.bits <= offset }
    }

    /// Asks the members that lie between this node and its ring neighbours for links.
    ///
    /// Those that fail are asked again indefinitely, which merges the rings of a partition after it heals.
    mutating func maintainRing(into outbox: inout Effects) {
        fill(gap(step: 1), into: &outbox)
        fill(gap(step: -1), into: &outbox)
    }

    /// The members in one direction up to the first neighbour, nearest first.
    private func gap(step: Int) -> [NodeID] {
        let count = directory.count
        var index = directory.index(from: position) - (step > 0 ? 1 : 0)
        var gap: [NodeID] = []
        for _ in 0..<count {
            index += step
            index = index < 0 ? count - 1 : index == count ? 0 : index
            let node = directory.members[index].node
            if isLinked(to: node) { break }
            gap.append(node)
        }
        return gap
    }

    private mutating func fill(_ gap: [NodeID], into outbox: inout Effects) {
        guard !gap.isEmpty else { return }
        var (retries, recent) = (2, 0)
        for (index, node) in gap.enumerated() {
            if let attempt = attempts[node], attempt.failures > 0 {
                guard retries > 0, isDue(node) else { continue }
                retries -= 1
                request(node, .ring, into: &outbox)
                continue
            }
            if attempts[node] == nil { request(node, .ring, into: &outbox) }
            if round - (attempts[node]?.sentAt ?? round) < Overlay.Rounds.hedge { recent += 1 }
            // Only the first member that answers is needed, but a long run of dead ones must not take long to cross.
            if recent > min(index / 2, 8) { break }
        }
        // The retries prefer near members, and may never reach the far end of a wide gap.
        guard gap.count > 16, round % Overlay.Rounds.heartbeat == 0 else { return }
        let node = gap[pick(below: gap.count, random.bits(.overlayGap, UInt64(round), gap[0].rawValue))]
        if isDue(node) { request(node, .ring, into: &outbox) }
    }

    func pick(below count: Int, _ bits: UInt64) -> Int { Int(Random.number(below: UInt64(count), from: bits)) }
}
