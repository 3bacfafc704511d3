import MeshCore
import Simulator

/// Feeds the steps of Raft nodes to the Raft checker, and derives events and metrics from them.
extension MeshCheckers {
    mutating func observe(
        _ node: Raft.CheckerView, _ effects: borrowing Outbox<Effect<MeshNode>>, _ context: EventContext,
        _ nodeIndex: Int,
        _ simulation: borrowing View, _ recorder: inout RunRecorder
    ) {
        var hasOutput = false
        effects.forEachInPlace { effect in
            switch effect {
            case .persist(let record, _): observe(record, node, context, simulation)
            case .send(let message, to: let peer): observe(message, to: peer, node, context)
            case .output: hasOutput = true
            case .setTimer, .cancelTimer: break
            }
        }
        raft.checkOrder(node, context)
        if isStarting { raft.leadership.noteStart(context) }
        if let peer = acknowledgingPeer {
            acknowledgingPeer = nil
            let diskTerm = simulation.stable(of: peer).raft.term
            raft.acceptedAcknowledgement(from: peer, diskTerm: diskTerm, node, context) {
                Self.isDurable($0, $1, $2, simulation)
            }
        }
        if node.commitIndex != views[nodeIndex].commit {
            views[nodeIndex].commit = node.commitIndex
            recorder.isDirty = true
            if node.role == .leader && node.term > committedTerm {
                committedTerm = node.term
                recorder.states.isDue = true
            }
            raft.stepped(node, context) { Self.isDurable($0, $1, $2, simulation) }
            recorder.proposals.youngestCommit = raft.youngestCommit
        }
        guard hasOutput else { return }
        effects.forEachInPlace { effect in
            switch effect {
            case .output(let output): observe(output, node, context, nodeIndex, simulation, &recorder)
            case .send, .persist, .setTimer, .cancelTimer: break
            }
        }
    }

    // These are never inlined, because a switch over two levels of cases would copy each effect.

    @inline(never)
    private mutating func observe(
        _ record: MeshNode.Stable.Record, _ node: Raft.CheckerView, _ context: EventContext,
        _ simulation: borrowing View
    ) {
        guard case .raft(let record) = record else { return }
        raft.checkRemoval(by: record, in: node.term, context) { Self.isDurable($0, $1, $2, simulation) }
        raft.wrote(record, node, context)
    }

    @inline(never)
    private mutating func observe(
        _ message: MeshNode.Message, to peer: NodeID, _ node: Raft.CheckerView, _ context: EventContext
    ) {
        // Unlike `if case`, a switch that names every case does not copy the message.
        switch message {
        case .raft(let message): raft.sent(message, to: peer, node, context)
        case .swim, .heartbeat, .gossip, .broadcast, .hyparview, .plumtree: break
        }
    }

    @inline(never)
    private mutating func observe(
        _ output: MeshNode.Output, _ node: Raft.CheckerView, _ context: EventContext, _ nodeIndex: Int,
        _ simulation: borrowing View, _ recorder: inout RunRecorder
    ) {
        guard case .raft(let output) = output else { return }
        raft.emitted(output, node, context) { Self.isDurable($0, $1, $2, simulation) }
        recorder.proposals.youngestCommit = raft.youngestCommit
        handle(output, node, context, nodeIndex, &recorder)
    }

    /// Returns whether a node's disk has an entry of this term at this index, or a snapshot that covers it.
    static func isDurable(
        _ nodeIndex: Int, _ index: Raft.LogIndex, _ term: Raft.Term, _ simulation: borrowing View
    ) -> Bool {
        let log = simulation.stable(of: simulation.nodeTable.node(at: nodeIndex)).raft.log
        return index <= log.snapshotIndex || log.term(at: index) == term
    }

    private mutating func handle(
        _ output: Raft.Output, _ node: Raft.CheckerView, _ context: EventContext, _ nodeIndex: Int,
        _ recorder: inout RunRecorder
    ) {
        switch output {
        case .becameLeader(let term):
            recorder.isDirty = true
            views[nodeIndex].isLeader = true
            recorder.elected(term, context)
        case .becameFollower, .becamePreCandidate, .becameCandidate:
            recorder.isDirty = true
            recorder.states.isDue = true
            recorder.metrics.term = max(recorder.metrics.term, Int64(clamping: node.term.rawValue))
            if views[nodeIndex].isLeader, recorder.leader != context.node {
                recorder.emit(.leaderDeposed, context.node, context.time)
            }
            views[nodeIndex].isLeader = false
            if recorder.leaderTerm <= node.term { recorder.loseLeader(context.node, context.time) }
        case .leaderChanged: recorder.isDirty = true
        case .apply(let entries): views[nodeIndex].applied = entries.last?.index ?? views[nodeIndex].applied
        case .installed(let index, _, _):
            views[nodeIndex].applied = index
            recorder.isDirty = true
            // A starting node restores its own snapshot, which does not count as an installation.
            if !isStarting { recorder.emit(.snapshotInstalled, context.node, context.time) }
        case .snapshotWanted:
            recorder.metrics.snapshots += 1
            recorder.emit(.snapshotTaken, context.node, context.time)
        case .transferred: recorder.metrics.transfers += 1
        case .proposed, .committed, .ignored, .transferStarted, .transferAbandoned, .readReady, .readRefused, .repair:
            break
        case .quiescent:
            recorder.isDirty = true
            recorder.states.isDue = true
        case .configurationChanged(let next, _):
            recorder.isDirty = true
            recorder.hasNewVoters = true
            // The run must react before the next disk fails.
            recorder.eventLimit = 0
            recorder.states.isDue = true
            guard node.role == .leader else { break }
            if !next.onlyPrepares(group) { recorder.metrics.membershipChanges += 1 }
            group = next
        case .leftGroup: recorder.isDirty = true
        case .rejected(_, let reason):
            recorder.refusal = reason
            if reason.concernsConfiguration { recorder.metrics.refusedChanges += 1 }
            if reason == .busy { recorder.metrics.busyRefusals += 1 }
        }
    }
}
