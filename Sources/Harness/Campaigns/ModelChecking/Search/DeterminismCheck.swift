/// Repeats the steps of a search on machines that are built anew, and compares the results.
///
/// A search runs each step once, and compares sets and dictionaries without their order. Repeating a step on a copy
/// would not reveal that it depends on that order, because a copy keeps it: Swift derives it from the address at which
/// the storage was first allocated. So each round makes new machines, and leads them to their states by the same steps.
/// The first round repeats all steps. Later ones repeat those that have not yet seen every two elements of their sets
/// and dictionaries in both orders.
struct DeterminismCheck {
    /// A step of one node, with a global state in which it was executed.
    private struct Step {
        let state: [UInt32]
        let move: Move
        let outcome: StateSpace.Outcome
    }

    /// The state of a node, or a message.
    private enum Part: Hashable {
        case node(UInt32)
        case message(UInt32)
    }

    /// A round shows two elements in the other order with a chance of about a half, so this many miss it once in 10^10.
    private static var roundLimit: Int { 40 }

    var initialState: [UInt32] = []
    /// What the check has left out.
    private(set) var notes: [String] = []
    private var keys = WordTable()
    private var steps: [Step] = []
    /// The step that first produced each part that the initial state lacks.
    private var origins: [Part: Int] = [:]
    /// The memory of earlier rounds, which is kept so that later ones get other addresses.
    private var retained: [any Sendable] = []

    mutating func add(_ move: Move, in state: [UInt32], _ outcome: StateSpace.Outcome, of space: StateSpace) {
        let key = [move.asInput.rawValue, state[space.node(of: move)], outcome.node, UInt32(outcome.sent)]
        guard keys.insert(key.span).isNew else { return }
        let results = [Part.node(outcome.node)] + space.sentMessages.lists[outcome.sent].map { .message($0) }
        for part in results where origins[part] == nil { origins[part] = steps.count }
        steps.append(Step(state: state, move: move, outcome: outcome))
    }

    /// Throws if a step has another result than it had in the search.
    ///
    /// - Parameter executions: The number of moves that the search has executed.
    mutating func run(
        _ model: any Model, _ space: StateSpace, executions: Int, shouldContinue: () -> Bool
    ) throws(Search.Interruption) {
        guard model.rebuilt() != nil else { return }
        for number in initialState.prefix(space.rules.nodeCount) { origins[.node(number)] = nil }
        for number in initialState[space.messagesIndex...] { origins[.message(number)] = nil }
        var unseen: [Part: UnseenOrders] = [:]
        for part in steps.flatMap({ inputs(of: $0, space) }) where unseen[part] == nil {
            switch part {
            case .node(let number): unseen[part] = UnseenOrders(besides: space.nodes.orders[Int(number)])
            case .message(let number): unseen[part] = UnseenOrders(besides: space.messages.orders[Int(number)])
            }
        }
        // Up to about a second of an optimised build, or a quarter of the search's work.
        let count = min(steps.count, max(executions / 4, 10_000))
        if count < steps.count { notes.append("\(count) of \(steps.count) steps were checked in full for determinism") }
        // More full rounds find what no state shows, such as a random number or a temporary set. They may add a
        // sixteenth to the work, or a few hundredths of a second. Encoding 4 KiB takes about as long as a step.
        let words = space.nodes.encodings.lists.words.count + space.messages.encodings.lists.words.count
        let fullRounds = max(max(executions / 16, 256) / (count + 1 + words / 1_024), 1)
        for round in 0..<Self.roundLimit {
            unseen = unseen.filter { !$0.value.isEmpty }
            guard round < fullRounds || !unseen.isEmpty, let model = model.rebuilt() else { return }
            var isNeeded = steps.enumerated().map { index, step in
                round < fullRounds && index < count || inputs(of: step, space).contains { unseen[$0] != nil }
            }
            for index in steps.indices.reversed() where isNeeded[index] {
                for case let origin? in inputs(of: steps[index], space).map({ origins[$0] }) { isNeeded[origin] = true }
            }
            let parts = try repeatSteps(steps.indices.filter { isNeeded[$0] }, model, space, shouldContinue)
            for (part, component) in parts where !component.orders.isEmpty {
                unseen[part]?.remove(component.orders)
                retained.append(component.value)
            }
            // This takes the small blocks that temporary sets have just freed.
            retained.append((0..<24).map { [UInt8](repeating: 0, count: $0 * 16 + 1) })
        }
        guard unseen.values.contains(where: { !$0.isEmpty }) else { return }
        notes.append("only one order of a Set or a Dictionary was tried: machines share it, or hash seeds are fixed")
    }

    private func inputs(of step: Step, _ space: StateSpace) -> [Part] {
        [.node(step.state[space.node(of: step.move)])] + (step.move.message.map { [.message(UInt32($0))] } ?? [])
    }

    /// Starts the nodes of a new model and repeats steps, and returns the parts that they have produced.
    private func repeatSteps(
        _ indices: [Int], _ model: any Model, _ space: StateSpace, _ shouldContinue: () -> Bool
    ) throws(Search.Interruption) -> [Part: Component] {
        var encoder = StateEncoder()
        var parts: [Part: Component] = [:]
        func accept(_ nodes: [Component], _ sent: [Component], as expected: [UInt32], from origin: Int?) -> Bool {
            let nodeNumbers = nodes.compactMap { space.nodes.number(ofKnown: $0) }
            let sentNumbers = sent.compactMap { space.messages.number(ofKnown: $0) }
            guard nodes.count + sent.count == expected.count, nodeNumbers + space.arranged(sentNumbers) == expected
            else { return false }
            let all = zip(nodeNumbers.map { Part.node($0) } + sentNumbers.map { .message($0) }, nodes + sent)
            for (part, component) in all where origins[part] == origin && parts[part] == nil { parts[part] = component }
            return true
        }
        let expected = Array(initialState.prefix(space.rules.nodeCount)) + space.sentMessages.lists[space.initialList]
        guard let initial = try? model.initialState(&encoder),
            accept(initial.nodes, initial.messages, as: expected, from: nil)
        else { throw .nondeterministic("the start of the nodes") }
        for index in indices {
            guard index % 64 != 0 || shouldContinue() else { throw .stopped }
            let step = steps[index]
            var invocation = Invocation(step.move, in: step.state, of: space)
            invocation.replace(with: inputs(of: step, space).compactMap { parts[$0]?.value })
            let expected = [step.outcome.node] + space.sentMessages.lists[step.outcome.sent]
            guard case .performed(let change?, _)? = try? model.execute(invocation, &encoder),
                accept([change.node], change.sent, as: expected, from: index)
            else { throw .nondeterministic(model.description(of: invocation)) }
        }
        return parts
    }
}

/// The orders of two elements that the sets and dictionaries of a value have not had yet.
private struct UnseenOrders {
    private var pairs: [(container: Int, first: Int, second: Int)] = []

    /// Takes at most eight elements of each container, whose 28 pairs need about six rounds.
    init(besides orders: [[Int]]) {
        for (container, order) in Self.identified(orders) {
            for later in order.indices.prefix(8) { pairs += order[..<later].map { (container, order[later], $0) } }
        }
    }

    var isEmpty: Bool { pairs.isEmpty }

    mutating func remove(_ orders: [[Int]]) {
        let orders = Self.identified(orders)
        pairs.removeAll { pair in orders[pair.container]?.first { $0 == pair.first || $0 == pair.second } == pair.first
        }
    }

    /// Identifies containers by their contents, because one in a dictionary has no fixed position.
    private static func identified(_ orders: [[Int]]) -> [Int: [Int]] {
        var identified: [Int: [Int]] = [:]
        for order in orders {
            var container = order.reduce(0, &+)
            while identified[container] != nil { container &+= 1 }
            identified[container] = order
        }
        return identified
    }
}
