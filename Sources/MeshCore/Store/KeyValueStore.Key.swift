extension KeyValueStore {
    /// A key with a copy of its first 16 bytes, which decide most comparisons without a cache miss.
    struct Key: Comparable, Sendable {
        private let high: UInt64
        private let low: UInt64
        let bytes: Bytes

        @inline(__always)
        init(_ bytes: Bytes) {
            self.high = bytes.word(at: 0)
            self.low = bytes.word(at: 8)
            self.bytes = bytes
        }

        @inline(__always)
        static func == (left: Key, right: Key) -> Bool {
            left.high == right.high && left.low == right.low && left.bytes.count == right.bytes.count
                && (left.bytes.count <= 16 || left.bytes == right.bytes)
        }

        @inline(__always)
        static func < (left: Key, right: Key) -> Bool {
            if left.high != right.high { return left.high < right.high }
            if left.low != right.low { return left.low < right.low }
            return right.bytes.count <= 16 ? left.bytes.count < right.bytes.count : left.bytes < right.bytes
        }
    }
}

extension Bytes {
    /// Returns eight bytes, big-endian and padded with zeros, so that words are ordered as their bytes are.
    @inline(__always)
    fileprivate func word(at offset: Int) -> UInt64 {
        guard offset < count else { return 0 }
        var word: UInt64 = 0
        let part = buffer.span.extracting(Int(start) + offset..<Int(end))
        if part.count >= 8 {
            for index in 0..<8 { word = word << 8 | UInt64(part[index]) }
            return word
        }
        for index in part.indices { word = word << 8 | UInt64(part[index]) }
        return word &<< (64 - 8 * part.count)
    }
}
