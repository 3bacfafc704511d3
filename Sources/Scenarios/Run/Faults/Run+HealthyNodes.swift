import MeshCore
import Simulator

/// Determines which nodes must recover while permanent faults affect others.
extension BasicRun {
    /// The running nodes that no active fault affects, and between which all links are intact.
    ///
    /// A link fault is attributed to its smaller side. The value is `nil` if faults affect all links or at least half
    /// of the nodes; nodes with a fault that the checker tolerates do not count towards that total. Nodes that the
    /// `network` section cuts off from the others are not healthy.
    var healthyNodes: [NodeID]? {
        let up = upNodes
        let isAnyPaused = simulation.nodes.contains { simulation.status(of: $0) == .paused }
        if faults.isClear && !isAnyPaused && Reachability(self, nil).isIntact { return up }
        var faulty = BitSet()
        for entry in faults.entries where entry.fault.isDisturbing {
            guard let blamed = blamed(for: entry.fault) else { return nil }
            faulty.formUnion(blamed)
        }
        let healthy = connectedGroups(excluding: faulty.members).first?.nodes ?? []
        if faults.isClear && !isAnyPaused && healthy.count == up.count { return up }
        let tolerated = up.count { id in
            Tested.PropertyChecker.toleratedFaults.contains { simulation.hasFault($0, at: id) }
        }
        return healthy.count * 2 > simulation.nodeCount - tolerated ? healthy : nil
    }

    /// Returns the groups of running nodes that reach each other and have no other fault than broken links.
    ///
    /// - Parameters:
    ///   - ignored: The kinds of faults that a healthy node may have.
    ///   - filter: The messages that matter, such as `gossip`; `nil` for all.
    /// - Returns: No group if a fault degrades all links.
    func healthyGroups(ignoring ignored: [Fault.Kind] = [], for filter: Bytes? = nil) -> [NodeGroup] {
        var faulty = BitSet()
        for (_, fault) in faults.entries where fault.isDisturbing && fault.line == nil && !ignored.contains(fault.kind)
        {
            if case .conditions(_, let rule) = fault, rule.conditions.losesEverything, rule.kinds.isEmpty { continue }
            guard let blamed = blamed(for: fault) else { return [] }
            faulty.formUnion(blamed)
        }
        return connectedGroups(excluding: faulty.members, for: filter)
    }

    /// Returns the indices of the nodes that a fault affects, or `nil` if it affects all.
    func blamed(for fault: Fault) -> BitSet? {
        switch fault {
        case .cut(let id, _), .clog(let id, _):
            var blamed = BitSet()
            for cut in simulation.network.cuts(of: id) {
                switch cut {
                case .groups(let groups):
                    let largest = groups.indices.max { groups[$0].count < groups[$1].count }
                    for index in groups.indices where index != largest { blamed.formUnion(groups[index]) }
                case .oneWay(let from, let to): blamed.formUnion(smaller(from, to))
                case .ring: return nil
                }
            }
            return blamed
        case .conditions(let id, _):
            guard let rule = simulation.network.rule(of: id) else { return BitSet() }
            let side = smaller(rule.senders, rule.receivers)
            return side.count * 2 < simulation.nodeCount ? side : nil
        case .slow(let node, _), .slowDisk(let node, _), .stalledDisk(let node, _), .drift(let node, _),
            .skew(let node, _), .disk(let node, _, _), .crash(let node, _), .pause(let node), .code(let node, _),
            .byzantine(let node, _), .jitter(let node, _):
            return BitSet([nodeIndex(node)])
        case .pausedClients: return BitSet()
        }
    }

    /// Returns the smaller side of a link fault, or both if they are equal, since either may lack the other's data.
    private func smaller(_ left: BitSet, _ right: BitSet) -> BitSet {
        guard left.count == right.count else { return right.count < left.count ? right : left }
        var both = left
        both.formUnion(right)
        return both
    }
}
