package import MeshCore

/// Compresses the rows of batches and snapshots, each byte of which every node signs or verifies, stores and relays.
///
/// LZ77 splits the input into literals and sequences, which get a ``Huffman`` code each. A sequence is a number of
/// literals, and the length and distance of the match that follows them. Unlike LZ4, this also shortens what does not
/// repeat, such as random keys in hexadecimal.
package enum Compression {
    /// A shorter match would take more space than its literals.
    private static let shortestMatch: Int = 6
    private static let hashBits: Int = 13

    package static func compress(_ input: [UInt8]) -> Bytes {
        var (literals, sequences) = ([UInt8](reserving: input.count), WireWriter())
        var recent = [Int32](repeating: 0, count: 1 << hashBits)
        var (start, position) = (0, 1)
        let span = input.span
        while position + 8 <= span.count {
            let word = unsafe span.bytes.unsafeLoadUnaligned(fromByteOffset: position, as: UInt64.self) << 16
            let slot = Int(truncatingIfNeeded: (word &* 0x9e37_79b9_7f4a_7c15) >> (64 - hashBits))
            var source = Int(recent[slot])
            recent[slot] = Int32(truncatingIfNeeded: position)
            guard unsafe span.bytes.unsafeLoadUnaligned(fromByteOffset: source, as: UInt64.self) << 16 == word else {
                // The longer nothing has matched, the fewer positions are tried.
                position += 1 + (position - start) >> 7
                continue
            }
            while position > start, source > 0, span[source - 1] == span[position - 1] {
                (source, position) = (source - 1, position - 1)
            }
            var length = 0
            while position + length < span.count, span[source + length] == span[position + length] { length += 1 }
            guard length >= shortestMatch else {
                position += shortestMatch
                continue
            }
            literals += input[start..<position]
            sequences.number(position - start)
            sequences.number(length)
            sequences.number(position - source)
            position += length
            start = position
        }
        literals += input[start...]
        var writer = WireWriter()
        writer.number(input.count)
        Huffman.encode(literals, into: &writer)
        Huffman.encode(sequences.take(), into: &writer)
        return Bytes(writer.take())
    }

    package static func decompress(_ input: Bytes) throws(WireError) -> Bytes {
        var reader = WireReader(input)
        let size = try reader.number()
        guard size <= Int32.max else { throw .tooLong(size) }
        var literals = try Huffman.decode(from: &reader)[...]
        var sequences = WireReader(try Huffman.decode(from: &reader))
        try reader.finish()
        var output = [UInt8](reserving: min(Int(size), 1 << 20))
        while sequences.remaining > 0 {
            let (count, length, distance) = (try sequences.number(), try sequences.number(), try sequences.number())
            guard count <= literals.count else { throw .truncated }
            output += literals.prefix(Int(count))
            literals = literals.dropFirst(Int(count))
            guard distance > 0, distance <= output.count, length <= Int(size) - output.count else {
                throw .invalid("a compressed match")
            }
            for _ in 0..<length { output.append(output[output.count - Int(distance)]) }
        }
        output += literals
        guard output.count == size else { throw .truncated }
        return Bytes(output)
    }
}
