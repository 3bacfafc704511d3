public import MeshCore
public import Simulator

/// Records the protocol-independent data of a run: events, metrics, the trace and the diagram.
///
/// It stops the simulation at events to which the scenario may react, and at changes that may affect an awaited
/// condition.
public struct RunRecorder: Sendable {
    var metrics = Metrics()
    @usableFromInline var states = StateCoverage()
    /// Whether the run stops at a new state signature.
    var stopsAtStates = false
    /// The kind of step at which the run stops, and the first such step.
    var awaitedStep: MachineStep.Kind? { didSet { awaitsStep = awaitedStep != nil } }
    var foundStep: MachineStep?
    @usableFromInline var awaitsStep = false
    var points: PointTracker = PointTracker()
    /// Whether the steps of the machines are surveyed, or some line waits for one.
    @usableFromInline var observesPoints: Bool = false
    /// The node of the latest step.
    @usableFromInline var steppingNode: NodeID = NodeID(0)
    /// Whether such a state or step has occurred.
    @usableFromInline var hasNewState = false
    @usableFromInline var trace: TraceLog? { didSet { hasTrace = trace != nil } }
    var tracedFaults = FaultChangeTracker()
    var tracesSystemCalls: Bool = true
    /// `nil` unless the nodes are external programs.
    var faultLog: FaultLog?
    @usableFromInline var diagram: DiagramRecorder? { didSet { hasDiagram = diagram != nil } }
    /// Whether there is a trace, and a diagram; comparing those with `nil` would copy them at every event.
    @usableFromInline var hasTrace: Bool = false
    @usableFromInline var hasDiagram: Bool = false

    /// The events that the run has not processed yet.
    @usableFromInline var pendingEvents: [ScenarioEvent] = []
    /// Whether a change may affect a condition.
    @usableFromInline var isDirty = false
    /// Whether a node has adopted another Raft configuration since the last check.
    var hasNewVoters = false
    var proposals: ProposalActivity = ProposalActivity()
    /// Why the last command was refused immediately, if it was.
    var refusal: Raft.Rejection?
    /// Whether a condition is awaited.
    @usableFromInline var isWaiting = false
    /// The properties that the scenario requires; the first violation of one ends the run.
    var requiredProperties: [Property] = []
    @usableFromInline var isViolated = false
    /// The number of violations at the last check, including those of properties that are not required.
    @usableFromInline var violationCount = 0
    /// The event at which the run pauses, to report progress or because its budget is spent.
    @usableFromInline var eventLimit = UInt64.max
    @usableFromInline var eventCount: UInt64 = 0
    /// The indices of the nodes that have started at least once.
    private var started = BitSet()
    /// The nodes that are down, with the times of their crashes.
    private var crashes: [(index: Int, time: Instant)] = []
    /// The assertions and coverage marks of the machines' code.
    @usableFromInline var assertions = AssertionTracker()

    /// `nil` if a trap ends the process.
    var trapGuard: TrapGuard?

    var hostReport: HostReport = HostReport()
    /// How many faults have begun, and when the latest did; `nil` while all nodes run and at most clocks are faulty.
    var latestFault: (number: UInt64, start: Instant)?
    var firstRestart: Instant?

    var leader: NodeID?
    var leaderTerm = Raft.Term.zero
    var previousLeader: NodeID?
    var leaderLostAt: Instant?

    /// Whether a trace or a diagram is being recorded, or a step is awaited.
    @inlinable var isRecording: Bool { @inline(__always) get { hasTrace || hasDiagram || awaitsStep } }

    @inlinable var wantsStop: Bool {
        eventCount >= eventLimit || !pendingEvents.isEmpty || (isWaiting && isDirty) || isViolated || hasNewState
    }

    mutating func emit(_ kind: ScenarioEvent.Kind, _ node: NodeID, _ time: Instant) {
        pendingEvents.append(ScenarioEvent(time: time, node: node, kind: kind))
        // A group may take snapshots constantly without changing its state much.
        if kind != .snapshotTaken { states.isDue = true }
    }

    /// Emits an event about a node.
    mutating func emit(_ event: Scenario.NodeEvent, to node: NodeID, _ time: Instant) {
        emit(.node(node, event), node, time)
    }

    /// The time of the last crash of a node that is down.
    func downSince(_ index: Int) -> Instant? { crashes.last { $0.index == index }?.time }

    /// Records the signature of the current state.
    mutating func noteState(_ signature: UInt64) {
        guard states.note(signature) else { return }
        if stopsAtStates { hasNewState = true }
        if awaitsStep, eventCount > 0 { noteStep(.newState, at: steppingNode) }
    }

    @usableFromInline
    mutating func didPersist(at node: NodeID) { noteStep(.persist, at: node) }
}

// MARK: - Events

extension RunRecorder {
    @usableFromInline
    mutating func willStep<Machine: StateMachine>(
        _ input: Input<Machine>, at node: NodeID, _ simulation: borrowing Simulation<Machine>.View
    ) {
        if diagram != nil { diagram?.willStep(input, at: node, simulation) }
        guard trace != nil else { return }
        trace?.beginStep(
            input, event: simulation.eventCount, cause: simulation.cause, at: simulation.now, node: node)
    }

    mutating func didStep<Machine: StateMachine>(
        _ effects: borrowing Outbox<Effect<Machine>>, _ context: EventContext
    ) {
        if trace != nil { trace?.endStep(effects) }
        if diagram != nil { diagram?.didStep(effects, at: context.node) }
    }

    mutating func didChange<Machine: StateMachine>(
        _ change: HostChange, at node: NodeID, _ simulation: borrowing Simulation<Machine>.View
    ) {
        let time = simulation.now
        isDirty = true
        switch change {
        case .started:
            let index = simulation.nodeTable.index(of: node)
            crashes.removeAll { $0.index == index }
            let isRestart = !started.insert(index)
            if isRestart { metrics.restarts += 1 }
            if isRestart, firstRestart == nil { firstRestart = time }
            emit(isRestart ? .restarted : .started, to: node, time)
        case .crashed:
            metrics.crashes += 1
            points.unsyncedRecords.removeAll { $0.node == node }
            if points.survey?.crashedNodes.contains(node) == false { points.survey?.crashedNodes.append(node) }
            crashes.append((simulation.nodeTable.index(of: node), time))
            emit(.crashed, to: node, time)
            loseLeader(node, time)
        case .paused:
            emit(.paused, to: node, time)
            loseLeader(node, time)
        case .resumed: emit(.resumed, to: node, time)
        case .storageFailed:
            metrics.storageFailures += 1
            emit(.stopped, to: node, time)
        case .refused:
            metrics.refusedStarts += 1
            emit(.refused, to: node, time)
        case .salvaged: break
        }
        guard trace != nil || diagram != nil || faultLog != nil else { return }
        let text = faultLog?.ending?.text ?? Self.describe(change, isProgram: faultLog != nil)
        faultLog?.add(change, text, of: node, at: time)
        trace?.note(text, event: simulation.eventCount, at: time, node: node)
        diagram?.add(change, text, at: node, time)
    }

    @usableFromInline
    mutating func didLose<Machine: StateMachine>(
        _ reason: LossReason, from: NodeID, to: NodeID, _ simulation: borrowing Simulation<Machine>.View
    ) {
        if diagram != nil { diagram?.recordLoss(reason, from: from, to: to, simulation) }
        guard trace != nil else { return }
        let what: StaticString =
            switch reason {
            case .network: "is lost"
            case .cutInFlight: "is cut off in flight"
            case .receiverDown: "finds it down"
            case .damaged: "is thrown away as damaged"
            }
        trace?.note(
            "message to \(to) \(what)", event: simulation.eventCount, cause: simulation.cause, at: simulation.now,
            node: from)
    }

    /// Records a message of a Byzantine node that its machine did not send.
    mutating func willInject<Machine: StateMachine>(
        _ message: Machine.Message, _ label: String, from: NodeID, to: NodeID,
        _ simulation: borrowing Simulation<Machine>.View
    ) {
        let text = "\(label): \(message.description)"
        diagram?.recordInjection(text, message.fingerprint, from: from, to: to, simulation)
        trace?.note("sends \(to) \(text)", event: simulation.eventCount, at: simulation.now, node: from)
    }

    /// Marks the end of a node's recording in the diagram and the trace, without changing the node's status.
    mutating func recordingDidEnd(_ node: NodeID, event: UInt64, at time: Instant) {
        let text = "is not heard of any more: its recording ends"
        trace?.note(text, event: event, at: time, node: node)
        diagram?.add(.host(node, .down, text), at: time)
    }

    /// Records the faults that began or ended in the diagram and the trace.
    mutating func note(_ present: [FaultChangeTracker.Key], event: UInt64, at time: Instant) {
        diagram?.recordFaultChanges(present, at: time)
        faultLog?.recordFaultChanges(present, at: time)
        guard trace != nil else { return }
        for change in tracedFaults.changes(to: present) {
            let text: String
            switch change {
            case .begins(let fault): text = fault.note
            case .ends(let id): text = Diagram.Fault.endNote(id)
            case _: continue
            }
            trace?.note(text, event: event, at: time, node: NodeID(0))
        }
    }

    /// Describes a status change for the trace and the diagram.
    private static func describe(_ change: HostChange, isProgram: Bool) -> String {
        switch change {
        case .started: "starts"
        case .crashed(.clean): isProgram ? "is killed" : "stops cleanly"
        case .crashed(.losingUnsynced):
            isProgram ? "loses power, and its unsynced writes" : "crashes, losing unsynced writes"
        case .crashed(.wiped): "crashes, its disk is wiped"
        case .paused: "is paused"
        case .resumed: "goes on"
        case .storageFailed(let failure): "stops: \(failure)"
        case .refused(let failure): "cannot start: \(failure)"
        case .salvaged(let report): "starts from what is legible: \(report)"
        }
    }
}

// MARK: - Leadership

extension RunRecorder {
    /// Records that a node won an election.
    @usableFromInline
    mutating func elected(_ term: Raft.Term, _ context: EventContext) {
        metrics.elections += 1
        metrics.term = max(metrics.term, Int64(clamping: term.rawValue))
        // A custom protocol may count terms from 0, and may lead the same term again after a restart.
        guard term > leaderTerm || (term == leaderTerm && leader == nil) else { return }
        let isChange = (leader ?? previousLeader).map { $0 != context.node } ?? false
        if isChange { metrics.leaderChanges += 1 }
        if let lost = leaderLostAt {
            metrics.leaderlessTime = metrics.leaderlessTime + (context.time - lost)
            if metrics.elections > 1 { metrics.electionTime.add(context.time - lost) }
            leaderLostAt = nil
        }
        if let leader, leader != context.node { previousLeader = leader }
        leader = context.node
        leaderTerm = term
        faultLog?.add(FaultLog.Entry(.leader, "becomes the leader", of: context.node, at: context.time))
        emit(.elected(isChange: isChange), context.node, context.time)
        noteStep(.roleChange, at: context.node)
    }

    /// Records that a node stepped down, crashed or was paused, if it was the leader.
    @usableFromInline
    mutating func loseLeader(_ node: NodeID, _ time: Instant) {
        guard leader == node else { return }
        previousLeader = node
        leader = nil
        leaderLostAt = time
        emit(.leaderLost, node, time)
        noteStep(.roleChange, at: node)
    }

    /// Restores a resumed node as the leader if no election took place during its pause.
    mutating func regainLeader(_ node: NodeID, _ term: Raft.Term, _ time: Instant) {
        guard term == leaderTerm, leader == nil, previousLeader == node, let lost = leaderLostAt else { return }
        metrics.leaderlessTime = metrics.leaderlessTime + (time - lost)
        leaderLostAt = nil
        leader = node
    }
}
