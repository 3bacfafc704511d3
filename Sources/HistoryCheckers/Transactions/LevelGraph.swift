import MeshCore

/// The part of a dependency graph that one isolation level concerns, arranged so that the level forbids every cycle.
///
/// Snapshot isolation allows a cycle with two adjacent anti-dependencies. For it, each node is split into a start and a
/// commit: an anti-dependency leads from a start to a commit, and every other dependency from a commit to a start.
struct LevelGraph {
    struct Arc {
        let to: Int32
        /// The index of the edge in the dependency graph; -1 from a transaction's start to its commit.
        let edge: Int32
    }

    /// 1 if the nodes are split, otherwise 0; the node of a vertex is `vertex >> shift`.
    let shift: Int
    private(set) var arcs: [Arc] = []
    private var bounds: [Int32] = [0]

    var vertexCount: Int { bounds.count - 1 }

    init(_ graph: DependencyGraph, kinds: UInt8, isSplit: Bool, includes: [Bool]) {
        shift = isSplit ? 1 : 0
        bounds.reserveCapacity(graph.nodeCount << shift + 1)
        arcs.reserveCapacity(graph.edges.count + shift * graph.nodeCount)
        for vertex in 0..<graph.nodeCount << shift {
            let (node, isCommit) = (vertex >> shift, vertex & 1 == 1)
            var index = includes[node] ? graph.firstEdges[node] : -1
            if isSplit && !isCommit && includes[node] && node < graph.transactionCount {
                arcs.append(Arc(to: Int32(vertex + 1), edge: -1))
            }
            while index >= 0 {
                let edge = graph.edges[Int(index)]
                if kinds & edge.kind.bit != 0 && includes[Int(edge.to)] {
                    if !isSplit {
                        arcs.append(Arc(to: edge.to, edge: index))
                    } else if edge.kind == .link || isCommit != (edge.kind == .rw) {
                        let isToCommit = edge.kind == .link ? isCommit : edge.kind == .rw
                        arcs.append(Arc(to: 2 * edge.to + (isToCommit ? 1 : 0), edge: index))
                    }
                }
                index = edge.next
            }
            bounds.append(Int32(arcs.count))
        }
    }

    func arcRange(of vertex: Int) -> Range<Int> { Int(bounds[vertex])..<Int(bounds[vertex + 1]) }
    func start(_ transaction: Int32) -> Int { Int(transaction) << shift }
    func commit(_ transaction: Int32) -> Int { Int(transaction) << shift + shift }

    /// The strongly connected components.
    struct Components {
        /// The component of each vertex that lies on a cycle; -1 for the others.
        var labels: [Int32]
        /// The number of components with a cycle.
        var count: Int = 0
        /// The vertices, each after all that it reaches in other components.
        var finishingOrder: [Int32] = []
    }

    /// Source: Tarjan, "Depth-First Search and Linear Graph Algorithms", 1972; with an explicit stack.
    func components() -> Components {
        var result = Components(labels: [Int32](repeating: -1, count: vertexCount))
        result.finishingOrder.reserveCapacity(vertexCount)
        // The lowest visit number that a vertex reaches; 0 before its visit, and `max` once its component is complete.
        var lows = [Int32](repeating: 0, count: vertexCount)
        var path: [(vertex: Int32, number: Int32, arc: Int32)] = []
        var open: [Int32] = []
        var visits: Int32 = 0
        // Most edges lead to later transactions, so the search stays shallow when it starts from the end.
        for root in (0..<Int32(vertexCount)).reversed() where lows[Int(root)] == 0 {
            var entering = root
            repeat {
                if entering >= 0 {
                    visits += 1
                    lows[Int(entering)] = visits
                    path.append((entering, visits, bounds[Int(entering)]))
                    open.append(entering)
                    entering = -1
                }
                var (vertex, number, arc) = path[path.count - 1]
                while arc < bounds[Int(vertex) + 1] {
                    let target = arcs[Int(arc)].to
                    if lows[Int(target)] == 0 {
                        entering = target
                        break
                    }
                    lows[Int(vertex)] = min(lows[Int(vertex)], lows[Int(target)])
                    arc += 1
                }
                path[path.count - 1].arc = arc
                guard entering < 0 else { continue }
                path.removeLast()
                guard lows[Int(vertex)] == number else { continue }
                let isCyclic = open.last != vertex
                while let member = open.popLast() {
                    lows[Int(member)] = .max
                    result.finishingOrder.append(member)
                    if isCyclic { result.labels[Int(member)] = Int32(result.count) }
                    if member == vertex { break }
                }
                if isCyclic { result.count += 1 }
            } while !path.isEmpty
        }
        return result
    }

    /// The dependency that an arc stands for; `nil` from a start to its commit.
    func edge(ofArc arc: Int, from vertex: Int, in graph: DependencyGraph) -> CycleEdge? {
        guard arcs[arc].edge >= 0 else { return nil }
        let edge = graph.edges[Int(arcs[arc].edge)]
        return CycleEdge(
            from: Int32(vertex >> shift), to: edge.to, kind: edge.kind, fromStep: edge.fromStep, toStep: edge.toStep)
    }

    /// Turns a closed walk into a cycle without junctions and repeated transactions, starting at the earliest one.
    static func cycle(ofWalk walk: [CycleEdge]) -> [CycleEdge] {
        var cycle: [CycleEdge] = []
        let first = walk.firstIndex { $0.kind != .link } ?? 0
        for edge in walk[first...] + walk[..<first] {
            if edge.kind != .link {
                cycle.append(edge)
            } else {
                cycle[cycle.count - 1].to = edge.to
                cycle[cycle.count - 1].toStep = edge.toStep
            }
        }
        while true {
            let order = cycle.indices.sorted { (cycle[$0].from, $0) < (cycle[$1].from, $1) }
            guard let (low, high) = zip(order, order.dropFirst()).first(where: { cycle[$0].from == cycle[$1].from })
            else { return joiningClientOrders(cycle[order[0]...] + cycle[..<order[0]]) }
            // The walk passes the start and the commit of a transaction separately. One of its two loops is forbidden.
            if cycle[low].kind == .rw && cycle[high - 1].kind == .rw {
                cycle.removeSubrange(low..<high)
            } else {
                cycle = Array(cycle[low..<high])
            }
        }
    }

    /// Leaves out the transactions in the middle of a chain of process or real-time edges, since both are transitive.
    private static func joiningClientOrders(_ edges: ArraySlice<CycleEdge>) -> [CycleEdge] {
        var joined: [CycleEdge] = []
        for edge in edges {
            if edge.kind == joined.last?.kind && (edge.kind == .process || edge.kind == .realTime) {
                joined[joined.count - 1].to = edge.to
            } else {
                joined.append(edge)
            }
        }
        return joined
    }
}
