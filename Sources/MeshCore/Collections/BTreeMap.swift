/// A map in key order for data that grows without a bound; ``SortedMap`` suits a few thousand elements at most.
///
/// Lookups, insertions and removals cost O(log n). So does the first change after a copy, which shares all other nodes
/// with the original. A small map is a single array.
///
/// Source: Bayer and McCreight, "Organization and Maintenance of Large Ordered Indexes", Acta Informatica 1, 1972.
@usableFromInline
package struct BTreeMap<Key: Comparable & Sendable, Value: Sendable>: Sendable {
    @usableFromInline package typealias Element = (key: Key, value: Value)

    @usableFromInline var root: Node

    @inlinable
    package init() { root = Node(elements: [], children: []) }

    @inlinable
    package var count: Int { root.count }

    @inlinable
    package var isEmpty: Bool { root.count == 0 }

    /// - Complexity: O(``count``).
    @inlinable
    package var keys: [Key] { map { $0.key } }

    /// - Complexity: O(``count``).
    @inlinable
    package var values: [Value] { map { $0.value } }

    /// The value of a key; assigning `nil` removes the key.
    @inlinable
    package subscript(key: Key) -> Value? {
        get { root.value(of: key) }
        set { self.set(newValue, for: key) }
    }

    @inlinable
    package func contains(_ key: Key) -> Bool { self[key] != nil }

    /// Returns the number of smaller keys.
    @inlinable
    package func rank(of key: Key) -> Int { root.rank(of: key) }

    /// Returns the elements in key order, without the first `rank`.
    @inlinable
    package func elements(from rank: Int) -> Iterator { Iterator(root, rank: rank) }

    /// Sets or removes the value of a key, and returns the previous value.
    @inlinable
    @discardableResult
    package mutating func set(_ value: Value?, for key: Key) -> Value? {
        let old: Value? = root.set(value, for: key)
        if root.elements.count > Node.elementLimit {
            root = Node(elements: [], children: [root])
            root.splitChild(0)
        } else if root.children.count == 1 {
            root = root.children[0]
        }
        return old
    }

    /// Makes room in an empty map, for at most one node.
    @inlinable
    mutating func reserveCapacity(_ count: Int) { root.elements.reserveCapacity(Swift.min(count, Node.elementLimit)) }

    /// Whether all leaves have the same depth, and all nodes the right sizes; it takes O(``count``).
    package var isBalanced: Bool { root.balancedHeight != nil }
}

extension BTreeMap: Sequence {
    /// Visits the elements that the map had when the iterator was made.
    @usableFromInline
    package struct Iterator: IteratorProtocol, Sequence {
        @usableFromInline let root: Node
        @usableFromInline var rank: Int
        /// The elements of the current node, and those of them that come next.
        @usableFromInline var run: (elements: [BTreeMap.Element], indices: Range<Int>)

        @inlinable
        init(_ root: Node, rank: Int) {
            self.root = root
            self.rank = rank
            self.run = ([], 0..<0)
        }

        @inlinable
        package mutating func next() -> BTreeMap.Element? {
            guard rank < root.count else { return nil }
            if run.indices.isEmpty { run = root.run(at: rank) }
            rank += 1
            let index: Int = run.indices.removeFirst()
            return run.elements[index]
        }
    }

    @inlinable
    package var underestimatedCount: Int { count }

    @inlinable
    package func makeIterator() -> Iterator { elements(from: 0) }
}
