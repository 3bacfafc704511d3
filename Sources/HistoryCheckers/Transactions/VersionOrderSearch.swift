import MeshCore

/// Decides whether the versions that no read has ordered can be ordered without a forbidden cycle.
///
/// The problem is NP-complete, but real time predicts most of the answer. The search keeps a topological order of the
/// graph, which implies a version order. Where two neighboring versions contradict it, the search assumes an order for
/// that pair and adds the resulting edges. A cycle reverses the latest assumption that it rests on. If it rests on
/// none, the cycles that led to it prove that no order exists.
///
/// Source: Papadimitriou, "The Serializability of Concurrent Database Updates", 1979 (polygraphs); Ginsberg, "Dynamic
/// Backtracking", 1993; Marchetti-Spaccamela et al., "Maintaining a Topological Order Under Edge Insertions", 1996.
struct VersionOrderSearch {
    enum Result {
        case found
        /// Every version order has one of these cycles.
        case impossible([[CycleEdge]])
        case outOfBudget
    }

    /// The order of two versions of a key.
    private struct Assumption {
        let earlier: Int32
        let later: Int32
        /// The conflict that rules out the opposite order; -1 for a free choice.
        var conflict: Int32 = -1
        /// For a forced assumption, the choices that force it; for a choice, the assumptions that it forces.
        var related: [Int32] = []
        var isActive: Bool = true
    }

    /// A cycle, and the conflicts that force its assumptions.
    private struct Conflict {
        let walk: [CycleEdge]
        let causes: [Int32]
    }

    private struct AssumedArc {
        let to: Int32
        var next: Int32
        let assumption: Int32
        /// The read that causes an anti-dependency; -1 for a write dependency.
        let read: Int32
    }

    private let table: TransactionTable
    private let graph: DependencyGraph
    private let view: LevelGraph
    /// The vertices in topological order, and the position of each.
    private var order: [Int32]
    private var positions: [Int32]
    /// The unordered versions of each key, sorted by the positions of their commits, and the slot of each; -1 for other
    /// steps.
    private var versions: Groups
    private var slots: [Int32]
    /// The versions that may contradict their successors.
    private var pending: [Int32] = []
    private var isPending: [Bool]
    private var assumptions: [Assumption] = []
    private var conflicts: [Conflict] = []
    private var assumedArcs: [AssumedArc] = []
    private var firstAssumedArcs: [Int32]
    /// How the current search reached each vertex: the previous vertex or -1, and an arc or the complement of an
    /// assumed one.
    private var origins: [(vertex: Int32, arc: Int32)]
    private var reached: [Int32] = []
    private var work: UInt64 = 0

    /// The number of visits to arcs and vertices that count as one step of a budget.
    private static var workPerStep: UInt64 { 16 }

    /// Prepares the search for a level that the graph's own edges do not rule out.
    init(_ table: TransactionTable, _ graph: DependencyGraph, level: IsolationLevel) {
        (self.table, self.graph) = (table, graph)
        view = LevelGraph(
            graph, kinds: level.edgeKinds, isSplit: level.base == .snapshotIsolation,
            includes: [Bool](repeating: true, count: graph.nodeCount))
        order = Self.likelyOrder(of: view, table)
        var positions = order
        for (position, vertex) in order.enumerated() { positions[Int(vertex)] = Int32(position) }
        self.positions = positions
        versions = graph.unorderedVersions
        for key in 0..<table.keys.count {
            versions.sort(key) { [view] in
                positions[view.commit(table[$0].transaction)] < positions[view.commit(table[$1].transaction)]
            }
        }
        slots = [Int32](repeating: -1, count: table.steps.count)
        for (slot, version) in versions.members.enumerated() { slots[Int(version)] = Int32(slot) }
        isPending = slots.map { $0 >= 0 }
        firstAssumedArcs = [Int32](repeating: -1, count: view.vertexCount)
        origins = Array(repeating: (-1, 0), count: view.vertexCount)
        pending = (0..<Int32(slots.count)).reversed().filter { slots[Int($0)] >= 0 }
    }

    /// A topological order with each writer near its completion, and everything else as early as possible.
    private static func likelyOrder(of view: LevelGraph, _ table: TransactionTable) -> [Int32] {
        let backward = view.components().finishingOrder
        var times = [Int32](repeating: 0, count: view.vertexCount)
        for vertex in backward {
            let node = Int(vertex) >> view.shift
            var time = Int32(table.history.eventCount)
            if node < table.count, table.outcomes[node] == .ok { time = Int32(table.history.records[node].completed) }
            for arc in view.arcRange(of: Int(vertex)) { time = min(time, times[Int(view.arcs[arc].to)]) }
            times[Int(vertex)] = time
        }
        for vertex in times.indices {
            let node = vertex >> view.shift
            if node >= table.count || !table.stepRange(of: node).contains(where: { table.steps[$0].isWrite }) {
                times[vertex] = 0
            }
        }
        let forward = Array(backward.reversed())
        for vertex in forward {
            for arc in view.arcRange(of: Int(vertex)) {
                times[Int(view.arcs[arc].to)] = max(times[Int(view.arcs[arc].to)], times[Int(vertex)])
            }
        }
        let sorted = Groups(forward.count, into: table.history.eventCount + 1) { Int(times[Int(forward[$0])]) }
        return sorted.members.map { forward[Int($0)] }
    }

    mutating func run(steps: UInt64, progress: (UInt64) -> Bool) -> Result {
        var nextReport: UInt64 = 0
        while let version = pending.popLast() {
            isPending[Int(version)] = false
            guard let successor = contradictingSuccessor(of: version) else { continue }
            var waiting = [Assumption(earlier: version, later: successor)]
            while let assumption = waiting.popLast() {
                guard assumption.related.allSatisfy({ assumptions[Int($0)].isActive }) else { continue }
                let done = work / Self.workPerStep
                if done >= steps || done >= nextReport && !progress(done) { return .outOfBudget }
                if done >= nextReport { nextReport = done + 200_000 }
                guard let choices = assume(assumption) else { continue }
                guard let culprit = choices.last else { return .impossible(proof()) }
                assumptions[assumptions.count - 1].isActive = false
                assumptions[Int(culprit)].isActive = false
                for forced in assumptions[Int(culprit)].related { assumptions[Int(forced)].isActive = false }
                waiting.append(
                    Assumption(
                        earlier: assumptions[Int(culprit)].later, later: assumptions[Int(culprit)].earlier,
                        conflict: Int32(conflicts.count - 1), related: choices.dropLast()))
                // The search ends only because a forced assumption lasts as long as the choices that force it.
                if assumption.conflict >= 0 { waiting.append(assumption) }
            }
            markPending(version)
        }
        return .found
    }

    private mutating func markPending(_ version: Int32) {
        guard slots[Int(version)] >= 0, !isPending[Int(version)] else { return }
        isPending[Int(version)] = true
        pending.append(version)
    }

    /// The key's next version, if it starts before this one commits, or commits before a reader of this one starts.
    private mutating func contradictingSuccessor(of version: Int32) -> Int32? {
        let slot = Int(slots[Int(version)]) + 1
        guard slot < versions.range(Int(table[version].key)).upperBound else { return nil }
        let successor = versions.members[slot]
        let writer = table[successor].transaction
        if positions[view.start(writer)] < positions[view.commit(table[version].transaction)] { return successor }
        for index in graph.readers.range(Int(version)) {
            work += 1
            let reader = table[graph.readers.members[index]].transaction
            if positions[view.start(reader)] > positions[view.commit(writer)] { return successor }
        }
        return nil
    }

    /// Adds the edges of an assumption; on a cycle, returns the choices that the cycle rests on, the latest last.
    private mutating func assume(_ assumption: Assumption) -> [Int32]? {
        let index = Int32(assumptions.count)
        assumptions.append(assumption)
        // The charge bounds the memory that the search can take.
        work += 64 + 4 * UInt64(assumption.related.count)
        for choice in assumption.related { assumptions[Int(choice)].related.append(index) }
        let writer = table[assumption.later].transaction
        let source = view.commit(table[assumption.earlier].transaction)
        if let choices = insert(from: source, to: view.start(writer), read: -1) { return choices }
        for read in graph.readers[Int(assumption.earlier)] where table[read].transaction != writer {
            let source = view.start(table[read].transaction)
            if let choices = insert(from: source, to: view.commit(writer), read: read) { return choices }
        }
        return nil
    }

    /// Adds an arc of the latest assumption, and moves its target and all that follows from it behind its source.
    private mutating func insert(from source: Int, to target: Int, read: Int32) -> [Int32]? {
        work += 16
        assumedArcs.append(
            AssumedArc(
                to: Int32(target), next: firstAssumedArcs[source], assumption: Int32(assumptions.count - 1), read: read)
        )
        firstAssumedArcs[source] = Int32(assumedArcs.count - 1)
        let (low, high) = (Int(positions[target]), Int(positions[source]))
        guard low < high else { return nil }
        origins[target] = (Int32(source), ~firstAssumedArcs[source])
        explore(from: target, to: source)
        defer { for vertex in reached { origins[Int(vertex)].vertex = -1 } }
        if origins[source].vertex >= 0 { return recordConflict(through: source) }
        work += UInt64(high - low) / 2
        reached.removeAll(keepingCapacity: true)
        for position in low...high {
            let vertex = order[position]
            if origins[Int(vertex)].vertex >= 0 {
                reached.append(vertex)
            } else {
                place(vertex, position - reached.count)
            }
        }
        for (offset, vertex) in reached.enumerated() { place(vertex, high + 1 - reached.count + offset) }
        for vertex in reached.reversed() where Int(vertex) >> view.shift < table.count { noteMove(of: Int(vertex)) }
        return nil
    }

    private mutating func place(_ vertex: Int32, _ position: Int) {
        order[position] = vertex
        positions[Int(vertex)] = Int32(position)
    }

    /// Finds the vertices up to the position of `goal` that `start` reaches, breadth first.
    private mutating func explore(from start: Int, to goal: Int) {
        reached.removeAll(keepingCapacity: true)
        reached.append(Int32(start))
        let limit = positions[goal]
        var next = 0
        while next < reached.count && origins[goal].vertex < 0 {
            let vertex = reached[next]
            next += 1
            work += 1 + UInt64(view.arcRange(of: Int(vertex)).count)
            for arc in view.arcRange(of: Int(vertex)) { reach(view.arcs[arc].to, from: (vertex, Int32(arc)), limit) }
            var (previous, index): (Int32, Int32) = (-1, firstAssumedArcs[Int(vertex)])
            while index >= 0 {
                let arc = assumedArcs[Int(index)]
                work += 1
                if assumptions[Int(arc.assumption)].isActive {
                    reach(arc.to, from: (vertex, ~index), limit)
                    previous = index
                } else if previous < 0 {
                    firstAssumedArcs[Int(vertex)] = arc.next
                } else {
                    assumedArcs[Int(previous)].next = arc.next
                }
                index = arc.next
            }
        }
    }

    private mutating func reach(_ vertex: Int32, from origin: (vertex: Int32, arc: Int32), _ limit: Int32) {
        guard positions[Int(vertex)] <= limit, origins[Int(vertex)].vertex < 0 else { return }
        origins[Int(vertex)] = origin
        reached.append(vertex)
    }

    /// Updates the version orders after a vertex of a transaction has moved to a later position.
    private mutating func noteMove(of vertex: Int) {
        let transaction = Int32(vertex >> view.shift)
        for step in table.stepRange(of: Int(transaction)) {
            work += 1
            if table.steps[step].source >= 0 && vertex == view.start(transaction) {
                markPending(table.steps[step].source)
            }
            guard slots[step] >= 0, vertex == view.commit(transaction) else { continue }
            let range = versions.range(Int(table.steps[step].key))
            var slot = Int(slots[step])
            if slot > range.lowerBound { markPending(versions.members[slot - 1]) }
            while slot + 1 < range.upperBound,
                positions[view.commit(table[versions.members[slot + 1]].transaction)] < positions[vertex]
            {
                versions.swapMembers(slot, slot + 1)
                slots[Int(versions.members[slot])] = Int32(slot)
                slot += 1
                work += 1
            }
            slots[step] = Int32(slot)
            if slot > range.lowerBound { markPending(versions.members[slot - 1]) }
            markPending(Int32(step))
        }
    }

    private mutating func recordConflict(through end: Int) -> [Int32] {
        var (walk, causes, choices): ([CycleEdge], [Int32], [Int32]) = ([], [], [])
        var vertex = end
        repeat {
            let origin = origins[vertex]
            if origin.arc >= 0 {
                if let edge = view.edge(ofArc: Int(origin.arc), from: Int(origin.vertex), in: graph) {
                    walk.append(edge)
                }
            } else {
                let arc = assumedArcs[Int(~origin.arc)]
                let assumption = assumptions[Int(arc.assumption)]
                walk.append(
                    CycleEdge(
                        from: origin.vertex >> view.shift, to: arc.to >> view.shift, kind: arc.read < 0 ? .ww : .rw,
                        fromStep: arc.read < 0 ? assumption.earlier : arc.read, toStep: assumption.later,
                        isAssumed: true))
                if assumption.conflict < 0 {
                    choices.append(arc.assumption)
                } else {
                    causes.append(assumption.conflict)
                    choices += assumption.related
                }
            }
            vertex = Int(origin.vertex)
        } while vertex != end
        work += 64 + 24 * UInt64(walk.count) + 4 * UInt64(choices.count)
        conflicts.append(Conflict(walk: walk, causes: causes))
        choices.sort()
        return choices.indices.filter { $0 == 0 || choices[$0] != choices[$0 - 1] }.map { choices[$0] }
    }

    /// The cycles on which the latest conflict rests.
    private func proof() -> [[CycleEdge]] {
        var isNeeded = [Bool](repeating: false, count: conflicts.count)
        isNeeded[conflicts.count - 1] = true
        for index in conflicts.indices.reversed() where isNeeded[index] {
            for cause in conflicts[index].causes { isNeeded[Int(cause)] = true }
        }
        return conflicts.indices.filter { isNeeded[$0] }.map { LevelGraph.cycle(ofWalk: conflicts[$0].walk.reversed()) }
    }
}
