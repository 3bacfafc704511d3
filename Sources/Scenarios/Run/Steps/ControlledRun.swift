package import MeshCore
package import ScenarioLanguage
package import Simulator

/// A run whose caller chooses each step and can exchange the state of its nodes and checkers, for model checking.
///
/// It performs a step exactly as the `steps` section of a scenario does, except that virtual time stands still.
package struct ControlledRun<Tested: Subject>: Sendable {
    /// The state of a run besides its nodes and messages that can influence a later step or its verdict.
    package struct Monitor: Sendable {
        /// The state is the only element, so that copies of the monitor share it.
        fileprivate let storage: [MonitorState]

        package var withoutDialect: (checker: Tested.PropertyChecker, clients: Clients) {
            (storage[0].checker, storage[0].clients)
        }
    }

    fileprivate struct MonitorState: Sendable {
        let checker: Tested.PropertyChecker
        var dialect: Tested.Dialect
        let clients: Clients
    }

    /// The pending requests of the clients, and their history.
    package struct Clients: Sendable {
        fileprivate let tracker: ClientTracker
        fileprivate let operationCount: UInt64
    }

    private(set) var run: BasicRun<Tested>
    /// Whether a node has responded to a client since the last check of the history.
    private var hasNewResponse: Bool = false

    /// Starts the nodes of a scenario without a timeline.
    package init(_ scenario: Scenario, seed: UInt64) {
        var scenario = scenario
        scenario.steps = []
        run = BasicRun(scenario, seed: seed)
        run.guarded { $0.simulation.run(until: .zero + Scenario.Step.interval) }
        run.simulation.rewindClocks(by: Scenario.Step.interval)
        run.observers.checkForViolations()
        run.observers.activity = []
    }

    package var simulation: Simulation<Tested.Machine> {
        _read { yield run.simulation }
        _modify { yield &run.simulation }
    }

    @specialized(where Tested == MeshSubject)
    package func monitor() -> Monitor {
        let clients: Clients = Clients(tracker: run.clients, operationCount: run.workloads.first?.operationCount ?? 0)
        return Monitor(storage: [
            MonitorState(checker: run.observers.propertyChecker, dialect: run.observers.checkers, clients: clients)
        ])
    }

    /// Returns a copy with these nodes and this monitor, in which at most one message is in flight.
    @specialized(where Tested == MeshSubject)
    package func fork(
        nodes: [Simulation<Tested.Machine>.NodeSnapshot], monitor: Monitor,
        message: Simulation<Tested.Machine>.InFlightMessage?
    ) -> Self {
        var fork: Self = self
        fork.run.simulation.restore(nodes)
        fork.run.simulation.setHeldMessages(message.map { [$0] } ?? [])
        var state: MonitorState = monitor.storage[0]
        fork.run.observers.propertyChecker = state.checker
        swap(&fork.run.observers.checkers, &state.dialect)
        fork.run.clients = state.clients.tracker
        if !run.workloads.isEmpty { fork.run.workloads[0].operationCount = state.clients.operationCount }
        return fork
    }

    /// Whether the durable state of a node will trap at one of its pending writes.
    package func hasTrappingWrite(at node: NodeID) -> Bool {
        run.recorder.trapGuard?.call { _ = run.simulation.state(of: node) } == false
    }

    /// Whether an output has left a node in one of the steps.
    package var hasEmittedOutput: Bool { run.observers.activity.contains(.output) }

    /// Whether the subject's checker has no method other than `didOutput`, so that it cannot see the nodes.
    package static var checksOnlyOutputs: Bool { Tested.PropertyChecker.observedEvents.isSubset(of: .output) }

    /// Whether the subject's checker has a method for lost messages.
    package static var checksLosses: Bool { Tested.PropertyChecker.observedEvents.contains(.loss) }

    /// The labels that a `request` step can have.
    package var operations: [Bytes] { run.workloads.first.map { BasicRun<Tested>.operations(of: $0.workload) } ?? [] }

    /// The nodes that a target can denote.
    package func nodes(of target: Scenario.Target) -> [NodeID] { run.layout.fixed(target) }

    /// Performs a step, and returns whether it was possible.
    @specialized(where Tested == MeshSubject)
    package mutating func perform(_ step: Scenario.Step) -> Bool {
        var (isPossible, hasResponse) = (true, false)
        run.guarded { run in
            isPossible = run.perform(step) == nil
            guard isPossible else { return }
            hasResponse = !run.observers.notices.isEmpty
            run.serveClients()
        }
        guard isPossible else { return false }
        if hasResponse { hasNewResponse = true }
        // The history needs the order of its events, which equal times would lose.
        let now = run.now
        run.clients.history?.backdate(ifChangedAt: now)
        return true
    }

    /// Returns the first violation of a required property that a run which ends here would report.
    ///
    /// Liveness properties are not checked.
    @specialized(where Tested == MeshSubject)
    package mutating func findViolation() -> Violation? {
        var observers = run.observers
        if !run.isFinished, let trap = observers.checkAtEndGuarded(run.simulation) { return trap }
        if observers.recorder.isViolated {
            let recorder = observers.recorder
            let all = observers.checkers.violations + observers.propertyChecker.violations
            return (all + recorder.assertions.violations).first { recorder.requiredProperties.contains($0.property) }
        }
        guard hasNewResponse else { return nil }
        hasNewResponse = false
        guard case .broken(let violation)? = run.clients.history?.check(budget: .max, shouldStop: { false }) else {
            return nil
        }
        return violation
    }

    /// Returns a step that selects the same message or timer as one without a label, but by its text.
    package func labeled(_ step: Scenario.Step) -> Scenario.Step {
        var labeled = step
        switch step.kind {
        case .deliver(let from), .duplicate(let from):
            let index = run.heldMessages(from: from, to: step.node, labeled: nil)[step.number - 1]
            labeled.label = Scenario.Step.label(simulation.heldMessages[index].message.description)
            labeled.number = run.heldMessages(from: from, to: step.node, labeled: labeled.label).count { $0 <= index }
        case .timer:
            let timer = run.timers(of: step.node, labeled: nil)[step.number - 1]
            labeled.label = Scenario.Step.label(timer.description)
            labeled.number = 1 + (run.timers(of: step.node, labeled: labeled.label).firstIndex(of: timer) ?? 0)
        case .sync, .crash, .restart, .request, .retry: break
        }
        return labeled
    }
}
