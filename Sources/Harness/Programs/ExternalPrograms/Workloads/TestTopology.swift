/// The topologies that a Maelstrom `topology` message can describe.
package enum TestTopology: String, CaseIterable, Sendable {
    case grid, line, total, tree, tree2, tree3, tree4

    /// The neighbours of each node.
    func neighbours(of nodes: [String]) -> [[String]] {
        var result = [[String]](repeating: [], count: nodes.count)
        func join(_ left: Int, _ right: Int) {
            result[left].append(nodes[right])
            result[right].append(nodes[left])
        }
        let width = Int(Double(nodes.count).squareRoot().rounded(.up))
        for index in nodes.indices.dropFirst() {
            switch self {
            case .grid:
                if index % width != 0 { join(index - 1, index) }
                if index >= width { join(index - width, index) }
            case .line: join(index - 1, index)
            case .total: for other in 0..<index { join(other, index) }
            case .tree, .tree2: join((index - 1) / 2, index)
            case .tree3: join((index - 1) / 3, index)
            case .tree4: join((index - 1) / 4, index)
            }
        }
        return result
    }
}
