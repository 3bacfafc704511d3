/// Finds a shortest cycle in a graph whose strongly connected components are known.
///
/// A breadth-first search from each transaction visits only those that were invoked before it. Every cycle is then
/// found from its last transaction, and since few edges lead back in time, each search stays small.
struct CycleSearch {
    private struct Visit {
        let vertex: Int32
        let hasAntiDependency: Bool
        /// Whether the latest dependency is the order of a process, which further such edges only extend.
        let isInSession: Bool
        /// The index of the previous visit, and the arc from it.
        let parent: Int32
        let arc: Int32
    }

    private let graph: DependencyGraph
    private let view: LevelGraph
    private let labels: [Int32]
    /// For each vertex and each combination of a visit's two flags, the latest search that reached it.
    private var stamps: [Int32]
    private var stamp: Int32 = 0
    private var visits: [Visit] = []
    private var work: Int64 = 0

    init(_ graph: DependencyGraph, _ view: LevelGraph, labels: [Int32]) {
        (self.graph, self.view, self.labels) = (graph, view, labels)
        stamps = [Int32](repeating: 0, count: 4 * view.vertexCount)
    }

    /// The shortest cycle that is found with work proportional to the graph's size.
    ///
    /// - Parameter isSingle: Whether the cycle may have only one anti-dependency. Otherwise, a cycle is always found.
    mutating func shortestCycle(isSingle: Bool) -> [CycleEdge]? {
        var best: [CycleEdge]?
        let roots = (0..<graph.transactionCount << view.shift).filter { labels[$0] >= 0 }
        work = 5_000_000 + 4 * Int64(view.arcs.count)
        for root in roots where work > 0 && best?.count != 2 {
            best = cycle(through: root, lastRank: root >> view.shift, shorterThan: best?.count, isSingle) ?? best
        }
        guard best == nil, work <= 0, let root = roots.last else { return best }
        return cycle(through: root, lastRank: .max, shorterThan: nil, isSingle)
    }

    private mutating func cycle(through root: Int, lastRank: Int, shorterThan limit: Int?, _ isSingle: Bool)
        -> [CycleEdge]?
    {
        stamp += 1
        visits.removeAll(keepingCapacity: true)
        var current = [Visit(vertex: Int32(root), hasAntiDependency: false, isInSession: false, parent: -1, arc: -1)]
        var next: [Visit] = []
        var length = 0
        while !current.isEmpty, length < limit ?? .max {
            // Arcs that only continue a dependency do not add to the length, so their targets join this round.
            while let visit = current.popLast() {
                let vertex = Int(visit.vertex)
                if vertex == root && visit.parent >= 0 { return cycle(endingWith: visit) }
                let state = 4 * vertex + (visit.hasAntiDependency ? 2 : 0) + (visit.isInSession ? 1 : 0)
                guard stamps[state] != stamp else { continue }
                stamps[state] = stamp
                visits.append(visit)
                work -= Int64(view.arcRange(of: vertex).count) + 1
                for index in view.arcRange(of: vertex) {
                    let arc = view.arcs[index]
                    guard labels[Int(arc.to)] == labels[root], graph.rank(of: Int(arc.to) >> view.shift) <= lastRank
                    else { continue }
                    let kind = arc.edge < 0 ? .link : graph.edges[Int(arc.edge)].kind
                    if kind == .rw && visit.hasAntiDependency { continue }
                    let target = Visit(
                        vertex: arc.to, hasAntiDependency: visit.hasAntiDependency || isSingle && kind == .rw,
                        isInSession: kind == .process || kind == .link && visit.isInSession,
                        parent: Int32(visits.count - 1), arc: Int32(index))
                    if kind == .link || kind == .process && visit.isInSession {
                        current.append(target)
                    } else {
                        next.append(target)
                    }
                }
            }
            swap(&current, &next)
            length += 1
        }
        return nil
    }

    private func cycle(endingWith last: Visit) -> [CycleEdge] {
        var walk: [CycleEdge] = []
        var visit = last
        while visit.parent >= 0 {
            let parent = visits[Int(visit.parent)]
            if let edge = view.edge(ofArc: Int(visit.arc), from: Int(parent.vertex), in: graph) { walk.append(edge) }
            visit = parent
        }
        return LevelGraph.cycle(ofWalk: walk.reversed())
    }
}
