import MeshCore
import Simulator

/// Performs timeline actions on a Raft group.
extension Run {
    mutating func propose(_ text: Bytes, _ nodes: [NodeID]) {
        for node in nodes {
            recorder.metrics.proposals += 1
            (recorder.proposals.lastDue, recorder.proposals.lastMade) = (simulation.now, simulation.now)
            command(.raft(.propose(text, id: nextProposal())), at: [node])
        }
    }

    /// Transfers leadership to the target's first node, or without a target to a follower that is ready.
    mutating func transfer(to target: Scenario.Target?, _ scope: inout TargetScope) {
        let leader = resolve(.leader, &scope)
        guard let target else { return command(.raft(.transfer(to: nil)), at: leader) }
        if let successor = resolve(target, &scope).first { command(.raft(.transfer(to: successor)), at: leader) }
    }

    /// Adjusts the disk fault budget after the voters have changed.
    mutating func updateDiskBudget() {
        recorder.hasNewVoters = false
        guard scenario.budget.faults == .survivable, let leader = currentLeader(),
            let group = simulation[leader].raft?.configuration
        else { return }
        let voters = group.isJoint ? min(group.voters.count, group.outgoing.count) : group.voters.count
        simulation.disk.budget = SimulatorSettings.survivable(voterCount: voters)
    }
}
