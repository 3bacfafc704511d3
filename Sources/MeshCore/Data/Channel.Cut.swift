extension Channel {
    /// Some batches of a graph, with everything that their authors had seen.
    struct Cut: Sendable {
        /// The last number on each branch; 0 on those behind its end.
        private var clock: [UInt32] = []

        init() {}

        init(everythingIn graph: Graph) { self.clock = graph.branches.map { $0.last } }

        private subscript(branch: Int) -> UInt32 { branch < clock.count ? clock[branch] : 0 }

        func contains(_ dot: Dot) -> Bool { self[Int(dot.branch)] >= dot.number }

        func contains(_ vertex: Graph.Vertex) -> Bool { self[Int(vertex.branch)] >= vertex.last }

        func covers(_ other: Cut) -> Bool { other.clock.indices.allSatisfy { self[$0] >= other[$0] } }

        /// Adds the batch at a place, and its past.
        mutating func add(_ place: Int, in graph: Graph) {
            guard !contains(graph.vertices[place]) else { return }
            while clock.count < graph.branches.count { clock.append(0) }
            for branch in clock.indices { clock[branch] = max(clock[branch], graph.clock(of: place, branch)) }
        }

        /// Keeps the batches that another cut has too.
        mutating func limit(to other: Cut) {
            for branch in clock.indices { clock[branch] = min(clock[branch], other[branch]) }
        }
    }
}
