import MeshCore
import Simulator

/// Explains why a property of the built-in protocols was not tested by a run.
extension Run {
    func untestedReasonInProtocols(for property: Property) -> UntestedReason? {
        if case .untested(let reason)? = checkStability(property) { return reason }
        if [LinearizabilityProperties.linearizable, ExactlyOnceProperties.exactlyOnce, RaftProperties.noLostWrite]
            .contains(property)
        {
            guard recorder.metrics.committed == 0 else { return nil }
            let hasClients = scenario.workloads.contains { $0.kind == .kv || $0.kind == .propose }
            return UntestedReason(
                "no client got an answer, so there is nothing to check",
                hasClients ? "let the clients run while there is a leader" : "add clients: \"workload kv\"")
        }
        if property == RaftProperties.settles {
            guard !isTrue(.oneLeader), !upNodes.contains(where: { canBeElected($0) }) else { return nil }
            return UntestedReason("no majority was up at the end", "heal the cluster some seconds before the end")
        }
        if property == RaftProperties.oneChange {
            guard recorder.metrics.membershipChanges + recorder.metrics.refusedChanges == 0 else { return nil }
            return UntestedReason("the Raft group did not change", "change it, such as \"at 2s remove n3\"")
        }
        if RaftProperties.all.contains(property), recorder.metrics.elections == 0 { return noMessagesReason }
        if GossipProperties.all.contains(property) { return untestedGossipReason }
        if BroadcastProperties.all.contains(property) {
            guard checkers.broadcast.messages.isEmpty, checkers.broadcast.direct.sent == 0 else { return nil }
            return UntestedReason("no node broadcast anything", "add clients: \"workload broadcast\"")
        }
        if property == MembershipProperties.completeness {
            guard !simulation.nodes.contains(where: { simulation.status(of: $0) == .crashed }) else { return nil }
            return UntestedReason("no node was down at the end", "crash one without \"for\"")
        }
        return MembershipProperties.all.contains(property) ? noMessagesReason : nil
    }
}
