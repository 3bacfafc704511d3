import MeshCore
import Scenarios
import Simulator

/// The model of a scenario, which executes moves with the simulator's own code and the subject's checkers.
struct SubjectModel<Tested: Subject>: Model {
    private typealias Run = ControlledRun<Tested>
    private typealias Message = Simulation<Tested.Machine>.InFlightMessage
    private typealias Snapshot = Simulation<Tested.Machine>.NodeSnapshot

    let rules: MoveRules
    let symmetricNodes: [Int]
    /// The run after the nodes have started, into a copy of which each execution puts its components.
    private var initial: Run
    /// The writes of the starting nodes that instant disks have completed in ``initial``.
    private var initialSteps: [Scenario.Step] = []
    private let plan: ExplorePlan
    private let operations: [Bytes]
    private let hasInstantDisks: Bool

    private static var hasCustomDialect: Bool { Tested.hasCustomDialect }

    init(_ plan: ExplorePlan, _ options: ExploreOptions) throws(ExploreRefusal) {
        let initial = Run(plan.scenario, seed: plan.seed)
        func indices(_ nodes: [NodeID]) -> [Int] { nodes.map { Int($0.rawValue) - 1 } }
        var clients = plan.clients
        clients.operationCount = initial.operations.count
        clients.targets = indices(initial.nodes(of: plan.scenario.workloads.first?.target ?? .all))
        symmetricNodes = indices(options.symmetricNodes)
        guard Set(options.symmetricNodes).count(where: initial.simulation.hasNode) == symmetricNodes.count else {
            throw ExploreRefusal("the symmetric nodes must be different nodes of the cluster")
        }
        guard Set(symmetricNodes.map(clients.targets.contains)).count <= 1 else {
            throw ExploreRefusal("the nodes are not symmetric: clients contact only some of them")
        }
        rules = MoveRules(
            nodeCount: initial.simulation.nodeCount, timeouts: .init(limit: plan.timeouts, byte: 0),
            duplicates: .init(limit: plan.duplicates, byte: 1), crashes: .init(limit: plan.crashes, byte: 2),
            requests: .init(limit: plan.requests, byte: 3), clients: clients,
            monitorSeesNodes: !Self.hasCustomDialect || !Run.checksOnlyOutputs,
            // A reduced search omits states that cannot violate a safety property, but might decide another line.
            isReducing: options.isReducing && plan.sometimes.isEmpty && plan.eventual.isEmpty, links: plan.links)
        (self.initial, self.plan) = (initial, plan)
        operations = initial.operations
        hasInstantDisks = options.hasInstantDisks
        completeInitialWrites()
    }

    func rebuilt() -> Self? {
        guard Self.hasCustomDialect else { return nil }
        var model = self
        (model.initial, model.initialSteps) = (Run(plan.scenario, seed: plan.seed), [])
        model.completeInitialWrites()
        return model
    }

    private mutating func completeInitialWrites() {
        for node in initial.simulation.nodes {
            for count in 1... {
                guard initial.findViolation() == nil, let step = automaticStep(at: node, after: count, in: initial),
                    initial.perform(step)
                else { break }
                initialSteps.append(step)
            }
        }
    }

    func initialState(_ encoder: inout StateEncoder) throws(StateEncoder.OpaqueField) -> InitialState? {
        var run = initial
        guard run.findViolation() == nil else { return nil }
        var nodes: [Component] = []
        for node in run.simulation.nodes { nodes.append(try component(of: node, in: run, &encoder)) }
        return try InitialState(
            nodes: nodes, monitor: monitor(of: run, &encoder), messages: sent(in: run, &encoder), marks: run.marks)
    }

    func execute(_ invocation: Invocation, _ encoder: inout StateEncoder) throws(StateEncoder.OpaqueField) -> Execution
    {
        var message: Message?
        if let value = invocation.message { message = unbox(value) as Message }
        var run: Run = fork(invocation.nodes.map { $0.value }, invocation.monitor, message)
        var next: Scenario.Step?
        if let message, invocation.move.kind != .lose {
            next = step(for: invocation.move, delivering: message, number: 1)
        } else {
            next = try step(for: invocation.move, nil, in: run, &encoder)
        }
        let node = id(invocation.node)
        var count = 0
        while let step = next {
            guard run.perform(step) else { return .impossible }
            guard invocation.isRepetition || run.findViolation() == nil else { return .violation }
            count += 1
            next = automaticStep(at: node, after: count, in: run)
        }
        let kind = invocation.move.kind
        // A crash ends the requests that wait at the node.
        let concernsClients = invocation.move.isFromClient || kind == .crashCleanly || kind == .crashLosingUnsynced
        let isObserved = run.hasEmittedOutput || rules.monitorSeesNodes || concernsClients
        return try .performed(
            invocation.isNodeKnown ? nil : (component(of: node, in: run, &encoder), sent(in: run, &encoder), run.marks),
            monitor: isObserved && !invocation.isRepetition ? monitor(of: run, &encoder) : nil)
    }

    private func fork(_ nodes: [any Sendable], _ monitor: any Sendable, _ message: Message?) -> Run {
        var snapshots: [Snapshot] = []
        snapshots.reserveCapacity(nodes.count)
        for node in nodes { snapshots.append(unbox(node)) }
        return initial.fork(nodes: snapshots, monitor: unbox(monitor), message: message)
    }

    func description(of invocation: Invocation) -> String {
        let node = id(invocation.node)
        if let message: Message = invocation.message.map({ unbox($0) }) {
            return "the step of \(node) for \"\(message.message.description)\" from \(message.from)"
        }
        let names: [Move.Kind: String] = [
            .timer: "a timer", .sync: "a write", .request: "a request", .retry: "a retry",
        ]
        return "the step of \(node) for \(names[invocation.move.kind] ?? "a restart")"
    }

    /// Whether ``run(in:of:)`` has all that decides a claim.
    func canDecide(_ claim: Scenario.Claim) -> Bool {
        Self.hasCustomDialect && symmetricNodes.count < 2 && Run.isDecidedByState(claim)
    }

    /// A run with the nodes and the monitor of a visited state, in a search without symmetry.
    func run(in state: Int, of space: StateSpace) -> ControlledRun<Tested> {
        let words = Array(space.visited.lists[state])
        let nodes: [any Sendable] = words.prefix(rules.nodeCount).map { space.nodes.values[Int($0)] }
        return fork(nodes, space.monitors.values[Int(words[space.monitorIndex])], nil)
    }

    /// Translates a path into the steps of a scenario, by performing it from the start.
    ///
    /// - Returns: `nil` if the path cannot be repeated.
    func steps(along path: [Move], in space: StateSpace) -> [Scenario.Step]? {
        var (run, encoder, steps) = (initial, StateEncoder(), initialSteps)
        // A lost message needs no step: it stays in flight.
        for move in path where move.kind != .lose {
            let message: Message? = move.message.map { unbox(space.messages.values[$0]) }
            var next = try? step(for: move, message, in: run, &encoder)
            guard next != nil else { return nil }
            let before = steps.count
            while let step = next {
                steps.append(run.labeled(step))
                guard run.perform(step) else { return nil }
                guard run.findViolation() == nil else { return steps }
                next = automaticStep(at: step.node, after: steps.count - before, in: run)
            }
        }
        return steps
    }

    /// The write that an instant disk completes as part of a move; a node that never stops writing takes many moves.
    ///
    /// Any disk completes a write that traps, because a state includes the effects of its pending writes.
    private func automaticStep(at node: NodeID, after count: Int, in run: Run) -> Scenario.Step? {
        guard run.simulation.isWriting(node), hasInstantDisks && count <= 16 || run.hasTrappingWrite(at: node) else {
            return nil
        }
        return Scenario.Step(.sync, at: node)
    }

    /// The step that performs a move in a run; `nil` if its message or timer does not exist there.
    private func step(
        for move: Move, _ message: Message?, in run: Run, _ encoder: inout StateEncoder
    ) throws(StateEncoder.OpaqueField) -> Scenario.Step? {
        let node = id(move.node)
        switch move.kind {
        case .deliver, .duplicate:
            guard let message else { return nil }
            let held = run.simulation.heldMessages.filter { $0.from == message.from && $0.to == message.to }
            var index = held.indices.first
            if held.count > 1 {
                let wanted = try encoder.words(of: message.message)
                index = try encodings(of: held.map { $0.message }, &encoder).firstIndex(of: wanted)
            }
            return index.map { step(for: move, delivering: message, number: $0 + 1) }
        case .timer:
            let timers = try encodings(of: run.simulation.pendingTimers(of: node).map { $0.timer }, &encoder)
            let order = timers.indices.sorted { timers[$0].lexicographicallyPrecedes(timers[$1]) }
            return move.choice < order.count ? Scenario.Step(.timer, at: node, number: order[move.choice] + 1) : nil
        case .lose: return nil
        case .sync: return Scenario.Step(.sync, at: node)
        case .crashCleanly: return Scenario.Step(.crash(.cleanly), at: node)
        case .crashLosingUnsynced: return Scenario.Step(.crash(.losingUnsynced), at: node)
        case .restart: return Scenario.Step(.restart, at: node)
        case .request: return Scenario.Step(.request, at: node, label: operations[move.choice], number: move.client + 1)
        case .retry: return Scenario.Step(.retry, at: node, number: move.client + 1)
        }
    }

    /// The step that delivers the message with this number on its link.
    private func step(for move: Move, delivering message: Message, number: Int) -> Scenario.Step {
        let kind: Scenario.Step.Kind =
            move.kind == .deliver ? .deliver(from: message.from) : .duplicate(from: message.from)
        return Scenario.Step(kind, at: message.to, number: number)
    }

    // MARK: Components

    private func component(
        of node: NodeID, in run: Run, _ encoder: inout StateEncoder
    ) throws(StateEncoder.OpaqueField) -> Component {
        let timers = Unordered(elements: run.simulation.pendingTimers(of: node))
        let state = (id: node, node: run.simulation.state(of: node), timers: timers)
        let summary = Component.Summary(
            node: Int(node.rawValue) - 1, timerCount: timers.elements.count, isRunning: state.node.status == .running,
            isWriting: run.simulation.isWriting(node))
        return try Component(run.simulation.snapshot(of: node), state: state, summary: summary, &encoder)
    }

    private func monitor(of run: Run, _ encoder: inout StateEncoder) throws(StateEncoder.OpaqueField) -> Component {
        let monitor: Run.Monitor = run.monitor()
        guard Self.hasCustomDialect else { return try Component(monitor, state: monitor, &encoder) }
        return try Component(monitor, state: monitor.withoutDialect, &encoder)
    }

    private func sent(in run: Run, _ encoder: inout StateEncoder) throws(StateEncoder.OpaqueField) -> [Component] {
        var components: [Component] = []
        for message in run.simulation.heldMessages {
            let summary = Component.Summary(node: Int(message.to.rawValue) - 1, sender: Int(message.from.rawValue) - 1)
            components.append(try Component(message, state: message, summary: summary, &encoder))
        }
        return components
    }

    private func encodings<Value>(
        of values: [Value], _ encoder: inout StateEncoder
    ) throws(StateEncoder.OpaqueField) -> [[UInt32]] {
        var encodings: [[UInt32]] = []
        for value in values { encodings.append(try encoder.words(of: value)) }
        return encodings
    }

    private func id(_ index: Int) -> NodeID { NodeID(UInt64(index + 1)) }

    private func unbox<Value>(_ value: any Sendable) -> Value {
        guard let value = value as? Value else { fatalError("a search returns the components of its own model") }
        return value
    }
}

extension Subject {
    /// Whether the dialect only feeds metrics and diagrams, so that its state does not matter.
    static var hasCustomDialect: Bool { Dialect.self == CustomDialect<Self>.self }
}
