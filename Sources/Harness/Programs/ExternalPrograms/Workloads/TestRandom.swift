import MeshCore

/// A sequential, seeded source for the random decisions of a test.
struct TestRandom {
    private let random: Random
    private var count: UInt64 = 0

    init(seed: UInt64) { random = Random(seed: seed) }

    mutating func bits() -> UInt64 {
        count += 1
        return random.bits(.maelstromTest, count)
    }

    /// A number in `0..<bound`; `bound` must be at least 1.
    mutating func number(_ bound: Int) -> Int { Int(Random.number(below: UInt64(bound), from: bits())) }

    /// A number in `0..<1`.
    mutating func fraction() -> Double { Double(bits() >> 11) / Double(UInt64(1) << 53) }

    mutating func element<Element>(of list: [Element]) -> Element { list[number(list.count)] }

    mutating func shuffled<Element>(_ list: [Element]) -> [Element] {
        var list = list
        for index in list.indices.reversed() { list.swapAt(index, number(index + 1)) }
        return list
    }
}

extension Random.Purpose {
    /// The random stream of `mesh test`.
    fileprivate static var maelstromTest: Random.Purpose { Random.Purpose(0x3002) }
}
