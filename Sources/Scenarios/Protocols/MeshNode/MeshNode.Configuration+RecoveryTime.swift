import MeshCore
import Simulator

extension MeshNode.Configuration {
    /// Returns how long a cluster of this size must be fault-free before an eventual property can be checked.
    func recoveryTime(for property: Property, nodeCount: Int) -> Interval {
        if StabilityProperties.all.contains(property) { return .zero }
        if property == RaftProperties.settles {
            return (raft?.electionTimeoutMax ?? .milliseconds(300)) * 10 + .seconds(1)
        }
        if property == BroadcastProperties.reachesAll || property == BroadcastProperties.tree { return broadcastTime }
        var rounds: Int64 = 0
        while Int64(1) << rounds < Int64(clamping: nodeCount) { rounds += 1 }
        if property == GossipProperties.convergence || property == GossipProperties.noLostWrite {
            return (gossip?.interval ?? .seconds(1)) * (10 + 4 * rounds)
        }
        guard let swim else { return (heartbeat?.deadTimeout ?? .seconds(30)) * 2 }
        // Allow two probe rounds for a node that is considered dead to contact every member, plus dissemination of the
        // rumor.
        if property == MembershipProperties.contradiction {
            return swim.period * (2 * Int64(clamping: nodeCount) + 8 + rounds)
        }
        // Allow three periods for a probe, an unconfirmed suspicion, dissemination of the rumor, and one exchange with
        // a member that is considered dead.
        let suspicion = swim.suspicionTimeout(liveCount: nodeCount, confirmations: 0)
        return swim.period * (5 + rounds) + suspicion + swim.rejoinInterval
    }
}
