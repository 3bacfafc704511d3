import MeshCore
import Simulator

/// Checks that a Raft group recovers after the faults end.
extension Run {
    /// Checks that Raft has recovered: there is one leader, and all members have applied commits older than a second.
    ///
    /// Nothing is required of faulty or unreachable members, or of a group without an electable node.
    func checkRaftRecovered() -> CheckResult {
        let evidence = Evidence(event: simulation.eventCount, time: simulation.now, node: NodeID(0), "the run ends")
        func broken(_ text: String, line: UInt = #line) -> CheckResult {
            .broken(Violation(RaftProperties.settles, text, evidence: [evidence], line: line))
        }
        let healthy = healthyNodes ?? upNodes
        if healthy.count < upNodes.count, !healthy.contains(where: { canBeElected($0, by: healthy) }) { return .holds }
        // An isolated leader may remain leader without followers.
        let leader = upNodes.first { isFollowedByMajority($0) }
        guard let leader, healthy.count < upNodes.count || isTrue(.oneLeader) else {
            // Without a majority the group cannot settle.
            let voters = !scenario.cluster.protocols.raft ? [] : healthy
            let candidates = voters.filter { canBeElected($0, by: healthy) }
            // Quiescent nodes notice the missing leader only with the next command.
            if candidates.isEmpty || areAsleep(candidates) { return .holds }
            if isYieldingToPriority { return .unknown("the run ends during a transfer to the preferred voter") }
            return broken("no leader is followed by a majority")
        }
        // A leader with a permanent fault may fail to replicate although a majority follows it.
        guard healthy.contains(leader) else { return .holds }
        let index = checkers.raft.committed(before: simulation.now - .seconds(1))
        let members = simulation[leader].raft?.configuration.members ?? []
        for id in healthy where members.contains(where: { $0.id == id }) && isReachable(id, from: leader) {
            guard let node = simulation[id].raft, node.appliedIndex < index else { continue }
            if isDrainingBacklog(from: leader, to: id, applied: node.appliedIndex) {
                return .unknown("the run ends while the link to \(id) still carries a backlog of entries")
            }
            return broken("\(id) has applied up to \(node.appliedIndex); \(index) was committed a second ago")
        }
        return .holds
    }

    /// Returns whether a follower lags only because the leader commits as fast as their link can transmit.
    private func isDrainingBacklog(from leader: NodeID, to id: NodeID, applied: Raft.LogIndex) -> Bool {
        let (raft, now) = (checkers.raft, simulation.now)
        return simulation.network.isTransmitting(from: nodeIndex(leader), to: nodeIndex(id), at: now)
            && raft.committedIndex > raft.committed(before: now - .seconds(5))
            && applied > raft.committed(before: now - .seconds(30))
    }

    /// Whether an established leader has just handed over its office, which backoff can defer until long after a fault.
    private var isYieldingToPriority: Bool {
        guard let settings = upNodes.first.flatMap({ simulation[$0].raft?.settings }), !settings.priorities.isEmpty
        else { return false }
        let margin = settings.electionTimeoutMax * 2
        return checkers.raft.leadership.tenures.suffix(2).contains { tenure in
            guard tenure.isEndExpected, let end = tenure.end?.time else { return false }
            return simulation.now - end <= margin && end - tenure.start.time >= margin
        }
    }

    /// Returns whether the link from the leader to a node delivers any messages.
    private func isReachable(_ id: NodeID, from leader: NodeID) -> Bool {
        id == leader || simulation.network.conditions(from: nodeIndex(leader), to: nodeIndex(id)).loss < .percent(100)
    }

    /// Returns whether a node could win an election among `nodes`, which defaults to the running nodes.
    ///
    /// The node must be allowed to campaign and have all committed entries, and a quorum of its configuration must be
    /// among `nodes` and have no newer log.
    func canBeElected(_ id: NodeID, by nodes: [NodeID]? = nil) -> Bool {
        guard let raft = simulation[id].raft, raft.mayCampaign, raft.log.lastIndex >= checkers.raft.committedIndex
        else { return false }
        let nodes = nodes ?? upNodes
        return raft.configuration.voteResult { voter in
            guard nodes.contains(voter), let log = simulation[voter].raft?.log else { return false }
            return (log.lastTerm, log.lastIndex) <= (raft.log.lastTerm, raft.log.lastIndex)
        } == .won
    }
}
