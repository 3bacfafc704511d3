public import MeshCore
package import ScenarioLanguage
public import Simulator

/// What a run knows about points: those that its lines wait for, and a survey of all if a campaign asks for one.
///
/// A survey never changes a run.
struct PointTracker: Sendable {
    /// A line whose trigger has fired, and whose action waits for its point.
    struct ArmedLine: Sendable {
        let statement: Int
        let aim: Scenario.Aim
        var remaining: Int64
    }

    var armed: [ArmedLine] = []
    /// The points whose occurrences become events of the run.
    var watched: [Scenario.Aim] = []
    var survey: PointSurvey?
    /// The points at which a line has acted.
    var hit: [Scenario.Point] = []

    /// The names of messages by kind, and of timers by digest, because descriptions are slow.
    var messageNames: SortedMap<UInt8, Bytes> = SortedMap()
    var timerNames: SortedMap<UInt64, Bytes> = SortedMap()
    var unsyncedRecords: [(node: NodeID, name: Bytes)] = []

    func wants(_ kind: Scenario.Point.Kind) -> Bool {
        if case .some = survey { return true }
        return watched.contains { $0.point.kind == kind }
    }

    func watches(_ kind: Scenario.Point.Kind, isBefore: Bool) -> Bool {
        watched.contains { $0.point.kind == kind && $0.isBefore == isBefore }
    }

    mutating func name(of timer: some Traceable) -> Bytes {
        var digest: Digest = Digest()
        timer.digest(into: &digest)
        if let name = timerNames[digest.value] { return name }
        let name: Bytes = Bytes(naming: timer.description)
        timerNames[digest.value] = name
        return name
    }
}

extension Scenario.Aim {
    func matches(_ occurrence: Scenario.Point, isBefore: Bool) -> Bool {
        self.isBefore == isBefore && point.kind == occurrence.kind && point.matches(occurrence.pattern)
    }
}

extension RunRecorder {
    /// Makes an occurrence an event of the run if a line waits for it, and returns whether one does.
    @discardableResult
    mutating func announce(_ occurrence: Scenario.Point, isBefore: Bool, at node: NodeID, _ time: Instant) -> Bool {
        guard points.watched.contains(where: { $0.matches(occurrence, isBefore: isBefore) }) else { return false }
        pendingEvents.append(ScenarioEvent(time: time, node: node, kind: .point(occurrence, isBefore: isBefore)))
        return true
    }

    /// Surveys and announces something that a node has just done.
    mutating func reach(_ kind: Scenario.Point.Kind, _ name: Bytes = Bytes(), at node: NodeID, _ time: Instant) {
        points.survey?.add(kind, name, at: node, time)
        announce(Scenario.Point(kind, name), isBefore: false, at: node, time)
    }
}

// MARK: - State machines

extension RunObservers {
    mutating func name(of kind: MessageKind) -> Bytes {
        if let name = recorder.points.messageNames[kind.rawValue] { return name }
        let name: Bytes = Tested.Dialect.filter(of: kind)
        recorder.points.messageNames[kind.rawValue] = name
        return name
    }

    @inlinable
    mutating func notePoint(of input: Input<Tested.Machine>, at node: NodeID, _ time: Instant) {
        switch input {
        case .receive(let message, _): notePoint(of: message.kind, isSent: false, at: node, time)
        case .timer(let timer): notePoint(ofTimer: timer, at: node, time)
        case .command, .persisted, .restarted: break
        }
    }

    @inlinable
    mutating func notePoints(
        in effects: borrowing Outbox<Effect<Tested.Machine>>, at node: NodeID,
        in simulation: borrowing Simulation<Tested.Machine>
    ) {
        effects.forEach { effect in
            switch effect {
            case .persist(let record, _): notePoint(ofRecord: record, at: node, simulation.now)
            case .setTimer(let timer, let deadline): note(timer, until: deadline, at: node, in: simulation)
            case .send, .output, .cancelTimer: break
            }
        }
    }

    @usableFromInline
    mutating func notePoint(of kind: MessageKind, isSent: Bool, at node: NodeID, _ time: Instant) {
        guard recorder.points.wants(isSent ? .send : .receive) else { return }
        recorder.reach(isSent ? .send : .receive, name(of: kind), at: node, time)
    }

    @usableFromInline
    mutating func notePoint(ofTimer timer: Tested.Machine.Timer, at node: NodeID, _ time: Instant) {
        if recorder.points.wants(.timer) { recorder.reach(.timer, recorder.points.name(of: timer), at: node, time) }
    }

    @usableFromInline
    mutating func notePoint(ofRecord record: Tested.Machine.Stable.Record, at node: NodeID, _ time: Instant) {
        guard recorder.points.wants(.store) else { return }
        let name: Bytes = Bytes(naming: record.description)
        recorder.points.survey?.add(.store, name, at: node, time)
        if recorder.points.watches(.store, isBefore: false) { recorder.points.unsyncedRecords.append((node, name)) }
        recorder.announce(Scenario.Point(.store, name), isBefore: true, at: node, time)
    }

    @usableFromInline
    mutating func noteDurableRecords(at node: NodeID, _ time: Instant) {
        for record in recorder.points.unsyncedRecords where record.node == node {
            recorder.announce(Scenario.Point(.store, record.name), isBefore: false, at: node, time)
        }
        recorder.points.unsyncedRecords.removeAll { $0.node == node }
    }

    @usableFromInline
    mutating func note(
        _ timer: Tested.Machine.Timer, until deadline: Instant, at node: NodeID,
        in simulation: borrowing Simulation<Tested.Machine>
    ) {
        guard surveysPoints else { return }
        let name: Bytes = recorder.points.name(of: timer)
        recorder.points.survey?.add(
            timer: name, length: deadline - simulation.clock(of: node).local(at: simulation.now))
    }
}

// MARK: - Processes

extension RunObservers {
    package var surveysPoints: Bool { if case .some = recorder.points.survey { true } else { false } }

    /// Whether hosts must stop on this side of such calls.
    package func watches(_ kind: Scenario.Point.Kind, isBefore: Bool) -> Bool {
        recorder.points.watches(kind, isBefore: isBefore)
    }

    package mutating func survey(_ call: Scenario.Point, _ context: EventContext) {
        recorder.points.survey?.add(call.kind, call.pattern, at: context.node, context.time)
    }

    package mutating func didStop(at call: Scenario.Point, isBefore: Bool, _ context: EventContext) {
        recorder.announce(call, isBefore: isBefore, at: context.node, context.time)
    }

    package mutating func didPrint(_ line: Bytes, _ context: EventContext) {
        recorder.reach(.print, line, at: context.node, context.time)
    }
}
