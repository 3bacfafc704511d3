/// The states and transitions that a search has found so far.
///
/// A global state is a list of words: the number of each node's state, the number of the monitor, the spent budgets,
/// the exclusive node, and the ``arranged(_:)`` numbers of the messages in flight. The code of a machine runs once for
/// each pair of its state and an input; every other global state that has this pair reuses the outcome.
struct StateSpace: Sendable {
    /// The cached result of a move.
    struct Outcome: Sendable {
        enum Kind: UInt8 {
            /// The node changes, and the monitor neither influences nor sees the move.
            case local
            /// The node and the monitor change.
            case observed
            case impossible
            case violation
        }

        var kind: Kind
        var node: UInt32 = 0
        var monitor: UInt32 = 0
        /// The index in ``StateSpace/sentMessages``.
        var sent = 0
    }

    let rules: MoveRules
    /// Every permutation of the symmetric nodes, the identity first; empty without symmetry.
    let renamings: [[Int]]

    var nodes: Components
    var monitors: Components
    var messages: Components

    /// The keys of ``outcomes``; see ``makeKey(_:of:in:isLocal:)``.
    private var outcomeKeys = WordTable()
    private var outcomes: [Outcome] = []
    /// Lists of messages, of which the first is empty.
    private(set) var sentMessages = WordTable()
    /// The list of the messages that the nodes send when they start.
    var initialList = 0

    /// The visited states, or with symmetry the least renaming of each.
    var visited = WordTable()
    /// For each visited state, its predecessor and the move that led from there.
    var origins: [(parent: UInt32, move: Move)] = []

    init(rules: MoveRules, renamings: [[Int]]) {
        self.rules = rules
        self.renamings = renamings
        nodes = Components(renamings: renamings)
        monitors = Components(renamings: renamings)
        messages = Components(renamings: renamings)
        let none: [UInt32] = []
        sentMessages.insert(none.span)
    }

    var monitorIndex: Int { rules.nodeCount }
    /// The word whose four bytes count the timeouts, duplicates, crashes and requests; see ``MoveRules/Budget``.
    var budgetIndex: Int { rules.nodeCount &+ 1 }
    /// The word that is 0, or one more than the index of the only node that may move next.
    var exclusiveIndex: Int { rules.nodeCount &+ 2 }
    var messagesIndex: Int { rules.nodeCount &+ 3 }

    /// The bytes that the tables are about to need for growing.
    var growthBytes: Int {
        [visited, outcomeKeys, nodes.encodings, monitors.encodings].reduce(0) { $0 + $1.growthBytes }
    }

    func node(of move: Move) -> Int { move.message.map { messages.summaries[$0].node } ?? move.node }

    /// The moves from the initial state to a visited one.
    func path(to state: Int) -> [Move] {
        var moves: [Move] = []
        var current = state
        while current != 0 {
            moves.append(origins[current].move)
            current = Int(origins[current].parent)
        }
        return moves.reversed()
    }

    // MARK: Outcomes

    /// Writes all that the outcome of a move depends on or, if `isLocal`, all that its node's part depends on.
    func makeKey(_ key: inout [UInt32], of move: Move, in state: Span<UInt32>, isLocal: Bool) {
        key.removeAll(keepingCapacity: true)
        key.append(move.asInput.rawValue)
        key.append(state[node(of: move)])
        guard !isLocal else { return }
        key.append(state[monitorIndex])
        if rules.monitorSeesNodes { for node in 0..<rules.nodeCount { key.append(state[node]) } }
    }

    /// The node's part of the outcome of a move, if it has been executed with any monitor.
    func localOutcome(of move: Move, in state: Span<UInt32>, _ key: inout [UInt32]) -> Outcome? {
        guard !move.isFromClient else { return nil }
        makeKey(&key, of: move, in: state, isLocal: true)
        return outcomeKeys.number(of: key.span).map { outcomes[$0] }
    }

    /// The outcome of a move, or `nil` if it has not been executed; `key` is then the first key that is missing.
    func outcome(of move: Move, in state: Span<UInt32>, _ key: inout [UInt32]) -> Outcome? {
        if move.kind == .lose { return Outcome(kind: .local, node: state[node(of: move)]) }
        if !move.isFromClient {
            guard let local = localOutcome(of: move, in: state, &key) else { return nil }
            if local.kind == .local { return local }
        }
        makeKey(&key, of: move, in: state, isLocal: false)
        return outcomeKeys.number(of: key.span).map { outcomes[$0] }
    }

    mutating func record(_ outcome: Outcome, of move: Move, in state: Span<UInt32>) {
        var key: [UInt32] = []
        for isLocal in [true, false] where isLocal ? !move.isFromClient : outcome.kind != .local {
            makeKey(&key, of: move, in: state, isLocal: isLocal)
            if outcomeKeys.insert(key.span).isNew { outcomes.append(outcome) }
        }
    }

    /// Numbers messages, and returns the index of their list in ``sentMessages``.
    mutating func list(of sent: [Component], _ encoder: inout StateEncoder) throws(StateEncoder.OpaqueField) -> Int {
        var numbers: [UInt32] = []
        for message in sent { numbers.append(try messages.number(of: message, &encoder)) }
        numbers = arranged(numbers)
        return sentMessages.insert(numbers.span).number
    }

    /// Sorts messages by their numbers or, on ordered links, by their links and then in the order of sending.
    func arranged(_ numbers: [UInt32]) -> [UInt32] {
        numbers.count < 2 ? numbers : numbers.sorted { rank(of: $0) < rank(of: $1) }
    }

    /// Messages of equal rank keep their order, and only the first of them can arrive.
    @inline(__always)
    func rank(of message: UInt32) -> Int {
        rules.links.areOrdered ? messages.summaries[Int(message)].link : Int(message)
    }

    /// Adds a list of ``sentMessages`` to a state.
    func addMessages(_ list: Int, to state: inout [UInt32]) {
        for index in sentMessages.lists.range(list) {
            let message = sentMessages.lists.words[index]
            var position = state.count
            while position > messagesIndex, rank(of: state[position &- 1]) > rank(of: message) { position &-= 1 }
            // A message that can be duplicated without limit gains nothing from a second copy.
            if rules.keepsMessages, position > messagesIndex, state[position &- 1] == message { continue }
            state.insert(message, at: position)
        }
    }
}
