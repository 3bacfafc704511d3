/// The depth-first search for a legal order of calls that respects real time, or only the order of each process.
///
/// The *frontier* holds the completed calls whose predecessors are all in the order. It determines which completed
/// calls are in the order, so a visited configuration is remembered as its frontier, its pending calls and its state.
/// A read-only call is taken as soon as it is legal. A pending call is skipped if it would not change the state, or if
/// an equal one is available before it.
///
/// Source: Wing and Gong, "Testing and verifying concurrent objects", JPDC 1993; Lowe, "Testing for
/// linearizability", 2017.
struct OrderSearch {
    /// Returns the state of a call's key after the call, or `nil` if the call is illegal.
    typealias Step = (Value, Call, inout TreeStore) -> Value?

    enum Outcome {
        case found
        /// The longest legal order found, the state after it, and the calls that could come next, all as in `calls`.
        case exhausted(order: [Int], state: Value, frontier: [Int])
        case undecided
    }

    private struct Frame {
        /// The call that led here, or -1.
        var call: Int = -1
        /// The frontier is `frontiers[start...]`, ordered by completion.
        var start: Int = 0
        /// An array with the state of each key.
        var state: Value = .null
        /// An array of flags for the pending calls in the order.
        var pending: Value = .null
        /// In real time, the first call that has not yet been in a frontier.
        var unseen: Int = 0
        /// The next candidate, in the frontier and then among the pending calls; -1 before the read-only calls.
        var cursor: Int = -1
        /// The number of completed calls in the order.
        var length: Int = 0
    }

    private let calls: [Call]
    private let isRealTime: Bool
    private let initial: Value
    private(set) var trees: TreeStore
    private var supply: ValueSupply?
    private var keyNumbers: [Int] = []
    private var keyDepth: Int = 0
    private var pending: [Int] = []
    /// For each call, the previous and next completed call of its process, and an earlier equal pending call; or -1.
    private var links: [(previous: Int, next: Int, twin: Int)] = []
    private var isTaken: [Bool]
    private var frames: [Frame] = []
    private var frontiers: [Int] = []
    private var visited: ValueStore = ValueStore()
    private var scratch: [Value] = []
    private var best: (order: [Int], state: Value, frontier: [Int], length: Int) = ([], .null, [], -1)
    /// How many frames still equal the start of the best order.
    private var agreed: Int = 0
    /// The work so far, in units that bound both time and memory.
    private(set) var steps: UInt64 = 0

    /// - Parameter calls: The calls in the order of their invocations.
    init(_ calls: [Call], isRealTime: Bool, initial: Value, trees: TreeStore, supply: ValueSupply? = nil) {
        (self.calls, self.isRealTime, self.initial, self.trees) = (calls, isRealTime, initial, trees)
        self.supply = supply
        isTaken = [Bool](repeating: false, count: calls.count)
        var (keys, processes, actions) = (Numbering(), Numbering(), Numbering())
        var (lastOfProcess, lastOfAction) = ([Int](repeating: -1, count: calls.count), [Int]())
        for (number, call) in calls.enumerated() {
            keyNumbers.append(keys.add(call.key))
            let process = processes.add(call.process)
            links.append((lastOfProcess[process], -1, -1))
            if !call.isPending {
                if lastOfProcess[process] >= 0 { links[lastOfProcess[process]].next = number }
                lastOfProcess[process] = number
                continue
            }
            pending.append(number)
            guard call.kind != .custom else { continue }
            let place = self.trees.join(call.key, Value(small: Int64(call.kind.rawValue)))
            let action = actions.add(place, self.trees.join(call.first, call.second))
            if action == lastOfAction.count { lastOfAction.append(-1) }
            (links[number].twin, lastOfAction[action]) = (lastOfAction[action], number)
        }
        keyDepth = TreeStore.depth(for: keys.count)
    }

    mutating func run(limit: UInt64, step: Step, shouldContinue: (UInt64) -> Bool) -> Outcome {
        var root = Frame()
        if isRealTime {
            extendFrontier(of: &root)
        } else {
            for number in calls.indices where !calls[number].isPending && links[number].previous < 0 {
                insert(number, from: 0)
            }
        }
        frames = [root]
        var nextPoll: UInt64 = 1 << 16
        while let top = frames.last {
            if frontiers.count == top.start { return .found }
            if steps >= limit { return .undecided }
            if steps >= nextPoll {
                guard shouldContinue(steps) else { return .undecided }
                nextPoll = steps + 1 << 16
            }
            let nodes = trees.count
            if let (number, state) = nextMove(step) { take(number, state) } else { backtrack() }
            steps += UInt64(trees.count - nodes)
        }
        return .exhausted(order: best.order, state: flipped(best.state), frontier: best.frontier)
    }

    /// Exchanges the initial state and `null`, since the array of states starts with `null` for every key.
    private func flipped(_ state: Value) -> Value { state == initial ? .null : state == .null ? initial : state }

    private mutating func apply(_ number: Int, to states: Value, _ step: Step) -> Value? {
        steps += 1
        let old = flipped(trees.element(keyNumbers[number], of: states, depth: keyDepth))
        guard let new = step(old, calls[number], &trees) else { return nil }
        if new == old { return states }
        if supply?.isNeeded(old, after: number) == true { return nil }
        return trees.setting(keyNumbers[number], of: states, depth: keyDepth, to: flipped(new))
    }

    /// The next legal call from the top frame, with the state after it.
    private mutating func nextMove(_ step: Step) -> (Int, Value)? {
        var top = frames[frames.count - 1]
        defer { frames[frames.count - 1].cursor = top.cursor }
        let width = frontiers.count - top.start
        if top.cursor < 0 {
            top.cursor = 0
            for place in top.start..<frontiers.count where calls[frontiers[place]].isReadOnly {
                guard let state = apply(frontiers[place], to: top.state, step) else { continue }
                top.cursor = width + pending.count
                return (frontiers[place], state)
            }
        }
        while top.cursor < width {
            let number = frontiers[top.start + top.cursor]
            top.cursor += 1
            if !calls[number].isReadOnly, let state = apply(number, to: top.state, step) { return (number, state) }
        }
        while top.cursor < width + pending.count {
            let number = pending[top.cursor - width]
            top.cursor += 1
            if isRealTime, calls[number].invoked > calls[frontiers[top.start]].completed { return nil }
            guard isAvailable(number), links[number].twin < 0 || !isAvailable(links[number].twin) else {
                steps += UInt64(top.cursor % 16 == 0 ? 1 : 0)
                continue
            }
            if let state = apply(number, to: top.state, step), state != top.state { return (number, state) }
        }
        return nil
    }

    /// Whether a pending call is not in the order, and the earlier calls of its process allow it.
    private func isAvailable(_ number: Int) -> Bool {
        !isTaken[number] && (isRealTime || links[number].previous < 0 || isTaken[links[number].previous])
    }

    /// Appends a call to the order, unless that leads to a visited configuration.
    private mutating func take(_ number: Int, _ state: Value) {
        var frame = frames[frames.count - 1]
        let old = frame.start..<frontiers.count
        (frame.call, frame.start, frame.state, frame.cursor) = (number, frontiers.count, state, -1)
        for place in old where frontiers[place] != number { frontiers.append(frontiers[place]) }
        if calls[number].isPending {
            let depth = TreeStore.depth(for: calls.count)
            frame.pending = trees.setting(number, of: frame.pending, depth: depth, to: Value(true))
        } else {
            frame.length += 1
            if isRealTime {
                extendFrontier(of: &frame)
            } else if links[number].next >= 0 {
                insert(links[number].next, from: frame.start)
            }
        }
        scratch.append(frame.state)
        scratch.append(frame.pending)
        for place in frame.start..<frontiers.count { scratch.append(Value(small: Int64(frontiers[place]))) }
        steps += UInt64(scratch.count / 4)
        let known = visited.collectionCount
        guard visited.add(.list, popping: &scratch, from: 0).index == known else {
            return frontiers.removeLast(frontiers.count - frame.start)
        }
        isTaken[number] = true
        supply?.count(number, -1)
        frames.append(frame)
    }

    /// Adds the calls that were invoked before the first call of the frontier completed.
    private mutating func extendFrontier(of frame: inout Frame) {
        while frame.unseen < calls.count {
            let call = calls[frame.unseen]
            if frontiers.count > frame.start, call.invoked > calls[frontiers[frame.start]].completed { return }
            if !call.isPending { insert(frame.unseen, from: frame.start) }
            frame.unseen += 1
        }
    }

    private mutating func insert(_ number: Int, from start: Int) {
        var place = frontiers.count
        while place > start, calls[frontiers[place - 1]].completed > calls[number].completed { place -= 1 }
        frontiers.insert(number, at: place)
    }

    private mutating func backtrack() {
        let top = frames[frames.count - 1]
        if top.length > best.length {
            best.order.removeLast(best.order.count - agreed)
            for frame in frames[(agreed + 1)...] { best.order.append(frame.call) }
            (best.state, best.frontier, best.length) = (top.state, Array(frontiers[top.start...]), top.length)
            agreed = best.order.count
        }
        frames.removeLast()
        frontiers.removeLast(frontiers.count - top.start)
        guard top.call >= 0 else { return }
        agreed = min(agreed, frames.count - 1)
        isTaken[top.call] = false
        supply?.count(top.call, 1)
    }
}
