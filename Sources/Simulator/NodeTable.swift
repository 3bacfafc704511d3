public import MeshCore

/// Maps the node ids of a run to dense indices for per-node arrays.
///
/// Nodes of a simulation are numbered from 1. Recorded nodes keep their original ids, and are ordered by them.
public struct NodeTable: Hashable, Sendable {
    /// The ids in ascending order; empty when nodes are numbered from 1.
    @usableFromInline let ids: [NodeID]

    /// Creates a table for nodes numbered from 1.
    @inlinable
    public init() { self.ids = [] }

    public init(_ ids: [NodeID]) { self.ids = ids.sorted() }

    /// The zero-based index of a node; out of range for an unknown one.
    ///
    /// - Complexity: O(1) for numbered nodes, O(log n) for others.
    @inlinable
    public func index(of node: NodeID) -> Int {
        ids.isEmpty ? Int(truncatingIfNeeded: node.rawValue) - 1 : search(for: node)
    }

    @inlinable
    @inline(never)
    func search(for node: NodeID) -> Int {
        var low = 0
        var high = ids.count
        while low < high {
            let middle = (low + high) >> 1
            if ids[middle] < node { low = middle + 1 } else { high = middle }
        }
        return low < ids.count && ids[low] == node ? low : -1
    }

    /// The first `count` nodes.
    @usableFromInline
    func nodes(count: Int) -> [NodeID] { (0..<count).map { node(at: $0) } }

    /// The node at a zero-based index.
    @inlinable
    public func node(at index: Int) -> NodeID {
        ids.isEmpty ? NodeID(UInt64(UInt(bitPattern: index + 1))) : ids[index]
    }
}
