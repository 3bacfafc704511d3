import MeshCore
import Simulator

/// Checks the eventual properties of the built-in protocols.
extension Run {
    /// Checks a property that must hold only after a fault-free period.
    func checkEventual(_ property: Property, _ faultFreeTime: Interval) -> CheckResult {
        if let result = checkStability(property) {
            if case .broken(let violation) = result { return .broken(violation) }
            return .holds
        }
        let needed = scenario.cluster.configuration.recoveryTime(for: property, nodeCount: simulation.nodeCount)
        var faultFreeTime = faultFreeTime
        if property == RaftProperties.settles {
            // The `network` section may cut off half of the nodes and still leave a majority of the voters.
            let hasFault = !faults.isClear || simulation.nodes.contains { simulation.status(of: $0) == .paused }
            if hasFault, healthyNodes == nil { faultFreeTime = .zero }
            return faultFreeTime >= needed ? checkRaftRecovered() : lackOfTime(property, needed, faultFreeTime)
        }
        if GossipProperties.all.contains(property) {
            // The expiry of a value counts as a write.
            faultFreeTime = min(faultFreeTime, simulation.now - checkers.gossip.lastExpiry)
        }
        // The overlay of a broadcast protocol need not connect the nodes of a minority.
        let isPartitionTolerant = !BroadcastProperties.all.contains(property)
        return check(
            property, in: comparedGroups(for: property), needing: needed, after: faultFreeTime,
            isPartitionTolerant: isPartitionTolerant
        ) { group in
            guard let violation = eventualViolation(of: property, in: group) else { return .holds }
            if GossipProperties.all.contains(property), faultFreeTime < needed * 8,
                isGossipIntervalTooShort(among: group.nodes)
            {
                return .unknown(
                    "\(violation.text), but \"gossip interval\" is no longer than a round trip: "
                        + "raise it, or leave \(needed * 8) without faults and writes")
            }
            guard MembershipProperties.all.contains(property), let accuser = deafOutsider(of: group) else {
                return .broken(violation)
            }
            return .unknown("\(violation.text), but \(accuser) is cut off one way and may accuse any node: heal it")
        }
    }

    /// Returns the groups of nodes in each of which an eventual property of broadcast, gossip or membership applies.
    func comparedGroups(for property: Property) -> [NodeGroup] {
        let protocols = scenario.cluster.protocols
        if GossipProperties.all.contains(property) { return healthyGroups(for: "gossip") }
        let isMembership = MembershipProperties.all.contains(property)
        let filter: Bytes =
            isMembership ? (protocols.swim ? "swim" : "heartbeat") : (protocols.plumtree ? "plumtree" : "broadcast")
        let links = Reachability(self, filter)
        return healthyGroups(for: filter).compactMap { group in
            guard !group.isComplete else { return group }
            // Unlike gossip, these protocols do not find every detour around a broken link. Heartbeats find none.
            let healthy = healthyNodes ?? []
            var nodes = group.nodes.filter { healthy.contains($0) }
            if isMembership && !protocols.swim {
                nodes = nodes.filter { node in
                    group.nodes.allSatisfy { $0 == node || links.areLinked(nodeIndex(node), nodeIndex($0)) }
                }
            }
            return nodes.isEmpty ? nil : NodeGroup(nodes: nodes, isMajority: group.isMajority)
        }
    }

    /// Returns a node whose SWIM messages reach a group although it does not get the replies.
    private func deafOutsider(of group: NodeGroup) -> NodeID? {
        guard scenario.cluster.protocols.swim else { return nil }
        let links = Reachability(self, "swim")
        let members = group.nodes.map { nodeIndex($0) }
        return upNodes.first { node in
            let index = nodeIndex(node)
            return !members.contains(index)
                && members.contains { links.passes(from: index, to: $0) && !links.passes(from: $0, to: index) }
        }
    }

    private func eventualViolation(of property: Property, in group: NodeGroup) -> Violation? {
        let now = simulation.now
        if property == BroadcastProperties.reachesAll {
            return checkers.broadcast.checkReach(group.nodes, catchUp: scenario.cluster.configuration.catchUp, at: now)
        }
        if property == BroadcastProperties.tree { return checkers.broadcast.checkTree(at: now) }
        if GossipProperties.all.contains(property) {
            let result = checkers.gossip.checkConvergence(group.nodes, at: now) { simulation[$0].gossip }
            if property == GossipProperties.convergence { return result.convergence }
            // If a minority agrees, the other side may have the only copy of a write whose origin lost its disk.
            return group.isMajority || result.convergence != nil ? result.lostWrite : nil
        }
        // A node that is alone has no peer to send its rumors to.
        guard group.isMajority || group.nodes.count > 1 else { return nil }
        return membershipViolation(of: property, among: group.nodes, at: now)
    }
}
