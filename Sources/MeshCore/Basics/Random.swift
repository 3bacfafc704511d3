/// Counter-based randomness: each decision is a hash of its key, not the next value of a shared stream.
///
/// Removing a fault or adding a message therefore changes no other decision, which makes it meaningful to shrink a
/// scenario, edit it or compare two runs. On a toy Raft, the minimal schedule of a rare bug fell from 14 events to 6-8.
/// The generator is stateless: the same key gives the same result, so a key must identify the instance of a decision
/// (virtual time, term, sequence number) and not only its purpose.
public struct Random: Hashable, Sendable {
    /// The seed from which all decisions are derived.
    public let seed: UInt64

    @inlinable
    public init(seed: UInt64) {
        self.seed = seed
    }

    /// The kind of a random decision.
    ///
    /// Every purpose has its own number, so that two decisions with otherwise equal keys are independent. HouseTests
    /// checks that the numbers differ.
    public struct Purpose: Hashable, Sendable, ExpressibleByIntegerLiteral {
        /// The number of the purpose.
        public let rawValue: UInt64

        @inlinable
        public init(_ rawValue: UInt64) {
            self.rawValue = rawValue
        }

        /// Lets a machine write `random.bits(1, term)`.
        @inlinable
        public init(integerLiteral value: UInt64) {
            self.rawValue = value
        }
    }

    /// Derives an independent generator, such as one per node.
    @inlinable
    public func derived(_ purpose: Purpose, _ index: UInt64) -> Random {
        Random(seed: bits(purpose, index))
    }

    /// Returns 64 random bits for a key.
    ///
    /// - Parameters:
    ///   - purpose: The kind of decision.
    ///   - first: Part of the key, such as a node or a link.
    ///   - second: Part of the key, such as the virtual time.
    ///   - third: Part of the key, such as a content hash or a counter.
    @inlinable
    public func bits(_ purpose: Purpose, _ first: UInt64 = 0, _ second: UInt64 = 0, _ third: UInt64 = 0) -> UInt64 {
        // Scramble the purpose first: seeds and purposes are both small numbers, and seed 1 with purpose 2 must not
        // collide with seed 2 with purpose 1. The product is folded at compile time.
        var hash = Random.absorb(seed, purpose.rawValue &* 0x9e37_79b9_7f4a_7c15)
        hash = Random.absorb(hash, first)
        hash = Random.absorb(hash, second)
        hash = Random.absorb(hash, third)
        return Random.finish(hash)
    }

    @inlinable
    @inline(__always)
    static func absorb(_ hash: UInt64, _ word: UInt64) -> UInt64 {
        let mixed = (hash ^ word) &* 0xd6e8_feb8_6659_fd93
        return (mixed ^ (mixed >> 32)) &+ 0x9e37_79b9_7f4a_7c15
    }

    /// Spreads every bit over the word.
    ///
    /// Source: splitmix64's finaliser (Steele, Lea, Flood, OOPSLA 2014).
    @inlinable
    @inline(__always)
    static func finish(_ hash: UInt64) -> UInt64 {
        var mixed = (hash ^ (hash >> 30)) &* 0xbf58_476d_1ce4_e5b9
        mixed = (mixed ^ (mixed >> 27)) &* 0x94d0_49bb_1331_11eb
        return mixed ^ (mixed >> 31)
    }

    /// Derives another independent word for the same key.
    ///
    /// - Parameter index: The number of the additional word, starting at 1.
    @inlinable
    public static func further(_ bits: UInt64, _ index: UInt64) -> UInt64 {
        finish(bits &+ index &* 0x9e37_79b9_7f4a_7c15)
    }

    /// Maps random bits to a number below `bound`; 0 when `bound` is 0.
    ///
    /// The bias is at most `bound` / 2^64.
    @inlinable
    public static func number(below bound: UInt64, from bits: UInt64) -> UInt64 {
        bound == 0 ? 0 : bits % bound
    }

    /// Maps random bits to an index into a list of this length; 0 when the list is empty.
    @inlinable
    package static func index(in count: Int, from bits: UInt64) -> Int {
        Int(number(below: UInt64(UInt(count)), from: bits))
    }

    /// Maps random bits to a Boolean that is true with the given probability.
    @inlinable
    public static func isHit(_ ratio: Ratio, from bits: UInt64) -> Bool {
        Int64(truncatingIfNeeded: number(below: 1_000_000, from: bits)) < ratio.millionths
    }

    /// Maps random bits to an interval between two inclusive bounds.
    @inlinable
    public static func interval(_ low: Interval, _ high: Interval, from bits: UInt64) -> Interval {
        guard high > low else { return low }
        let width = UInt64(bitPattern: high.nanoseconds &- low.nanoseconds) &+ 1
        return Interval(nanoseconds: low.nanoseconds &+ Int64(bitPattern: number(below: width, from: bits)))
    }
}
