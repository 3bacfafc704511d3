import MeshCore

/// A sequence of random choices that a seed determines.
struct RandomDraws: Sendable {
    private let bits: UInt64
    private var count: UInt64 = 0

    init(seed: UInt64) { bits = Random(seed: seed).bits(.generatedFaults) }

    mutating func next() -> UInt64 {
        count += 1
        return Random.further(bits, count)
    }

    mutating func number(_ range: ClosedRange<Int>) -> Int {
        range.lowerBound + Int(Random.number(below: UInt64(range.count), from: next()))
    }

    mutating func chance(_ percent: Int) -> Bool { number(0...99) < percent }

    mutating func one<Choice>(of choices: [Choice]) -> Choice { choices[number(0...choices.count - 1)] }

    /// Prefers the start of a list: its first half is three times as likely as the second.
    mutating func early<Choice>(of choices: [Choice]) -> Choice {
        choices[min(number(0...choices.count - 1), number(0...choices.count - 1))]
    }

    /// Returns a positive number whose logarithm is about uniform; `high` wins over a greater `low`.
    mutating func magnitude(_ low: Int, _ high: Int) -> Int {
        let high: Int = max(high, 1)
        let low: Int = min(max(low, 1), high)
        var doublings: Int = 0
        while low << (doublings + 1) < high { doublings += 1 }
        let start: Int = low << number(0...doublings)
        return number(start...min(start * 2, high))
    }
}

extension Random.Purpose {
    /// The choices of the fault generator.
    fileprivate static var generatedFaults: Random.Purpose { Random.Purpose(0x3040) }
}
