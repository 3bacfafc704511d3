import Foundation
import MeshCore

/// Fuzzes every decoder that a hostile peer can reach: handshakes, trust updates, tokens, beacons and datagrams.
///
/// Each decoder must reject the input or return a value that round-trips, and must not trap.
/// `scripts/campaigns/fuzz-links` does the same with libFuzzer.
enum Links {
    static let help = """
        torture links FOLDER [--count N]
            decodes every file of a corpus, then N damaged ones (1,000,000)
        torture links FOLDER --write
            writes the seeds of a corpus
        """

    static func run(_ options: inout Options) throws -> Bool {
        guard let folder = options.next() else {
            Options.fail("links needs the folder of its corpus: Tests/Fixtures/Corpus/links")
        }
        let writes = options.flag("--write")
        let count = options.number("--count", or: 1_000_000)
        options.finish()
        if writes {
            try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
            for seed in LinkFuzz.seeds() {
                try Data(seed.input).write(to: URL(fileURLWithPath: "\(folder)/\(seed.name)"))
            }
            return true
        }
        var corpus: [[UInt8]] = []
        for name in try FileManager.default.contentsOfDirectory(atPath: folder).sorted() {
            let input = [UInt8](try Data(contentsOf: URL(fileURLWithPath: "\(folder)/\(name)")))
            guard holds(input, name) else { return false }
            corpus.append(input)
        }
        guard !corpus.isEmpty else {
            print("\(folder) is empty")
            return false
        }
        let random = Random(seed: 1)
        for round in 0..<count {
            func choose(_ choice: UInt64, below bound: Int) -> Int {
                Int(Random.number(below: UInt64(max(bound, 1)), from: random.bits(.init(0x7f03), round, choice)))
            }
            var input = corpus[Int(round % UInt64(corpus.count))]
            for step in 0...UInt64(choose(0, below: 3)) {
                let index = 1 + choose(step * 4 + 1, below: max(1, input.count - 1))
                let value = UInt8(choose(step * 4 + 2, below: 256))
                guard index < input.count else { continue }
                switch choose(step * 4 + 3, below: 5) {
                case 0: input[index] ^= 1 << (value & 7)
                case 1: input[index] = value
                case 2: input.removeLast(input.count - index)
                case 3: input.insert(value, at: index)
                case _: input.insert(contentsOf: input[index...].prefix(Int(value)), at: index)
                }
            }
            guard holds(input, "round \(round)") else { return false }
        }
        print("\(corpus.count) inputs of \(folder) and \(count) damaged ones: every property held")
        return true
    }

    private static func holds(_ input: [UInt8], _ name: String) -> Bool {
        guard let failure = LinkFuzz.violation(of: input) else { return true }
        print("\(name): \(failure): \(input)")
        return false
    }
}
