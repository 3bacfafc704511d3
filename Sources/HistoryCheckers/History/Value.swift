import MeshCore

/// A value of a history in one word: a small integer, or a reference into a `ValueStore`.
///
/// The store keeps each distinct value once, so equal values have equal bits. Integers are ordered numerically; the
/// order of other values is arbitrary but reproducible.
struct Value: Equatable, Comparable, Sendable {
    enum Kind: UInt8, Sendable {
        case null, bool, number, string, keyword, symbol, list, set, map
        /// An integer of at most 63 bits. Larger ones are a `number`.
        case integer
    }

    /// An integer shifted left by one, or an index above four bits for the kind and a set bit.
    let bits: Int64

    static var null: Value { Value(.null, index: 0) }
    /// A value that no history contains.
    static var absent: Value { Value(.null, index: 1) }

    init(_ kind: Kind, index: Int) { bits = Int64(index) << 5 | Int64(kind.rawValue) << 1 | 1 }

    init(_ flag: Bool) { self.init(.bool, index: flag ? 1 : 0) }

    /// An integer that fits in 63 bits, such as a count or an index.
    init(small integer: Int64) { bits = integer << 1 }

    var kind: Kind {
        bits & 1 == 0 ? .integer : Kind(rawValue: UInt8(truncatingIfNeeded: bits >> 1) & 15) ?? .null
    }
    var integer: Int64? { bits & 1 == 0 ? bits >> 1 : nil }
    var index: Int { Int(truncatingIfNeeded: bits >> 5) }

    /// The keyword with the same text if this is a string, since JSON has no keywords; otherwise the value itself.
    var asKeyword: Value { kind == .string ? Value(.keyword, index: index) : self }

    static func < (left: Value, right: Value) -> Bool { left.bits < right.bits }
}

/// The elements of a collection in a `ValueStore`, indexed from zero.
struct Elements: RandomAccessCollection, Sendable {
    let words: [Value]
    let start: Int
    let endIndex: Int

    var startIndex: Int { 0 }

    subscript(index: Int) -> Value {
        invariant(index >= 0 && index < endIndex, "the index is within the collection")
        return words[start &+ index]
    }
}
