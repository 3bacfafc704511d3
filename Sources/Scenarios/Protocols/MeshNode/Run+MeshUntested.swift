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
        case .among(let condition, _): return untestedReasonInProtocols(for: condition)
        case .nobodyKnows(let key): return untestedGossipReason ?? untestedReason(forKey: key)
        case .caughtUp:
            guard checkers.raft.committedIndex.rawValue == 0 else { return nil }
            return UntestedReason("nothing was committed", "let a majority run, or write a longer \"duration\"")
        case .membership, .nobodySuspects: return noMessagesReason
        case .oneLeader, .noLeader, .leader, .progress, .voters, .compares, .asleep, .fact, .answered: return nil
        }
    }
}
