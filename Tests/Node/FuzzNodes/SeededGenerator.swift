import MeshCore

/// A host's random number generator, which produces the same sequence for the same seed.
struct SeededGenerator: RandomNumberGenerator {
    private let random: Random
    private var callCount: UInt64 = 0

    init(seed: UInt64) { random = Random(seed: seed) }

    mutating func next() -> UInt64 {
        callCount += 1
        return random.bits(.simulatedSystem, callCount)
    }

    /// Returns a random number below `bound`, which must be positive.
    mutating func number(below bound: Int) -> Int { Int(Random.number(below: UInt64(bound), from: next())) }

    /// Returns a random element of `choices`, which must not be empty.
    mutating func pick<Choice>(_ choices: [Choice]) -> Choice { choices[number(below: choices.count)] }
}

extension Random.Purpose {
    /// The random decisions of the simulated operating system.
    fileprivate static var simulatedSystem: Random.Purpose { Random.Purpose(0xf00d) }
}
