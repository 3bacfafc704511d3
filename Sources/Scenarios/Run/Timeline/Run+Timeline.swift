import MeshCore
import Simulator

/// The state of a timeline line that reacts to an event.
struct ReactionState: Sendable {
    var statement: Int
    /// Whether its event is a condition that becomes true.
    let awaitsCondition: Bool
    var occurrences: UInt64 = 0
    /// Whether the condition of an event such as `commit >= 20` was true at the last check.
    var wasTrue = false
}

extension BasicRun {
    /// Starts the nodes and schedules all actions that are known in advance.
    mutating func prepare() {
        recorder.leaderLostAt = .zero
        extendForEventualProperties()
        addStaticRules()
        prepareExpectations()
        if scenario.steps != nil { simulation.setChecksEveryEncoding(scenario.cluster.custom != nil) }
        preparePoints()
        let absent = scenario.absentNodes { layout.fixed($0) }
        for node in simulation.nodes where !absent.contains(node) { simulation.start(node, observing: &observers) }
        for index in 0..<scenario.timeline.count { schedule(index) }
        if scenario.steps == nil { prepareWorkloads() } else { prepareSteps() }
        processEvents()
        for index in 0..<expectations.count { noteObservers(index) }
        updateStopwatches()
    }

    private mutating func addStaticRules() {
        let scope = TargetScope(statement: -1, includesUnstarted: true)
        for rule in scenario.network.rules {
            for change in linkRules(rule, scope) { _ = simulation.network.add(change) }
        }
    }

    private mutating func schedule(_ index: Int) {
        switch scenario.timeline[index] {
        case .event(let event):
            switch event.trigger {
            case .at(let time):
                if !event.isArmedAtStart { agenda.add(.statement(index, occurrence: 0), at: .zero + time.value) }
            case .every(let repetition):
                let first = repetition.from?.value ?? interval(repetition.period, index, 0)
                if let until = repetition.until?.value, first > until { return }
                agenda.add(.statement(index, occurrence: 0), at: .zero + first)
            case .when(let reaction):
                reactions.append(ReactionState(statement: index, awaitsCondition: reaction.event.isCondition))
            }
        case .chaos(let chaos):
            let from = chaos.from?.value ?? .zero
            agenda.add(.nemesis(index, occurrence: 0), at: .zero + from + interval(chaos.every, index, 0))
        }
    }

    /// Returns the interval before one occurrence of a repeated action.
    func interval(_ pace: Scenario.JitteredInterval, _ index: Int, _ occurrence: UInt64) -> Interval {
        let length = pace.length.value
        guard pace.isApproximate else { return length }
        let bits = random.bits(.pace, UInt64(UInt(bitPattern: index)), occurrence)
        return Random.interval(length / 2, length + length / 2, from: bits)
    }

    mutating func performDue() {
        while let item = agenda.popDue(by: simulation.now) {
            let before = workCount
            switch item {
            case .statement(let index, let occurrence): performStatement(index, occurrence)
            case .nemesis(let index, let occurrence): performNemesisAction(index, occurrence)
            case .aimed(let aim, let node): performAimedFault(aim, at: node)
            case .release(let index, let sender, let receiver): performRelease(index, from: sender, to: receiver)
            case .undo(let numbers):
                actionCounter.note(statement: nil, at: simulation.now)
                let verbs = faults.verbs(ending: numbers)
                if faults.entries.contains(where: { numbers.contains($0.number) }) { lastFault = simulation.now }
                revert(faults: numbers)
                // If no line heals explicitly, "after heal" refers to the end of a fault's "for" duration.
                for verb in verbs where !isWritten(verb) {
                    recorder.emit(.ran(verb, key: nil), NodeID(0), simulation.now)
                }
                noteIfClear()
            case .arrival(let index): performArrival(index)
            case .retry(let index, let client, let request): performRetry(index, client, request)
            case .step(let index): performStep(index)
            case .deadline(let index): expire(index)
            case .check(let repeats): performCheck(repeats: repeats)
            case .probe(let number): performProbe(number)
            case .audit: if recovery == nil { continueInterimAudit() } else { performRowAudit() }
            case .jitter(let number): performJitter(number)
            case .convergenceCheck: performConvergenceCheck()
            }
            if workCount == before, !item.isDeadline { actionCounter.idleCount += 1 }
            processEvents()
            if scenario.steps != nil { simulation.holdEvents() }
            if isFinished || recorder.isViolated || isExhausted() || actionCounter.idleCount >= idlePauseCount {
                return
            }
        }
    }

    /// Whether a line of the timeline performs such an action.
    private func isWritten(_ verb: Scenario.Verb) -> Bool {
        for case .event(let event) in scenario.timeline where event.action.verb == verb { return true }
        return false
    }

    private mutating func performStatement(_ index: Int, _ occurrence: UInt64) {
        guard case .event(let event) = scenario.timeline[index] else { return }
        performOrArm(event, index)
        guard case .every(let repetition) = event.trigger else { return }
        let next = simulation.now + interval(repetition.period, index, occurrence + 1)
        if let until = repetition.until?.value, next > .zero + until { return }
        agenda.add(.statement(index, occurrence: occurrence + 1), at: next)
    }

    /// Performs a timeline line and schedules the end of its faults.
    mutating func perform(_ event: Scenario.TimelineEvent, _ index: Int) {
        let before = workCount
        let changes = changeCount
        let diskFaults = diskFaultCount
        settlePendingFaults()
        let waiting = lines.pending.count
        actionCounter.note(statement: index, at: simulation.now)
        var lasting: Interval?
        if let pace = event.lasting { lasting = interval(pace, index, UInt64(bitPattern: simulation.now.nanoseconds)) }
        recordExactAction(event.action, index, lasting: lasting)
        observers.recorder.diagram?.add(.deed(event.action.description), at: simulation.now)
        // An earlier refusal of a client's request says nothing about this line.
        observers.recorder.refusal = nil
        let begun = perform(event.action, statement: index, lasting: lasting)
        if workCount == before { actionCounter.idleCount += 1 }
        let waits = lines.pending.count != waiting
        var hasEffect = changeCount != changes || (!begun.isEmpty && !waits)
        if event.action.corruptsAtRest { hasEffect = diskFaultCount != diskFaults }
        let pending = lines.effective.contains(index) ? [] : pendingFaults(begun, of: event.action)
        for fault in pending { lines.note(index, injects: fault) }
        // A fault that waits for a message or a disk operation takes effect later, or never.
        if pending.isEmpty, hasEffect || !waits { noteEffect(of: event, index, hasEffect) }
        note(event.action)
        recorder.isDirty = true
        let role = event.action.info.role
        if role != .preparation { lastDisturbance = simulation.now }
        if role == .fault && (hasEffect || waits) || role == .restoring && !wasClear { lastFault = simulation.now }
        if firstAction == nil, role == .fault || role == .change { firstAction = simulation.now }
        // A crash that hits no node is not an event, but `heal` is one even if nothing was cut.
        if hasEffect || waits || role != .fault {
            recorder.emit(.ran(event.action.verb, key: event.action.key), NodeID(0), simulation.now)
        }
        noteIfClear()
        if let lasting, !begun.isEmpty { agenda.add(.undo(begun), at: simulation.now + lasting) }
    }

    private mutating func note(_ action: Scenario.Action) {
        guard recorder.hasTrace else { return }
        observers.recorder.trace?.note(
            "timeline: \(action.description)", event: simulation.eventCount,
            at: simulation.now, node: NodeID(0))
    }

    /// Emits the all-clear event if the last fault has just ended.
    mutating func noteIfClear() {
        recordFaultChanges()
        let isClear = isFaultFree
        if isClear && !wasClear {
            lastDisturbance = simulation.now
            recorder.emit(.allClear, NodeID(0), simulation.now)
        }
        if !isClear { lastDisturbance = simulation.now }
        wasClear = isClear
        if isClear || faults.onlyAffectClocks && !hasUnavailableNode {
            recorder.latestFault = nil
        } else if recorder.latestFault?.number != faultCount {
            recorder.latestFault = (faultCount, simulation.now)
        }
    }

    /// Whether no fault is active and no node is down or paused.
    var isFaultFree: Bool { faults.isClear ? !hasUnavailableNode : false }

    private var hasUnavailableNode: Bool {
        for node in simulation.nodes {
            let status = simulation.status(of: node)
            if status == .crashed || status == .paused { return true }
        }
        return false
    }
}

// MARK: - Events

extension BasicRun {
    /// Processes new events for metrics, reactions and expectations.
    mutating func processEvents() {
        if simulation.eventCount >= aims.nextEvent { scheduleAimedFaults() }
        if simulation.breakpoints.isEnabled { announceUpcomingInput() }
        noteAnswers()
        serveClients()
        while !recorder.pendingEvents.isEmpty {
            var pendingEvents: [ScenarioEvent] = []
            swap(&pendingEvents, &recorder.pendingEvents)
            for scenarioEvent in pendingEvents {
                if case .point(let occurrence, let isBefore) = scenarioEvent.kind {
                    performLines(aimedAt: occurrence, isBefore: isBefore, scenarioEvent)
                    react(to: scenarioEvent)
                    if isStuck && finishIfExhausted() { return }
                    continue
                }
                notePoint(of: scenarioEvent)
                if simulation.hasNode(scenarioEvent.node) {
                    faults.note(scenarioEvent, status: simulation.status(of: scenarioEvent.node))
                }
                pauseIfAwaited(by: scenarioEvent)
                react(to: scenarioEvent)
                // A reaction may trigger itself.
                if isStuck && finishIfExhausted() { return }
                expect(scenarioEvent)
                if scenarioEvent.beginsOrEndsFault { lastFault = scenarioEvent.time }
                // The restart of a node may have ended the last disturbance.
                if case .node(_, .restarted) = scenarioEvent.kind { noteIfClear() }
                // A recorded node stops only some time after it was told to.
                if recorded != nil { noteIfClear() }
                if case .node(_, .crashed) = scenarioEvent.kind {
                    lastDisturbance = max(lastDisturbance, scenarioEvent.time)
                }
                if scenarioEvent.kind.isNodeLoss, case .node(let node, _) = scenarioEvent.kind {
                    rolesBeforeEvent.ledUntilLost[node] = isMember(node, of: .leader, when: scenarioEvent)
                }
                rolesBeforeEvent.note(scenarioEvent)
            }
        }
        rolesBeforeEvent.leader = recorder.leader
        rolesBeforeEvent.previousLeader = recorder.previousLeader
        if observers.recorder.states.isDue { observers.noteState(simulation.view) }
        if recorder.isDirty {
            recorder.isDirty = false
            evaluateConditions()
        }
        // A reaction may have crashed nodes that clients are waiting for.
        noteAnswers()
        serveClients()
    }

    private mutating func react(to scenarioEvent: ScenarioEvent) {
        for index in 0..<reactions.count where !reactions[index].awaitsCondition {
            guard let reaction = reaction(index), matches(reaction.event, scenarioEvent) else { continue }
            trigger(index, reaction)
        }
    }

    func reaction(_ index: Int) -> Scenario.EventTrigger? {
        guard case .event(let event) = scenario.timeline[reactions[index].statement],
            case .when(let reaction) = event.trigger
        else { return nil }
        return reaction
    }

    mutating func trigger(_ index: Int, _ reaction: Scenario.EventTrigger) {
        let now = simulation.now - Instant.zero
        if let from = reaction.from?.value, now < from { return }
        if let until = reaction.until?.value, now > until { return }
        if !reaction.isEachTime && reactions[index].occurrences > 0 { return }
        reactions[index].occurrences += 1
        let statement = reactions[index].statement
        if let after = reaction.after?.value, after > .zero {
            agenda.add(.statement(statement, occurrence: reactions[index].occurrences), at: simulation.now + after)
        } else if case .event(let event) = scenario.timeline[statement] {
            performOrArm(event, statement)
        }
    }

    /// Returns whether an event of the run matches an event pattern of the scenario.
    func matches(_ event: Scenario.Event, _ scenarioEvent: ScenarioEvent) -> Bool {
        switch (event, scenarioEvent.kind) {
        case (.leaderElected, .elected): return true
        case (.leaderChanges, .elected(let isChange)): return isChange
        case (.leaderLost, .leaderLost): return true
        case (.snapshotTaken, .snapshotTaken): return true
        case (.snapshotInstalled, .snapshotInstalled): return true
        case (.allClear, .allClear): return true
        case (.ran(let verb, let key), .ran(let ran, let ranKey)):
            return verb == ran && (key == nil || key == ranKey)
        case (.node(let target, .elected), .elected):
            return isMember(scenarioEvent.node, of: target, when: scenarioEvent)
        case (.node(let target, let wanted), .node(let node, let event)):
            return wanted == event && isMember(node, of: target, when: scenarioEvent)
        case (.reached(let target, let point), .point(let occurrence, let isBefore)):
            return Scenario.Aim(point, isBefore: false).matches(occurrence, isBefore: isBefore)
                && isMember(scenarioEvent.node, of: target, when: scenarioEvent)
        case (.reported(let event, by: let reporters), _):
            return matches(event, scenarioEvent) && isMember(scenarioEvent.node, of: reporters, when: scenarioEvent)
        case (.during(let event, _), _): return matches(event, scenarioEvent)
        case (.leaderElected, _), (.leaderChanges, _), (.leaderLost, _), (.snapshotTaken, _),
            (.snapshotInstalled, _), (.allClear, _), (.ran, _), (.node, _), (.becameTrue, _), (.reached, _):
            return false
        }
    }
}
