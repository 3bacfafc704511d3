@_exported public import MeshCore

/// A record, command, output or timer whose encoding, digest and text are derived from `Codable`.
///
/// ```swift
/// struct Vote: CodableValue {
///     var term: UInt64
///     var candidate: NodeID?
/// }
/// ```
///
/// The encoding names each field and case, so a later version of the type may reorder them and add optional fields. It
/// is the same in every process, because the elements of a `Set` and the entries of a `Dictionary` are sorted.
/// Encoding traps if `encode(to:)` throws.
public protocol CodableValue: Codable, Traceable, FieldListable, WireCodable {}

extension CodableValue {
    public func list<Sink: FieldSink>(into sink: inout Sink) {
        do {
            guard let known = try CodingCache.current?.encoding(of: self) else {
                return try ValueEncoder.encode(self).list(0, into: &sink)
            }
            if Sink.self == WireWriter.self { sink.block(known.bytes) } else { known.tree.list(0, into: &sink) }
        } catch {
            fatalError("a value of type \(Self.self) cannot be encoded: \(error)")
        }
    }

    public init(from reader: inout WireReader) throws(WireError) {
        if let cache = CodingCache.current {
            self = try cache.decode(from: &reader, with: Self.decodeTree)
        } else {
            self = try Self.decodeTree(from: &reader)
        }
    }

    private static func decodeTree(from reader: inout WireReader) throws(WireError) -> Self {
        let tree = try CodedTree(from: &reader)
        do {
            return try ValueDecoder(tree).decode(Self.self)
        } catch DecodingError.keyNotFound {
            throw .invalid("a value without one of the fields of its type")
        } catch {
            throw .invalid("a value that its Codable type rejects")
        }
    }

    /// The name of the case or type and the named fields, such as `Vote (term: 3, candidate: n2)`, up to 200 bytes.
    public var description: String { ReflectedText.description(of: self) }
}

extension CodableValue where Self: RawRepresentable, RawValue == String {
    /// The raw value.
    public var description: String { rawValue }

    /// Mixes in the encoding.
    public func digest(into digest: inout Digest) { list(into: &digest) }
}

/// A message whose encoding, digest, text and kinds are derived from `Codable`; see ``CodableValue``.
///
/// ```swift
/// enum Message: CodableMessage {
///     case ask(term: UInt64)
///     case grant(term: UInt64, to: Set<NodeID>)
/// }
/// ```
///
/// Each case of an enumeration is a kind that scenarios can select, as in `loss 50% of election.grant`.
public protocol CodableMessage: CodableValue, NetworkMessage {}

extension CodableMessage {
    /// The names of the cases; `message` for a type that is not an enumeration.
    public static var kinds: [StaticString] {
        let names = EnumerationCases<Self>()?.names ?? ["message"]
        invariant(names.count <= 256, "a message has at most 256 cases")
        return names
    }

    /// The position of the case in ``kinds``.
    public var kind: MessageKind { MessageKind(UInt8(EnumerationCases<Self>()?.index(of: self) ?? 0)) }

    /// The name of the case or type and the named fields, such as `ask (term: 3)`, up to 200 bytes.
    public var description: String { ReflectedText.description(of: self) }
}

extension CodableMessage where Self: RawRepresentable, RawValue == String {
    /// The raw value.
    public var description: String { rawValue }
}
