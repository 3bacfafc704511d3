import MeshCore
import Simulator

/// Evaluates conditions on the gossip state, and detects those that hold vacuously.
extension Run {
    func knows(_ node: NodeID, _ key: Bytes, _ value: Bytes?) -> Bool {
        guard let held = simulation[node].gossip?.value(of: key) else { return false }
        return value.map { $0 == held } ?? true
    }

    /// Reports a key or a value that nothing ever writes, which no node can know.
    func untestedReason(forKey key: Bytes, value: Bytes? = nil) -> UntestedReason? {
        guard !workloads.contains(where: { $0.workload.kind == .gossip && $0.uses(key) }) else { return nil }
        for case .event(let event) in scenario.timeline {
            if case .set(key, let written, _, _) = event.action, written == value ?? written { return nil }
        }
        if let value {
            return UntestedReason("no line sets \"\(key)\" to \"\(value)\"", "name a value that the timeline sets")
        }
        return UntestedReason("no line sets \"\(key)\"", "name a key of the timeline or of a workload (k0, k1, ...)")
    }

    var untestedGossipReason: UntestedReason? {
        guard recorder.metrics.writes == 0 else { return nil }
        return idleWorkloadReason(.gossip, "no value was written", limit: "gossip value-limit")
    }
}
