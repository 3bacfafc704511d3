import MeshCore

/// A sequence of random numbers that a seed determines.
struct RandomStream {
    private let key: UInt64
    private var count: UInt64 = 0

    /// - Parameter purpose: Tells the streams of one seed apart.
    init(seed: UInt64, purpose: UInt64) { key = Random.further(seed, purpose) }

    private mutating func bits() -> UInt64 {
        count += 1
        return Random.further(key, count)
    }

    mutating func number(below bound: Int) -> Int { Int(Random.number(below: UInt64(max(bound, 1)), from: bits())) }

    mutating func bytes(_ count: Int) -> [UInt8] {
        Array([UInt8](words: (0..<(count + 7) / 8).map { _ in Int(truncatingIfNeeded: bits()) }).prefix(count))
    }
}
