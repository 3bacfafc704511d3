import MeshCore
import Simulator

/// Explains why a condition of the built-in protocols was not tested by a run.
extension Run {
    func untestedReasonInProtocols(for condition: Scenario.Condition) -> UntestedReason? {
        switch condition {
        case .converged:
            let reasons = convergingProtocols.map { untestedReasonInProtocols(for: .protocolConverged($0)) }
            return reasons.contains { $0 == nil } ? nil : reasons.first ?? nil
        case .protocolConverged(.raft): return untestedReasonInProtocols(for: .caughtUp)
        case .protocolConverged(.broadcast), .protocolConverged(.plumtree):
            guard checkers.broadcast.messages.isEmpty else { return nil }
            return UntestedReason("nothing was broadcast", "let the clients of \"workload broadcast\" send to all")
        case .protocolConverged(.gossip): return untestedGossipReason
        case .knows(_, let key, let value): return untestedGossipReason ?? untestedReason(forKey: key, value: value)
        case .protocolConverged: return noMessagesReason
        case .among(let condition, let target):
            return untestedReasonInProtocols(for: condition) ?? untestedReason(for: condition, among: target)
        case .nobodyKnows(let key): return untestedGossipReason ?? untestedReason(forKey: key)
        case .caughtUp:
            guard checkers.raft.committedIndex.rawValue == 0 else { return nil }
            return UntestedReason("nothing was committed", "let a majority run, or write a longer \"duration\"")
        case .nobodySuspects(let target), .membership(let target, .dead, _), .membership(let target, .suspected, _):
            return noMessagesReason ?? unheardMemberReason(target)
        case .membership: return noMessagesReason
        case .progress:
            return recorder.proposals.lastDue != nil || checkers.raft.youngestProposal != nil
                ? nil : noProposalReason
        case .oneLeader, .noLeader, .leader, .voters, .compares, .asleep, .fact, .answered, .same: return nil
        }
    }

    /// Reports a subset of nodes that has no state of the protocol to compare.
    private func untestedReason(for condition: Scenario.Condition, among target: Scenario.Target) -> UntestedReason? {
        let nodes = candidates(of: target)
        switch condition {
        case .converged:
            let reasons = convergingProtocols.map { untestedReason(for: .protocolConverged($0), among: target) }
            return reasons.contains { $0 == nil } ? nil : reasons.first ?? nil
        case .protocolConverged(.gossip) where !nodes.contains { checkers.gossip.hasHeldEntry($0) }:
            return UntestedReason("no write reached the nodes that were compared", "write on one of them")
        case .caughtUp, .protocolConverged(.raft):
            let outsider = target.namedNodes.first { nodes.contains($0) && checkers.group.duties(of: $0).isEmpty }
            if let outsider {
                return UntestedReason("\(outsider) is not a member of the Raft group", "add it, or name others")
            }
            let members = nodes.count { node in
                guard let raft = simulation[node].raft, raft.commitIndex > .zero, !raft.isWitness else { return false }
                return !checkers.group.duties(of: node).isEmpty
            }
            guard members < (condition == .caughtUp ? 1 : 2) else { return nil }
            return UntestedReason(
                "too few of these nodes are members of the Raft group and apply its entries", "name others")
        case _: return nil
        }
    }

    private func unheardMemberReason(_ target: Scenario.Target) -> UntestedReason? {
        let protocols = scenario.cluster.protocols
        guard protocols.swim || protocols.heartbeat else { return nil }
        let named = target.namedNodes
        let subjects = named.isEmpty ? Array(simulation.nodes) : named.filter { simulation.hasNode($0) }
        guard !subjects.contains(where: { checkers.membership.wasReported($0) }) else { return nil }
        return UntestedReason(
            "no node ever heard of \(named.isEmpty ? "another" : "\(target)")", "let the nodes reach each other first")
    }
}
