import MeshCore
import Simulator

/// Explains why a condition of the built-in protocols was not tested by a run.
extension Run {
    func untestedReasonInProtocols(for condition: Scenario.Condition) -> UntestedReason? {
        switch condition {
        case .converged, .knows: return untestedGossipReason
        case .nobodyKnows(let key): return untestedGossipReason ?? untestedReason(forKey: key)
        case .caughtUp:
            guard checkers.raft.committedIndex.rawValue == 0 else { return nil }
            return UntestedReason("nothing was committed", "let a majority run, or write a longer \"duration\"")
        case .membership, .nobodySuspects: return noMessagesReason
        case .oneLeader, .noLeader, .leader, .progress, .voters, .compares, .asleep, .fact: return nil
        }
    }
}
