public import MeshCore

/// A 256-bit number: the id of a node or a value, or the XOR distance between two ids.
///
/// It is stored in four words, so comparing distances allocates nothing.
///
/// Source: Maymounkov and Mazières, "Kademlia", IPTPS 2002, section 2.1.
@usableFromInline
package struct Hash256: Hashable, Comparable, Traceable, FieldListable, WireCodable {
    /// The words, the most significant first.
    @usableFromInline package let word0, word1, word2, word3: UInt64

    /// The size in bytes.
    package static var byteCount: Int { 32 }

    /// The distance from an id to itself.
    package static var zero: Hash256 { Hash256(0, 0, 0, 0) }

    @inlinable
    package init(_ word0: UInt64, _ word1: UInt64, _ word2: UInt64, _ word3: UInt64) {
        self.word0 = word0
        self.word1 = word1
        self.word2 = word2
        self.word3 = word3
    }

    /// Reads a big-endian number; `nil` unless there are 32 bytes.
    package init?(bytes: [UInt8]) {
        guard bytes.count == Self.byteCount else { return nil }
        self.init(exactly: bytes)
    }

    /// Computes the SHA-256 of some bytes.
    package init(hashing bytes: [UInt8]) { self.init(exactly: SHA256.hash(bytes)) }

    private init(exactly bytes: [UInt8]) {
        func word(_ start: Int) -> UInt64 {
            var word: UInt64 = 0
            for index in start..<start + 8 { word = word &<< 8 | UInt64(bytes[index]) }
            return word
        }
        self.init(word(0), word(8), word(16), word(24))
    }

    /// Parses 64 hexadecimal digits; `nil` for any other text.
    package init?(hexadecimal text: String) {
        var bytes: [UInt8] = []
        for (index, character) in text.utf8.enumerated() {
            let digit: UInt8
            switch character {
            case 48...57: digit = character - 48
            case 65...70, 97...102: digit = (character | 32) - 87
            default: return nil
            }
            if index & 1 == 0 { bytes.append(digit << 4) } else { bytes[index / 2] |= digit }
        }
        guard text.utf8.count == 2 * Self.byteCount else { return nil }
        self.init(exactly: bytes)
    }

    /// The 32 bytes, big-endian.
    package var bytes: [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(Self.byteCount)
        for word in [word0, word1, word2, word3] {
            for shift in 0..<8 { bytes.append(UInt8(truncatingIfNeeded: word &>> UInt64(56 - 8 * shift))) }
        }
        return bytes
    }

    /// Returns the XOR distance to another id.
    @inlinable
    package func distance(to other: Hash256) -> Hash256 {
        Hash256(word0 ^ other.word0, word1 ^ other.word1, word2 ^ other.word2, word3 ^ other.word3)
    }

    /// Returns whether `first` is strictly closer to this id than `second` is.
    @inlinable
    package func isCloser(_ first: Hash256, than second: Hash256) -> Bool {
        if first.word0 != second.word0 { return first.word0 ^ word0 < second.word0 ^ word0 }
        return distance(to: first) < distance(to: second)
    }

    /// Returns how many leading bits two ids share, 256 if they are equal.
    @inlinable
    package func commonPrefixLength(with other: Hash256) -> Int {
        if word0 != other.word0 { return (word0 ^ other.word0).leadingZeroBitCount }
        if word1 != other.word1 { return 64 + (word1 ^ other.word1).leadingZeroBitCount }
        if word2 != other.word2 { return 128 + (word2 ^ other.word2).leadingZeroBitCount }
        return 192 + (word3 ^ other.word3).leadingZeroBitCount
    }

    /// Returns the index `i` for which the distance lies in 2^i..<2^(i+1); `nil` for the same id.
    ///
    /// Bucket 255 covers the far half of all ids.
    @inlinable
    package func bucket(of other: Hash256) -> Int? {
        let shared = commonPrefixLength(with: other)
        return shared == 256 ? nil : 255 - shared
    }

    /// Returns an id in one of this id's buckets (0 to 255), taking the bits that are free to choose from `noise`.
    package func id(inBucket bucket: Int, noise: Hash256) -> Hash256 {
        func part(_ noise: UInt64, _ lowestBit: Int) -> UInt64 {
            let bit = bucket - lowestBit
            guard bit >= 0 else { return 0 }
            guard bit < 64 else { return noise }
            let top: UInt64 = 1 &<< UInt64(bit)
            return top | noise & (top - 1)
        }
        return distance(
            to: Hash256(part(noise.word0, 192), part(noise.word1, 128), part(noise.word2, 64), part(noise.word3, 0)))
    }

    @inlinable
    package static func == (left: Hash256, right: Hash256) -> Bool {
        left.word0 == right.word0 && left.word1 == right.word1 && left.word2 == right.word2
            && left.word3 == right.word3
    }

    @inlinable
    package static func < (left: Hash256, right: Hash256) -> Bool {
        if left.word0 != right.word0 { return left.word0 < right.word0 }
        if left.word1 != right.word1 { return left.word1 < right.word1 }
        if left.word2 != right.word2 { return left.word2 < right.word2 }
        return left.word3 < right.word3
    }

    /// Lists the bytes in their order, so that a key or a hash has its standard encoding on the wire.
    @inlinable
    package func list<Sink: FieldSink>(into sink: inout Sink) {
        sink.fixed64(word0.byteSwapped)
        sink.fixed64(word1.byteSwapped)
        sink.fixed64(word2.byteSwapped)
        sink.fixed64(word3.byteSwapped)
    }

    @usableFromInline
    package init(from reader: inout WireReader) throws(WireError) {
        self.init(
            try reader.fixed64().byteSwapped, try reader.fixed64().byteSwapped, try reader.fixed64().byteSwapped,
            try reader.fixed64().byteSwapped)
    }

    /// All 64 hexadecimal digits.
    package var hexadecimalText: String {
        hexadecimal(word0) + hexadecimal(word1) + hexadecimal(word2) + hexadecimal(word3)
    }

    /// The first eight hexadecimal digits, for traces.
    @usableFromInline package var description: String {
        String(decoding: hexadecimalDigits(word0).prefix(8), as: UTF8.self)
    }
}
