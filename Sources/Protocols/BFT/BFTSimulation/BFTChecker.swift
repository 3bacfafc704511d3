import MeshBFT
package import MeshCore
import MeshCryptography
package import Scenarios
package import Simulator

/// Checks the safety properties of Byzantine consensus over the honest nodes.
///
/// A node is Byzantine from its first step as a twin, under a Byzantine fault or once its disk has lost a vote. With
/// more than (n - 1) / 3 of them, the checker reports what breaks, and otherwise that the run is inconclusive.
package struct BFTChecker: StepChecker, HostChecker, InputChecker, ReleaseChecker, InjectionChecker {
    package typealias Machine = Twins<SimulatedBFT>

    package static var properties: [Property] {
        [
            BFTProperties.agreement, BFTProperties.finality, BFTProperties.certificates, BFTProperties.votes,
            BFTProperties.resumption, BFTProperties.authentic, BFTProperties.accusations, BFTProperties.memory,
        ]
    }

    private(set) var monitor = BFTMonitor()
    private(set) var tolerance = BFTTolerance()

    package init() {}

    package var violations: [Violation] { monitor.violations }

    package var excessFaultsReason: UntestedReason? { tolerance.excess(of: monitor.byzantine) }

    package func untestedReason(for property: Property) -> UntestedReason? {
        if Self.eventualProperties.contains(property), !tolerance.hasQuorum(without: monitor.byzantine) {
            return UntestedReason(
                reason: "no quorum of honest voters was running at the end", advice: "end the faults earlier")
        }
        guard !monitor.hasExecuted else { return nil }
        return UntestedReason(
            reason: "no honest node executed a block", advice: "add \"workload kv\", and leave a quorum connected")
    }

    package mutating func willStep(
        _ input: borrowing Input<Machine>, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) {
        guard monitor.isHonest(node) else { return }
        if simulation[node].isTwinned || simulation.isByzantine(node)
            || SimulatedBFT.byzantineFaults.contains(where: { simulation.hasFault($0, at: node) })
        {
            return monitor.distrust(node)
        }
        guard case .command(let command) = copy input else { return }
        switch command {
        case .submit(_, let entry): monitor.didSubmit(entry, at: node)
        case .approve: monitor.didSubmit(simulation[node].copies[0].approval, at: node)
        }
    }

    /// A twin can send before the original takes a step.
    package mutating func willInject(
        _ message: Machine.Message, by behavior: ByzantineBehavior, from: NodeID, to: NodeID,
        in simulation: borrowing Simulation<Machine>
    ) {
        monitor.distrust(from)
    }

    package mutating func didStep(
        _ effects: borrowing Outbox<Effect<Machine>>, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) {
        guard monitor.isHonest(node) else { return }
        let context = simulation.eventContext(at: node)
        checkState(of: simulation[node].copies[0].node, context)
        effects.forEach { effect in
            guard case .persist(let record, _) = effect, case .snapshot(let proof, let bytes) = record.content,
                Hash256(hashing: bytes.storage) != proof.header.checkpoint.hash
            else { return }
            monitor.report(
                BFTProperties.agreement, "\(node.description) stores a snapshot that is not its checkpoint's",
                [context.evidence("stores the snapshot")])
        }
    }

    private mutating func checkState(of node: BFT.Node, _ context: EventContext) {
        tolerance.observe(node)
        if node.hasDiverged {
            monitor.report(
                BFTProperties.agreement, "\(context.node.description) has executed a block outside the finalized chain",
                [context.evidence("finds the other chain")])
        }
        if let vote = monitor.lastVotes[context.node], (node.epoch, node.view) < (vote.epoch, vote.view) {
            monitor.report(
                BFTProperties.resumption,
                "\(context.node.description) is in view \(node.epoch).\(node.view) after it sent \(vote.description)",
                [context.evidence("resumes")])
        }
        let (footprint, voterCount) = (node.footprint, node.configuration.voters.count)
        let interval = max(node.settings.checkpointBytes, node.checkpoint.byteCount) / BFT.Block.overhead + 1
        // Each view that is not final took a quorum, so no peer can add to those.
        let openViews = Int(clamping: node.view &- node.finalized.view)
        let excess: StaticString? =
            if footprint.views - Int(BFT.viewWindow) > openViews {
                "views"
            } else if footprint.votes > 3 * voterCount {
                "votes in one view"
            } else if footprint.submissions > BFT.poolLimit * voterCount {
                "submissions"
            } else if footprint.unverified > BFT.verificationLimit * (voterCount + 1) {
                "unverified messages"
            } else if footprint.blocks - 8 * interval - 32 > openViews {
                "blocks"
            } else {
                nil
            }
        guard let excess else { return }
        monitor.report(
            BFTProperties.memory, "\(context.node.description) keeps too many \(excess.description)",
            [context.evidence("exceeds the bound in view \(node.view)")])
    }

    package mutating func willRelease(
        _ effect: borrowing Effect<Machine>, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) {
        guard monitor.isHonest(node) else { return }
        let context = simulation.eventContext(at: node)
        switch copy effect {
        case .output(let output): monitor.didOutput(output, context)
        case .send(let message, to: _):
            let configurations = simulation[node].copies[0].node.configurations
            guard let vote = monitor.didSend(message.content, configurations, context) else { return }
            guard !simulation.stable(of: node).first.covers(vote) else { return }
            monitor.report(
                BFTProperties.votes, "\(node.description) sends \(vote.description), which is not on its disk",
                [context.evidence("sends the vote")])
        case .setTimer, .cancelTimer, .persist: break
        }
    }

    package mutating func didChange(_ change: HostChange, at node: NodeID, in simulation: borrowing Simulation<Machine>)
    {
        tolerance.note(node, isStopped: simulation.status(of: node) != .running)
        switch change {
        case .crashed(let mode): if mode == .wiped { monitor.distrust(node) }
        case .salvaged, .refused: monitor.distrust(node)
        case .started:
            if simulation[node].isTwinned || hasLostVote(node, in: simulation) { monitor.distrust(node) }
        case .paused, .resumed, .storageFailed: break
        }
    }

    /// Whether a disk fault that no node can detect, such as a lying fsync, has cost a node a vote that it had sent.
    private func hasLostVote(_ node: NodeID, in simulation: borrowing Simulation<Machine>) -> Bool {
        guard simulation.damagedNodes.contains(node) else { return false }
        let stable = simulation.stable(of: node).first
        return monitor.votes(of: node).contains { !stable.covers($0) }
    }
}

extension BFT.Stable {
    /// Whether the state has a vote, or no longer needs it because its view is final.
    fileprivate func covers(_ vote: BFT.Statement) -> Bool {
        (epoch, finalizedView) >= (vote.epoch, vote.view) || votes.contains(vote)
    }
}
