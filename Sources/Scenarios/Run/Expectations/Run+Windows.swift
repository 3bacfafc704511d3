import MeshCore
import Simulator

/// Decides when expectations apply and when their conditions are evaluated.
extension BasicRun {
    /// Returns whether a time lies in the window of an expectation; without a window, every time does.
    @inline(__always)
    func isInWindow(_ index: Int, at time: Instant) -> Bool {
        guard let window = expectations[index].expectation.claim.window else { return true }
        if window.after != nil, expectations[index].windowOpened == nil { return false }
        let elapsed = time - Instant.zero
        return elapsed >= window.from?.value ?? .zero && elapsed <= window.until?.value ?? elapsed
    }

    /// Returns when the window of an expectation begins, or `nil` if it still waits for its event.
    func windowStart(of monitor: ExpectationMonitor) -> Instant? {
        guard let window = monitor.expectation.claim.window else { return .zero }
        if window.after != nil, monitor.windowOpened == nil { return nil }
        return max(monitor.windowOpened ?? .zero, .zero + (window.from?.value ?? .zero))
    }

    /// Records an occurrence of the event that opens a window.
    mutating func openWindow(_ index: Int, at time: Instant) {
        guard expectations[index].windowOpened == nil else { return }
        expectations[index].windowOpened = time
        recorder.isDirty = true
        // The effects of an action are reported before the action itself.
        if let earlier = expectations[index].lastBeforeWindow, earlier.time == time, isInWindow(index, at: time) {
            noteOccurrence(index, earlier)
        }
    }

    /// Returns an event for a node that is already in the state that an event names, such as `n1 dead`.
    ///
    /// - Parameter excluded: The node whose change to this state opened the window.
    func lastingState(_ event: Scenario.Event, except excluded: NodeID?) -> ScenarioEvent? {
        var (event, observers) = (event, Scenario.Target.all)
        if case .reported(let inner, by: let reporters) = event { (event, observers) = (inner, reporters) }
        guard case .node(let target, let state) = event else { return nil }
        let members = simulation.nodes.filter { node in
            let occurrence = ScenarioEvent(time: simulation.now, node: node, kind: .node(node, state))
            return node != excluded
                && (isMember(node, of: target) && !target.isRandom
                    || isMember(node, of: target, when: occurrence))
        }
        let membership: Scenario.Membership
        switch state {
        case .crashed, .paused:
            let node = members.first { simulation.status(of: $0) == (state == .crashed ? .crashed : .paused) }
            return node.map { ScenarioEvent(time: simulation.now, node: $0, kind: .node($0, state)) }
        case .suspected: membership = .suspected
        case .dead: membership = .dead
        case .left: membership = .left
        case .restarted, .started, .resumed, .elected, .refuted, .stopped, .refused: return nil
        }
        for member in members {
            let condition = Scenario.Condition.membership(of: .node(member), membership, .somewhere)
            guard isTrue(.among(condition, observers)),
                let observer = runningNodes(of: observers).first(where: { isTrue(.among(condition, .node($0))) })
            else { continue }
            return ScenarioEvent(time: simulation.now, node: observer, kind: .node(member, state))
        }
        return nil
    }

    /// Schedules the evaluations that no event would cause: at the start of each window, and periodic ones.
    mutating func prepareChecks() {
        for expectation in scenario.expectations {
            if let from = expectation.claim.window?.from { agenda.add(.check(repeats: false), at: .zero + from.value) }
            if case .atEnd(.answered) = expectation.claim { trackAnswers() }
        }
        let awaited: [Scenario.Condition] =
            scenario.referencedMetrics.flatMap { $0.awaitedConditions } + scenario.awaitedConditions
        for case .answered in awaited { trackAnswers() }
        guard awaited.contains(where: { changesSilently($0) }) else { return }
        agenda.add(.check(repeats: true), at: .zero)
        // Processes change between events.
        if !scenario.runsProcesses, recorded == nil, !awaited.contains(where: { dependsOnTime($0) }) {
            workCountAtCheck = .max
        }
    }

    /// Evaluates the awaited conditions; a repeating check runs every 10 ms, or 10,000 times in a long run.
    ///
    /// It evaluates nothing if no input of theirs can have changed. Its times stay fixed, because reactions to the
    /// conditions, and so the digests, depend on them.
    mutating func performCheck(repeats: Bool) {
        if !repeats {
            recorder.isDirty = true
        } else if recorder.isWaiting, workCountAtCheck != workCount {
            recorder.isDirty = true
            if workCountAtCheck != nil { workCountAtCheck = workCount }
        }
        // The last check comes just before the end, at which nothing on the agenda runs.
        let last = Instant(nanoseconds: end.nanoseconds - 1)
        guard repeats, simulation.now < last else { return }
        let period = max(.milliseconds(10), (end - Instant.zero) / 10_000)
        agenda.add(.check(repeats: true), at: min(simulation.now + period, last))
    }

    /// Returns whether a condition may change without a step of a node or an action of the scenario.
    private func dependsOnTime(_ condition: Scenario.Condition) -> Bool {
        switch condition {
        // Metrics also count losses and disk faults, which are not steps.
        case .answered, .compares: return true
        // A custom checker may read the clock.
        case .converged: return scenario.cluster.custom != nil
        case .among(let condition, let target): return target.isRandom || dependsOnTime(condition)
        case _: return false
        }
    }

    /// Returns whether a condition can change in a step that does not flag the conditions for evaluation.
    private func changesSilently(_ condition: Scenario.Condition) -> Bool {
        switch condition {
        case .answered, .protocolConverged, .membership(_, .unknown, _): return true
        case .converged: return !scenario.cluster.protocols.gossip
        case .among(let condition, _): return changesSilently(condition)
        case .compares(let comparison):
            guard case .named(let name, _, let divisor) = comparison.metric else { return true }
            let flagged: [Bytes] = ["commit", "term", "elections", "leader changes", "crashes", "restarts"]
            return divisor == .second || !flagged.contains(name)
        case _: return false
        }
    }

    /// Lengthens a run without a `duration` if it would end before its liveness properties can be checked.
    mutating func extendForEventualProperties() {
        guard scenario.duration == nil else { return }
        var needed = Interval.zero
        for expectation in scenario.expectations {
            guard case .always(let name) = expectation.claim else { continue }
            for property in Tested.Dialect.promises(named: name) where Tested.Dialect.needsQuiet(property) {
                let time =
                    scenario.cluster.custom == nil
                    ? scenario.cluster.configuration.recoveryTime(for: property, nodeCount: simulation.nodeCount)
                    : Tested.PropertyChecker.settlingTime
                needed = max(needed, time)
            }
        }
        var disturbances = scenario
        disturbances.workloads.removeAll { $0.expectsAnswers }
        // Clients without an end would only write for longer.
        guard disturbances.workloads.allSatisfy({ $0.until != nil }), scenario.end < disturbances.lastChange + needed
        else { return }
        scenario.duration = .fixed(min(disturbances.lastChange + needed + .seconds(1), .seconds(3_600_000)))
        end = max(end, .zero + scenario.end)
    }
}

extension Scenario.Event {
    var withoutWindow: Scenario.Event { if case .during(let event, _) = self { event } else { self } }
}
