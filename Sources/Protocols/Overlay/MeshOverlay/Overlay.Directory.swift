package import MeshCore

extension Overlay {
    /// A point in the id space: the first 64 bits of a node's 256-bit id.
    ///
    /// The members of a cluster differ in these bits, because a node refuses a second key with the same ``NodeID``.
    /// They therefore decide every comparison of ids and of XOR distances exactly as all 256 bits would.
    package struct Position: Hashable, Comparable, Sendable {
        package let bits: UInt64

        package static func < (left: Position, right: Position) -> Bool { left.bits < right.bits }

        /// The number of leading bits that two ids share, which names the bucket of one at the other.
        package func bucket(of other: Position) -> Int { (bits ^ other.bits).leadingZeroBitCount }

        /// Whether this position is closer to a target than another: in a deeper bucket, or else numerically nearer.
        ///
        /// Deviation: within a bucket, Kademlia compares the remaining bits of the XOR distance. Pastry's rule ensures
        /// that a ring neighbour is always closer, so that routing needs no link into each bucket.
        func isCloser(to target: Position, than other: Position) -> Bool {
            let (own, theirs) = (target.bucket(of: self), target.bucket(of: other))
            guard own == theirs else { return own > theirs }
            // A bucket lies wholly on one side of the target.
            return self < target ? other < self : self < other
        }
    }

    /// The other members that a node knows, running or not, in the order of their ids.
    package struct Directory: Sendable {
        struct Member: Sendable {
            let position: Position
            let node: NodeID
        }

        private let seed: UInt64?
        private(set) var members: [Member] = []

        /// Creates an empty directory.
        ///
        /// - Parameter seed: `nil` on real nodes, whose ``NodeID`` is the start of their id. Simulated nodes are
        ///   numbered from 1, so their ids are derived from this seed instead.
        init(seed: UInt64?) { self.seed = seed }

        package var count: Int { members.count }

        /// The position of any node; different nodes have different positions.
        package func position(of node: NodeID) -> Position {
            Position(bits: seed.map { Random.further(Random.further($0, 1), node.rawValue) } ?? node.rawValue)
        }

        /// The index of the first member at or after a position.
        func index(from position: Position) -> Int {
            var (low, high) = (0, members.count)
            while low < high {
                let middle = (low + high) / 2
                if members[middle].position < position { low = middle + 1 } else { high = middle }
            }
            return low
        }

        package func contains(_ node: NodeID) -> Bool {
            let index = index(from: position(of: node))
            return index < members.count && members[index].node == node
        }

        /// Replaces the members, which must be distinct.
        mutating func assign(_ nodes: [NodeID]) {
            members = nodes.map { Member(position: position(of: $0), node: $0) }
            members.sort { $0.position < $1.position }
        }

        /// Adds a member, and returns whether it is new.
        mutating func insert(_ node: NodeID) -> Bool {
            guard !contains(node) else { return false }
            members.insert(Member(position: position(of: node), node: node), at: index(from: position(of: node)))
            return true
        }

        mutating func remove(_ node: NodeID) {
            if contains(node) { members.remove(at: index(from: position(of: node))) }
        }

        /// The indices of the members in each non-empty bucket of a position, from the farthest bucket to the nearest.
        func buckets(of own: Position) -> [Range<Int>] {
            var buckets: [Range<Int>] = []
            var rest = 0..<members.count
            for depth in 0..<UInt64(64) where !rest.isEmpty {
                let bit: UInt64 = 1 << (63 - depth)
                let middle = index(from: Position(bits: (own.bits | bit) & ~(bit - 1)))
                let (lower, upper) = (rest.lowerBound..<middle, middle..<rest.upperBound)
                let bucket = own.bits & bit == 0 ? upper : lower
                rest = own.bits & bit == 0 ? lower : upper
                if !bucket.isEmpty { buckets.append(bucket) }
            }
            return buckets
        }
    }
}
