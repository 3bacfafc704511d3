public import MeshCore

/// A timer or a record of one of the roles of an ``EitherMachine``.
public enum EitherValue<First: Traceable, Second: Traceable>: Traceable {
    /// A value of the first role.
    case first(First)
    /// A value of the second role.
    case second(Second)

    @inlinable var first: First? { if case .first(let value) = self { value } else { nil } }
    @inlinable var second: Second? { if case .second(let value) = self { value } else { nil } }

    /// The description of the role's value.
    public var description: String { first?.description ?? second?.description ?? "" }

    /// Mixes in the role and its value.
    @inlinable
    public func digest(into digest: inout Digest) {
        digest.mix(first != nil)
        first?.digest(into: &digest)
        second?.digest(into: &digest)
    }
}

extension EitherValue: Equatable where First: Equatable, Second: Equatable {}
extension EitherValue: Hashable where First: Hashable, Second: Hashable {}

extension EitherValue: WireCodable where First: WireCodable, Second: WireCodable {
    /// Writes the role and its value.
    @inlinable
    public func encode(into writer: inout WireWriter) {
        writer.flag(first != nil)
        first?.encode(into: &writer)
        second?.encode(into: &writer)
    }

    @inlinable
    public init(from reader: inout WireReader) throws(WireError) {
        self = try reader.flag() ? .first(First(from: &reader)) : .second(Second(from: &reader))
    }
}
