import MeshCore
import Simulator

extension Run {
    /// Returns why an eventual property of gossip could not have failed, although some node stored a write.
    func unseenWritesReason(for property: Property) -> UntestedReason? {
        // The name `gossip-no-lost-write` includes durability, which must not make it count as tested.
        let isImplied =
            property == GossipProperties.durability
            && recorder.requiredProperties.contains(GossipProperties.noLostWrite)
        guard isImplied || property == GossipProperties.noLostWrite || property == GossipProperties.convergence else {
            return nil
        }
        let nodes = comparedGroups(for: property).filter { $0.nodes.count > 1 || $0.isMajority }.flatMap { $0.nodes }
        guard !nodes.isEmpty else {
            return UntestedReason("no two healthy nodes reached each other at the end", "end the faults earlier")
        }
        if property == GossipProperties.convergence {
            guard !nodes.contains(where: { checkers.gossip.hasHeldEntry($0) }) else { return nil }
            return UntestedReason("no write reached the nodes that were compared", "write on a node that stays healthy")
        }
        guard !checkers.gossip.hasStoredWrite(from: nodes) else { return nil }
        return UntestedReason(
            "the last write to every key came from a node that is faulty at the end, or was wiped with its disk",
            "write on a node that stays healthy")
    }
}
