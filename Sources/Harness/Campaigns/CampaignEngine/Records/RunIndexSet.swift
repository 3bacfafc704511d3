package import MeshCore

/// A set of run indices of a campaign, encoded as the first and last index of each range.
package struct RunIndexSet: Equatable, RecordValue, Sendable {
    private var indices = RangeSet<UInt64>()

    /// Creates the set of all indices below `count`.
    package init(below count: UInt64 = 0) { indices.insert(contentsOf: 0..<count) }

    private init(_ indices: RangeSet<UInt64>) { self.indices = indices }

    /// Decodes pairs of indices, and rejects ranges that are out of order or overlap.
    package init(json: JSON) throws(RecordError) {
        for pair in try [[UInt64]](json: json) {
            let end = indices.ranges.last.map { $0.upperBound + 1 } ?? 0
            guard pair.count == 2, pair[0] >= end, pair[0] <= pair[1], pair[1] < 1 << 48 else {
                throw RecordError(reason: "\(pair) is not a range after the previous one")
            }
            indices.insert(contentsOf: pair[0]..<pair[1] + 1)
        }
    }

    package var json: JSON { indices.ranges.map { [$0.lowerBound, $0.upperBound - 1] }.json }

    package var first: UInt64? { indices.ranges.first?.lowerBound }
    package var last: UInt64? { indices.ranges.last.map { $0.upperBound - 1 } }
    package var count: UInt64 { indices.ranges.reduce(0) { $0 + ($1.upperBound - $1.lowerBound) } }

    package mutating func insert(_ index: UInt64) { indices.insert(contentsOf: index..<index + 1) }

    func intersection(_ other: RunIndexSet) -> RunIndexSet { RunIndexSet(indices.intersection(other.indices)) }
    func subtracting(_ other: RunIndexSet) -> RunIndexSet { RunIndexSet(indices.subtracting(other.indices)) }
    func union(_ other: RunIndexSet) -> RunIndexSet { RunIndexSet(indices.union(other.indices)) }

    /// The first index at or after `index` that is not in the set.
    func firstMissing(from index: UInt64) -> UInt64 {
        indices.ranges.first { $0.contains(index) }?.upperBound ?? index
    }
}
