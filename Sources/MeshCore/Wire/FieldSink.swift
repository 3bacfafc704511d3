/// A consumer of the fields of a ``FieldListable`` value: a ``WireWriter`` encodes or counts them, and a ``Digest``
/// hashes them.
///
/// By default a field is handled like a simpler one: a hash like a number, and a block like a byte string.
public protocol FieldSink {
    /// Takes one byte.
    mutating func byte(_ value: UInt8)

    /// Takes one byte, in which `bits` matter only for decoding and are left out of the digest.
    mutating func byte(_ value: UInt8, forReader bits: UInt8)

    /// Takes elements whose count matters only for decoding and is left out of the digest.
    mutating func elements<Element: FieldListable>(_ elements: [Element])

    /// Takes a number, with few bytes for small ones.
    mutating func number(_ value: UInt64)

    /// Takes a number as a delta from a base that the reader knows.
    mutating func number(_ value: UInt64, from base: UInt64)

    /// Takes a signed number.
    mutating func signed(_ value: Int64)

    /// Takes 32 random bits, such as a hash.
    mutating func fixed32(_ value: UInt32)

    /// Takes 64 random bits, such as a hash.
    mutating func fixed64(_ value: UInt64)

    /// Takes a byte string.
    mutating func bytes(_ value: Bytes)

    /// Takes bytes whose length the reader knows.
    mutating func block(_ value: Bytes)

    /// Takes a value that lists its own fields.
    mutating func field<Value: FieldListable>(_ value: Value)

    /// Takes a value that the reader knows already: it affects the digest, and is not written.
    mutating func implied<Value: FieldListable>(_ value: Value)
}

extension WireWriter: FieldSink {
    /// Writes the delta.
    public mutating func number(_ value: UInt64, from base: UInt64) { number(value &- base) }

    /// Writes nothing.
    @inlinable
    public mutating func implied<Value: FieldListable>(_ value: Value) {}
}

extension Digest: FieldSink {
    @inlinable
    public mutating func byte(_ value: UInt8) { mix(UInt64(value)) }

    @inlinable
    public mutating func number(_ value: UInt64) { mix(value) }

    @inlinable
    public mutating func byte(_ value: UInt8, forReader bits: UInt8) { byte(value & ~bits) }

    @inlinable
    public mutating func elements<Element: FieldListable>(_ elements: [Element]) {
        for element in elements { field(element) }
    }

    @inlinable
    public mutating func signed(_ value: Int64) { mix(value) }

    @inlinable
    public mutating func bytes(_ value: Bytes) { mix(value) }

    /// Calls the type's own digest.
    @inlinable
    public mutating func field<Value: FieldListable>(_ value: Value) { value.digest(into: &self) }
}

extension FieldSink {
    @inlinable
    public mutating func byte(_ value: UInt8, forReader bits: UInt8) { byte(value) }

    @inlinable
    public mutating func elements<Element: FieldListable>(_ elements: [Element]) { field(elements) }

    @inlinable
    public mutating func number(_ value: UInt64, from base: UInt64) { number(value) }

    @inlinable
    public mutating func fixed32(_ value: UInt32) { number(UInt64(value)) }

    @inlinable
    public mutating func fixed64(_ value: UInt64) { number(value) }

    @inlinable
    public mutating func block(_ value: Bytes) { bytes(value) }

    @inlinable
    public mutating func field<Value: FieldListable>(_ value: Value) { value.list(into: &self) }

    @inlinable
    public mutating func implied<Value: FieldListable>(_ value: Value) { field(value) }
    /// Takes a Boolean.
    @inlinable
    public mutating func flag(_ value: Bool) { byte(value ? 1 : 0) }

    /// Takes a case without values.
    @inlinable
    public mutating func tag(_ tag: UInt8) { byte(tag) }

    /// Takes a case and its values.
    @inlinable
    public mutating func tag<A: FieldListable>(_ tag: UInt8, _ first: A) {
        byte(tag)
        field(first)
    }

    /// Takes a case and its values.
    @inlinable
    public mutating func tag<A: FieldListable, B: FieldListable>(_ tag: UInt8, _ first: A, _ second: B) {
        byte(tag)
        fields(first, second)
    }

    /// Takes a case and its values.
    @inlinable
    public mutating func tag<A: FieldListable, B: FieldListable, C: FieldListable>(
        _ tag: UInt8, _ first: A, _ second: B, _ third: C
    ) {
        byte(tag)
        fields(first, second, third)
    }

    /// Takes a case and its values.
    @inlinable
    public mutating func tag<A: FieldListable, B: FieldListable, C: FieldListable, D: FieldListable>(
        _ tag: UInt8, _ first: A, _ second: B, _ third: C, _ fourth: D
    ) {
        byte(tag)
        fields(first, second, third, fourth)
    }

    /// Takes several fields.
    @inlinable
    public mutating func fields<A: FieldListable, B: FieldListable>(_ first: A, _ second: B) {
        field(first)
        field(second)
    }

    /// Takes several fields.
    @inlinable
    public mutating func fields<A: FieldListable, B: FieldListable, C: FieldListable>(
        _ first: A, _ second: B, _ third: C
    ) {
        fields(first, second)
        field(third)
    }

    /// Takes several fields.
    @inlinable
    public mutating func fields<A: FieldListable, B: FieldListable, C: FieldListable, D: FieldListable>(
        _ first: A, _ second: B, _ third: C, _ fourth: D
    ) {
        fields(first, second)
        fields(third, fourth)
    }

    /// Takes several fields.
    @inlinable
    public mutating func fields<
        A: FieldListable, B: FieldListable, C: FieldListable, D: FieldListable, E: FieldListable
    >(
        _ first: A, _ second: B, _ third: C, _ fourth: D, _ fifth: E
    ) {
        fields(first, second, third)
        fields(fourth, fifth)
    }
}
