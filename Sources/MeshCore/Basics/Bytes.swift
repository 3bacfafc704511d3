/// A byte string: a key, a value or a command, compared byte by byte.
///
/// Strings are stored as UTF-8. Comparing bytes instead of characters keeps the order, and therefore the run, the same
/// on every platform and with every version of Unicode.
///
/// A byte string may be a slice of a larger shared array, so that a batch of commands costs one allocation. A slice
/// keeps the whole array alive, so copy long-lived ones: `Bytes(part.storage)`.
public struct Bytes: Sendable, Comparable, ExpressibleByStringLiteral, CustomStringConvertible {
    /// The backing array, which may hold other byte strings as well.
    @usableFromInline
    private(set) var buffer: [UInt8]
    /// The range of the bytes in the buffer.
    @usableFromInline
    private(set) var start: UInt32
    @usableFromInline
    private(set) var end: UInt32

    /// Wraps an array without copying it.
    @inlinable
    public init(_ bytes: [UInt8]) {
        self.buffer = bytes
        self.start = 0
        self.end = UInt32(bytes.count)
    }

    /// Wraps a range of an array without copying it.
    ///
    /// - Parameter range: Zero-based indices into `bytes`.
    @inlinable
    public init(_ bytes: [UInt8], in range: Range<Int>) {
        invariant(range.lowerBound >= 0 && range.upperBound <= bytes.count, "the bytes lie within the array")
        self.buffer = bytes
        self.start = UInt32(range.lowerBound)
        self.end = UInt32(range.upperBound)
    }

    public init(_ text: String) {
        self.init(Array(text.utf8))
    }

    @inlinable
    public init() {
        self.init([])
    }

    public init(stringLiteral value: StaticString) {
        if value.hasPointerRepresentation {
            self.init(value.withUTF8Buffer { unsafe Array($0) })
        } else {
            self.init(Array(String(value.unicodeScalar).utf8))
        }
    }

    /// Compares with a literal without allocating.
    package func equals(_ literal: StaticString) -> Bool {
        guard literal.hasPointerRepresentation else { return self == Bytes(stringLiteral: literal) }
        guard literal.utf8CodeUnitCount == count else { return false }
        for index in 0..<count where unsafe literal.utf8Start[index] != self[index] { return false }
        return true
    }

    /// The bytes as a separate array.
    ///
    /// - Complexity: O(1) unless they are a part of a larger array, then O(`count`).
    @inlinable
    public var storage: [UInt8] {
        get { isWhole ? buffer : Array(slice) }
        _modify {
            var bytes = storage
            self = Bytes()
            defer { self = Bytes(bytes) }
            yield &bytes
        }
    }

    /// The bytes as a slice of the backing array.
    @inlinable
    public var slice: ArraySlice<UInt8> { buffer[Int(start)..<Int(end)] }

    /// Returns the bytes in a zero-based range, sharing the backing array.
    ///
    /// - Complexity: O(1).
    public func part(_ range: Range<Int>) -> Bytes {
        invariant(range.lowerBound >= 0 && range.upperBound <= count, "a part lies within the whole")
        return Bytes(buffer, in: (Int(start) + range.lowerBound)..<(Int(start) + range.upperBound))
    }

    /// Whether the array holds no other bytes.
    @inlinable
    var isWhole: Bool { start == 0 && Int(end) == buffer.count }

    /// The number of bytes.
    @inlinable
    public var count: Int { Int(end &- start) }

    @inlinable
    public var isEmpty: Bool { start == end }

    /// The byte at a zero-based index.
    @inlinable
    public subscript(index: Int) -> UInt8 {
        invariant(index >= 0 && index < count, "the index lies within the bytes")
        return buffer[Int(start) &+ index]
    }

    /// Compares lexicographically by unsigned byte.
    ///
    /// - Complexity: O(length of the common prefix).
    public static func < (left: Bytes, right: Bytes) -> Bool {
        let shared = left.count < right.count ? left.count : right.count
        let one = left.buffer.span.extracting(Int(left.start)..<Int(left.start) + shared)
        let other = right.buffer.span.extracting(Int(right.start)..<Int(right.start) + shared)
        for index in 0..<shared where one[index] != other[index] {
            return one[index] < other[index]
        }
        return left.count < right.count
    }

    /// Whether these bytes begin with `prefix`.
    public func hasPrefix(_ prefix: Bytes) -> Bool { slice.starts(with: prefix.slice) }

    /// The length of the prefix that these bytes share with `other`.
    func commonPrefixLength(with other: Bytes) -> Int {
        var shared = 0
        while shared < count, shared < other.count, self[shared] == other[shared] { shared += 1 }
        return shared
    }

    /// The bytes as text; control characters and invalid UTF-8 appear as `\xNN`.
    ///
    /// - Complexity: O(`count`).
    public var description: String { TerminalText.text(slice, keepsLayout: false) }
}

extension Bytes: Hashable {
    /// - Complexity: O(`count`); O(1) when both are the same array.
    public static func == (left: Bytes, right: Bytes) -> Bool {
        guard left.count == right.count else { return false }
        if left.isWhole && right.isWhole { return left.buffer == right.buffer }
        return left.slice == right.slice
    }

    /// Hashes the count, then the bytes.
    public func hash(into hasher: inout Hasher) {
        hasher.combine(count)
        for byte in slice { hasher.combine(byte) }
    }
}

extension StaticString {
    /// Compares the bytes of two literals without allocating.
    package func equals(_ other: StaticString) -> Bool {
        guard hasPointerRepresentation, other.hasPointerRepresentation else {
            return Bytes(stringLiteral: self).equals(other)
        }
        guard utf8CodeUnitCount == other.utf8CodeUnitCount else { return false }
        if unsafe utf8Start == other.utf8Start { return true }
        for index in 0..<utf8CodeUnitCount where unsafe utf8Start[index] != other.utf8Start[index] { return false }
        return true
    }
}
