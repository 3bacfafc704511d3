extension BTreeMap {
    /// A subtree.
    @usableFromInline
    struct Node: Sendable {
        /// In key order; each lies between the child with its index and the next one.
        @usableFromInline var elements: [Element]
        /// Empty in a leaf.
        @usableFromInline var children: [Node]
        /// The number of elements in the subtree.
        @usableFromInline var count: Int

        /// One less than a power of two, so that the element which causes a split still fits in the array.
        @inlinable static var elementLimit: Int { 63 }
        /// A quarter instead of a half, so that a removal does not undo the split of the insertion before it.
        @inlinable static var elementMinimum: Int { 16 }

        @inlinable
        init(elements: [Element], children: [Node]) {
            self.elements = elements
            self.children = children
            self.count = elements.count
            for index in children.indices { count += children[index].count }
        }

        @inlinable
        func position(of key: Key) -> (index: Int, isPresent: Bool) {
            // On wasm32, empty arrays share storage that is aligned to four bytes, and a span of wider elements traps.
            guard !elements.isEmpty else { return (0, false) }
            // Through a span, the keys are compared without being retained.
            let sorted: Span<Element> = elements.span
            var low: Int = 0
            var high: Int = sorted.count
            while low < high {
                let middle: Int = (low + high) >> 1
                if sorted[middle].key < key { low = middle + 1 } else { high = middle }
            }
            return (low, low < sorted.count && sorted[low].key == key)
        }

        @inlinable
        func value(of key: Key) -> Value? {
            let (index, isPresent) = position(of: key)
            if isPresent { return elements.span[index].value }
            return children.isEmpty ? nil : children.span[index].value(of: key)
        }

        @inlinable
        func rank(of key: Key) -> Int {
            let index: Int = position(of: key).index
            guard !children.isEmpty else { return index }
            var rank: Int = index + children[index].rank(of: key)
            for earlier in 0..<index { rank += children[earlier].count }
            return rank
        }

        /// Returns the consecutive elements of one node that start at a rank below ``count``.
        @inlinable
        func run(at rank: Int) -> (elements: [Element], indices: Range<Int>) {
            guard !children.isEmpty else { return (elements, rank..<elements.count) }
            var rest: Int = rank
            var index: Int = 0
            while rest > children[index].count {
                rest -= children[index].count + 1
                index += 1
            }
            return rest == children[index].count ? (elements, index..<index + 1) : children[index].run(at: rest)
        }

        /// Sets or removes a value; the caller restores the size of this node.
        @inlinable
        mutating func set(_ value: Value?, for key: Key) -> Value? {
            let (index, isPresent) = position(of: key)
            if isPresent {
                guard let value else { return remove(at: index).value }
                return exchange(&elements[index].value, with: value)
            }
            guard !children.isEmpty else {
                guard let value else { return nil }
                if index == count { elements.append((key, value)) } else { elements.insert((key, value), at: index) }
                count += 1
                return nil
            }
            count -= children[index].count
            let old: Value? = children[index].set(value, for: key)
            count += children[index].count
            rebalanceChild(index)
            return old
        }

        @inlinable
        mutating func remove(at index: Int) -> Element {
            count -= 1
            guard !children.isEmpty else { return elements.remove(at: index) }
            let removed: Element = elements[index]
            elements[index] = children[index].removeLast()
            rebalanceChild(index)
            return removed
        }

        @inlinable
        mutating func removeLast() -> Element {
            guard !children.isEmpty else { return remove(at: elements.count - 1) }
            count -= 1
            let last: Element = children[elements.count].removeLast()
            rebalanceChild(elements.count)
            return last
        }

        /// Merges a child that is too small with a sibling, and splits one that is too large.
        @inlinable
        mutating func rebalanceChild(_ changed: Int) {
            var index: Int = changed
            if children[index].elements.count < Self.elementMinimum {
                if index > 0 { index -= 1 }
                let upper: Node = children.remove(at: index + 1)
                children[index].elements.append(elements.remove(at: index))
                for element in upper.elements { children[index].elements.append(element) }
                for child in upper.children { children[index].children.append(child) }
                children[index].count += upper.count + 1
            }
            if children[index].elements.count > Self.elementLimit { splitChild(index) }
        }

        /// The upper half keeps the spare capacity, which keys in ascending order will use.
        @inlinable
        mutating func splitChild(_ index: Int) {
            let half: Int = children[index].elements.count / 2
            let childCount: Int = children[index].children.isEmpty ? 0 : half + 1
            let lower = Node(
                elements: (0..<half).map { children[index].elements[$0] },
                children: (0..<childCount).map { children[index].children[$0] })
            elements.insert(children[index].elements[half], at: index)
            children[index].elements.removeFirst(half + 1)
            children[index].children.removeFirst(childCount)
            children[index].count -= lower.count + 1
            children.insert(lower, at: index)
        }

        /// The depth of the leaves; `nil` if they differ in it, or a node has a wrong size.
        var balancedHeight: Int? {
            guard elements.count <= Self.elementLimit, count == Node(elements: elements, children: children).count
            else { return nil }
            guard let first = children.first else { return 0 }
            guard let height = first.balancedHeight, children.count == elements.count + 1,
                children.allSatisfy({ $0.elements.count >= Self.elementMinimum && $0.balancedHeight == height })
            else { return nil }
            return height + 1
        }
    }
}
