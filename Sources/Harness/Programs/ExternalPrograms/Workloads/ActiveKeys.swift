/// The options of `mesh test` that shape transactions and logs.
package struct WorkloadLimits: Sendable {
    package var keyCount: Int
    package var transactionLength: Int
    package var writesPerKey: Int
}

/// The keys in use, each of which is replaced after its share of writes so that its history stays short.
///
/// Source: Elle's generator of transactions. Each key is twice as likely as the one before it, so that conflicts are
/// frequent, and the values of each key count from 1.
struct ActiveKeys: Sendable {
    private var keys: [Int]
    private var writeCounts: [Int]
    private let writesPerKey: Int
    /// The number of keys that have been in use, which count from 0.
    private(set) var total: Int

    init(_ limits: WorkloadLimits) {
        keys = Array(0..<limits.keyCount)
        writeCounts = [Int](repeating: 0, count: limits.keyCount)
        (writesPerKey, total) = (limits.writesPerKey, limits.keyCount)
    }

    func read(_ random: inout TestRandom) -> Int { keys[slot(&random)] }

    mutating func write(_ random: inout TestRandom) -> (key: Int, value: Int) {
        let slot = slot(&random)
        if writeCounts[slot] == writesPerKey {
            (keys[slot], writeCounts[slot]) = (total, 0)
            total += 1
        }
        writeCounts[slot] += 1
        return (keys[slot], writeCounts[slot])
    }

    private func slot(_ random: inout TestRandom) -> Int {
        let count = keys.count
        return count - 1 - random.bits().trailingZeroBitCount % count
    }
}
