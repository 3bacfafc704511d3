public import MeshCore

/// A SQLite value with its storage class.
public enum SQLValue: Sendable {
    /// SQL `NULL`.
    case null
    /// A signed 64-bit integer.
    case integer(Int64)
    /// A floating-point number, preserved bit for bit.
    case real(Double)
    /// UTF-8 text, preserved byte for byte.
    case text(Bytes)
    /// Binary data.
    case blob(Bytes)

    /// The string; `nil` for values of other types.
    public var string: String? {
        if case .text(let text) = self { String(decoding: text.slice, as: UTF8.self) } else { nil }
    }

    /// The integer; `nil` for values of other types.
    public var integer: Int64? { if case .integer(let value) = self { value } else { nil } }
}

extension SQLValue {
    init(unsigned value: UInt64) { self = .integer(Int64(bitPattern: value)) }

    /// The bits of an integer, or 0 for any other value.
    var unsigned: UInt64 { UInt64(bitPattern: integer ?? 0) }

    /// The bytes of a string or blob, or none for any other value.
    var bytes: Bytes {
        switch self {
        case .text(let value), .blob(let value): value
        case .null, .integer, .real: Bytes()
        }
    }

    /// Whether this is a string that starts like a JSON array.
    var startsArray: Bool {
        guard case .text(let text) = self else { return false }
        return text.slice.first { $0 > UInt8(ascii: " ") } == UInt8(ascii: "[")
    }

    /// Whether two values are equal, or are the same number in different storage classes.
    func isEquivalent(to other: SQLValue) -> Bool {
        switch (self, other) {
        case (.integer, .integer), (.text, .text): self == other
        case (_, _): self == other || number != nil && number == other.number
        }
    }

    /// The integer that the value stands for, which a column of another type holds as text or as a real number.
    var asInteger: SQLValue? {
        switch self {
        case .integer: self
        case .real(let value): Int64(exactly: value).map { .integer($0) }
        case .text(let text): text.count > 20 ? .none : string.flatMap { Int64($0) }.map { .integer($0) }
        case .null, .blob: .none
        }
    }

    var isNumber: Bool {
        switch self {
        case .integer, .real: true
        case .null, .text, .blob: false
        }
    }

    private var number: Double? {
        switch self {
        case .integer(let value): Double(value)
        case .real(let value): value
        case .text: string.flatMap { Double($0) }
        case .null, .blob: nil
        }
    }

    private var sortKey: (storageClass: UInt64, number: Int64) {
        switch self {
        case .null: (0, 0)
        case .integer(let value): (1, value)
        case .real(let value): (2, Int64(bitPattern: value.bitPattern))
        case .text: (3, 0)
        case .blob: (4, 0)
        }
    }

    /// Orders values arbitrarily, but identically on all replicas.
    func precedes(_ other: SQLValue) -> Bool {
        sortKey == other.sortKey ? bytes < other.bytes : sortKey < other.sortKey
    }

    /// Adds the storage class and the bits to a digest.
    func mix(into digest: inout Digest) {
        digest.mix(sortKey.storageClass)
        digest.mix(sortKey.number)
        digest.mix(bytes)
    }
}

extension [SQLValue] {
    /// A hash that is the same in every process.
    var digest: UInt64 {
        var digest = Digest()
        for value in self { value.mix(into: &digest) }
        return digest.value
    }

    /// The values in SQL notation, separated by commas.
    var listed: String { map { $0.description }.joined(separator: ", ") }
}

extension SQLValue: Hashable {
    /// Whether type and bits are equal: 1 differs from 1.0, and 0.0 from -0.0.
    public static func == (left: SQLValue, right: SQLValue) -> Bool {
        switch (left, right) {
        case (.null, .null): true
        case (.integer(let one), .integer(let other)): one == other
        case (.real(let one), .real(let other)): one.bitPattern == other.bitPattern
        case (.text(let one), .text(let other)), (.blob(let one), .blob(let other)): one == other
        case (.null, _), (.integer, _), (.real, _), (.text, _), (.blob, _): false
        }
    }

    /// Hashes the bits of the value.
    public func hash(into hasher: inout Hasher) {
        switch self {
        case .null: hasher.combine(0)
        case .integer(let value): hasher.combine(value)
        case .real(let value): hasher.combine(value.bitPattern)
        case .text(let value), .blob(let value): hasher.combine(value)
        }
    }
}

extension SQLValue: ExpressibleByNilLiteral, ExpressibleByIntegerLiteral, ExpressibleByFloatLiteral {
    public init(nilLiteral: ()) { self = .null }
    public init(integerLiteral value: Int64) { self = .integer(value) }
    public init(floatLiteral value: Double) { self = .real(value) }
}

extension SQLValue: ExpressibleByStringLiteral, CustomStringConvertible {
    public init(stringLiteral value: String) { self.init(value) }
    public init(_ value: String) { self = .text(Bytes(value)) }
    public init(_ value: Int) { self = .integer(Int64(value)) }

    /// The value in SQL notation, except that a blob is shown as its size.
    public var description: String {
        switch self {
        case .null: "NULL"
        case .integer(let value): "\(value)"
        case .real(let value): "\(value)"
        case .text(let value): "'\(value)'"
        case .blob(let value): "\(value.count) bytes"
        }
    }
}

extension SQLValue: WireCodable {
    public func encode(into writer: inout WireWriter) {
        switch self {
        case .null: writer.byte(0)
        case .integer(let value):
            writer.byte(1)
            writer.signed(value)
        case .real(let value):
            writer.byte(2)
            writer.fixed64(value.bitPattern)
        case .text(let value):
            writer.byte(3)
            writer.bytes(value)
        case .blob(let value):
            writer.byte(4)
            writer.bytes(value)
        }
    }

    /// Decodes a value that shares the reader's memory.
    public init(from reader: inout WireReader) throws(WireError) {
        switch try reader.byte() {
        case 0: self = .null
        case 1: self = .integer(try reader.signed())
        case 2: self = .real(Double(bitPattern: try reader.fixed64()))
        case 3: self = .text(try reader.sharedBytes(limit: Self.byteLimit))
        case 4: self = .blob(try reader.sharedBytes(limit: Self.byteLimit))
        case let tag: throw .unknownTag(UInt64(tag))
        }
    }

    /// SQLite's maximum size of a value, 1 GB.
    static let byteLimit = 1_000_000_000
}
