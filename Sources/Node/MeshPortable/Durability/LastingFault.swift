package import MeshCore

/// Tells items that stay short of copies from those whose copies are merely on their way.
package struct LastingFault: Sendable {
    private let gracePeriod: Interval
    /// The items of the last count, sorted by key, each with the time of the first count in a row that had it.
    private var items: [(key: UInt32, since: Instant)] = []
    /// Whether some item has been faulty in every count for at least the grace period.
    package private(set) var isEstablished: Bool = false

    package init(gracePeriod: Interval) { self.gracePeriod = gracePeriod }

    /// Whether the last count had any faulty item.
    package var isSuspected: Bool { !items.isEmpty }

    /// Whether only later counts can tell whether there is a fault.
    package var isInDoubt: Bool { isSuspected && !isEstablished }

    package mutating func note(_ keys: [UInt32], at now: Instant) {
        let old: [(key: UInt32, since: Instant)] = items
        var next: Int = 0
        items = keys.sorted().map { key in
            while next < old.count, old[next].key < key { next += 1 }
            return (key, next < old.count && old[next].key == key ? old[next].since : now)
        }
        isEstablished = items.contains { now - $0.since >= gracePeriod }
    }
}
