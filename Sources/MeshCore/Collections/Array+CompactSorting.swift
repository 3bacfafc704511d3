// Embedded Swift compiles the standard library's sort anew for each element type and comparison, at several kilobytes
// each. These overloads share one stable merge sort, and so give the same order.
#if hasFeature(Embedded)
extension Array {
    package mutating func sort(by areInOrder: (Element, Element) -> Bool) { self = sorted(by: areInOrder) }

    package func sorted(by areInOrder: (Element, Element) -> Bool) -> [Element] {
        guard count > 1 else { return self }
        var result: [Element] = self
        for (place, index) in sortedIndices(count: count, { areInOrder(self[$0], self[$1]) }).enumerated() {
            result[place] = self[index]
        }
        return result
    }
}

extension Array where Element: Comparable {
    package mutating func sort() { sort(by: <) }

    package func sorted() -> [Element] { sorted(by: <) }
}

@inline(never)
private func sortedIndices(count: Int, _ areInOrder: (Int, Int) -> Bool) -> [Int] {
    var order: [Int] = [Int](0..<count)
    var merged: [Int] = order
    var width: Int = 1
    while width < count {
        var start: Int = 0
        while start < count {
            let (middle, end): (Int, Int) = (min(start + width, count), min(start + 2 * width, count))
            var (left, right): (Int, Int) = (start, middle)
            while start < end {
                let takesRight: Bool = left == middle || right < end && areInOrder(order[right], order[left])
                merged[start] = order[takesRight ? right : left]
                if takesRight { right += 1 } else { left += 1 }
                start += 1
            }
        }
        swap(&order, &merged)
        width *= 2
    }
    return order
}
#endif
