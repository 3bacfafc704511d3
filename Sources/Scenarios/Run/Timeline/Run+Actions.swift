import MeshCore
import Simulator

/// Performs timeline actions.
extension BasicRun {
    /// Performs an action.
    ///
    /// - Returns: The numbers of the faults that it started, for ``revert(faults:)``.
    mutating func perform(_ action: Scenario.Action, statement: Int, lasting: Interval? = nil) -> Range<UInt64> {
        var scope = scope(of: action, statement)
        let first = faults.count
        switch action {
        case .partition(let partition): cut(split(partition, &scope))
        case .isolate(let target):
            let inside = nodeIndices(resolve(target, &scope))
            cut(.groups([inside, nodeIndices(simulation.nodes).subtracting(inside)]))
        case .cut(let links):
            for link in directions(links, &scope) { cut(.oneWay(from: link.from, to: link.to), writtenAs: links) }
        case .clog(let links):
            for link in directions(links, &scope) {
                let cut = Cut.oneWay(from: link.from, to: link.to)
                if cut.separatesNodes { faults.add(.clog(simulation.network.clog(cut), writtenAs: links)) }
            }
        case .uncut(let links): open(links, .cut, &scope)
        case .unclog(let links): open(links, .clog, &scope)
        case .heal: open(nil, .cut, &scope)
        case .healEverything: healEverything()
        case .degrade(let rule):
            for change in linkRules(rule, scope) where !change.senders.isEmpty && !change.receivers.isEmpty {
                faults.add(.conditions(simulation.network.add(change), rule))
            }
        case .crash(let target, let mode): begin(resolve(target, &scope)) { .crash($0, mode) }
        case .crashAtSync(let target, let moment, let mode):
            for node in resolve(target, &scope) {
                lines.note(statement, injects: .crash(simulation.syncCrashCount))
                simulation.crash(
                    node, atSync: UInt64(clamping: moment.count.value), isBefore: moment.isBefore, Self.mode(mode),
                    downTime: lasting)
            }
        case .restart(let target): for node in resolve(target, &scope) { restart(node, isStart: false) }
        case .start(let target): for node in resolve(target, &scope) { restart(node, isStart: true) }
        case .pause(let target): begin(resolve(target, &scope)) { .pause($0) }
        case .resume(let target):
            for node in resolve(target, &scope) where simulation.status(of: node) == .paused {
                simulation.resume(node, observing: &observers)
                changeCount += 1
            }
        case .slow(let target, by: let factor):
            // A step of a node that is slowed down by a factor of one takes 100 microseconds.
            let length = Interval(nanoseconds: factor.value.thousandths * 100)
            begin(resolve(target, &scope)) { .slow($0, length) }
        case .clock(let target, .skew(let offset)): begin(resolve(target, &scope)) { .skew($0, offset.value) }
        case .clock(let target, .drift(let drift)):
            begin(resolve(target, &scope)) { .drift($0, partsPerMillion: drift.value.partsPerBillion / 1_000) }
        case .clock(let target, .jump(let offset)):
            for node in resolve(target, &scope) {
                lines.note(statement, injects: .timing(node))
                jumpClock(of: node, by: offset.value)
                recordFault(.clock, at: node, "the clock of \(node) jumps by \(offset.value)")
            }
        case .clock(let target, .jitter(let bound)): beginJitter(of: resolve(target, &scope), within: bound.value)
        case .pauseClients(let target): begin(resolve(target, &scope)) { .pausedClients($0, statement: statement) }
        case .audit where !scenario.drivesClients: beginInterimAudit()
        case .operate where action.info.role == .fault, .audit:
            Tested.Dialect.perform(action, statement: statement, in: &self)
        case .reseed(let seed):
            reseed(seed)
            changeCount += 1
        case .stallDisk(let target):
            let until = lasting.map { simulation.now + $0 } ?? .distantFuture
            begin(resolve(target, &scope)) { .stalledDisk($0, until: until) }
        case .slowDisk(let target, to: let range):
            begin(resolve(target, &scope)) { .slowDisk($0, .uniform(range.low, range.high)) }
        case .diskFault(let fault, on: let target): perform(fault, resolve(target, &scope), lasting, statement)
        case .trip(let name, let target): begin(resolve(target, &scope)) { .code($0, name) }
        case .lie(let fault, let target): begin(resolve(target, &scope)) { Self.fault(fault, at: $0) }
        case .upgrade(let target): install(wire: WireVersion.newest, on: resolve(target, &scope))
        case .downgrade(let target): install(wire: WireVersion.released, on: resolve(target, &scope))
        case _:
            observers.recorder.faultLog?.add(FaultLog.Entry(.action, action.description, at: simulation.now))
            Tested.Dialect.perform(action, statement: statement, in: &self)
        }
        return first..<faults.count
    }

    static func mode(_ mode: Scenario.CrashMode) -> CrashMode {
        switch mode {
        case .cleanly: .clean
        case .losingUnsynced: .losingUnsynced
        case .wiped: .wiped
        }
    }

    /// Starts a node that is down; a restart first stops a running one.
    private mutating func restart(_ node: NodeID, isStart: Bool) {
        let status = simulation.status(of: node)
        if isStart, status == .running || status == .paused { return }
        simulation.restart(node, observing: &observers)
        changeCount += 1
    }

    private mutating func install(wire version: UInt64, on nodes: [NodeID]) {
        for node in nodes where simulation.wire(of: node) != version {
            simulation.install(wire: version, on: node, observing: &observers)
            changeCount += 1
        }
    }

    mutating func jumpClock(of node: NodeID, by offset: Interval) {
        if simulation.status(of: node) == .running || simulation.status(of: node) == .paused { changeCount += 1 }
        simulation.jumpClock(of: node, by: offset)
        observers.checkers.clockWasSet(of: node, at: simulation.now)
    }
}

// MARK: - Lasting faults

/// An injected fault on one node or a set of links, which can be ended individually.
enum Fault: Sendable {
    /// Cut links; `writtenAs` is `nil` for a partition.
    case cut(FaultID, writtenAs: Scenario.Links?)
    case clog(FaultID, writtenAs: Scenario.Links?)
    case conditions(FaultID, Scenario.LinkRule)
    case slow(NodeID, Interval)
    case slowDisk(NodeID, Latency)
    case stalledDisk(NodeID, until: Instant)
    case drift(NodeID, partsPerMillion: Int64)
    case skew(NodeID, Interval)
    case jitter(NodeID, bound: Interval)
    case pausedClients(NodeID, statement: Int)
    /// A disk fault that either lasts or affects only the next operation.
    case disk(NodeID, DiskFault, lasts: Bool)
    case crash(NodeID, Scenario.CrashMode)
    case pause(NodeID)
    /// A fault point in a machine's code, by name.
    case code(NodeID, Bytes)
    case byzantine(NodeID, ByzantineBehavior)

    /// The kinds of faults, in the order in which `heal everything` ends them.
    enum Kind: CaseIterable {
        case cut, clog, conditions, slow, slowDisk, stalledDisk, drift, skew, disk, code, byzantine, crash, pause
        case pausedClients
    }

    var kind: Kind {
        switch self {
        case .cut: .cut
        case .clog: .clog
        case .conditions: .conditions
        case .slow: .slow
        case .slowDisk: .slowDisk
        case .stalledDisk: .stalledDisk
        case .drift: .drift
        case .skew, .jitter: .skew
        case .pausedClients: .pausedClients
        case .disk: .disk
        case .crash: .crash
        case .pause: .pause
        case .code: .code
        case .byzantine: .byzantine
        }
    }

    /// Whether the fault counts as a disturbance while active; crashes and pauses are tracked by node status instead.
    var isDisturbing: Bool {
        switch self {
        case .disk(_, _, let lasts): lasts
        case .crash, .pause: false
        case .cut, .clog, .conditions, .slow, .slowDisk, .stalledDisk, .drift, .skew, .code, .byzantine: true
        case .jitter, .pausedClients: true
        }
    }

    /// Returns whether both faults affect the same attribute of the same node, so that the later one overrides.
    func hasSameTarget(_ other: Fault) -> Bool {
        switch (self, other) {
        case (.slow(let node, _), .slow(let other, _)), (.slowDisk(let node, _), .slowDisk(let other, _)),
            (.drift(let node, _), .drift(let other, _)), (.crash(let node, _), .crash(let other, _)),
            (.pause(let node), .pause(let other)):
            node == other
        case (.code(let node, let name), .code(let other, let otherName)): node == other && name == otherName
        case (.byzantine(let node, let behavior), .byzantine(let other, let otherBehavior)):
            node == other && behavior == otherBehavior
        case _: false
        }
    }
}

extension BasicRun {
    /// Starts or ends a fault.
    private mutating func set(_ fault: Fault, isOn: Bool) {
        switch fault {
        case .cut(let id, _), .clog(let id, _), .conditions(let id, _): if !isOn { simulation.heal(id) }
        case .slow(let node, let length): simulation.slow(node, stepLength: isOn ? length : .zero)
        case .slowDisk(let node, let latency): simulation.slowDisk(of: node, to: isOn ? latency : nil)
        case .stalledDisk(let node, let time):
            // A longer stall that is in progress continues.
            simulation.stallDisk(of: node, until: isOn ? max(time, faults.stallEnd(of: node)) : simulation.now)
        case .drift(let node, let rate): simulation.driftClock(of: node, partsPerMillion: isOn ? rate : 0)
        case .skew(let node, let offset): jumpClock(of: node, by: isOn ? offset : .zero - offset)
        case .jitter(let node, let bound): jitterClock(of: node, within: isOn ? bound : .zero)
        case .pausedClients(let node, let statement):
            recorder.hostReport.setPause(HostReport.ClientPause(node: node, statement: statement), isOn: isOn)
        case .disk(let node, let fault, lasts: false):
            if isOn { simulation.injectDiskFault(fault, of: node) }
        case .disk(let node, let fault, lasts: true):
            if isOn { simulation.beginDiskFault(fault, of: node) } else { simulation.endDiskFault(fault, of: node) }
        case .code(let node, let name): simulation.switchFault(name, of: node, isOn: isOn)
        case .byzantine(let node, let behavior):
            simulation.switchBehavior(behavior, of: node, isOn: isOn) { Tested.sign($0, as: $1) }
        case .crash(let node, let mode):
            if isOn {
                simulation.crash(node, Self.mode(mode), observing: &observers)
            } else {
                simulation.start(node, observing: &observers)
            }
        case .pause(let node):
            if isOn {
                simulation.pause(node, observing: &observers)
            } else {
                simulation.resume(node, observing: &observers)
            }
        }
    }

    /// Starts a fault at each of these nodes where it has an effect.
    mutating func begin(_ nodes: [NodeID], _ fault: (NodeID) -> Fault) {
        for node in nodes {
            let fault = fault(node)
            let status = simulation.status(of: node)
            // A node that is down cannot crash, and the end of this line must not start a node that another line
            // stopped.
            if case .crash = fault, status != .running, status != .paused { continue }
            if case .pause = fault, status != .running { continue }
            set(fault, isOn: true)
            faults.add(fault)
            exemptAssertions(of: node, after: fault)
        }
    }

    /// Ends those of the given faults that are still active, restoring any earlier fault that they had overridden.
    mutating func revert(faults numbers: Range<UInt64>) {
        recorder.isDirty = true
        settlePendingFaults()
        for number in numbers {
            guard let fault = faults.remove(number) else { continue }
            changeCount += 1
            // A stall ends by itself.
            if case .stalledDisk(let node, _) = fault {
                lines.cancelPending(slownessOf: node)
                continue
            }
            switch fault {
            case .slowDisk(let node, _): lines.cancelPending(slownessOf: node)
            case .slow(let node, _), .drift(let node, _), .skew(let node, _), .jitter(let node, _):
                lines.cancelPending(timingOf: node)
            case _: break
            }
            if let earlier = faults.last(like: fault) { set(earlier, isOn: true) } else { set(fault, isOn: false) }
        }
    }

    private mutating func healEverything() {
        firstHealEvent = firstHealEvent ?? simulation.eventCount
        let ended = faults.removeAll()
        // Disk faults, crashes and pauses end below, including those that no line started.
        for fault in ended where ![.disk, .crash, .pause].contains(fault.kind) { set(fault, isOn: false) }
        lines.cancelPending()
        simulation.disarmCrashes()
        recorder.hostReport.isHealDue = true
        if ended.contains(where: { $0.kind == .disk }) {
            for node in simulation.nodes { simulation.endDiskFaults(of: node) }
        }
        for node in simulation.nodes {
            switch simulation.status(of: node) {
            case .paused: simulation.resume(node, observing: &observers)
            case .crashed: simulation.start(node, observing: &observers)
            case .absent, .running: break
            }
        }
    }
}

// MARK: - Describing faults

extension BasicRun {
    /// Describes a fault for diagrams and traces; returns nothing if the node's status already shows it.
    func shown(_ fault: Fault) -> [FaultChangeTracker.Key] {
        func one(_ kind: Diagram.Fault.Kind, _ node: NodeID, _ what: String) -> [FaultChangeTracker.Key] {
            [.init(kind: kind, text: "\(node) \(what)", groups: [[node]])]
        }
        switch fault {
        case .cut(let id, _): return simulation.network.cuts(of: id).map { key(of: $0, id, isClog: false) }
        case .clog(let id, _): return simulation.network.cuts(of: id).map { key(of: $0, id, isClog: true) }
        case .conditions(let id, let rule):
            let text = Scenario.Action.degrade(rule).description
            return [.init(kind: .link, number: id.rawValue, text: text, groups: [])]
        case .slow(let node, _): return one(.slow, node, "is slow")
        case .slowDisk(let node, _): return one(.disk, node, "has a slow disk")
        case .stalledDisk(let node, _): return one(.disk, node, "has a disk that hangs")
        case .drift(let node, _): return one(.clock, node, "has a clock that drifts")
        case .skew(let node, let offset): return one(.clock, node, "has a clock that is off by \(offset)")
        case .jitter(let node, let bound): return one(.clock, node, "has a clock that jitters by up to \(bound)")
        case .pausedClients(let node, _): return one(.slow, node, "has its clients paused")
        case .disk(let node, .full, lasts: true): return one(.disk, node, "has a full disk")
        case .disk(let node, let fault, lasts: true):
            // A state machine says itself which operation has failed.
            guard scenario.runsExternalPrograms else { return one(.disk, node, "has a disk that fails") }
            let stated = Scenario.DiskFault.allCases.first { SimulatorSettings.diskFault($0) == fault }
            return one(.disk, node, "has a disk that fails" + (stated.map { ": \($0.words)" } ?? ""))
        case .code(let node, let name): return one(.code, node, "has the fault \"\(name)\" in its code")
        case .byzantine(let node, let behavior): return one(.byzantine, node, behavior.text)
        case .disk(_, _, lasts: false), .crash, .pause: return []
        }
    }
}
