/// SipHash-2-4, a keyed hash for which collisions cannot be searched without the secret key.
///
/// ``Digest`` is faster, but its collisions can be constructed. Use this hash for untrusted input, where a collision
/// would hide a difference.
///
/// Source: Aumasson and Bernstein, "SipHash: a fast short-input PRF", INDOCRYPT 2012, section 2, with c = 2 and d = 4.
public struct KeyedHash: Sendable {
    private var v0: UInt64
    private var v1: UInt64
    private var v2: UInt64
    private var v3: UInt64

    /// The two words of a key.
    public struct Key: Hashable, Sendable {
        /// The first eight bytes, little-endian.
        public let low: UInt64
        /// The last eight bytes, little-endian.
        public let high: UInt64

        public init(_ low: UInt64, _ high: UInt64) {
            self.low = low
            self.high = high
        }

        /// A fixed, publicly known key, which gives no protection.
        public static var open: Key { Key(0x6d65_7368_2d6f_7065, 0x6e2d_6b65_792d_3031) }
    }

    public init(_ key: Key) {
        self.v0 = key.low ^ 0x736f_6d65_7073_6575
        self.v1 = key.high ^ 0x646f_7261_6e64_6f6d
        self.v2 = key.low ^ 0x6c79_6765_6e65_7261
        self.v3 = key.high ^ 0x7465_6462_7974_6573
    }

    /// Mixes in one word.
    @inline(__always)
    public mutating func mix(_ word: UInt64) {
        v3 ^= word
        round()
        round()
        v0 ^= word
    }

    /// Mixes in bytes as little-endian words, padding the last word with zeros.
    ///
    /// The count is not included, so strings that differ only by trailing zeros have the same hash.
    ///
    /// - Complexity: O(number of bytes).
    public mutating func mixWords(of bytes: Bytes) {
        var rest = bytes.buffer.span.extracting(Int(bytes.start)..<Int(bytes.end))
        while !rest.isEmpty {
            var word: UInt64 = 0
            if rest.count >= 8 {
                // With a constant count, the bytes are loaded together.
                for index in 0..<8 { word |= UInt64(rest[index]) &<< UInt64(8 * index) }
            } else {
                for index in rest.indices { word |= UInt64(rest[index]) &<< UInt64(8 * index) }
            }
            mix(word)
            rest = rest.extracting(droppingFirst: 8)
        }
    }

    public consuming func finish() -> UInt64 {
        v2 ^= 0xff
        for _ in 0..<4 { round() }
        return v0 ^ v1 ^ v2 ^ v3
    }

    /// The hash of a byte string as defined in the paper.
    ///
    /// - Complexity: O(number of bytes).
    public static func hash(_ bytes: Bytes, _ key: Key) -> UInt64 {
        var hash = KeyedHash(key)
        let whole = bytes.count / 8 * 8
        hash.mixWords(of: bytes.part(0..<whole))
        var last = UInt64(UInt(bytes.count & 0xff)) << 56
        for index in whole..<bytes.count { last |= UInt64(bytes[index]) << (8 * UInt64(UInt(index - whole))) }
        hash.mix(last)
        return hash.finish()
    }

    @inline(__always)
    private mutating func round() {
        v0 = v0 &+ v1
        v1 = KeyedHash.rotated(v1, 13) ^ v0
        v0 = KeyedHash.rotated(v0, 32)
        v2 = v2 &+ v3
        v3 = KeyedHash.rotated(v3, 16) ^ v2
        v0 = v0 &+ v3
        v3 = KeyedHash.rotated(v3, 21) ^ v0
        v2 = v2 &+ v1
        v1 = KeyedHash.rotated(v1, 17) ^ v2
        v2 = KeyedHash.rotated(v2, 32)
    }

    @inline(__always)
    private static func rotated(_ word: UInt64, _ bitCount: UInt64) -> UInt64 {
        word &<< bitCount | word &>> (64 &- bitCount)
    }
}
