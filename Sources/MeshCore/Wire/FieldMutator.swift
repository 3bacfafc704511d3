/// Encodes a value with a small change in one of its fields.
///
/// Source: Winter et al., "Randomized Testing of Byzantine Fault Tolerant Algorithms", OOPSLA 2023. Messages that are
/// nearly right pass validation, and so find more bugs than arbitrary ones.
struct FieldMutator: FieldSink {
    private(set) var writer: WireWriter = WireWriter()
    /// The number of fields so far.
    private(set) var count: Int = 0
    /// The index of the field to change; `nil` to change none.
    private let target: Int?
    private let bits: UInt64

    init(changing target: Int?, by bits: UInt64) {
        self.target = target
        self.bits = bits
    }

    /// Counts a field, and returns the amount to add to it: 0, 1 or -1 in two's complement.
    private mutating func nextChange() -> UInt64 {
        count += 1
        guard count - 1 == target else { return 0 }
        return bits & 1 == 0 ? 1 : UInt64.max
    }

    private mutating func changed(_ value: UInt64) -> UInt64 {
        let change = nextChange()
        // Wrapping around would be a large change.
        return value == 0 && change != 0 ? 1 : value &+ change
    }

    private mutating func changed(_ value: Bytes) -> Bytes {
        guard nextChange() != 0, value.count > 0 else { return value }
        var bytes = Array(value.slice)
        bytes[Random.index(in: bytes.count, from: bits)] ^= 1
        return Bytes(bytes)
    }

    mutating func byte(_ value: UInt8) { writer.byte(UInt8(truncatingIfNeeded: changed(UInt64(value)))) }
    mutating func number(_ value: UInt64) { writer.number(changed(value)) }
    mutating func number(_ value: UInt64, from base: UInt64) { writer.number(changed(value), from: base) }
    mutating func signed(_ value: Int64) { writer.signed(value &+ Int64(bitPattern: nextChange())) }
    mutating func fixed32(_ value: UInt32) { writer.fixed32(UInt32(truncatingIfNeeded: changed(UInt64(value)))) }
    mutating func fixed64(_ value: UInt64) { writer.fixed64(changed(value)) }
    mutating func bytes(_ value: Bytes) { writer.bytes(changed(value)) }
    mutating func block(_ value: Bytes) { writer.block(changed(value)) }
    mutating func implied<Value: FieldListable>(_ value: Value) {}
}

extension NetworkMessage where Self: WireCodable {
    /// The message with one byte of its encoding changed by one.
    public func mutated(by bits: UInt64) -> Self? { mutatedByte(by: bits) }

    fileprivate func mutatedByte(by bits: UInt64) -> Self? {
        let original = Array(encoded.slice)
        guard !original.isEmpty else { return nil }
        return firstMutation(by: bits) { bits in
            var bytes = original
            let index = Random.index(in: bytes.count, from: bits)
            bytes[index] = bits & 1 == 0 || bytes[index] == 0 ? bytes[index] &+ 1 : bytes[index] - 1
            return bytes
        }
    }

    /// Tries a few changed encodings, and returns the first that decodes to a different message.
    fileprivate func firstMutation(by bits: UInt64, _ encoding: (UInt64) -> [UInt8]) -> Self? {
        let original = encoded
        for attempt in 0..<UInt64(16) {
            var reader = WireReader(Bytes(encoding(Random.further(bits, attempt))))
            guard let message = try? Self(from: &reader), reader.remaining == 0 else { continue }
            if message.encoded != original { return message }
        }
        return nil
    }
}

extension NetworkMessage where Self: WireCodable & FieldListable {
    /// The message with one of its listed fields changed: a number by one, or a byte string in one bit.
    public func mutated(by bits: UInt64) -> Self? {
        var counter = FieldMutator(changing: nil, by: 0)
        list(into: &counter)
        // A type can have an encoding of its own beside its list.
        guard counter.count > 0, Bytes(counter.writer.bytes) == encoded else { return mutatedByte(by: bits) }
        return firstMutation(by: bits) { bits in
            let target = Random.index(in: counter.count, from: bits)
            var mutator = FieldMutator(changing: target, by: Random.further(bits, 0))
            list(into: &mutator)
            return mutator.writer.bytes
        }
    }
}
