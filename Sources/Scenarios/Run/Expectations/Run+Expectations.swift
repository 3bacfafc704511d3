import HistoryCheckers
import MeshCore
import Simulator

/// The state of one expectation during a run.
struct ExpectationMonitor: Sendable {
    var expectation: Scenario.Expectation
    /// The final result, once it is known.
    var result: CheckResult?
    /// Why the expectation could not have failed in this run.
    var untested: UntestedLine?
    /// The facts that explain its failure.
    var failureContext: [FailureContext] = []
    /// The violation that a `failure` expectation awaits, once it has occurred.
    var failure: Violation?
    /// The number of occurrences of its event.
    var occurrences: UInt64 = 0
    /// The number of `within` windows that have closed, whether or not they were met.
    var decided: UInt64 = 0
    /// The open deadlines of `within`.
    var open: [Deadline] = []
    /// Whether the condition of an event was true at the last check.
    var wasTrue = false
    /// When the event that opens its window first happened.
    var windowOpened: Instant?
    /// Whether any of the nodes or clients that it asks about was there at a time that counts.
    var hadObserver = false
    /// Since when they have been there, and for how long they were before the window closed.
    var observedSince: Instant?
    var observedTime: Interval = .zero
    /// The latest occurrence of its event while the window was closed.
    var lastBeforeWindow: ScenarioEvent?
    /// The node that the opening event concerns, if that event is also the awaited one.
    var openingNode: NodeID?
    /// Whether the states that last into its window have been checked.
    var hasEnteredWindow: Bool = false

    struct Deadline: Sendable {
        var armed: Instant
        var time: Instant
        var event: UInt64
        /// Whether the condition has held continuously since the event.
        var hasHeldThroughout: Bool
    }

    /// Whether it waits for a condition throughout the run, and not only until its open deadlines.
    let awaitsCondition: Bool
    /// Whether a change of state concerns it even without an open deadline.
    let readsState: Bool
    /// Whether it refers to an event.
    let readsEvents: Bool

    init(_ expectation: Scenario.Expectation) {
        self.expectation = expectation
        switch expectation.claim {
        case .within(_, let event, _):
            awaitsCondition = event?.isCondition == true
            (readsState, readsEvents) = (awaitsCondition, event != nil)
        case .never(let event), .sometimes(let event):
            let window: Scenario.Window? = expectation.claim.window
            awaitsCondition = event.withoutWindow.isCondition || window?.after?.isCondition == true
            let isNever: Bool = if case .never = expectation.claim { true } else { false }
            (readsState, readsEvents) = (awaitsCondition || window != nil || isNever, true)
        case .always, .atEnd, .compares, .failure, .digest:
            (awaitsCondition, readsState, readsEvents) = (false, false, false)
        }
    }
}

extension Scenario.Event {
    /// Whether the event is a condition that becomes true.
    var isCondition: Bool { if case .becameTrue = self { true } else { false } }
}

extension BasicRun {
    /// Prepares the monitoring of expectations and measures.
    mutating func prepareExpectations() {
        if simulation.isProbing { recorder.requiredProperties.append(CodeProperties.assertions) }
        recorder.requiredProperties += Tested.PropertyChecker.alwaysCheckedProperties
        for expectation in scenario.expectations {
            switch expectation.claim {
            case .always(let name), .failure(let name):
                let properties = Tested.Dialect.promises(named: name)
                recorder.requiredProperties += properties
                if properties.contains(LinearizabilityProperties.linearizable) { clients.history = ClientHistory() }
                checkers.demand(properties, nodeCount: simulation.nodeCount)
            case .never, .sometimes, .within, .atEnd, .compares, .digest: break
            }
        }
        let hasAudit: Bool = scenario.timeline.contains {
            if case .event(let event) = $0 { event.action.kind == .audit } else { false }
        }
        if scenario.steps == nil, clients.history != nil || asksForRecovery || hasAudit {
            clients.ledger = ServiceLedger()
        }
        for case .timeUntil(let condition, let event) in scenario.referencedMetrics {
            stopwatches.append(Stopwatch(condition: condition, event: event))
        }
        for index in 0..<expectations.count {
            if case .within(_, nil, _) = expectations[index].expectation.claim { arm(index) }
        }
        prepareChecks()
        updateWaiting()
    }

    /// Starts the deadline of a `within`.
    private mutating func arm(_ index: Int) {
        guard case .within(let length, _, let condition) = expectations[index].expectation.claim else { return }
        expectations[index].occurrences += 1
        let deadline = simulation.now + length.value
        // Without this, nodes that start with equal, empty states would meet the deadline at once.
        let holds = lacksNodes(for: condition) || isTrue(condition, since: simulation.now)
        if holds && !requiresRecovery {
            expectations[index].hadObserver = true
            expectations[index].decided += 1
            return
        }
        expectations[index].open.append(
            .init(armed: simulation.now, time: deadline, event: simulation.eventCount, hasHeldThroughout: holds))
        agenda.add(.deadline(index), at: deadline)
        updateWaiting()
    }

    /// Applies an event to the expectations that refer to it.
    mutating func expect(_ scenarioEvent: ScenarioEvent) {
        var scenarioEvent = scenarioEvent
        if case .leaderDeposed = scenarioEvent.kind { scenarioEvent.kind = .leaderLost }
        restartStopwatches(at: scenarioEvent)
        for index in 0..<expectations.count where expectations[index].readsEvents {
            guard recovery == nil || expectations[index].result == nil else { continue }
            if scenarioEvent.changesRunningNodes { noteObservers(index) }
            switch expectations[index].expectation.claim {
            case .never(let event), .sometimes(let event): expect(scenarioEvent, as: event, index)
            case .within(_, let event?, _) where matches(event, scenarioEvent): arm(index)
            case .within, .always, .atEnd, .compares, .failure, .digest: break
            }
        }
    }

    private mutating func expect(_ scenarioEvent: ScenarioEvent, as event: Scenario.Event, _ index: Int) {
        let isMatch = matches(event, scenarioEvent)
        if expectations[index].windowOpened == nil, case .during(_, let window) = event, let start = window.after {
            guard matches(start, scenarioEvent) else {
                if isMatch { expectations[index].lastBeforeWindow = scenarioEvent }
                return
            }
            // An event does not happen after itself.
            if isMatch, case .node(let node, _) = scenarioEvent.kind { expectations[index].openingNode = node }
            openWindow(index, at: scenarioEvent.time)
        } else if isMatch, isInWindow(index, at: scenarioEvent.time) {
            noteOccurrence(index, scenarioEvent)
        }
    }

    /// Counts an occurrence of the event of `sometimes`, or fails a `never`.
    mutating func noteOccurrence(_ index: Int, _ scenarioEvent: ScenarioEvent) {
        guard case .never = expectations[index].expectation.claim else {
            expectations[index].occurrences += 1
            return
        }
        guard expectations[index].result == nil else { return }
        let context = EventContext(event: simulation.eventCount, time: scenarioEvent.time, node: scenarioEvent.node)
        decide(
            index, brokenBy: "what must never happen happened at \(scenarioEvent.time)",
            [context.evidence(scenarioEvent.evidenceText)])
    }

    mutating func evaluateConditions() {
        for index in 0..<expectations.count where expectations[index].readsState || !expectations[index].open.isEmpty {
            if recovery == nil || expectations[index].result == nil { evaluateCondition(index) }
        }
        updateStopwatches()
        pauseIfTrue()
        for index in 0..<reactions.count where reactions[index].awaitsCondition {
            guard let reaction = reaction(index), case .becameTrue(let condition) = reaction.event else { continue }
            let holds = poll(condition.asEvent)
            let rises = holds && !reactions[index].wasTrue
            reactions[index].wasTrue = holds
            if rises { trigger(index, reaction) }
        }
        updateWaiting()
    }

    private mutating func evaluateCondition(_ index: Int) {
        switch expectations[index].expectation.claim {
        case .within(let length, let event, let condition):
            if !expectations[index].open.isEmpty { updateDeadlines(index, length.value, condition) }
            if case .becameTrue(let start)? = event, rises(index, start) { arm(index) }
        case .never(let event), .sometimes(let event):
            // If all nodes are asked, the events of starting and stopping tell enough.
            if case .node = event.withoutWindow {} else { noteObservers(index) }
            if let occurrence = stateOccurrence(of: event, index) { noteOccurrence(index, occurrence) }
        case .always, .atEnd, .compares, .failure, .digest: break
        }
    }

    /// Returns any occurrence of a condition that has just become true in the window of `never` or `sometimes`,
    /// or of a state that lasts into it.
    private mutating func stateOccurrence(of event: Scenario.Event, _ index: Int) -> ScenarioEvent? {
        if case .during(_, let window) = event, expectations[index].windowOpened == nil,
            case .becameTrue(let start)? = window.after, hasOccurred(start)
        {
            openWindow(index, at: simulation.now)
        }
        guard isInWindow(index, at: simulation.now) else { return nil }
        if case .becameTrue(let condition) = event.withoutWindow {
            let countsFromWindow = condition.countsFromEvent && event != event.withoutWindow
            let since = countsFromWindow ? windowStart(of: expectations[index]) : nil
            guard rises(index, condition, since: since) else { return nil }
            return ScenarioEvent(time: simulation.now, node: NodeID(0), kind: .allClear)
        }
        guard case .during(let inner, _) = event, !expectations[index].hasEnteredWindow else { return nil }
        expectations[index].hasEnteredWindow = true
        return lastingState(inner, except: expectations[index].openingNode)
    }

    private mutating func rises(_ index: Int, _ condition: Scenario.Condition, since: Instant? = nil) -> Bool {
        let holds = poll(condition.asEvent, since: since) && isMeaningful(condition)
        let rises = holds && !expectations[index].wasTrue
        expectations[index].wasTrue = holds
        return rises
    }

    /// Makes the simulation stop at every state change, but only while a condition is awaited.
    mutating func updateWaiting() {
        var isWaiting = pause.event != nil || !stopwatches.isEmpty
        for index in 0..<expectations.count
        where expectations[index].awaitsCondition || !expectations[index].open.isEmpty {
            isWaiting = true
        }
        if reactions.contains(where: { $0.awaitsCondition }) { isWaiting = true }
        recorder.isWaiting = isWaiting
    }

    /// Whether `within` requires a condition to recover, rather than just to be true when its event occurs.
    var requiresRecovery: Bool { scenario.format >= 2 }

    /// Updates the open deadlines of a `within` according to whether its condition holds now.
    private mutating func updateDeadlines(_ index: Int, _ length: Interval, _ condition: Scenario.Condition) {
        guard !lacksNodes(for: condition) else { return }
        let holds = condition.countsFromEvent ? nil : poll(condition)
        var open: [ExpectationMonitor.Deadline] = []
        for var deadline in expectations[index].open {
            let holds = holds ?? isTrue(condition, since: deadline.armed)
            if holds { expectations[index].hadObserver = true }
            if holds && !deadline.hasHeldThroughout {
                expectations[index].decided += 1
                continue
            }
            if !holds && deadline.hasHeldThroughout {
                deadline.hasHeldThroughout = false
                // If a later fault made the condition false, the deadline restarts from that fault.
                if lastDisturbance > deadline.armed {
                    deadline.time = lastDisturbance + length
                    agenda.add(.deadline(index), at: deadline.time)
                }
            }
            open.append(deadline)
        }
        expectations[index].open = open
    }

    /// Handles the expiry of a `within` deadline.
    mutating func expire(_ index: Int) {
        guard case .within(let length, _, let condition) = expectations[index].expectation.claim else { return }
        updateDeadlines(index, length.value, condition)
        for deadline in expectations[index].open where deadline.time <= simulation.now {
            expectations[index].decided += 1
            guard hasObserver(for: condition, since: deadline.armed), !lacksNodes(for: condition),
                condition.uncountableTarget == nil
            else { continue }
            expectations[index].hadObserver = true
            if deadline.hasHeldThroughout || expectations[index].result != nil { continue }
            let end = EventContext(event: simulation.eventCount, time: simulation.now, node: NodeID(0))
            let start: Instant = .zero + (deadline.time - Instant.zero - length.value)
            let cause: String = start == deadline.armed ? "" : "the later fault at "
            decide(
                index, brokenBy: "it did not become true within \(length.value) after \(cause)\(start)",
                [
                    Evidence(event: deadline.event, time: deadline.armed, node: NodeID(0), "the time begins"),
                    end.evidence("the time is over"),
                ])
        }
        expectations[index].open.removeAll { $0.time <= simulation.now }
        updateWaiting()
    }
}
