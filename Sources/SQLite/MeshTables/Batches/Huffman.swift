import MeshCore

/// A canonical Huffman code for bytes.
///
/// The coded form is the number of bytes, 256 code lengths of four bits each, and the codes from their lowest bit.
/// Bytes that would not get shorter are stored as they are.
///
/// Source: RFC 1951, section 3.2.2.
enum Huffman {
    private static let lengthLimit: Int = 12
    private static let headerSize: Int = 128

    static func encode(_ input: [UInt8], into writer: inout WireWriter) {
        writer.number(input.count)
        guard input.count > 2 * headerSize else { return writer.bytes(Bytes(input)) }
        var counts = [Int](repeating: 0, count: 256)
        for byte in input { counts[Int(byte)] += 1 }
        let lengths = lengths(for: counts)
        var bitCount = 0
        for symbol in 0..<256 { bitCount += counts[symbol] * lengths[symbol] }
        var output = [UInt8](repeating: 0, count: headerSize + (bitCount + 7) / 8)
        guard output.count < input.count else { return writer.bytes(Bytes(input)) }
        for index in 0..<headerSize { output[index] = UInt8(lengths[2 * index] | lengths[2 * index + 1] << 4) }
        var codes = codes(for: lengths)
        for symbol in 0..<256 { codes[symbol] = codes[symbol] << 4 | lengths[symbol] }
        var (bits, count, position) = (0, 0, headerSize)
        var span = output.mutableSpan
        for byte in input {
            let code = codes[Int(byte)]
            bits |= (code >> 4) &<< count
            count &+= code & 15
            guard count >= 32 else { continue }
            for index in 0..<4 { span[position &+ index] = UInt8(truncatingIfNeeded: bits &>> (8 &* index)) }
            (bits, count, position) = (bits &>> 32, count &- 32, position &+ 4)
        }
        for index in 0..<(count + 7) / 8 { span[position + index] = UInt8(truncatingIfNeeded: bits >> (8 * index)) }
        writer.bytes(Bytes(output))
    }

    static func decode(from reader: inout WireReader) throws(WireError) -> [UInt8] {
        let (size, input) = (try reader.number(), try reader.sharedBytes(limit: Int(Int32.max)).storage)
        guard size != input.count else { return input }
        guard input.count > headerSize, size <= 8 * input.count else { throw .truncated }
        var lengths = [Int](repeating: 0, count: 256)
        for symbol in 0..<256 { lengths[symbol] = min(lengthLimit, Int(input[symbol / 2]) >> (symbol % 2 * 4) & 15) }
        // The next bits of the input lead to the symbol and its length.
        var table = [UInt16](repeating: 0, count: 1 << lengthLimit)
        for (symbol, code) in codes(for: lengths).enumerated() where lengths[symbol] > 0 {
            for index in stride(from: code, to: table.count, by: 1 << lengths[symbol]) {
                table[index] = UInt16(symbol << 4 | lengths[symbol])
            }
        }
        var output = [UInt8](repeating: 0, count: Int(size))
        var (bits, count, position) = (0, 0, headerSize)
        var span = output.mutableSpan
        for index in span.indices {
            if count < lengthLimit {
                while count <= 48, position < input.count {
                    bits |= Int(input[position]) &<< count
                    (count, position) = (count &+ 8, position &+ 1)
                }
            }
            let entry = Int(table[bits & (1 << lengthLimit - 1)])
            let length = entry & 15
            guard length > 0, length <= count else { throw .invalid("a Huffman code") }
            span[index] = UInt8(truncatingIfNeeded: entry >> 4)
            (bits, count) = (bits &>> length, count &- length)
        }
        return output
    }

    /// Returns the length of each symbol's code, or zero if it does not occur.
    private static func lengths(for counts: [Int]) -> [Int] {
        var floor = 1
        while true {
            // A tree is its weight, followed by the eight bits of one of its symbols.
            var trees: [Int] = []
            for symbol in 0..<256 where counts[symbol] > 0 { trees.append(max(floor, counts[symbol]) << 8 | symbol) }
            var lengths = [Int](repeating: 0, count: 256)
            var merges: [(kept: Int, joined: Int)] = []
            if trees.count == 1 { lengths[trees[0] & 255] = 1 }
            trees.sort(by: >)
            while trees.count > 1 {
                let (one, other) = (trees.removeLast(), trees.removeLast())
                merges.append((one & 255, other & 255))
                let joined = one + other & ~255
                trees.insert(joined, at: trees.firstIndex { $0 < joined } ?? trees.count)
            }
            // From the root downwards, both parts of a tree are one level deeper than the tree.
            for (kept, joined) in merges.reversed() {
                lengths[kept] += 1
                lengths[joined] = lengths[kept]
            }
            if lengths.allSatisfy({ $0 <= lengthLimit }) { return lengths }
            // More weight for the rarest symbols shortens the longest codes.
            floor *= 4
        }
    }

    private static func codes(for lengths: [Int]) -> [Int] {
        var (codes, next) = ([Int](repeating: 0, count: 256), 0)
        for length in 1...lengthLimit {
            for symbol in 0..<256 where lengths[symbol] == length {
                for bit in 0..<length { codes[symbol] |= (next >> bit & 1) << (length - 1 - bit) }
                next += 1
            }
            next <<= 1
        }
        return codes
    }
}
