import MeshCore

/// Converts an `Encodable` value into a node of a ``CodedTree``.
///
/// It does not track coding paths.
struct ValueEncoder: Encoder, SingleValueEncodingContainer {
    let builder: CodedTree.Builder
    let index: Int

    var codingPath: [any CodingKey] { [] }
    var userInfo: [CodingUserInfoKey: Any] { [:] }

    static func encode<Value: Encodable>(_ value: Value) throws -> CodedTree {
        let builder = CodedTree.Builder()
        _ = try builder.add(encoding: value)
        return builder.tree
    }

    func container<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
        KeyedEncodingContainer(Keyed<Key>(builder: builder, index: index))
    }

    func unkeyedContainer() -> any UnkeyedEncodingContainer {
        builder.makeList(index)
        return Unkeyed(builder: builder, index: index)
    }

    func singleValueContainer() -> any SingleValueEncodingContainer { self }
    func encodeNil() { builder.setSingleValue(of: index, to: builder.add(.init(tag: .null))) }

    func encode<Value: Encodable>(_ value: Value) throws {
        builder.setSingleValue(of: index, to: try builder.add(encoding: value))
    }

    private struct Unkeyed: UnkeyedEncodingContainer {
        let builder: CodedTree.Builder
        let index: Int

        var codingPath: [any CodingKey] { [] }
        var count: Int { builder.nodes[index].childCount }

        private func addNested() -> ValueEncoder {
            let nested = ValueEncoder(builder: builder, index: builder.add(.init(tag: .fields)))
            builder.link(nested.index, to: index)
            return nested
        }

        func encodeNil() { builder.link(builder.add(.init(tag: .null)), to: index) }
        func encode<Value: Encodable>(_ value: Value) throws {
            builder.link(try builder.add(encoding: value), to: index)
        }
        func nestedUnkeyedContainer() -> any UnkeyedEncodingContainer { addNested().unkeyedContainer() }
        func superEncoder() -> any Encoder { addNested() }

        func nestedContainer<Nested: CodingKey>(keyedBy type: Nested.Type) -> KeyedEncodingContainer<Nested> {
            addNested().container(keyedBy: type)
        }
    }

    private struct Keyed<Key: CodingKey>: KeyedEncodingContainerProtocol {
        let builder: CodedTree.Builder
        let index: Int

        var codingPath: [any CodingKey] { [] }

        private func addNested(named name: String) -> ValueEncoder {
            let nested = ValueEncoder(builder: builder, index: builder.add(.init(tag: .fields)))
            builder.link(nested.index, to: index, named: name)
            return nested
        }

        func encodeNil(forKey key: Key) {
            builder.link(builder.add(.init(tag: .null)), to: index, named: key.stringValue)
        }
        func superEncoder() -> any Encoder { addNested(named: "super") }
        func superEncoder(forKey key: Key) -> any Encoder { addNested(named: key.stringValue) }

        func encode<Value: Encodable>(_ value: Value, forKey key: Key) throws {
            builder.link(try builder.add(encoding: value), to: index, named: key.stringValue)
        }

        func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedEncodingContainer {
            addNested(named: key.stringValue).unkeyedContainer()
        }

        func nestedContainer<Nested: CodingKey>(
            keyedBy type: Nested.Type, forKey key: Key
        ) -> KeyedEncodingContainer<Nested> { addNested(named: key.stringValue).container(keyedBy: type) }
    }
}
