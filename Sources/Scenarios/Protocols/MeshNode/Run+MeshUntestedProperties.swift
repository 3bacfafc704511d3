import MeshCore
import Simulator

/// Explains why a property of the built-in protocols was not tested by a run.
///
/// Each property needs evidence that a system which does nothing, or refuses everything, cannot give.
extension Run {
    func untestedReasonInProtocols(for property: Property) -> UntestedReason? {
        if case .untested(let reason)? = checkStability(property) { return reason }
        if property == LinearizabilityProperties.linearizable { return untestedHistoryReason }
        if property == ExactlyOnceProperties.exactlyOnce || property == RaftProperties.noLostWrite {
            return untestedWritesReason
        }
        if property == RaftProperties.settles || RaftProperties.all.contains(property) {
            return untestedReason(ofRaft: property)
        }
        if GossipProperties.all.contains(property) { return untestedReason(ofGossip: property) }
        if BroadcastProperties.all.contains(property) { return untestedReason(ofBroadcast: property) }
        return MembershipProperties.all.contains(property) ? untestedReason(ofMembership: property) : nil
    }

    private func untestedReason(ofRaft property: Property) -> UntestedReason? {
        if property == RaftProperties.settles {
            guard !isTrue(.oneLeader), !upNodes.contains(where: { canBeElected($0) }) else { return nil }
            return UntestedReason("no majority was up at the end", "heal the cluster some seconds before the end")
        }
        let advice = "let a majority run and reach each other, or write a longer \"duration\""
        // The recording of a follower has commits, but not the election that preceded them.
        let hasFollowed = checkers.raft.committedIndex > .zero && property != RaftProperties.leaderAppendOnly
        guard recorder.metrics.elections > 0 || hasFollowed else {
            return UntestedReason("no node was elected", advice)
        }
        if property == RaftProperties.oneChange {
            guard recorder.metrics.membershipChanges + recorder.metrics.refusedChanges == 0 else { return nil }
            return UntestedReason("the Raft group did not change", "change it, such as \"at 2s remove n3\"")
        }
        let concernsElections = [
            RaftProperties.electionSafety, RaftProperties.singleVote, RaftProperties.durability,
            RaftProperties.monotonic, RaftProperties.noStorm,
        ]
        guard !concernsElections.contains(property), checkers.raft.committedIndex == .zero else { return nil }
        return UntestedReason("nothing was committed", "let clients write while there is a leader")
    }

    private func untestedReason(ofGossip property: Property) -> UntestedReason? {
        guard recorder.metrics.writes > 0 else {
            return idleWorkloadReason(.gossip, "no value was written", limit: "gossip value-limit")
        }
        if property == GossipProperties.convergence {
            return untestedComparisonReason(for: property) ?? unseenWritesReason(for: property)
        }
        if let reason = unseenWritesReason(for: property) { return reason }
        if property == GossipProperties.oneValue { return noDeliveryReason }
        guard property == GossipProperties.noResurrection else { return nil }
        let deletes = scenario.workloads.contains { $0.kind == .gossip && $0.mix.contains { $0.operation == .delete } }
        let removes = hasAction { action in
            if case .set(_, _, let expires, _) = action { expires != nil } else { action.verb == .delete }
        }
        return deletes || removes
            ? noDeliveryReason : UntestedReason("no value was deleted", "add a \"delete\", or let a value expire")
    }

    private func untestedReason(ofBroadcast property: Property) -> UntestedReason? {
        let checker = checkers.broadcast
        guard !checker.messages.isEmpty || checker.direct.sent > 0 else {
            let name = scenario.cluster.protocols.plumtree ? "plumtree" : "broadcast"
            return idleWorkloadReason(.broadcast, "no node broadcast anything", limit: "\(name) payload-limit")
        }
        let advice = "let at least two nodes run and reach each other"
        if property == BroadcastProperties.direct {
            if checker.direct.sent == 0 {
                return UntestedReason("no direct message was sent", "add \"send\" to \"mix\"")
            }
            return checker.direct.confirmed > 0 ? noDeliveryReason : UntestedReason("no message was confirmed", advice)
        }
        let coversDirect = [BroadcastProperties.once, BroadcastProperties.sent, BroadcastProperties.hops]
        if coversDirect.contains(property), checker.direct.confirmed > 0 { return noDeliveryReason }
        if checker.messages.isEmpty {
            return UntestedReason("no node broadcast anything", "add \"broadcast\" to \"mix\"")
        }
        if checker.delays.isEmpty { return UntestedReason("no broadcast reached another node", advice) }
        if property == BroadcastProperties.tree, !checker.messages.dropFirst(10).contains(where: { $0.deliveries > 0 })
        {
            return UntestedReason("too few broadcasts were delivered to build a tree", "let the clients send more")
        }
        guard property == BroadcastProperties.reachesAll else { return nil }
        if let reason = untestedComparisonReason(for: property) { return reason }
        let (groups, catchUp) = (comparedGroups(for: property), scenario.cluster.configuration.catchUp)
        if groups.isEmpty || groups.contains(where: { checker.requiresDelivery(among: $0.nodes, catchUp: catchUp) }) {
            return nil
        }
        return UntestedReason(
            "every broadcast was lost in a crash or sent before the other nodes started",
            "broadcast while two nodes stay up")
    }

    private func untestedReason(ofMembership property: Property) -> UntestedReason? {
        if property == MembershipProperties.completeness { return untestedCompletenessReason }
        if let reason = noDeliveryReason { return reason }
        // The messages may have been those of another protocol.
        guard simulation.nodes.contains(where: { checkers.membership.wasReported($0) }) else {
            return UntestedReason("no node reported the status of another", "let two nodes reach each other")
        }
        if MembershipProperties.rumors.contains(property) || property == MembershipProperties.quiescence,
            !scenario.cluster.protocols.swim
        {
            return UntestedReason("heartbeats spread no rumors", "run swim")
        }
        let limit: Int = RumorChecker.suspicionNodeLimit
        if property == MembershipProperties.suspicionTimeout, simulation.nodeCount > limit {
            return UntestedReason("the timeout is not checked with more than \(limit) nodes", "use fewer nodes")
        }
        let metrics = recorder.metrics
        let advice = "crash or isolate a node for longer"
        if property == MembershipProperties.noResurrection, metrics.deaths == 0, !hasAction({ $0.verb == .leave }) {
            return UntestedReason("no member was declared dead, and none left", advice)
        }
        if property == MembershipProperties.suspicionTimeout || property == MembershipProperties.contradiction,
            metrics.suspicions + metrics.deaths == 0
        {
            return UntestedReason("no member was suspected", advice)
        }
        if property == MembershipProperties.metadata, !hasAction({ if case .describe = $0 { true } else { false } }) {
            return UntestedReason("no node had metadata", "add a \"describe\" to the timeline")
        }
        return ScenarioProperties.isEventual(property) ? untestedComparisonReason(for: property) : nil
    }

    private var untestedCompletenessReason: UntestedReason? {
        let gone = simulation.nodes.filter { [.crashed, .paused].contains(simulation.status(of: $0)) }
        guard !gone.isEmpty else { return UntestedReason("no node was down at the end", "crash one without \"for\"") }
        // The property accepts an observer that does not know the node at all.
        for observer in upNodes
        where gone.contains(where: { checkers.membership.belief(of: observer, about: $0) != .unknown }) {
            return noDeliveryReason
        }
        return UntestedReason("no running node had heard of one that is down", "crash it later, and let others run")
    }

    /// Why no two nodes were compared; `nil` if some were, or if faults prevented the check, which is reported itself.
    private func untestedComparisonReason(for property: Property) -> UntestedReason? {
        var groups = comparedGroups(for: property)
        for index in groups.indices where MembershipProperties.all.contains(property) {
            groups[index].nodes.removeAll { simulation[$0].hasLeftMembership }
        }
        return groups.isEmpty ? untestedComparisonReason : untestedReason(comparing: groups)
    }

    /// Unlike ``noMessagesReason``, it accepts the recording of a single node.
    private var noDeliveryReason: UntestedReason? { recorded == nil ? noMessagesReason : nil }

    private func hasAction(_ matches: (Scenario.Action) -> Bool) -> Bool {
        for case .event(let event) in scenario.timeline where matches(event.action) { return true }
        return false
    }

    /// Explains why the operations of a kind of workload had no effect.
    ///
    /// - Parameter limit: The setting that limits the size of values.
    func idleWorkloadReason(_ kind: Scenario.WorkloadKind, _ reason: String, limit: String) -> UntestedReason {
        let states = workloads.filter { $0.workload.kind == kind }
        guard !states.isEmpty else {
            let alternative = kind == .gossip ? ", or a \"set\" to the timeline" : ""
            return UntestedReason(reason, "add clients, \"workload \(kind.word)\"\(alternative)")
        }
        guard states.contains(where: { $0.all.begun > 0 }) else {
            return UntestedReason(reason, "let the clients work while their nodes are up")
        }
        // A broadcast counts as soon as it is accepted, but a gossip write only when it is durable.
        if kind == .gossip, let limit = scenario.cluster.configuration.gossip?.valueLimit,
            workloads.indices.allSatisfy({ workloads[$0].workload.kind != kind || value($0).count <= limit })
        {
            return UntestedReason(reason, "let the run last until a disk has stored a write")
        }
        return UntestedReason(reason, "write smaller \"values\", or raise \"\(limit)\"")
    }
}
