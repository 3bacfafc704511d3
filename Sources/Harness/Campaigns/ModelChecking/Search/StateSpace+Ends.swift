/// Where runs end once the faults have stopped.
///
/// From then on, a run takes only the moves that must happen: deliveries, timers, writes, restarts and requests. If it
/// is fair, so that it takes every move that it can take again and again, it ends in a bottom strongly connected
/// component of those moves and visits all of its states forever. A state without moves is the simplest such end.
///
/// Source: Baier and Katoen, "Principles of Model Checking", 2008, section 10.1.2.
extension StateSpace {
    /// States that no fair run leaves.
    struct End {
        /// The numbers of the states, in ascending order and so by their distance from the initial state.
        var states: [Int]
        /// Whether a bound suppressed a move in one of them, so that a real run may leave.
        var isCut: Bool
    }

    /// A state whose successors are being visited.
    private struct Frame {
        let state: Int
        var successors: [Int]
        var lowLink: UInt32
        /// Whether this state, or one that was reached from it in its component, leads out of the component.
        var hasExit = false
        var isCut: Bool
    }

    /// Finds the ends of a search without reduction and symmetry, by Tarjan's algorithm.
    ///
    /// - Parameter shouldContinue: Called now and then; `false` makes the result `nil`.
    func ends(shouldContinue: () -> Bool) -> [End]? {
        // For each state 0 before its visit, then its position on the stack from 1, and at last `finished`.
        var positions = [UInt32](repeating: 0, count: visited.count)
        let finished = UInt32.max
        var (stack, frames, ends, count): ([Int], [Frame], [End], Int) = ([], [], [], 0)
        func enter(_ state: Int) {
            stack.append(state)
            positions[state] = UInt32(stack.count)
            let (successors, isCut) = fairSuccessors(of: state)
            frames.append(Frame(state: state, successors: successors, lowLink: positions[state], isCut: isCut))
        }
        for root in positions.indices where positions[root] == 0 {
            enter(root)
            while let top = frames.indices.last {
                count += 1
                guard count % 65_536 != 0 || shouldContinue() else { return nil }
                if let next = frames[top].successors.popLast() {
                    if positions[next] == finished { frames[top].hasExit = true }
                    guard positions[next] == 0 else {
                        frames[top].lowLink = min(frames[top].lowLink, positions[next])
                        continue
                    }
                    enter(next)
                    continue
                }
                let frame = frames.removeLast()
                guard frame.lowLink == positions[frame.state] else {
                    frames[top - 1].lowLink = min(frames[top - 1].lowLink, frame.lowLink)
                    if frame.hasExit { frames[top - 1].hasExit = true }
                    if frame.isCut { frames[top - 1].isCut = true }
                    continue
                }
                let members = Int(frame.lowLink) - 1..<stack.count
                if !frame.hasExit { ends.append(End(states: stack[members].sorted(), isCut: frame.isCut)) }
                for state in stack[members] { positions[state] = finished }
                stack.removeSubrange(members)
                if top > 0 { frames[top - 1].hasExit = true }
            }
        }
        return ends.sorted { $0.states[0] < $1.states[0] }
    }

    /// The successors of a visited state by the moves that must happen, and whether a bound suppresses another one.
    private func fairSuccessors(of number: Int) -> (states: [Int], isCut: Bool) {
        let state = Array(visited.lists[number])
        var (moves, key, successor, states): ([Move], [UInt32], [UInt32], [Int]) = ([], [], [], [])
        listMoves(of: state.span, into: &moves)
        for move in moves where !move.isFault {
            // Only the bound on the depth leaves a move unexecuted or a successor unvisited.
            guard let outcome = outcome(of: move, in: state.span, &key), outcome.kind != .violation else {
                return ([], true)
            }
            guard outcome.kind != .impossible else { continue }
            apply(move, outcome, to: state.span, into: &successor)
            guard let next = visited.number(of: successor.span) else { return ([], true) }
            states.append(next)
        }
        let hasTimer = state.prefix(rules.nodeCount).contains { nodes.summaries[Int($0)].timerCount > 0 }
        return (states, hasTimer && !rules.timeouts.allowsMove(in: state[budgetIndex]))
    }
}
