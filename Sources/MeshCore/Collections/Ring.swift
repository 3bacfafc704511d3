/// A FIFO queue that also supports removal at the back.
///
/// It is an array with a head offset. Space at the front is reclaimed when the queue is empty or half of the array is
/// unused, so the array holds at most twice `count` elements, or 32 more. A circular buffer of optionals would be
/// simpler, but its run-time witness lookups account for a tenth of a Raft simulation.
public struct Ring<Element> {
    @usableFromInline var elements: [Element]
    /// The number of removed elements at the start of `elements`.
    @usableFromInline var head: Int

    @inlinable
    public init() {
        self.elements = []
        self.head = 0
    }

    /// The number of elements.
    @inlinable
    public var count: Int { elements.count - head }

    @inlinable
    public var isEmpty: Bool { elements.count == head }

    @inlinable
    public var first: Element? { isEmpty ? nil : elements[head] }

    @inlinable
    public var last: Element? { isEmpty ? nil : elements[elements.count - 1] }

    /// The element at an offset from the front.
    @inlinable
    public subscript(offset: Int) -> Element {
        _read {
            invariant(offset >= 0 && offset < count, "a ring is only read below its count")
            yield elements[head + offset]
        }
        _modify {
            invariant(offset >= 0 && offset < count, "a ring is only changed below its count")
            yield &elements[head + offset]
        }
    }

    /// Adds an element at the back.
    ///
    /// - Complexity: O(1), amortised.
    @inlinable
    public mutating func append(_ element: consuming Element) {
        elements.append(element)
    }

    /// Removes and returns the element at the front.
    ///
    /// - Complexity: O(1), amortised.
    @inlinable
    public mutating func popFirst() -> Element? {
        guard !isEmpty else { return nil }
        // The last element is moved out; the others must be copied because an array cannot have holes.
        if head == elements.count - 1 {
            let element = elements.removeLast()
            // Usually one element is left, for which `removeAll` would call into the runtime.
            while !elements.isEmpty { elements.removeLast() }
            head = 0
            return element
        }
        let element = elements[head]
        head += 1
        if head >= 32 && head * 2 >= elements.count {
            elements.removeFirst(head)
            head = 0
        }
        return element
    }

    /// Removes and returns the element at the back.
    ///
    /// - Complexity: O(1).
    @inlinable
    public mutating func popLast() -> Element? {
        guard !isEmpty else { return nil }
        let element = elements.removeLast()
        if isEmpty { removeAll() }
        return element
    }

    /// Removes all elements and keeps the capacity.
    @inlinable
    public mutating func removeAll() {
        elements.removeAll(keepingCapacity: true)
        head = 0
    }
}

extension Ring: Sendable where Element: Sendable {}
