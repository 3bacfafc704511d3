import MeshCore
import Simulator

/// Why a run did not test a scenario line, with advice on how to fix the scenario.
public struct UntestedReason: Sendable {
    public var reason: String
    public var advice: String

    package init(_ reason: String, _ advice: String) {
        self.reason = reason
        self.advice = advice
    }
}

/// Detects expectations that held vacuously.
///
/// When in doubt, an expectation counts as tested: it is reported only if a buggy protocol would also have passed.
extension BasicRun {
    /// Marks an expectation as untested, with the result unknown, if it could not have failed.
    mutating func noteIfUntested(_ index: Int) {
        guard !recorder.isViolated, unknownReason == nil else { return }
        noteObservers(index)
        let monitor = expectations[index]
        if let comparison = monitor.expectation.claim.finalComparison, value(for: comparison) == nil {
            let missing = missingValueReason(comparison.metric)
            expectations[index].result = .unknown("the metric has no value: \(missing.reason); \(missing.advice)")
            return
        }
        // Unlike an untested line, this is not made up for by another seed.
        if monitor.result == .holds, let reason = outageReason(against: monitor.expectation.claim) {
            expectations[index].result = .unknown(reason)
            return
        }
        // A condition is false if the nodes or clients that it asks are not there.
        var isUnobserved = false
        if case .atEnd(let condition) = monitor.expectation.claim { isUnobserved = !hasObserver(for: condition) }
        // A failure is no evidence either if it depends on a random choice of nodes.
        if case .broken = monitor.result, !isUnobserved, monitor.expectation.claim.uncountableTarget == nil { return }
        guard let untestedReason = untestedReason(for: monitor) ?? lateFaultReason(for: monitor) else { return }
        expectations[index].result = .unknown(untestedReason.reason)
        expectations[index].untested = UntestedLine(
            location: monitor.expectation.location, text: monitor.expectation.description,
            reason: untestedReason.reason,
            advice: untestedReason.advice, index: index)
    }

    /// Returns why a client's success says nothing about the end: a fault came after it, too late to break the line.
    private func lateFaultReason(for monitor: ExpectationMonitor) -> UntestedReason? {
        guard case .atEnd(let condition) = monitor.expectation.claim, condition.countsFromEvent,
            monitor.result == .holds, let lastFault, !isTrue(condition, since: lastFault)
        else { return nil }
        return UntestedReason(
            "no request succeeded between the last fault at \(lastFault) and the end", "write a longer \"duration\"")
    }

    /// Whether a broken expectation requires something that the scenario never brings about, such as a key that no
    /// line sets.
    var failsForLackOfInput: Bool {
        for monitor in expectations {
            guard case .broken = monitor.result else { continue }
            switch monitor.expectation.claim {
            case .atEnd(let condition), .within(_, _, let condition):
                return untestedReason(for: condition, mustHold: true) != nil
            case _: return false
            }
        }
        return false
    }

    /// Returns why an expectation was not tested, or `nil` if it was.
    private func untestedReason(for monitor: ExpectationMonitor) -> UntestedReason? {
        if let target = monitor.expectation.claim.uncountableTarget {
            return UntestedReason("\"\(target)\" is a random choice of nodes", "name the nodes")
        }
        switch monitor.expectation.claim {
        case .always(RecoveryProperties.recovers.key): return untestedRecoveryReason
        case .always(let name): return untestedReason(forProperties: Tested.Dialect.promises(named: name))
        case .never(let event):
            if let reason = emptyWindowReason(of: monitor) ?? untestedReason(for: event) { return reason }
            if event.withoutWindow == .becameTrue(.progress), let start = windowStart(of: monitor),
                recorder.proposals.lastDue.map({ $0 < start }) == true
            {
                return noProposalReason
            }
            guard event.withoutWindow.needsObserver else { return nil }
            if !monitor.hadObserver, case .becameTrue(.knows) = event.withoutWindow {
                return UntestedReason(
                    "none of the nodes that it asks was running between the first write and the end of its window",
                    "write earlier, or name other nodes")
            }
            if !monitor.hadObserver, case .becameTrue(.fact(_, let name, _, _)) = event.withoutWindow {
                return UntestedReason(
                    "the nodes that it asks did not run with a value of \(name) that it can compare",
                    "name other nodes, or another value")
            }
            return monitor.hadObserver ? briefObservationReason(of: monitor, event.withoutWindow) : noObserverReason
        case .within(let length, let event, let condition):
            if monitor.occurrences == 0, let event {
                return UntestedReason("\"\(event)\" did not happen", "add a line that causes it, or name another event")
            }
            if monitor.decided == 0, stopsAt == nil {
                return UntestedReason("the run ended before \(length.value) were over", "write a longer \"duration\"")
            }
            if monitor.decided > 0, !monitor.hadObserver { return noObserverReason(for: condition) }
            return loneNodeReason(for: condition) ?? untestedReason(for: condition, mustHold: true)
        case .atEnd(let condition):
            guard hasObserver(for: condition) else { return noObserverReason(for: condition) }
            if upNodes.isEmpty, condition.concernsRunningNodes { return noRunningNodeReason }
            return loneNodeReason(for: condition) ?? untestedReason(for: condition, mustHold: true)
        case .compares(let comparison): return untestedReason(for: .compares(comparison), mustHold: true)
        case .sometimes, .failure, .digest: return nil
        }
    }

    /// Reports observers that were down so long that their failure detectors could not have come to the forbidden view.
    private func briefObservationReason(of monitor: ExpectationMonitor, _ event: Scenario.Event) -> UntestedReason? {
        let isDeath: Bool
        switch event {
        case .reported(let inner, _): return briefObservationReason(of: monitor, inner)
        case .node(_, .dead), .becameTrue(.among(.membership(_, .dead, _), _)): isDeath = true
        case .node(_, .suspected), .becameTrue(.among(.membership(_, .suspected, _), _)): isDeath = false
        case _: return nil
        }
        let elapsed = simulation.now - Instant.zero
        let available = min(monitor.expectation.claim.window?.until?.value ?? elapsed, elapsed)
        guard let needed = detectionDelay(isDeath: isDeath), monitor.observedTime < min(needed, available) else {
            return nil
        }
        return UntestedReason(
            "the nodes that it asks ran for only \(Amount.text(monitor.observedTime)), and "
                + "\(isDeath ? "a death" : "a suspicion") can take \(Amount.text(needed))",
            "name others, or let them run longer")
    }

    private func emptyWindowReason(of monitor: ExpectationMonitor) -> UntestedReason? {
        guard let window = monitor.expectation.claim.window else { return nil }
        if let start = window.after, monitor.windowOpened == nil {
            return UntestedReason("\"\(start)\" did not happen", "add a line that causes it, or name another event")
        }
        let start = max((monitor.windowOpened ?? .zero) - Instant.zero, window.from?.value ?? .zero)
        if let until = window.until?.value, until <= start {
            return UntestedReason("its window closed before it opened at \(start)", "write a later \"until\"")
        }
        guard .zero + start >= simulation.now else { return nil }
        return UntestedReason("the run ended before its window began", "write a longer \"duration\"")
    }

    /// Returns why a condition was not tested.
    ///
    /// - Parameter mustHold: Whether the expectation requires the condition instead of forbidding it.
    func untestedReason(for condition: Scenario.Condition, mustHold: Bool) -> UntestedReason? {
        switch condition {
        case .among(let inner, _):
            if let reason = untestedReason(for: inner, mustHold: mustHold) { return reason }
            if scenario.cluster.custom != nil { return nil }
        case .compares(let comparison): return untestedReason(for: comparison, mustHold: mustHold)
        case .converged where scenario.cluster.custom != nil: return customConvergenceReason
        case .membership(_, let status, let extent) where (extent == .nowhere) == mustHold:
            if status == .dead || status == .suspected, let reason = tooShortReason(isDeath: status == .dead) {
                return reason
            }
        case .asleep where !mustHold && scenario.cluster.configuration.raft?.quiesceAfter == 0:
            return UntestedReason("the group is not set to quiesce", "set \"raft quiesce-after\"")
        case .nobodySuspects where mustHold: if let reason = tooShortReason(isDeath: false) { return reason }
        case _: break
        }
        return Tested.Dialect.obstacle(to: condition, in: self)
    }

    private var customConvergenceReason: UntestedReason? {
        if let reason = Tested.Dialect.obstacle(to: .converged, in: self) { return reason }
        if Tested.PropertyChecker.eventualProperties.isEmpty,
            upNodes.allSatisfy({ Tested.facts(of: simulation[$0]).isEmpty })
        {
            return UntestedReason(
                "the protocol has neither liveness properties nor facts to compare",
                "add Checker.eventualProperties or Subject.facts(of:)")
        }
        // An external program may act on its own.
        guard !Tested.operations.isEmpty, Tested.openKinds == nil, workloads.allSatisfy({ $0.begunCount == 0 }) else {
            return noMessagesReason
        }
        return UntestedReason("no client changed anything", "add clients: \"workload own\"")
    }

    private func untestedReason(for event: Scenario.Event) -> UntestedReason? {
        switch event {
        case .leaderElected, .reached: return nil
        case .snapshotTaken: return noSnapshotsReason
        case .leaderChanges: return noRivalReason
        case .leaderLost: return noElectionReason
        case .snapshotInstalled:
            guard recorder.metrics.snapshots == 0 else { return nil }
            return UntestedReason("no node took a snapshot", "set \"raft snapshot-after\", and let clients write more")
        case .allClear:
            guard faults.count == 0, !hasStoppedNode else { return nil }
            return UntestedReason("there was no fault", "add one to the timeline")
        case .ran(let verb, let key):
            for case .event(let event) in scenario.timeline where event.action.verb == verb {
                if key == nil || event.action.key == key { return nil }
            }
            let hasNemesis = scenario.timeline.contains { if case .chaos = $0 { true } else { false } }
            return hasNemesis
                ? nil : UntestedReason("no line of the timeline does that", "add one, or name another event")
        case .node(let target, let event): return untestedReason(for: event, of: target)
        case .becameTrue(let condition): return untestedReason(for: condition, mustHold: false)
        case .reported(let event, _), .during(let event, _): return untestedReason(for: event)
        }
    }

    private func untestedReason(for event: Scenario.NodeEvent, of target: Scenario.Target) -> UntestedReason? {
        switch target {
        case .leader, .previousLeader, .followers: if let untestedReason = noElectionReason { return untestedReason }
        case .node, .nodes, .group, .region, .random, .minority, .majority, .all, .any, .rest, .crashed, .paused,
            .allBut, .list, .share, .healthy:
            break
        }
        if let reason = sparedNodesReason(event, of: target) { return reason }
        switch event {
        case .started, .elected: return nil
        case .crashed, .restarted, .refused:
            return hasStoppedNode
                ? nil : UntestedReason("no node went down", "crash one, such as \"at 2s crash n1 for 1s\"")
        case .paused, .resumed:
            guard !rolesBeforeEvent.hasPaused else { return nil }
            return UntestedReason("no node was paused", "pause one, such as \"at 2s pause n1 for 1s\"")
        case .stopped:
            guard diskFaultCount == 0, scenario.disk.capacity == nil else { return nil }
            return UntestedReason("no disk did anything wrong", "add a fault, such as \"at 2s failed fsync on n1\"")
        case .suspected, .dead:
            return noMessagesReason ?? tooShortReason(isDeath: event == .dead) ?? unknownMemberReason(target)
        case .refuted, .left: return noMessagesReason
        }
    }

    // MARK: - Properties

    /// Returns why a group of properties was not tested, or `nil` if at least one of them was.
    private func untestedReason(forProperties properties: [Property]) -> UntestedReason? {
        var first: UntestedReason?
        for property in properties {
            guard let untestedReason = Tested.Dialect.obstacle(to: property, in: self) else { return nil }
            first = first ?? untestedReason
        }
        return first
    }

    // MARK: - Preconditions

    /// Reports members that no failure detector has heard of, and therefore none can suspect.
    func unknownMemberReason(_ target: Scenario.Target) -> UntestedReason? {
        Tested.Dialect.obstacle(to: .nobodySuspects(target), in: self)
    }

    private var hasStoppedNode: Bool { recorder.metrics.crashes + recorder.metrics.storageFailures > 0 }

    var noElectionReason: UntestedReason? {
        guard recorder.metrics.elections == 0 else { return nil }
        return UntestedReason("no node was elected", "let a majority run, or write a longer \"duration\"")
    }

    /// Reports a cluster in which no node could have replaced a leader.
    var noRivalReason: UntestedReason? {
        guard simulation.nodeCount == 1, recorded == nil else { return noElectionReason }
        return UntestedReason("the cluster has only one node", "write more \"nodes\"")
    }

    var noSnapshotsReason: UntestedReason? {
        guard let raft = scenario.cluster.configuration.raft, raft.snapshotAfter == 0, raft.snapshotAfterBytes == 0,
            recorded == nil
        else { return nil }
        return UntestedReason("the nodes are not set to take snapshots", "set \"raft snapshot-after\"")
    }

    /// Reports nodes that no line of the timeline can crash or pause, although it does so to others.
    private func sparedNodesReason(_ event: Scenario.NodeEvent, of target: Scenario.Target) -> UntestedReason? {
        let isPause = event == .paused || event == .resumed
        guard isPause || event == .crashed || event == .restarted || event == .refused, target.isByName,
            isPause ? rolesBeforeEvent.hasPaused : hasStoppedNode, recorded == nil,
            !target.namedNodes.contains(where: { rolesBeforeEvent.hasLost($0, byPause: isPause) })
        else { return nil }
        for statement in scenario.timeline {
            guard case .event(let line) = statement else { return nil }
            guard (line.action.verb == .pause) == isPause else { continue }
            guard isPause || [.crash, .restart, .disk].contains(line.action.verb) else { continue }
            for affected in line.action.targets
            where !affected.isByName || affected.namedNodes.contains(where: { target.namedNodes.contains($0) }) {
                return nil
            }
        }
        return UntestedReason(
            "no line of the timeline \(isPause ? "pauses" : "crashes") \(target)", "add one, or name other nodes")
    }

    private var noObserverReason: UntestedReason {
        UntestedReason(
            "none of the nodes or clients that it asks was running", "name others, or let them run at that time")
    }

    private func noObserverReason(for condition: Scenario.Condition) -> UntestedReason {
        switch condition {
        case .among(.converged, _), .among(.protocolConverged, _): noComparisonReason
        case .same(let target, let name) where runningNodes(of: target).count > 1:
            UntestedReason("no node has \(name)", "name a value that the nodes publish")
        case .same: noComparisonReason
        case .progress: noProposalReason
        case .membership where upNodes.isEmpty, .nobodySuspects where upNodes.isEmpty: noRunningNodeReason
        case .membership, .nobodySuspects:
            UntestedReason("it named no node that another running node could observe", "name the nodes")
        case _: noObserverReason
        }
    }

    private var noRunningNodeReason: UntestedReason {
        UntestedReason("no node was up at the end", "restart one before, or write \"no leader\"")
    }

    var noProposalReason: UntestedReason {
        UntestedReason(
            "nothing was proposed to a leader in the time that counts",
            recorder.proposals.lastSkipped == nil
                ? "let a \"workload kv\" or a \"propose\" reach a running node at that time"
                : "let the clients \"retry\", so that they do not wait for lost requests")
    }

    /// Reports a convergence of gossip or broadcast in a run that ends with a single running node.
    private func loneNodeReason(for condition: Scenario.Condition) -> UntestedReason? {
        guard simulation.nodeCount > 1, upNodes.count == 1 else { return nil }
        for name in [.gossip, .broadcast, .plumtree] as [Scenario.ProtocolName] where scenario.cluster.protocols[name] {
            if condition == .converged || condition == .protocolConverged(name) { return noComparisonReason }
        }
        return nil
    }

    private var noComparisonReason: UntestedReason {
        UntestedReason("fewer than two nodes were there to compare", "name more nodes, or let them run at that time")
    }

    var noMessagesReason: UntestedReason? {
        // The messages of recorded nodes do not pass through the simulated network.
        if recorded != nil, simulation.nodeCount > 1 { return nil }
        guard simulation.network.statistics.delivered == 0 else { return nil }
        return UntestedReason("no message arrived at any node", "let at least two nodes run and reach each other")
    }
}

extension Scenario.Condition {
    /// Whether the condition quantifies over the running nodes, and so holds vacuously if there are none.
    var concernsRunningNodes: Bool {
        switch self {
        case .caughtUp, .converged, .nobodyKnows, .membership, .nobodySuspects, .protocolConverged, .among, .same: true
        case .oneLeader, .noLeader, .leader, .progress, .compares, .knows, .voters, .asleep, .fact, .answered: false
        }
    }
}

extension Scenario.Target {
    /// Whether the target consists of node names alone.
    fileprivate var isByName: Bool {
        switch self {
        case .node, .nodes: true
        case .list(let parts): parts.allSatisfy { $0.isByName }
        case _: false
        }
    }
}

extension Scenario.Claim {
    /// The comparison that must hold at the end, whether or not the line says so.
    var finalComparison: Scenario.Comparison? {
        switch self {
        case .compares(let comparison), .atEnd(.compares(let comparison)): comparison
        case .always, .never, .sometimes, .within, .atEnd, .failure, .digest: nil
        }
    }

    /// A target that stands for an arbitrary choice of nodes, so that the result would depend on that choice.
    fileprivate var uncountableTarget: Scenario.Target? {
        switch self {
        case .atEnd(let condition), .within(_, _, let condition): return condition.uncountableTarget
        case .never(let event), .sometimes(let event):
            guard case .becameTrue(let condition) = event.withoutWindow else { return nil }
            return condition.uncountableTarget
        case .always, .compares, .failure, .digest: return nil
        }
    }
}
