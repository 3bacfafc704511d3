import MeshCore
import MeshTestKit

/// Fuzzes the message decoders with mutated frames of every protocol, taken from a simulated run.
///
/// Mutations flip bits and remove, duplicate, splice or insert bytes. Half of the frames get a matching checksum.
///
/// Each frame must decode to a value or throw a typed error, and a decoded value must round-trip through its encoding.
enum Decoders {
    static let help = """
        torture decoders [--count N] [--seed S]
            decodes N damaged messages (1,000,000)
        """

    static func run(_ options: inout Options) -> Bool {
        let count = options.number("--count", or: 1_000_000)
        let seed = options.number("--seed", or: 1)
        options.finish()
        let memoryLimitKiB = 64 * 1_024
        let corpus = MessageCorpus(seed: seed)
        print("\(corpus.frames.count) messages of all \(corpus.counts.count) kinds, seed \(seed)")
        guard corpus.missing.isEmpty else {
            print("the corpus has no message of these kinds: \(corpus.missing.joined(separator: " "))")
            return false
        }
        let random = Random(seed: seed)
        let before = Memory.peakKiB
        var values: UInt64 = 0
        var digest = Digest()
        for round in 0..<count {
            let frame = mutate(corpus.frames, random, round)
            if let message = try? Frame.decode(frame, as: MeshNode.Message.self) {
                values += 1
                message.digest(into: &digest)
                let again = try? Frame.decode(Frame.encode(message), as: MeshNode.Message.self)
                guard again == message else {
                    print("round \(round): a decoded message does not round-trip: \(message)")
                    return false
                }
            }
            Progress.show(round + 1, of: count, each: 1_000_000)
        }
        let grown = Memory.peakKiB - before
        print("\(count) damaged messages: \(values) decoded, \(count - values) rejected, none trapped;")
        print("memory grew by \(grown) KiB (limit \(memoryLimitKiB)), digest \(digest)")
        return grown <= memoryLimitKiB
    }

    /// Applies one to four mutations to a random frame.
    private static func mutate(_ frames: [[UInt8]], _ random: Random, _ round: UInt64) -> [UInt8] {
        func choose(_ choice: UInt64, below bound: Int) -> Int {
            Int(Random.number(below: UInt64(max(bound, 1)), from: random.bits(.init(0x7001), round, choice)))
        }
        var frame = frames[choose(0, below: frames.count)]
        let hasValidChecksum = choose(1, below: 2) == 0
        if hasValidChecksum { frame.removeLast(4) }
        for step in 0...choose(2, below: 4) {
            let base = UInt64(step) * 8 + 10
            let index = choose(base + 1, below: frame.count)
            switch choose(base, below: 7) {
            case 0 where !frame.isEmpty: frame[index] ^= 1 << UInt8(choose(base + 2, below: 8))
            case 1 where !frame.isEmpty: frame[index] = UInt8(choose(base + 2, below: 256))
            case 2 where !frame.isEmpty:
                frame.removeSubrange(index..<min(index + 1 + choose(base + 2, below: 8), frame.count))
            case 3: frame.insert(UInt8(choose(base + 2, below: 256)), at: index)
            case 4: frame.replaceSubrange(index..<frame.count, with: frames[choose(base + 2, below: frames.count)])
            case 5: frame.insert(contentsOf: [0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x01], at: index)
            case _: frame.insert(contentsOf: frame[index...], at: index)
            }
            if frame.count > 1 << 16 { frame.removeLast(frame.count - (1 << 16)) }
        }
        if hasValidChecksum {
            let checksum = Checksum.crc32c(frame)
            for shift in 0..<4 as Range<UInt32> { frame.append(UInt8(truncatingIfNeeded: checksum >> (shift * 8))) }
        }
        return frame
    }
}
