import MeshCore
package import ScenarioLanguage
import Simulator

/// Arms the lines that are aimed at points, and performs them there.
extension BasicRun {
    /// Prepares a run that surveys its points.
    package init(surveying scenario: Scenario, seed: UInt64) {
        self.init(scenario, seed: seed, storage: nil, surveysPoints: true)
    }

    package var survey: PointSurvey? { observers.recorder.points.survey }
    package var hitPoints: [Scenario.Point] { observers.recorder.points.hit }

    /// Arms the lines of time 0 before the nodes start, so that they see the first steps.
    mutating func preparePoints() {
        for (index, statement) in scenario.timeline.enumerated() {
            guard case .event(let event) = statement, event.isArmedAtStart, let aim = event.aim else { continue }
            observers.recorder.points.armed.append(
                PointTracker.ArmedLine(statement: index, aim: aim, remaining: aim.count))
        }
        updateWatchedPoints()
    }

    /// Performs a line whose trigger has fired, or lets it wait for its point; it waits once at a time.
    mutating func performOrArm(_ event: Scenario.TimelineEvent, _ index: Int) {
        if let aim = event.aim {
            guard !observers.recorder.points.armed.contains(where: { $0.statement == index }) else { return }
            observers.recorder.points.armed.append(
                PointTracker.ArmedLine(statement: index, aim: aim, remaining: aim.count))
        } else {
            if event.action == .healEverything { observers.recorder.points.armed = [] }
            perform(event, index)
            guard !observers.recorder.points.watched.isEmpty else { return }
        }
        updateWatchedPoints()
    }

    mutating func updateWatchedPoints() {
        var watched: [Scenario.Aim] = observers.recorder.points.armed.map { $0.aim }
        for (index, statement) in scenario.timeline.enumerated() where recovery == nil {
            guard case .event(let event) = statement, case .when(let trigger) = event.trigger,
                trigger.isEachTime || !reactions.contains(where: { $0.statement == index && $0.occurrences > 0 })
            else { continue }
            if case .reached(_, let point) = trigger.event { watched.append(Scenario.Aim(point, isBefore: false)) }
            // A machine can reach the point in the very step that triggers the line.
            if let aim = event.aim, !scenario.runsProcesses { watched.append(aim) }
        }
        observers.recorder.points.watched = watched
        observers.recorder.observesPoints = !scenario.runsProcesses && (!watched.isEmpty || observers.surveysPoints)
        if !observers.recorder.points.watches(.store, isBefore: false) {
            observers.recorder.points.unsyncedRecords = []
        }
        var breakpoints: InputBreakpoints = simulation.breakpoints
        breakpoints.stopsAtMessages = observers.recorder.points.watches(.receive, isBefore: true)
        breakpoints.stopsAtTimers = observers.recorder.points.watches(.timer, isBefore: true)
        breakpoints.isEnabled = breakpoints.stopsAtMessages || breakpoints.stopsAtTimers
        breakpoints.passingKinds = BitSet()
        simulation.breakpoints = breakpoints
    }

    /// Announces the input before which the simulation has paused, if it has.
    mutating func announceUpcomingInput() {
        guard let (input, node) = simulation.takeUpcomingInput() else { return }
        let now: Instant = simulation.now
        switch input {
        case .receive(let message, _):
            let point: Scenario.Point = Scenario.Point(.receive, observers.name(of: message.kind))
            guard !observers.recorder.announce(point, isBefore: true, at: node, now) else { return }
            _ = simulation.breakpoints.passingKinds.insert(Int(message.kind.rawValue))
        case .timer(let timer):
            let point: Scenario.Point = Scenario.Point(.timer, observers.recorder.points.name(of: timer))
            observers.recorder.announce(point, isBefore: true, at: node, now)
        case .command, .persisted, .restarted: break
        }
    }

    /// Treats changes of leader as points.
    mutating func notePoint(of event: ScenarioEvent) {
        switch event.kind {
        case .elected: observers.recorder.reach(.election, at: event.node, event.time)
        case .leaderLost, .leaderDeposed:
            if simulation.status(of: event.node) == .running {
                observers.recorder.reach(.stepDown, at: event.node, event.time)
            }
        case .snapshotTaken, .snapshotInstalled, .node, .ran, .allClear, .point: break
        }
    }

    /// Counts an occurrence for the armed lines, and performs those for which it is the last.
    mutating func performLines(aimedAt occurrence: Scenario.Point, isBefore: Bool, _ event: ScenarioEvent) {
        var due: [(line: Scenario.TimelineEvent, statement: Int)] = []
        var waiting: [PointTracker.ArmedLine] = []
        for var armed in observers.recorder.points.armed {
            guard case .event(let line) = scenario.timeline[armed.statement] else { continue }
            if let until = armed.aim.until, event.time > .zero + until.value { continue }
            if armed.aim.matches(occurrence, isBefore: isBefore),
                isMember(event.node, of: line.action.watchedTarget, when: event)
            {
                armed.remaining -= 1
            }
            if armed.remaining == 0 { due.append((line, armed.statement)) } else { waiting.append(armed) }
        }
        guard observers.recorder.points.armed.count != waiting.count else {
            return observers.recorder.points.armed = waiting
        }
        observers.recorder.points.armed = waiting
        if !due.isEmpty { record("is just \(isBefore ? "before" : "after") \(occurrence)", at: event.node) }
        for (var line, statement) in due {
            if let point = line.aim?.point, !observers.recorder.points.hit.contains(point) {
                observers.recorder.points.hit.append(point)
            }
            line.action = line.action.hitting(event.node)
            perform(line, statement)
        }
        updateWatchedPoints()
    }

    private mutating func record(_ text: @autoclosure () -> String, at node: NodeID) {
        observers.recorder.faultLog?.add(FaultLog.Entry(.action, text(), of: node, at: simulation.now))
        observers.recorder.trace?.note(text(), event: simulation.eventCount, at: simulation.now, node: node)
    }
}

extension Scenario.TimelineEvent {
    var isArmedAtStart: Bool { aim != nil && trigger == .at(.fixed(.zero)) }
}

extension Scenario.Action {
    /// Returns the action with the node that has reached its point in place of `any` or of one random node.
    fileprivate func hitting(_ node: NodeID) -> Scenario.Action {
        func narrowed(_ target: Scenario.Target) -> Scenario.Target {
            if case .random(.fixed(1), _) = target { return .node(node) }
            if case .list(let parts) = target { return .list(parts.map { $0 == .any ? .node(node) : $0 }) }
            return target == .any ? .node(node) : target
        }
        if case .degrade(let rule) = self, rule.links == .every { return self }
        var isFirst: Bool = true
        return mapped { target in
            guard isFirst, target != .rest else { return target }
            isFirst = false
            return narrowed(target)
        } ?? self
    }
}
