import MeshCore
import Simulator

/// A scenario line that tested nothing in a run, with advice on how to fix it.
///
/// It is either a timeline line that had no effect or an expectation that held vacuously.
public struct UntestedLine: Sendable {
    public var location: Scenario.Location
    public var text: String
    /// Why the line tested nothing, as of its first attempt.
    public var reason: String
    public var advice: String
    /// The index of the line in its section.
    package var index: Int

    package init(location: Scenario.Location, text: String, reason: String, advice: String, index: Int) {
        self.location = location
        self.text = text
        self.reason = reason
        self.advice = advice
        self.index = index
    }
}

/// Tracks which timeline lines have had an effect.
struct LineEffectTracker: Sendable {
    private(set) var effective: [Int] = []
    private(set) var ineffective: [UntestedLine] = []
    /// The faults that have not yet affected a message or a disk operation, with the lines that injected them.
    private(set) var pending: [(statement: Int, fault: PendingFault)] = []
    /// The lines whose faults ended before they affected anything.
    private var cancelled: [Int] = []

    mutating func note(_ statement: Int) { if !effective.contains(statement) { effective.append(statement) } }

    mutating func note(idle line: UntestedLine) {
        if !ineffective.contains(where: { $0.index == line.index }) { ineffective.append(line) }
    }

    mutating func note(_ statement: Int, injects fault: PendingFault) { pending.append((statement, fault)) }

    /// Returns whether a line injected a fault that has affected nothing.
    func hasPendingFault(_ statement: Int) -> Bool {
        cancelled.contains(statement) || pending.contains { $0.statement == statement }
    }

    /// Cancels all pending faults but those that a virtual host may have yet to report.
    mutating func cancelPending() {
        cancelled += pending.map { $0.statement }
        pending.removeAll { if case .host = $0.fault { false } else { true } }
    }

    /// Cancels the pending slowdowns and stalls of a node's disk.
    mutating func cancelPending(slownessOf node: NodeID) {
        func isOver(_ fault: PendingFault) -> Bool { if case .slowness(node, _) = fault { true } else { false } }
        cancelled += pending.filter { isOver($0.fault) }.map { $0.statement }
        pending.removeAll { isOver($0.fault) }
    }

    /// Cancels the pending faults of a node's clock and speed.
    mutating func cancelPending(timingOf node: NodeID) {
        func isOver(_ fault: PendingFault) -> Bool { if case .timing(node) = fault { true } else { false } }
        cancelled += pending.filter { isOver($0.fault) }.map { $0.statement }
        pending.removeAll { isOver($0.fault) }
    }

    /// Records that the pending faults at these indices have taken effect.
    mutating func settle(_ triggered: [Int]) {
        guard !triggered.isEmpty else { return }
        for index in triggered { note(pending[index].statement) }
        pending.removeAll { effective.contains($0.statement) }
    }
}

/// An injected fault that takes effect only if a later message or disk operation encounters it.
enum PendingFault: Sendable {
    /// A crash at an fsync, by the crash's number.
    case crash(UInt64)
    case disk(DiskFault, NodeID)
    /// A lasting fault of a virtual host's disk, with how often it had hit when it started.
    case hostDisk(DiskFault, NodeID, hits: Int)
    /// A fault whose effect the virtual hosts report by its line.
    case host(statement: Int)
    /// A fault of the transfers of virtual hosts, by name.
    case transfer(Bytes)
    /// A cut, a clog or a change of link conditions.
    case links(FaultID)
    /// A slow or stalled disk, with its operation count when the fault started.
    case slowness(NodeID, runs: UInt64)
    /// A fault of the clock or the speed of a node that is down.
    case timing(NodeID)
    /// A Byzantine behaviour, with the number of messages that it had affected when the fault started.
    case byzantine(NodeID, ByzantineBehavior, messages: UInt64)
    /// A Byzantine fault that the protocol implements, with how often the node had reached it when it started.
    case code(NodeID, Bytes, count: Int)
}

extension BasicRun {
    /// Records whether a line that has just run had an effect.
    mutating func noteEffect(of event: Scenario.TimelineEvent, _ statement: Int, _ hadEffect: Bool) {
        var hadEffect = hadEffect
        // A repeated change may have nothing left to do after its first occurrence.
        if case .every = event.trigger, recorder.refusal != nil { hadEffect = true }
        if hadEffect { return lines.note(statement) }
        guard !event.action.mayHaveNoEffect, !lines.effective.contains(statement) else { return }
        lines.note(idle: untestedLine(statement, untestedReason(for: event.action)))
    }

    /// Credits the lines whose pending faults have taken effect.
    mutating func settlePendingFaults() {
        guard !lines.pending.isEmpty else { return }
        // A closure would copy the run.
        var settled: [Int] = []
        for index in lines.pending.indices where !isPending(lines.pending[index].fault) { settled.append(index) }
        lines.settle(settled)
    }

    /// Returns those of the given faults that take effect only with a later message or disk operation.
    func pendingFaults(_ numbers: Range<UInt64>, of action: Scenario.Action) -> [PendingFault] {
        // The messages of recorded nodes do not pass through the simulated network.
        guard recorded == nil else { return [] }
        return faults.entries.filter { numbers.contains($0.number) }.compactMap { entry -> PendingFault? in
            switch entry.fault {
            case .cut(let id, _), .clog(let id, _), .conditions(let id, _): .links(id)
            case .slowDisk(let node, _), .stalledDisk(let node, _):
                .slowness(node, runs: simulation.diskRunCount(of: node))
            case .byzantine(let node, let behavior):
                .byzantine(node, behavior, messages: simulation.messageCount(of: behavior, at: node))
            case .code(let node, let name):
                if case .lie = action {
                    .code(node, name, count: recorder.assertions.count(ofFault: name, at: node))
                } else {
                    scenario.runsProcesses ? .transfer(name) : nil
                }
            case .slow(let node, _), .drift(let node, _), .skew(let node, _), .jitter(let node, _): .timing(node)
            case .pausedClients(_, let statement): .host(statement: statement)
            case .disk(let node, let fault, lasts: true) where scenario.runsProcesses:
                .hostDisk(fault, node, hits: recorder.hostReport.hitCount(of: fault, at: node))
            case .disk, .crash, .pause: nil
            }
        }
    }

    private func isPending(_ fault: PendingFault) -> Bool {
        switch fault {
        case .crash(let number): simulation.waitsForSync(crash: number)
        case .disk(let fault, let node): simulation.waitsForOperation(fault, of: node)
        case .hostDisk(let fault, let node, let hits): recorder.hostReport.hitCount(of: fault, at: node) == hits
        case .host(let statement): !recorder.hostReport.effectiveLines.contains(statement)
        case .transfer(let name): !recorder.hostReport.effectiveFaults.contains(name)
        case .links(let fault): !simulation.network.wasTriggered(fault)
        case .slowness(let node, let runs): simulation.diskRunCount(of: node) == runs
        case .timing(let node): simulation.status(of: node) == .crashed || simulation.status(of: node) == .absent
        case .byzantine(let node, let behavior, let count): simulation.messageCount(of: behavior, at: node) == count
        case .code(let node, let name, let count): recorder.assertions.count(ofFault: name, at: node) == count
        }
    }

    private func untestedLine(_ index: Int, _ untestedReason: UntestedReason) -> UntestedLine {
        let line = scenario.timeline[index]
        return UntestedLine(
            location: line.location, text: line.description, reason: untestedReason.reason,
            advice: untestedReason.advice,
            index: index)
    }

    /// The timeline lines that had no effect, in file order; for an aborted run, only those that ran.
    var ineffectiveLines: [UntestedLine] {
        var found: [UntestedLine] = []
        for (index, statement) in scenario.timeline.enumerated() where !lines.effective.contains(index) {
            if let line = lines.ineffective.first(where: { $0.index == index }) {
                found.append(line)
            } else if didComplete, lines.hasPendingFault(index) {
                let mutatesItself = Tested.faults.contains { Bytes(stringLiteral: $0) == "mutates" }
                let reason = statement.unaffectedReason(
                    isProgram: Tested.openKinds != nil, mutatesItself: mutatesItself)
                found.append(untestedLine(index, reason))
            } else if didComplete, index >= actionCounter.countsByLine.count || actionCounter.countsByLine[index] == 0,
                !isForbidden(statement)
            {
                found.append(untestedLine(index, statement.neverRanReason))
            }
        }
        return found
    }

    /// Whether the run reached its end without a violation.
    var didComplete: Bool { isFinished && stopsAt == nil && unknownReason == nil && !recorder.isViolated }

    /// Returns whether a line reacts to an event that a `never` expectation forbids.
    private func isForbidden(_ statement: Scenario.TimelineStatement) -> Bool {
        guard case .event(let event) = statement, case .when(let reaction) = event.trigger else { return false }
        return scenario.expectations.contains { $0.claim == .never(reaction.event) }
    }

    /// Returns why an action had no effect just now, with advice.
    private func untestedReason(for action: Scenario.Action) -> UntestedReason {
        let time = simulation.now - Instant.zero
        for target in action.targets {
            var scope = TargetScope(statement: -2)
            guard resolve(target, &scope).isEmpty else { continue }
            if case .leader = target {
                return UntestedReason("no node led at \(time)", "write \"when leader elected \(action)\"")
            }
            return UntestedReason("no node was \"\(target)\" at \(time)", "name nodes that are there by then")
        }
        if action.corruptsAtRest {
            return UntestedReason("the disk held nothing to damage at \(time)", "let its node write something first")
        }
        if case .operate = action, action.info.role == .fault {
            return UntestedReason("its nodes were down or in their setup at \(time)", "choose another time")
        }
        if case .start = action {
            return UntestedReason("its nodes were running already at \(time)", "write \"restart\"")
        }
        if case .upgrade = action {
            return UntestedReason(
                "its nodes had today's build already at \(time)", "write \"at 0s downgrade all\" first")
        }
        if case .downgrade = action {
            return UntestedReason(
                "its nodes had the older build already at \(time)", "name others, or upgrade them first")
        }
        switch action.info.role {
        case .restoring:
            return UntestedReason(
                "there was nothing to end at \(time)", "name the same links or nodes as the line that started the fault"
            )
        case .fault where action.disconnectsNodes:
            return UntestedReason("no node was on the other side at \(time)", "leave some nodes out")
        case .fault:
            return UntestedReason(
                "its nodes were down or paused already at \(time)", "end that first, or choose others")
        case .change, .preparation:
            if action.needsLeader, currentLeader() == nil {
                return UntestedReason("no node led at \(time)", "write \"when leader elected \(action)\"")
            }
            if let refusal = recorder.refusal {
                return UntestedReason("it was refused at \(time): \(refusal)", refusal.advice)
            }
            return UntestedReason("no running node took it at \(time)", "choose one that runs")
        }
    }
}

extension Scenario.Action {
    /// Whether the action may legitimately find nothing to restore, as `heal everything` and `restart crashed` may.
    fileprivate var mayHaveNoEffect: Bool { info.role == .restoring && !targets.contains { $0.isKnownBeforeTheRun } }

    /// Whether the action disconnects nodes from each other.
    fileprivate var disconnectsNodes: Bool {
        switch self {
        case .partition, .isolate, .cut, .clog: true
        case _: false
        }
    }

    /// Whether the action affects only messages.
    fileprivate var affectsLinks: Bool {
        switch self {
        case .degrade, .lie: true
        case _: disconnectsNodes
        }
    }

    fileprivate var delaysDisks: Bool {
        switch self {
        case .slowDisk, .stallDisk: true
        case _: false
        }
    }

    /// Why a fault of virtual hosts hit nothing.
    fileprivate var missedHostReason: UntestedReason? {
        switch self {
        case .operate(.killProcess, _):
            UntestedReason("no process had that text in its command line", "choose another text or time")
        case .operate(.corruptFile, _):
            UntestedReason("no file with data matched the pattern", "choose another pattern or a later time")
        case .pauseClients: UntestedReason("no client talked to its nodes", "choose others, or let it last longer")
        case .operate(.preempt, _):
            UntestedReason("no thread reached that point", "if the program was built anew, search with \"mesh fuzz\"")
        case .trip(Scenario.Processes.preemptionFault, _):
            UntestedReason("no thread was preempted", "choose nodes with several busy threads, or let it last longer")
        case .trip: UntestedReason("it affected no transfer", "choose nodes that talk by then, or let it last longer")
        case _: nil
        }
    }

    /// Whether the action requires a Raft leader.
    fileprivate var needsLeader: Bool {
        switch self {
        case .transfer, .members: true
        case _: false
        }
    }

    /// Whether the action corrupts data at rest, provided that there is any.
    var corruptsAtRest: Bool {
        guard case .diskFault(let fault, _) = self else { return false }
        return fault == .bitRot || fault == .newestRot
    }
}

extension Scenario.TimelineStatement {
    /// The reason why the line's fault affected nothing.
    fileprivate func unaffectedReason(isProgram: Bool, mutatesItself: Bool) -> UntestedReason {
        if case .event(let event) = self, case .lie(.mutates, _) = event.action, !mutatesItself {
            let condition =
                isProgram
                ? "its messages must have a number, a Boolean or a string besides \"type\""
                : "a custom protocol's messages must be WireCodable"
            return UntestedReason("it changed no message", "choose a node that sends by then; \(condition)")
        }
        if case .event(let event) = self, event.action.verb == .slow || event.action.verb == .clock {
            return UntestedReason("its nodes were down while it lasted", "restart them, or choose others")
        }
        if case .event(let event) = self, let reason = event.action.missedHostReason { return reason }
        let affectsLinks: Bool
        let delaysDisks: Bool
        switch self {
        case .event(let event): (affectsLinks, delaysDisks) = (event.action.affectsLinks, event.action.delaysDisks)
        case .chaos(let chaos):
            affectsLinks = [.partitions, .clogs, .cuts, .flaps].contains(chaos.kind)
            delaysDisks = chaos.kind == .stalls
        }
        if affectsLinks {
            return UntestedReason(
                "it affected no message", "choose nodes that talk to each other by then, or let it last longer")
        }
        if delaysDisks {
            return UntestedReason("the disk was idle during the fault", "write something there, or choose another node")
        }
        return UntestedReason(
            "the disk did not come to the operation that it waits for",
            "write something there first, or choose another node")
    }

    /// The reason why the line never ran.
    fileprivate var neverRanReason: UntestedReason {
        switch self {
        case .chaos: return UntestedReason("it never acted", "give it a shorter \"every\" or a longer window")
        case .event(let event):
            if let aim = event.aim {
                return UntestedReason(
                    "no node reached \(aim.point) \(aim.count > 1 ? "\(aim.count) times " : "")while the line waited",
                    "check the pattern; \"mesh trace\" shows what the nodes do")
            }
            if case .every(let repetition) = event.trigger, repetition.from == nil, let until = repetition.until,
                repetition.period.longest > until.value
            {
                return UntestedReason(
                    "its first occurrence lies after \"until\"", "write a shorter period or a later \"until\"")
            }
            guard case .when(let reaction) = event.trigger else {
                return UntestedReason("the run ended before", "write an earlier time or a longer duration")
            }
            return UntestedReason(
                "\"\(reaction.event)\" did not happen", "wait for an event that does, or write \"at 2s\"")
        }
    }

    var location: Scenario.Location {
        switch self {
        case .chaos(let chaos): chaos.location
        case .event(let event): event.location
        }
    }
}
