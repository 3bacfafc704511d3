import MeshCore
import Simulator

extension Run {
    /// Returns why an eventual property of gossip could not have failed, although some node stored a write.
    func unseenWritesReason(for property: Property) -> UntestedReason? {
        guard let nodes = healthyNodes else { return nil }
        if property == GossipProperties.convergence {
            guard !nodes.contains(where: { checkers.gossip.hasHeldEntry($0) }) else { return nil }
            return UntestedReason("no write reached the nodes that were compared", "write on a node that stays healthy")
        }
        guard property == GossipProperties.noLostWrite, !checkers.gossip.hasStoredWrite(from: nodes) else { return nil }
        return UntestedReason(
            "the last write to every key came from a node that is faulty at the end, or was wiped with its disk",
            "write on a node that stays healthy")
    }
}
