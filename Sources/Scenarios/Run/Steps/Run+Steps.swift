package import MeshCore
package import ScenarioLanguage
import Simulator

extension Scenario.Step {
    /// The virtual time between two steps, which no node's clock measures.
    package static var interval: Interval { .milliseconds(1) }

    /// The label of a message or a timer: its text, shortened to fit on a line.
    static func label(_ text: String) -> Bytes { Bytes(Array(text.utf8.prefix(200))) }
}

/// Performs the `steps` section of a scenario.
extension BasicRun {
    /// Holds the events of the nodes' starts, adds clients that wait for steps, and schedules the first step.
    mutating func prepareSteps() {
        simulation.holdEvents()
        let scheduled = agenda
        prepareWorkloads()
        agenda = scheduled
        scheduleStep(0)
    }

    private mutating func scheduleStep(_ index: Int) {
        guard index < scenario.steps?.count ?? 0 else { return }
        let time = simulation.now + Scenario.Step.interval
        guard time < end else { return unknownReason = "the duration ends before step \(index + 1)" }
        agenda.add(.step(index), at: time)
    }

    /// Performs a step, or ends the run with the verdict unknown if the step is not possible.
    @inline(never)
    mutating func performStep(_ index: Int) {
        guard let step = scenario.steps?[index] else { return }
        simulation.rewindClocks(by: Scenario.Step.interval)
        guard let obstacle = perform(step) else { return scheduleStep(index + 1) }
        unknownReason = "step \(index + 1), \(step.text), is not possible: \(obstacle)"
        finish()
    }

    /// Performs a step and holds the events that it causes.
    ///
    /// - Returns: Why the step is not possible, or `nil` if it was performed.
    mutating func perform(_ step: Scenario.Step) -> StaticString? {
        let node = step.node
        guard simulation.hasNode(node) else { return "there is no such node" }
        guard step.kind == .restart || simulation.status(of: node) == .running else { return "the node is not running" }
        switch step.kind {
        case .deliver(let from), .duplicate(let from):
            let matches = heldMessages(from: from, to: node, labeled: step.label)
            guard step.number <= matches.count else { return "no such message is in flight" }
            simulation.deliverHeldMessage(
                at: matches[step.number - 1], keepsCopy: step.kind == .duplicate(from: from), observing: &observers)
        case .timer:
            let matches = timers(of: node, labeled: step.label)
            guard step.number <= matches.count else { return "no such timer is set" }
            simulation.fireTimer(matches[step.number - 1], of: node, observing: &observers)
        case .sync:
            guard simulation.isWriting(node) else { return "the node is not writing" }
            simulation.completeWrite(of: node, observing: &observers)
        case .crash(let mode): simulation.crash(node, Self.mode(mode), observing: &observers)
        case .restart:
            guard simulation.status(of: node) == .crashed else { return "the node has not crashed" }
            simulation.start(node, observing: &observers)
        case .request, .retry: if let obstacle = performClientStep(step) { return obstacle }
        }
        simulation.holdEvents()
        observers.checkForViolations()
        return nil
    }

    /// The indices of the held messages on a link.
    func heldMessages(from: NodeID, to: NodeID, labeled label: Bytes?) -> [Int] {
        let held = simulation.heldMessages
        return held.indices.filter { index in
            held[index].from == from && held[index].to == to
                && (label == nil || label == Scenario.Step.label(held[index].message.description))
        }
    }

    func timers(of node: NodeID, labeled label: Bytes?) -> [Tested.Machine.Timer] {
        var timers: [Tested.Machine.Timer] = []
        for (timer, _) in simulation.pendingTimers(of: node)
        where label == nil || label == Scenario.Step.label(timer.description) {
            timers.append(timer)
        }
        return timers
    }

    /// Narrows the choices of the first workload to those of the step, and lets it begin or repeat one operation.
    private mutating func performClientStep(_ step: Scenario.Step) -> StaticString? {
        guard let state = workloads.first, step.number <= state.clientCount else { return "there is no such client" }
        let (client, scheduled) = (step.number - 1, agenda)
        defer { (workloads[0].workload, agenda) = (state.workload, scheduled) }
        workloads[0].workload.target = .node(step.node)
        let isIdle = clients.isIdle(client, at: simulation.now)
        guard step.kind == .request else {
            guard let pending = clients.operation(of: client), pending.retries else {
                return "the client has no request to retry"
            }
            performRetry(0, client, pending.id)
            return nil
        }
        guard isIdle else { return "the client is waiting for a response" }
        if let name = step.label {
            guard Self.operations(of: state.workload).contains(name) else {
                return "the workload has no such operation"
            }
            workloads[0].workload.customMix = [Scenario.CustomShare(name, .percent(100))]
            workloads[0].workload.mix = Scenario.Operation.allCases.filter { $0.word == name }
                .map { Scenario.MixShare($0, .percent(100)) }
        }
        (workloads[0].workload.until, workloads[0].workload.only, workloads[0].nextClient) = (nil, [], client)
        performArrival(0)
        return nil
    }

    /// The names of the operations that the clients of a workload choose from.
    static func operations(of workload: Scenario.Workload) -> [Bytes] {
        if !workload.customMix.isEmpty { return workload.customMix.filter { $0.share > .zero }.map { $0.operation } }
        if !workload.mix.isEmpty { return workload.mix.filter { $0.share > .zero }.map { $0.operation.word } }
        switch workload.kind {
        case .kv: return ["put", "get"]
        case .propose: return ["put"]
        case .gossip: return ["set"]
        case .broadcast: return ["broadcast"]
        case .own: return Tested.defaultOperations.map { Bytes(stringLiteral: $0) }
        }
    }
}
