/// Writes the compact binary form of messages: varints, length-prefixed bytes, one tag per case.
///
/// In counting mode nothing is stored, which gives a message's size without encoding it.
public struct WireWriter: Sendable {
    /// The written bytes; empty in counting mode.
    public private(set) var bytes: [UInt8] = []
    /// The number of written or counted bytes.
    public private(set) var count = 0
    private var isCounting = false

    /// Saves the first few reallocations of a growing array.
    private static var firstCapacity: Int { 56 }

    public init() {}

    /// Creates a writer with room for this many bytes.
    package init(capacity: Int) { bytes.reserveCapacity(capacity) }

    /// Creates a writer that appends to these bytes, reusing their storage; ``take()`` returns them.
    public init(appendingTo bytes: consuming [UInt8]) {
        self.count = bytes.count
        self.bytes = bytes
    }

    /// Moves the bytes out of the writer, which is empty afterwards.
    public mutating func take() -> [UInt8] {
        count = 0
        var taken: [UInt8] = []
        swap(&taken, &bytes)
        return taken
    }

    /// Creates a writer in counting mode.
    public static func counting() -> WireWriter {
        var writer = WireWriter()
        writer.isCounting = true
        return writer
    }

    // Encoders call the next methods in long loops. Inlining them there makes the module slow to optimise.

    /// Writes one byte.
    @inline(never)
    public mutating func byte(_ value: UInt8) { if isCounting { count += 1 } else { write(byte: value) } }

    @inline(never)
    private mutating func write(byte: UInt8) { append(byte) }

    @inline(__always)
    private mutating func append(_ value: UInt8) {
        count += 1
        if bytes.capacity == 0 { bytes.reserveCapacity(Self.firstCapacity) }
        bytes.append(value)
    }

    /// Writes a number in 1 to 10 bytes, seven bits a byte, the lowest first.
    ///
    /// Source: LEB128 (DWARF 4, section 7.6).
    @inline(never)
    public mutating func number(_ value: UInt64) {
        guard isCounting else { return write(number: value) }
        count += value < 0x80 ? 1 : (UInt64.bitWidth - value.leadingZeroBitCount + 6) / 7
    }

    @inline(never)
    private mutating func write(number value: UInt64) {
        var rest = value
        while rest >= 0x80 {
            append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        append(UInt8(truncatingIfNeeded: rest))
    }

    /// Writes a signed number, small magnitudes in few bytes (zigzag).
    public mutating func signed(_ value: Int64) {
        number(UInt64(bitPattern: (value << 1) ^ (value >> 63)))
    }

    /// Writes a count; it must not be negative.
    public mutating func number(_ value: Int) {
        number(UInt64(UInt(bitPattern: value)))
    }

    /// Writes a Boolean as one byte.
    public mutating func flag(_ value: Bool) { byte(value ? 1 : 0) }

    /// Writes a node's ID.
    public mutating func node(_ value: NodeID) { number(value.rawValue) }

    /// Writes an optional node ID, with 0 for `nil`.
    public mutating func node(_ value: NodeID?) { number(value?.rawValue ?? 0) }

    /// Writes a byte string, its length first.
    public mutating func bytes(_ value: Bytes) {
        number(value.count)
        block(value)
    }

    /// Writes a byte string without its length.
    @inline(never)
    public mutating func block(_ value: Bytes) {
        count += value.count
        if !isCounting { bytes.append(contentsOf: value.slice) }
    }

    /// Writes 32 bits, little-endian.
    @inline(never)
    public mutating func fixed32(_ value: UInt32) {
        count += 4
        guard !isCounting else { return }
        if bytes.capacity == 0 { bytes.reserveCapacity(Self.firstCapacity) }
        bytes.appendFixed(value)
    }

    /// Writes 64 bits, little-endian.
    public mutating func fixed64(_ value: UInt64) {
        fixed32(UInt32(truncatingIfNeeded: value))
        fixed32(UInt32(truncatingIfNeeded: value >> 32))
    }
}
