package import MeshCore
package import ScenarioLanguage
package import Simulator

/// What a dialect that runs hosts and clients of its own tells the run, as that of processes does.
package struct HostReport: Sendable {
    /// A line `pause clients` that is in force for a node.
    package struct ClientPause: Equatable, Sendable {
        package let node: NodeID
        package let statement: Int
    }

    /// Undoes what the hosts have done to the calling thread, before the run returns to its caller.
    package var releaseThread: (@Sendable () -> Void)?
    /// Why the run cannot continue.
    package var abortReason: String?
    /// Why the verdict would be unknown if the run ended now.
    package var openReason: String?
    package var operations: OperationTotals = OperationTotals()
    /// `nil` until the run asks the hosts for an audit.
    package var audit: AuditRequest?
    private var diskHits: [(fault: DiskFault, node: NodeID, count: Int)] = []
    package private(set) var clientPauses: [ClientPause] = []
    /// Whether the hosts have yet to act on a `heal everything`.
    package var isHealDue: Bool = false
    /// The lines of the timeline that have hit a process, a file or a client.
    package var effectiveLines: [Int] = []
    /// The names of the faults that have hit a transfer.
    package var effectiveFaults: [Bytes] = []
    /// The latest preemptions, as the actions that repeat them.
    private(set) var preemptions: [Scenario.Action] = []

    /// Beyond this many, removing them one by one takes more runs than the shrinking of processes has.
    private static let preemptionLimit: Int = 32

    package mutating func notePreemption(at point: Bytes, on node: NodeID) {
        let fault: Bytes = Scenario.Processes.preemptionFault
        if !effectiveFaults.contains(fault) { effectiveFaults.append(fault) }
        preemptions = (preemptions + [.operate(.preempt(point), on: .node(node))]).suffix(Self.preemptionLimit)
    }

    mutating func setPause(_ pause: ClientPause, isOn: Bool) {
        if isOn {
            clientPauses.append(pause)
        } else if let index = clientPauses.firstIndex(of: pause) {
            clientPauses.remove(at: index)
        }
    }

    /// Counts an operation of a disk that a fault has hit.
    package mutating func noteHit(of fault: DiskFault, at node: NodeID) {
        let count = hitCount(of: fault, at: node) + 1
        diskHits.removeAll { $0.fault == fault && $0.node == node }
        diskHits.append((fault, node, count))
    }

    func hitCount(of fault: DiskFault, at node: NodeID) -> Int {
        diskHits.first { $0.fault == fault && $0.node == node }?.count ?? 0
    }
}

extension RunObservers {
    package var dialect: Tested.Dialect {
        _read { yield checkers }
        _modify { yield &checkers }
    }

    package var hostReport: HostReport {
        _read { yield recorder.hostReport }
        _modify { yield &recorder.hostReport }
    }

    package var hasTrace: Bool { recorder.hasTrace }

    /// Whether a trace is being written for programs to compare, rather than for people to read.
    package var tracesDetails: Bool {
        recorder.hasTrace && recorder.trace?.format == .jsonLines && recorder.tracesSystemCalls
    }

    /// When the latest fault began; `nil` if no node is stopped and at most clocks are faulty.
    package var faultStart: Instant? { recorder.latestFault?.start }

    /// Adds a line to the trace; node 0 stands for the clients.
    package mutating func trace(_ text: @autoclosure () -> String, _ context: EventContext) {
        if recorder.hasTrace {
            recorder.trace?.note(text(), event: context.event, at: context.time, node: context.node)
        }
    }

    package mutating func draw(_ record: @autoclosure () -> Diagram.Record, at time: Instant) {
        if recorder.hasDiagram { recorder.diagram?.add(record(), at: time) }
    }

    /// Counts a condition that some run must satisfy.
    package mutating func noteMark(_ name: Bytes, isTrue: Bool) {
        recorder.assertions.count(mark: name, isTrue: isTrue)
    }

    /// Stops the run if the dialect has found a violation between two steps.
    package mutating func noteViolations() { checkForViolations() }
}

extension BasicRun {
    package var dialect: Tested.Dialect {
        _read { yield observers.checkers }
        _modify { yield &observers.checkers }
    }

    /// When the recovery phase began, if it has.
    package var recoveryStart: Instant? { recovery?.start }

    /// Returns the nodes that a line of the timeline acts on.
    package func nodes(_ target: Scenario.Target, ofStatement statement: Int) -> [NodeID] {
        var scope = TargetScope(statement: statement)
        return resolve(target, &scope)
    }

    /// Records a fault of a host, whose line has an effect once it is in ``HostReport/effectiveLines``.
    package mutating func didInject(_ operation: Scenario.HostOperation, at node: NodeID, statement: Int) {
        let action: Scenario.Action = .operate(operation, on: .node(node))
        lines.note(statement, injects: .host(statement: statement))
        recordFault(action.verb == .disk || operation == .rollBackDisk ? .disk : .code, at: node, action.description)
    }

    /// Records that a line of the timeline had an effect on a node, which it may restart.
    package mutating func didChange(_ node: NodeID, restarts: Bool) {
        changeCount += 1
        if restarts { simulation.restart(node, observing: &observers) }
    }
}

extension Scenario {
    /// Resolves a target of the section `cluster` or of a workload.
    package func nodes(of target: Target?) -> [NodeID] { NodeLayout(self).fixed(target ?? .all) }

    package func clientCount(of workload: Workload) -> Int {
        let usual: Int = workload.generated == nil ? 1 : max(nodes(of: workload.target).count, 1)
        return workload.clients.map { Int(clamping: $0.value) } ?? usual
    }

    /// Returns the highest number by which `only` can name an operation that is due up to a time.
    package func operationCount(of workload: Workload, until end: Interval) -> Int64 {
        let last: Interval = workload.until.map { min($0.value - .nanoseconds(1), end) } ?? end
        let length: Int64 = (last - (workload.from?.value ?? .zero)).nanoseconds
        guard length >= 0, workload.command == nil || workload.generated != nil else { return 0 }
        // Clients with adapters act in rounds, in any order within each.
        let round: Int64 = workload.generated == nil ? 1 : Int64(clientCount(of: workload))
        return (length / max(workload.effectiveRate.interval.nanoseconds, 1) / round + 1) * round
    }
}
