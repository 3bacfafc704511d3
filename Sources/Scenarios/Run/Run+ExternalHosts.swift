package import MeshCore
package import ScenarioLanguage
package import Simulator

/// What a dialect that runs hosts and clients of its own tells the run, as that of processes does.
package struct HostReport: Sendable {
    /// Why the run cannot continue.
    package var abortReason: String?
    /// Why the verdict would be unknown if the run ended now.
    package var openReason: String?
    package var operations: OperationTotals = OperationTotals()
    /// `nil` until the run asks the hosts for an audit.
    package var audit: AuditRequest?
    private var diskHits: [(fault: DiskFault, node: NodeID, count: Int)] = []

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

    /// Records that a line of the timeline had an effect on a node, which it may restart.
    package mutating func didChange(_ node: NodeID, restarts: Bool) {
        changeCount += 1
        if restarts { simulation.restart(node, observing: &observers) }
    }
}

extension Scenario {
    /// Resolves a target of the section `cluster` or of a workload.
    package func nodes(of target: Target?) -> [NodeID] { NodeLayout(self).fixed(target ?? .all) }
}
