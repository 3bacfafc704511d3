/// States that wait to be expanded.
struct Frontier: Sendable {
    var states = WordLists()
    /// The number of each state among the visited ones.
    var numbers: [UInt32] = []
}

/// The result of expanding some states of a frontier.
struct Expansion: Sendable {
    /// The successors that were not visited yet.
    var successors = WordLists()
    /// With symmetry, the least renaming of each successor.
    var keys = WordLists()
    var origins: [(parent: UInt32, move: Move)] = []
    var transitionCount = 0
    /// The first move that violates a property.
    var violation: (parent: UInt32, move: Move)?
    /// The states that cannot be expanded before their ``missingMoves`` are executed, by index in the frontier.
    var postponed: [Int] = []
    /// One move for each outcome that is missing.
    var missingMoves: [(state: Int, move: Move)] = []
    var missingKeys = WordTable()
}

extension StateSpace {
    /// Buffers that an expansion reuses.
    private struct Scratch {
        var moves: [Move] = []
        var outcomes: [Outcome] = []
        var key: [UInt32] = []
        var successor: [UInt32] = []
        var renamed: [UInt32] = []
    }

    /// Lists the successors of states without changing anything, so that threads can share the work.
    func expand(_ indices: ArraySlice<Int>, of frontier: Frontier) -> Expansion {
        var expansion = Expansion()
        var scratch = Scratch()
        let words = frontier.states.words
        for index in indices {
            let state = words.span.extracting(frontier.states.range(index))
            listMoves(of: state, into: &scratch.moves)
            scratch.outcomes.removeAll(keepingCapacity: true)
            for position in 0..<scratch.moves.count {
                let move = scratch.moves[position]
                if let outcome = outcome(of: move, in: state, &scratch.key) {
                    scratch.outcomes.append(outcome)
                } else if expansion.missingKeys.insert(scratch.key.span).isNew {
                    expansion.missingMoves.append((index, move))
                }
            }
            if scratch.outcomes.count < scratch.moves.count {
                expansion.postponed.append(index)
            } else {
                addSuccessors(of: state, numbered: frontier.numbers[index], &scratch, to: &expansion)
            }
        }
        return expansion
    }

    func listMoves(of state: Span<UInt32>, into moves: inout [Move]) {
        moves.removeAll(keepingCapacity: true)
        let (spent, exclusive) = (state[budgetIndex], Int(state[exclusiveIndex]) &- 1)
        for index in messagesIndex..<state.count
        where index == messagesIndex || rank(of: state[index]) != rank(of: state[index &- 1]) {
            let node = messages.summaries[Int(state[index])].node
            guard exclusive < 0 || node == exclusive else { continue }
            let isRunning = nodes.summaries[Int(state[node])].isRunning
            if rules.links.hasLossMoves, rules.links.areLossy || !isRunning {
                moves.append(Move(.lose, message: state[index]))
            }
            guard isRunning else { continue }
            if !rules.keepsMessages { moves.append(Move(.deliver, message: state[index])) }
            if rules.duplicates.allowsMove(in: spent) { moves.append(Move(.duplicate, message: state[index])) }
        }
        for node in 0..<rules.nodeCount where exclusive < 0 || node == exclusive {
            let summary = nodes.summaries[Int(state[node])]
            guard summary.isRunning else {
                moves.append(Move(.restart, node: node))
                continue
            }
            if summary.isWriting { moves.append(Move(.sync, node: node)) }
            if rules.timeouts.allowsMove(in: spent) {
                for timer in 0..<summary.timerCount { moves.append(Move(.timer, node: node, choice: timer)) }
            }
            if rules.requests.allowsMove(in: spent), rules.clients.targets.contains(node) {
                listRequests(to: node, after: rules.requests.spent(in: spent), into: &moves)
            }
            guard rules.crashes.allowsMove(in: spent) else { continue }
            moves.append(Move(.crashLosingUnsynced, node: node))
            if summary.isWriting { moves.append(Move(.crashCleanly, node: node)) }
        }
    }

    /// Lists the requests and retries; clients are interchangeable, so only one that has been idle so far is tried.
    private func listRequests(to node: Int, after count: Int, into moves: inout [Move]) {
        for client in 0..<min(count + 1, rules.clients.count) {
            if rules.clients.canRetry { moves.append(Move(.retry, node: node, client: client)) }
            guard rules.clients.haveState || client == min(count, rules.clients.count - 1) else { continue }
            for operation in 0..<rules.clients.operationCount {
                moves.append(Move(.request, node: node, choice: operation, client: client))
            }
        }
    }

    private func addSuccessors(
        of state: Span<UInt32>, numbered parent: UInt32, _ scratch: inout Scratch, to expansion: inout Expansion
    ) {
        for position in 0..<scratch.moves.count {
            let (move, outcome) = (scratch.moves[position], scratch.outcomes[position])
            guard outcome.kind != .impossible else { continue }
            expansion.transitionCount &+= 1
            guard outcome.kind != .violation else {
                expansion.violation = expansion.violation ?? (parent, move)
                continue
            }
            let node = node(of: move)
            let isSilent = sentMessages.lists.range(outcome.sent).isEmpty
            let monitor = outcome.kind == .local ? state[monitorIndex] : outcome.monitor
            if isSilent, outcome.node == state[node], monitor == state[monitorIndex] {
                // The successor is this state, or one that has fewer messages or budgets and so can do less. On an
                // ordered link it can do more, because the next message can arrive.
                let isUseless =
                    move.removesMessage
                    ? rules.isReducing && !rules.links.areOrdered : rules.isReducing || rules.cost(of: move) == 0
                if isUseless { continue }
            }
            apply(move, outcome, to: state, into: &scratch.successor)
            guard !isVisited(&scratch) else { continue }
            // Nobody else can notice this move, so any path can postpone it until the node's next one, or omit it.
            // Source: the right movers of Lipton, "Reduction: a method of proving properties of parallel programs".
            if rules.isReducing, isSilent, outcome.kind == .local {
                scratch.successor[exclusiveIndex] = UInt32(node &+ 1)
                guard !isVisited(&scratch) else { continue }
            }
            expansion.successors.append(scratch.successor.span)
            if !renamings.isEmpty { expansion.keys.append(scratch.key.span) }
            expansion.origins.append((parent, move))
        }
    }

    /// Writes the successor of a state.
    @inline(__always)
    func apply(_ move: Move, _ outcome: Outcome, to state: Span<UInt32>, into successor: inout [UInt32]) {
        successor.removeAll(keepingCapacity: true)
        var removed = move.removesMessage ? move.message ?? -1 : -1
        for index in state.indices {
            guard index < messagesIndex || Int(state[index]) != removed else {
                removed = -1
                continue
            }
            successor.append(state[index])
        }
        successor[node(of: move)] = outcome.node
        if outcome.kind != .local { successor[monitorIndex] = outcome.monitor }
        successor[budgetIndex] &+= rules.cost(of: move)
        successor[exclusiveIndex] = 0
        addMessages(outcome.sent, to: &successor)
    }

    /// Whether the successor has been visited; with symmetry, this leaves its least renaming in the key.
    private func isVisited(_ scratch: inout Scratch) -> Bool {
        guard !renamings.isEmpty else { return visited.number(of: scratch.successor.span) != nil }
        var (least, renamed) = ([UInt32](), [UInt32]())
        swap(&least, &scratch.key)
        swap(&renamed, &scratch.renamed)
        findLeastRenaming(of: scratch.successor, &least, &renamed)
        swap(&least, &scratch.key)
        swap(&renamed, &scratch.renamed)
        return visited.number(of: scratch.key.span) != nil
    }
}
