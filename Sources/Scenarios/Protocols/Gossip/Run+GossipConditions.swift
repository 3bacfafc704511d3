import MeshCore
import Simulator

/// Evaluates conditions on the gossip state, and detects those that hold vacuously.
extension Run {
    func knows(_ node: NodeID, _ key: Bytes, _ value: Bytes?) -> Bool {
        guard let held = simulation[node].gossip?.value(of: key) else { return false }
        return value.map { $0 == held } ?? true
    }

    /// Reports a key that nothing ever writes, for which `nobody knows` holds vacuously.
    func untestedReason(forKey key: Bytes) -> UntestedReason? {
        guard !scenario.workloads.contains(where: { $0.kind == .gossip }) else { return nil }
        for case .event(let event) in scenario.timeline {
            if case .set(key, _, _, _) = event.action { return nil }
        }
        return UntestedReason("no line sets \"\(key)\"", "name a key that the timeline sets")
    }

    var untestedGossipReason: UntestedReason? {
        guard recorder.metrics.writes == 0 else { return nil }
        return idleWorkloadReason(.gossip, "no value was written", limit: "gossip value-limit")
    }
}
