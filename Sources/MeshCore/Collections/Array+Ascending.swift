extension Range<Int> {
    /// The first index that does not satisfy a condition; those that do precede all others.
    ///
    /// - Complexity: O(log `count`).
    @inlinable
    @inline(__always)
    func partitionPoint(_ isBefore: (Int) -> Bool) -> Int {
        var low = lowerBound
        var high = upperBound
        while low < high {
            let middle = (low + high) >> 1
            if isBefore(middle) { low = middle + 1 } else { high = middle }
        }
        return low
    }
}

extension Array {
    /// The place behind the elements that satisfy a condition; in the array they precede all others.
    ///
    /// The condition receives a copy. For large elements, ask `indices.partitionPoint` about the field that matters.
    ///
    /// - Complexity: O(log `count`).
    @inlinable
    @inline(__always)
    func lowerBound(_ isBefore: (Element) -> Bool) -> Int {
        indices.partitionPoint { isBefore(self[$0]) }
    }
}

/// Operations on arrays in ascending order without repetitions.
extension Array where Element: Comparable {
    /// The index of an element, or the one at which it would be inserted.
    ///
    /// - Complexity: O(log `count`).
    @inlinable
    @inline(__always)
    func position(of element: Element) -> (index: Int, isPresent: Bool) {
        let index = lowerBound { $0 < element }
        return (index, index < count && !(element < self[index]))
    }

    package mutating func insertInOrder(_ element: Element) {
        let (index, isPresent) = position(of: element)
        if !isPresent { insert(element, at: index) }
    }

    mutating func removeInOrder(_ element: Element) {
        let (index, isPresent) = position(of: element)
        if isPresent { remove(at: index) }
    }
}
