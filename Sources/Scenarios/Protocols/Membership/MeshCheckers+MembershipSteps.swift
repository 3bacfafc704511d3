import MeshCore
import Simulator

/// Feeds the outputs of failure detectors to their checkers, and derives events and metrics from them.
extension MeshCheckers {
    mutating func handle(
        _ output: Swim.Output, _ context: EventContext, _ simulation: borrowing View, _ recorder: inout RunRecorder
    ) {
        if rumors != nil { checkRumors(output, context, simulation) }
        if case .left(context.node) = output {
            // The node may have rejoined since an earlier departure.
            revivals.returned(context.node, isRestart: false)
            revivals.wentAway(context.node, at: context.time)
        }
        recordBelief(output.beliefChange, context, simulation, &recorder)
    }

    // Not inlined, because the copy of the node would be made for every output.
    @inline(never)
    private mutating func checkRumors(_ output: Swim.Output, _ context: EventContext, _ simulation: borrowing View) {
        guard let node = simulation[context.node].swim else { return }
        if case .suspect(let subject) = output { rumors?.suspected(subject, context) }
        // One message may carry both a death and a later incarnation, which nobody has declared dead.
        if case .dead(let subject) = output, node.status(of: subject) != .alive {
            rumors?.declaredDead(subject, by: node, context)
        }
        if case .alive(let subject) = output, node.hasExpiredTombstone(of: subject),
            simulation.hasNode(subject), membership.belief(of: context.node, about: subject) != .suspect
        {
            rumors?.readmitted(subject, by: context.node)
        }
    }

    /// Records a change in a node's belief about another node, if there is one.
    mutating func recordBelief(
        _ beliefChange: BeliefChange?, _ context: EventContext, _ simulation: borrowing View,
        _ recorder: inout RunRecorder
    ) {
        guard let (belief, subject) = beliefChange, simulation.hasNode(subject), subject != context.node else { return }
        recorder.isDirty = true
        let index = simulation.nodeTable.index(of: subject)
        let before = membership.belief(of: context.node, about: subject)
        membership.reported(belief, about: subject, isUp: views[index].isUp, context)
        if belief != before {
            count(belief, instead: before, at: simulation.nodeTable.index(of: context.node))
            recorder.states.isDue = true
        }
        if views[index].isUp { detectorActivity?.noteChange(to: belief, about: subject, context) }
        if belief == .dead || belief == .left {
            revivals.reportedGone(subject, by: context.node)
        } else if belief == .alive, revivals.hasReportedGone(subject, by: context.node) {
            checkRevival(of: subject, context, simulation)
        }
        // A belief may change several times within a step; only the last one counts.
        if let swim = simulation[context.node].swim, let incarnation = swim.incarnation(of: subject),
            Belief(swim.status(of: subject)) == belief
        {
            // A tombstone expires at the end of a period, and the first of its periods has already begun.
            membership.retention = swim.settings.deadRetention - swim.settings.period
            membership.recordIncarnation(belief, about: subject, incarnation, context)
        }
        switch belief {
        case .suspect:
            recorder.metrics.suspicions += 1
            if views[index].isUp { recorder.metrics.falseSuspicions += 1 }
            recorder.emit(.node(subject, .suspected), context.node, context.time)
        case .dead:
            recorder.metrics.deaths += 1
            if let down = recorder.downSince(index) { recorder.metrics.detectionTime.add(context.time - down) }
            recorder.emit(.node(subject, .dead), context.node, context.time)
        case .left: recorder.emit(.node(subject, .left), context.node, context.time)
        case .alive where before == .suspect || before == .dead:
            recorder.emit(.node(subject, .refuted), context.node, context.time)
        case .alive, .unknown: break
        }
    }

    /// Records that a node sends a message of SWIM.
    @inline(__always)
    mutating func sent(_ message: Swim.Message, to peer: NodeID, _ context: EventContext, _ simulation: borrowing View)
    {
        detectorActivity?.noteMessage(simulation)
        guard rumors != nil, let settings = simulation[context.node].swim?.settings else { return }
        rumors?.sent(message, to: peer, settings, context)
    }

    /// Records that a node sends a heartbeat or a farewell.
    mutating func sent(_ message: Heartbeat.Message, _ context: EventContext, _ simulation: borrowing View) {
        detectorActivity?.noteMessage(simulation)
        if case .farewell = message { revivals.wentAway(context.node, at: context.time) }
    }

    /// Records whether a node is gone.
    mutating func trackAbsence(_ change: HostChange, at node: NodeID, _ simulation: borrowing View) {
        switch change {
        case .started: revivals.returned(node, isRestart: true)
        case .resumed: if !simulation[node].hasLeftMembership { revivals.returned(node, isRestart: false) }
        case .crashed, .paused: revivals.wentAway(node, at: simulation.now)
        case .refused, .salvaged, .storageFailed: break
        }
    }

    @inline(never)
    private mutating func checkRevival(of subject: NodeID, _ context: EventContext, _ simulation: borrowing View) {
        // A node that has left can rejoin without a restart.
        let isBack = simulation.status(of: subject) == .running && !simulation[subject].hasLeftMembership
        revivals.reportedAlive(subject, isExcused: isBack || mayRevive(subject, context, simulation), context)
    }

    /// Returns whether a node has evidence that its protocol must accept, although the member is gone.
    private func mayRevive(_ subject: NodeID, _ context: EventContext, _ simulation: borrowing View) -> Bool {
        // SWIM accepts a refutation that overrides a tombstone, which the member may have sent just before it stopped.
        if let swim = simulation[context.node].swim, !swim.hasExpiredTombstone(of: subject),
            let incarnation = swim.incarnation(of: subject),
            incarnation > membership.incarnationAtDeath(of: subject, at: context.node)
        {
            return true
        }
        guard !runsSwim, let interval = simulation[context.node].heartbeat?.settings.interval else { return false }
        // The age of a heartbeat is known only if the clocks agree.
        return hasClockJumped || revivals.heartbeatsLookCurrent(of: subject, interval: interval, context)
    }

    /// Updates the numbers of nodes that an observer considers suspect or dead.
    private mutating func count(_ belief: Belief, instead before: Belief, at observer: Int) {
        if before == .suspect { views[observer].suspects -= 1 }
        if before == .dead { views[observer].dead -= 1 }
        if belief == .suspect { views[observer].suspects += 1 }
        if belief == .dead { views[observer].dead += 1 }
    }
}
