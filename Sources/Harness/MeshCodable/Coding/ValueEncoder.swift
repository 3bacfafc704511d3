import MeshCore

/// Converts an `Encodable` value into a ``CodedTree``.
///
/// It does not track coding paths.
final class ValueEncoder: Encoder {
    /// A part of the value; a nested container may be filled after its siblings.
    private enum Child {
        case finished(CodedTree)
        case nested(ValueEncoder)

        var tree: CodedTree {
            switch self {
            case .finished(let tree): tree
            case .nested(let encoder): encoder.tree
            }
        }
    }

    private var single: CodedTree?
    private var isList = false
    private var names: [Bytes] = []
    private var children: [Child] = []

    var codingPath: [any CodingKey] { [] }
    var userInfo: [CodingUserInfoKey: Any] { [:] }

    static func encode<Value: Encodable>(_ value: Value) throws -> CodedTree {
        if Value.self is any CodedLeaf.Type, let value = value as? any CodedLeaf { return value.leaf }
        let encoder = ValueEncoder()
        try value.encode(to: encoder)
        guard let unordered = Value.self as? any UnorderedCollection.Type else { return encoder.tree }
        return encoder.tree.sorted(entryWidth: unordered.entryWidth)
    }

    private var tree: CodedTree {
        if let single { return single }
        if isList { return .list(children.map { $0.tree }) }
        return .fields(zip(names, children).map { CodedTree.Field(name: $0, value: $1.tree) })
    }

    func container<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
        KeyedEncodingContainer(Keyed<Key>(encoder: self))
    }

    func unkeyedContainer() -> any UnkeyedEncodingContainer {
        isList = true
        return Unkeyed(encoder: self)
    }

    func singleValueContainer() -> any SingleValueEncodingContainer { Single(encoder: self) }

    private func add(_ child: Child, named name: String? = nil) {
        if let name { names.append(Bytes(name)) }
        children.append(child)
    }

    private func addNested(named name: String? = nil) -> ValueEncoder {
        let nested = ValueEncoder()
        add(.nested(nested), named: name)
        return nested
    }

    private struct Single: SingleValueEncodingContainer {
        let encoder: ValueEncoder

        var codingPath: [any CodingKey] { [] }

        func encodeNil() { encoder.single = .null }
        func encode<Value: Encodable>(_ value: Value) throws { encoder.single = try ValueEncoder.encode(value) }
    }

    private struct Unkeyed: UnkeyedEncodingContainer {
        let encoder: ValueEncoder

        var codingPath: [any CodingKey] { [] }
        var count: Int { encoder.children.count }

        func encodeNil() { encoder.add(.finished(.null)) }
        func encode<Value: Encodable>(_ value: Value) throws { encoder.add(.finished(try ValueEncoder.encode(value))) }
        func nestedUnkeyedContainer() -> any UnkeyedEncodingContainer { encoder.addNested().unkeyedContainer() }
        func superEncoder() -> any Encoder { encoder.addNested() }

        func nestedContainer<Nested: CodingKey>(keyedBy type: Nested.Type) -> KeyedEncodingContainer<Nested> {
            encoder.addNested().container(keyedBy: type)
        }
    }

    private struct Keyed<Key: CodingKey>: KeyedEncodingContainerProtocol {
        let encoder: ValueEncoder

        var codingPath: [any CodingKey] { [] }

        func encodeNil(forKey key: Key) { encoder.add(.finished(.null), named: key.stringValue) }
        func superEncoder() -> any Encoder { encoder.addNested(named: "super") }
        func superEncoder(forKey key: Key) -> any Encoder { encoder.addNested(named: key.stringValue) }

        func encode<Value: Encodable>(_ value: Value, forKey key: Key) throws {
            encoder.add(.finished(try ValueEncoder.encode(value)), named: key.stringValue)
        }

        func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedEncodingContainer {
            superEncoder(forKey: key).unkeyedContainer()
        }

        func nestedContainer<Nested: CodingKey>(
            keyedBy type: Nested.Type, forKey key: Key
        ) -> KeyedEncodingContainer<Nested> { superEncoder(forKey: key).container(keyedBy: type) }
    }
}
