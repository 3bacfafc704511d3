/// A hash that is ordered by a number first: the key of an index of records by time or by position.
///
/// The DHT and the vault use this one type for all their indexes, so that a browser downloads their code once.
package struct RankedHash: Comparable, Sendable {
    package let rank: Int64
    package let hash: Hash256

    package init(_ hash: Hash256, rank: Int64 = 0) {
        self.rank = rank
        self.hash = hash
    }

    package static func < (left: RankedHash, right: RankedHash) -> Bool {
        left.rank == right.rank ? left.hash < right.hash : left.rank < right.rank
    }
}
