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
        if property == GossipProperties.convergence || property == GossipProperties.noLostWrite {
            // The expiry of a value counts as a write.
            faultFreeTime = min(faultFreeTime, simulation.now - checkers.gossip.lastExpiry)
        }
        guard faultFreeTime >= needed else {
            return .unknown(
                "\(property) needs \(needed) without faults and writes at the end of the run, not \(faultFreeTime)")
        }
        if property == RaftProperties.settles { return checkRaftRecovered() }
        return eventualViolation(of: property).map { .broken($0) } ?? .holds
    }

    /// Returns the violation, if any, of an eventual property of broadcast, gossip or membership.
    private func eventualViolation(of property: Property) -> Violation? {
        let now = simulation.now
        // Nodes with an active fault cannot have recovered; paused nodes count as gone.
        let up = healthyNodes ?? upNodes
        if property == BroadcastProperties.reachesAll {
            return checkers.broadcast.checkReach(up, catchUp: scenario.cluster.configuration.catchUp, at: now)
        }
        if property == BroadcastProperties.tree { return checkers.broadcast.checkTree(at: now) }
        if property == GossipProperties.convergence || property == GossipProperties.noLostWrite {
            let result = checkers.gossip.checkConvergence(up, at: now) { simulation[$0].gossip }
            return property == GossipProperties.convergence ? result.convergence : result.lostWrite
        }
        return membershipViolation(of: property, among: up, at: now)
    }
}
