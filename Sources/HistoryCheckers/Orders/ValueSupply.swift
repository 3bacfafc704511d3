/// Counts the calls on registers that have yet to see each value, and those that can still write it.
///
/// Without real time, nothing else stops a search from overwriting a value too early and noticing only much later.
struct ValueSupply: Sendable {
    private var values: Numbering = Numbering()
    /// The key of each call, and the numbers of the values that it sees and writes, or -1.
    private var uses: [(key: Value, sees: Int, writes: Int)] = []
    private var readers: [Int]
    private var writers: [Int]

    init(_ calls: [Call]) {
        readers = [Int](repeating: 0, count: 2 * calls.count)
        writers = readers
        for (number, call) in calls.enumerated() {
            let sees = !call.isPending && (call.kind == .read || call.kind == .cas)
            let written =
                call.kind == .cas ? call.second : call.kind == .write || call.kind == .delete ? call.first : nil
            uses.append(
                (call.key, sees ? values.add(call.key, call.first) : -1, written.map { values.add(call.key, $0) } ?? -1)
            )
            count(number, 1)
        }
    }

    mutating func count(_ call: Int, _ change: Int) {
        if uses[call].sees >= 0 { readers[uses[call].sees] += change }
        if uses[call].writes >= 0 { writers[uses[call].writes] += change }
    }

    /// Whether a value that a call replaces must still be seen by another call, and cannot be written again.
    func isNeeded(_ value: Value, after call: Int) -> Bool {
        guard let number = values.find(uses[call].key, value) else { return false }
        return writers[number] == 0 && readers[number] > (uses[call].sees == number ? 1 : 0)
    }

    /// Finds calls that rule out every order without a search, and says why.
    ///
    /// A value that is written only once cannot come back, so all processes must meet such values in one order.
    func contradiction(_ calls: [Call], initial: Value) -> (summary: String, calls: [Int])? {
        var (cursors, latest) = (Numbering(), [(value: Int, call: Int)]())
        var edges = [[Edge]](repeating: [], count: values.count)
        for (number, call) in calls.enumerated() where !call.isPending {
            for value in [uses[number].sees, uses[number].writes] where value >= 0 {
                let isInitial = values.entries[value].second == initial
                if writers[value] == 0, !isInitial { return ("an operation saw a value that nobody wrote", [number]) }
                guard writers[value] == (isInitial ? 0 : 1) else { continue }
                let cursor = cursors.add(call.process, call.key)
                if cursor == latest.count { latest.append((value, number)) }
                let previous = latest[cursor]
                latest[cursor] = (value, number)
                if previous.value == value { continue }
                if isInitial { return ("a process saw the initial value after another", [previous.call, number]) }
                edges[previous.value].append(Edge(target: value, calls: (previous.call, number)))
            }
        }
        guard let cycle = Self.cycle(in: edges) else { return nil }
        // A run of edges of one process shows no more than its first and its last call.
        var shown: [Int] = []
        for edge in cycle {
            if let last = shown.last, last <= edge.calls.earlier,
                calls[last].process == calls[edge.calls.earlier].process
            {
                shown[shown.count - 1] = edge.calls.later
            } else {
                shown += [edge.calls.earlier, edge.calls.later]
            }
        }
        return ("these pairs of operations, each of one process, put values that were written once in a cycle", shown)
    }

    /// One process met a value before `target`.
    private struct Edge {
        var target: Int
        var calls: (earlier: Int, later: Int)
    }

    /// The shortest cycle through some value.
    private static func cycle(in edges: [[Edge]]) -> [Edge]? {
        var (visits, isOpen) = ([Int](repeating: 0, count: edges.count), [Bool](repeating: false, count: edges.count))
        for root in edges.indices {
            var path = [root]
            while let value = path.last {
                isOpen[value] = visits[value] < edges[value].count
                guard isOpen[value] else {
                    path.removeLast()
                    continue
                }
                let target = edges[value][visits[value]].target
                visits[value] += 1
                if isOpen[target] { return shortestCycle(through: target, in: edges) }
                path.append(target)
            }
        }
        return nil
    }

    private static func shortestCycle(through start: Int, in edges: [[Edge]]) -> [Edge] {
        var arrivals = [(source: Int, edge: Edge)?](repeating: nil, count: edges.count)
        var queue = [start][...]
        while arrivals[start] == nil, let value = queue.popFirst() {
            for edge in edges[value] where arrivals[edge.target] == nil {
                arrivals[edge.target] = (value, edge)
                queue.append(edge.target)
            }
        }
        var (cycle, value) = ([Edge](), start)
        while let arrival = arrivals[value], cycle.isEmpty || value != start {
            cycle.append(arrival.edge)
            value = arrival.source
        }
        return cycle.reversed()
    }
}
