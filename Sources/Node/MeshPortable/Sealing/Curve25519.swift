import MeshCryptography

/// The map from Ed25519 keys to X25519 keys, for platforms whose library lacks it.
///
/// Only public values pass through here, so it need not take constant time.
package enum Curve25519 {
    /// 2^255 - 19.
    private static var prime: Hash256 { Hash256(.max >> 1, .max, .max, .max - 18) }
    private static var one: Hash256 { Hash256(0, 0, 0, 1) }

    /// Returns u = (1 + y) / (1 - y), as in RFC 7748, section 4.1; `nil` for a key of small order or not canonical.
    ///
    /// A key that is off the curve maps to a point of the twist, for which X25519 is as safe.
    package static func agreementKey(fromEd25519 key: [UInt8]) -> [UInt8]? {
        guard Ed25519.isAcceptable(key: key), let encoding = Hash256(bytes: key.reversed()) else { return nil }
        // The top bit is the sign of x, which u does not depend on.
        let y = Hash256(encoding.word0 & (.max >> 1), encoding.word1, encoding.word2, encoding.word3)
        return quotient(sum(one, y), difference(one, y)).bytes.reversed()
    }

    /// Divides modulo the prime, with the binary extended Euclidean algorithm.
    private static func quotient(_ dividend: Hash256, _ divisor: Hash256) -> Hash256 {
        // Each factor is the quotient times its number.
        var (first, second) = ((number: divisor, factor: dividend), (number: prime, factor: Hash256.zero))
        while first.number != .zero {
            if first.number.word3 & 1 == 1 {
                if first.number < second.number { swap(&first, &second) }
                first = (
                    number: difference(first.number, second.number), factor: difference(first.factor, second.factor)
                )
            }
            first = (number: half(first.number), factor: half(first.factor))
        }
        return second.factor
    }

    /// Adds modulo 2^256.
    private static func sum(_ left: Hash256, _ right: Hash256, carry initial: UInt64 = 0) -> Hash256 {
        var carry = initial
        func add(_ left: UInt64, _ right: UInt64) -> UInt64 {
            let partial = left.addingReportingOverflow(right)
            let total = partial.partialValue.addingReportingOverflow(carry)
            carry = partial.overflow || total.overflow ? 1 : 0
            return total.partialValue
        }
        let word3 = add(left.word3, right.word3)
        let word2 = add(left.word2, right.word2)
        let word1 = add(left.word1, right.word1)
        return Hash256(add(left.word0, right.word0), word1, word2, word3)
    }

    /// Subtracts modulo the prime.
    private static func difference(_ left: Hash256, _ right: Hash256) -> Hash256 {
        let wrapped = sum(left, Hash256(~right.word0, ~right.word1, ~right.word2, ~right.word3), carry: 1)
        return left < right ? sum(wrapped, prime) : wrapped
    }

    /// Halves modulo the prime.
    private static func half(_ number: Hash256) -> Hash256 {
        let even = number.word3 & 1 == 1 ? sum(number, prime) : number
        func word(_ high: UInt64, _ low: UInt64) -> UInt64 { high << 63 | low >> 1 }
        return Hash256(
            word(0, even.word0), word(even.word0, even.word1), word(even.word1, even.word2),
            word(even.word2, even.word3))
    }
}
