extension Channel {
    /// A number that every node may add to; nothing is lost when several do at once.
    public struct Counter: Sendable {
        /// The additions of one author.
        struct Sum: Sendable {
            /// Of all additions, modulo 2^64.
            var total: Int64 = 0
            /// The number of the last one.
            var last: UInt32 = 0
            /// What was taken back: the additions up to a number.
            var base: Int64 = 0
            var baseNumber: UInt32 = 0
        }

        var sums = SortedMap<NodeID, Sum>()

        /// What each batch added, under the name of its first addition.
        ///
        /// Two states may have different sides of a fork. Their sums do not show what they have in common.
        var parts: [(dot: Dot, amount: Int64)] = []

        /// The sum of all additions since the last reset, modulo 2^64.
        public var value: Int64 {
            var value: Int64 = 0
            for sum in sums.values { value = value &+ sum.total &- sum.base }
            return value
        }

        /// Whether there is an addition that no reset has seen.
        var isEmpty: Bool { !sums.values.contains { $0.last > $0.baseNumber } }

        /// What a reset takes back.
        var shares: [Share] {
            (0..<sums.count).filter { sums.values[$0].last > sums.values[$0].baseNumber }.map {
                Share(sums.keys[$0], sums.values[$0].last, sums.values[$0].total)
            }
        }

        mutating func add(_ amount: Int64, _ site: Site, _ graph: Graph) {
            let author = site.version.author
            var sum = sums[author] ?? Sum()
            sum.total = sum.total &+ amount
            if sum.last < site.version.number { sum.last = site.version.number }
            sums[author] = sum
            // A draft is never joined with another state.
            guard site.place < graph.vertices.count else { return }
            if let last = parts.last?.dot, last.branch == site.dot.branch,
                last.number >= graph.vertices[site.place].first
            {
                parts[parts.count - 1].amount &+= amount
            } else {
                parts.append((site.dot, amount))
            }
        }

        /// Takes the named additions back; of two resets the one that saw more counts.
        mutating func reset(_ shares: [Share]) {
            for share in shares {
                var sum = sums[share.author] ?? Sum()
                let isLater =
                    sum.baseNumber == share.number ? sum.base < share.total : sum.baseNumber < share.number
                guard isLater else { continue }
                sum.base = share.total
                sum.baseNumber = share.number
                sums[share.author] = sum
            }
        }
    }
}
