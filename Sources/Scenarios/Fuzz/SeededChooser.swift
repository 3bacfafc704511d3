import MeshCore

/// Derives the random choices for a generated scenario from its seed.
///
/// Each choice is keyed by a label, so adding a choice does not change any other. Changing a label changes the
/// generated scenarios.
package struct SeededChooser: Sendable {
    private let random: Random

    package init(seed: UInt64) { random = Random(seed: seed) }

    private func bits(_ label: String) -> UInt64 {
        var digest = Digest()
        digest.mix(Bytes(label))
        return random.bits(.generatedScenario, digest.value)
    }

    /// Returns a number in `0..<bound`.
    package func number(below bound: UInt64, _ label: String) -> UInt64 {
        Random.number(below: bound, from: bits(label))
    }

    /// Returns a number in `low...high`.
    package func number(_ low: Int64, _ high: Int64, _ label: String) -> Int64 {
        low + Int64(number(below: UInt64(high - low + 1), label))
    }

    /// Returns a number in `low...high` whose binary logarithm is about uniform; `low` must be positive.
    package func magnitude(_ low: Int64, _ high: Int64, _ label: String) -> Int64 {
        var doublings: Int64 = 0
        while low << (doublings + 1) < high { doublings += 1 }
        let start = low << number(0, doublings, label + " magnitude")
        return number(start, max(min(start * 2, high), start), label)
    }

    /// Returns `true` with a probability of `percent` percent.
    package func chance(_ percent: UInt64, _ label: String) -> Bool { number(below: 100, label) < percent }

    /// Returns a uniformly chosen element.
    package func one<Choice>(of choices: [Choice], _ label: String) -> Choice {
        choices[Int(number(below: UInt64(choices.count), label))]
    }
}

extension Random.Purpose {
    /// The choices that make up a generated scenario.
    static var generatedScenario: Random.Purpose { Random.Purpose(0x20e0) }
}
