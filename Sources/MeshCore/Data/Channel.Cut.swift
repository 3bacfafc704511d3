extension Channel {
    /// Some batches of a graph, with everything that their authors had seen.
    struct Cut: Equatable, Sendable {
        /// The last number on each branch.
        private var clock: [UInt32]

        /// The past of some batches; unknown ones are left out.
        init(_ heads: [Mark], in graph: Graph) {
            self.clock = [UInt32](repeating: 0, count: graph.branches.count)
            add(heads, in: graph)
        }

        init(everythingIn graph: Graph) { self.clock = graph.branches.map { $0.last } }

        func contains(_ vertex: Graph.Vertex) -> Bool { clock[Int(vertex.branch)] >= vertex.last }

        mutating func add(_ heads: [Mark], in graph: Graph) {
            for head in heads {
                guard let place = graph.place(of: head), !contains(graph.vertices[place]) else { continue }
                for branch in clock.indices { clock[branch] = max(clock[branch], graph.clock(of: place, branch)) }
            }
        }

        /// Keeps the batches up to the last number on each branch.
        mutating func limit(to other: [UInt32]) {
            for branch in clock.indices { clock[branch] = branch < other.count ? min(clock[branch], other[branch]) : 0 }
        }

        func joined(with other: Cut) -> Cut {
            var joined = self
            for branch in clock.indices { joined.clock[branch] = max(clock[branch], other.clock[branch]) }
            return joined
        }
    }
}
