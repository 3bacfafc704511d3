import Scenarios

/// A breadth-first search of a model's states, which therefore finds a shortest path to a violation.
///
/// Threads list successors and execute moves while the tables stay unchanged. One thread then adds their results in a
/// fixed order, so that counts and counterexamples do not depend on the number of threads.
struct Search {
    /// Why a search ends before it has visited every state.
    enum Interruption: Error {
        /// The last of these moves violates a property.
        case violation([Move])
        case stopped
        case outOfMemory
        case opaque(StateEncoder.OpaqueField)
        /// The nodes that were declared symmetric are not, for this reason.
        case asymmetric(String)
        /// This step had different results for the same state and input.
        case nondeterministic(String)
    }

    private let model: any Model
    private let options: ExploreOptions
    private let workers: Workers
    private let initialMemory = ResidentMemory.bytes
    private var lastMemoryCheck = ContinuousClock.now
    private var encoder = StateEncoder()
    private var symmetryCheck = SymmetryCheck()
    private(set) var determinismCheck = DeterminismCheck()
    /// For each `sometimes` in the code that a step has evaluated, whether it was ever true.
    private(set) var marks: [String: Bool] = [:]
    private(set) var space: StateSpace
    private(set) var statistics = ExploreStatistics()

    /// The number of states that are expanded together, and that of moves that are executed together.
    private static var batchSizes: (states: Int, moves: Int) { (4_096, 512) }

    init(_ model: any Model, _ options: ExploreOptions) {
        self.model = model
        self.options = options
        workers = Workers(count: options.jobs)
        let renamings = StateSpace.renamings(of: model.symmetricNodes, among: model.rules.nodeCount)
        space = StateSpace(rules: model.rules, renamings: renamings)
    }

    /// Visits every state within the bounds.
    ///
    /// - Parameter shouldContinue: Called after every batch of work.
    mutating func run(shouldContinue: (ExploreStatistics) -> Bool) throws(Interruption) {
        var frontier = try start()
        while !frontier.numbers.isEmpty {
            statistics.isCutAtDepth = statistics.depth == options.depth
            guard !statistics.isCutAtDepth else { break }
            var next = Frontier()
            for first in stride(from: 0, to: frontier.numbers.count, by: Self.batchSizes.states) {
                var pending = Array(first..<min(first + Self.batchSizes.states, frontier.numbers.count))
                while !pending.isEmpty { pending = try expand(pending, of: frontier, into: &next, shouldContinue) }
            }
            if !next.numbers.isEmpty { statistics.depth += 1 }
            frontier = next
        }
        let statistics = statistics
        try determinismCheck.run(model, space, executions: statistics.executions) { shouldContinue(statistics) }
    }

    private mutating func start() throws(Interruption) -> Frontier {
        var state: [UInt32] = []
        do {
            guard let initial = try model.initialState(&encoder) else { throw Interruption.violation([]) }
            for node in initial.nodes { state.append(try space.nodes.number(of: node, &encoder)) }
            state += [try space.monitors.number(of: initial.monitor, &encoder), 0, 0]
            space.initialList = try space.list(of: initial.messages, &encoder)
            space.addMessages(space.initialList, to: &state)
            note(initial.marks)
        } catch {
            throw (error as? StateEncoder.OpaqueField).map { .opaque($0) } ?? .violation([])
        }
        var (key, renamed) = (state, state)
        for renaming in space.renamings.indices {
            space.rename(state, by: renaming, into: &renamed)
            if renaming == 0 { key = renamed }
            guard renamed == key else { throw .asymmetric("their initial states differ in more than their ids") }
        }
        space.visited.insert(key.span)
        space.origins.append((0, Move(rawValue: 0)))
        statistics.states = 1
        determinismCheck.initialState = state
        var frontier = Frontier(numbers: [0])
        frontier.states.append(state.span)
        return frontier
    }

    /// Expands the states whose outcomes are known, and executes the moves that the others lack.
    ///
    /// - Returns: The states that remain to be expanded.
    private mutating func expand(
        _ indices: [Int], of frontier: Frontier, into next: inout Frontier,
        _ shouldContinue: (ExploreStatistics) -> Bool
    ) throws(Interruption) -> [Int] {
        let expansions = workers.map(over: indices.count, leastPerPiece: 64) { [space] range in
            space.expand(indices[range], of: frontier)
        }
        var missingKeys = WordTable()
        var missingMoves: [(state: Int, move: Move)] = []
        for expansion in expansions {
            if let (parent, move) = expansion.violation { throw .violation(space.path(to: Int(parent)) + [move]) }
            let keys = expansion.missingKeys.lists
            for (index, missing) in expansion.missingMoves.enumerated()
            where missingKeys.insert(keys.words.span.extracting(keys.range(index))).isNew {
                missingMoves.append(missing)
            }
        }
        for expansion in expansions { visit(expansion, into: &next) }
        try poll(shouldContinue)
        for first in stride(from: 0, to: missingMoves.count, by: Self.batchSizes.moves) {
            try execute(Array(missingMoves[first...].prefix(Self.batchSizes.moves)), in: frontier)
            try poll(shouldContinue)
        }
        return expansions.flatMap { $0.postponed }
    }

    private mutating func visit(_ expansion: Expansion, into next: inout Frontier) {
        let (keys, successors) = (space.renamings.isEmpty ? expansion.successors : expansion.keys, expansion.successors)
        let (keyWords, successorWords) = (keys.words, successors.words)
        for index in 0..<successors.count {
            let (number, isNew) = space.visited.insert(keyWords.span.extracting(keys.range(index)))
            guard isNew else { continue }
            space.origins.append(expansion.origins[index])
            next.states.append(successorWords.span.extracting(successors.range(index)))
            next.numbers.append(UInt32(number))
        }
        statistics.states = space.visited.count
        statistics.transitions += expansion.transitionCount
    }

    private mutating func poll(_ shouldContinue: (ExploreStatistics) -> Bool) throws(Interruption) {
        if ContinuousClock.now - lastMemoryCheck > .milliseconds(5) {
            lastMemoryCheck = .now
            statistics.memoryBytes = max(statistics.memoryBytes, ResidentMemory.bytes - initialMemory)
        }
        // States and messages are numbered in 32 and 28 bits.
        let hasNumbers = statistics.states < 1 << 31 && space.messages.values.count < 1 << 27
        guard hasNumbers, statistics.memoryBytes + space.growthBytes <= options.memoryBytes else { throw .outOfMemory }
        guard shouldContinue(statistics) else { throw .stopped }
    }

    // MARK: Executing moves

    private mutating func execute(_ moves: [(state: Int, move: Move)], in frontier: Frontier) throws(Interruption) {
        let pieces = workers.map(over: moves.count, leastPerPiece: 8) { [space, model] range in
            var encoder = StateEncoder()
            return moves[range].map { index, move in
                Result { () throws(StateEncoder.OpaqueField) in
                    try model.execute(Invocation(move, in: Array(frontier.states[index]), of: space), &encoder)
                }
            }
        }
        statistics.executions += moves.count
        for (result, (index, move)) in zip(pieces.joined(), moves) {
            let state = Array(frontier.states[index])
            let outcome: StateSpace.Outcome
            do { outcome = try self.outcome(of: result.get(), move, in: state) } catch { throw .opaque(error) }
            space.record(outcome, of: move, in: state.span)
            guard !space.renamings.isEmpty, let message = move.message, [.local, .observed].contains(outcome.kind),
                !symmetryCheck.add(message: UInt32(message), to: state[space.node(of: move)], outcome, in: space)
            else { continue }
            throw .asymmetric("a message has different effects depending on which of them sends or receives it")
        }
    }

    private mutating func outcome(
        of execution: Execution, _ move: Move, in state: [UInt32]
    ) throws(StateEncoder.OpaqueField) -> StateSpace.Outcome {
        switch execution {
        case .impossible: return StateSpace.Outcome(kind: .impossible)
        case .violation: return StateSpace.Outcome(kind: .violation)
        case .performed(let change, let monitor):
            var key: [UInt32] = []
            var outcome = space.localOutcome(of: move, in: state.span, &key) ?? StateSpace.Outcome(kind: .local)
            if let change {
                outcome.node = try space.nodes.number(of: change.node, &encoder)
                outcome.sent = try space.list(of: change.sent, &encoder)
                determinismCheck.add(move, in: state, outcome, of: space)
                note(change.marks)
            }
            outcome.kind = monitor == nil ? .local : .observed
            if let monitor { outcome.monitor = try space.monitors.number(of: monitor, &encoder) }
            return outcome
        }
    }

    private mutating func note(_ evaluated: [CodeMark]) {
        for mark in evaluated { marks[mark.text] = mark.count > 0 || marks[mark.text] == true }
    }
}
