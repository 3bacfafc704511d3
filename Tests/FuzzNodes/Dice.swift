import MeshCore

/// The random decisions of a computer, in a row: the seed gives the same ones in the same order.
struct Dice: RandomNumberGenerator {
    private let random: Random
    private var throwCount: UInt64 = 0

    init(seed: UInt64) { random = Random(seed: seed) }

    mutating func next() -> UInt64 {
        throwCount += 1
        return random.bits(.simulatedSystem, throwCount)
    }

    /// Draws a number below `bound`, which must be positive.
    mutating func number(below bound: Int) -> Int { Int(Random.number(below: UInt64(bound), from: next())) }

    /// Draws one of these; `choices` must not be empty.
    mutating func pick<Choice>(_ choices: [Choice]) -> Choice { choices[number(below: choices.count)] }
}

extension Random.Purpose {
    /// The decisions of the simulated system.
    fileprivate static var simulatedSystem: Random.Purpose { Random.Purpose(0xf00d) }
}
