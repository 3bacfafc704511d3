import MeshCore

/// Converts a ``CodedTree`` into a `Decodable` value.
///
/// It does not track coding paths.
struct ValueDecoder: Decoder, SingleValueDecodingContainer {
    private let tree: CodedTree

    init(_ tree: CodedTree) { self.tree = tree }

    var codingPath: [any CodingKey] { [] }
    var userInfo: [CodingUserInfoKey: Any] { [:] }

    func decodeNil() -> Bool { if case .null = tree { true } else { false } }

    func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
        guard let leafType = type as? any CodedLeaf.Type else { return try Value(from: self) }
        guard let value = leafType.init(leaf: tree) as? Value else { throw Self.mismatch(type) }
        return value
    }

    func container<Key: CodingKey>(keyedBy type: Key.Type) throws -> KeyedDecodingContainer<Key> {
        guard case .fields(let fields) = tree else { throw Self.mismatch(type) }
        return KeyedDecodingContainer(Keyed<Key>(fields))
    }

    func unkeyedContainer() throws -> any UnkeyedDecodingContainer {
        guard case .list(let elements) = tree else { throw Self.mismatch([Any].self) }
        return Unkeyed(elements: elements)
    }

    func singleValueContainer() -> any SingleValueDecodingContainer { self }

    private static func mismatch(_ type: Any.Type) -> DecodingError {
        .typeMismatch(type, DecodingError.Context(codingPath: [], debugDescription: "the value has another type"))
    }

    private struct Unkeyed: UnkeyedDecodingContainer {
        let elements: [CodedTree]
        var currentIndex = 0

        var codingPath: [any CodingKey] { [] }
        var count: Int? { elements.count }
        var isAtEnd: Bool { currentIndex == elements.count }

        /// Reads the next element, and stays at it if that fails.
        private mutating func next<Value>(_ read: (ValueDecoder) throws -> Value) throws -> Value {
            guard !isAtEnd else {
                throw DecodingError.valueNotFound(Value.self, .init(codingPath: [], debugDescription: "the list ends"))
            }
            let value = try read(ValueDecoder(elements[currentIndex]))
            currentIndex += 1
            return value
        }

        mutating func decodeNil() throws -> Bool {
            let isNil = try next { $0.decodeNil() }
            if !isNil { currentIndex -= 1 }
            return isNil
        }

        mutating func decode<Value: Decodable>(_ type: Value.Type) throws -> Value { try next { try $0.decode(type) } }
        mutating func superDecoder() throws -> any Decoder { try next { $0 } }

        mutating func nestedUnkeyedContainer() throws -> any UnkeyedDecodingContainer {
            try next { try $0.unkeyedContainer() }
        }

        mutating func nestedContainer<Nested: CodingKey>(
            keyedBy type: Nested.Type
        ) throws -> KeyedDecodingContainer<Nested> { try next { try $0.container(keyedBy: type) } }
    }

    private struct Keyed<Key: CodingKey>: KeyedDecodingContainerProtocol {
        private let fields: [CodedTree.Field]
        private let values: [Bytes: CodedTree]

        init(_ fields: [CodedTree.Field]) {
            self.fields = fields
            values = Dictionary(fields.lazy.map { ($0.name, $0.value) }) { _, last in last }
        }

        var codingPath: [any CodingKey] { [] }
        var allKeys: [Key] { fields.compactMap { String(leaf: .bytes($0.name)).flatMap { Key(stringValue: $0) } } }

        private func decoder(for key: Key) throws -> ValueDecoder {
            guard let value = values[Bytes(key.stringValue)] else {
                throw DecodingError.keyNotFound(key, .init(codingPath: [], debugDescription: "the field is missing"))
            }
            return ValueDecoder(value)
        }

        func contains(_ key: Key) -> Bool { values[Bytes(key.stringValue)] != nil }
        func decodeNil(forKey key: Key) throws -> Bool { try decoder(for: key).decodeNil() }
        func superDecoder() -> any Decoder { ValueDecoder(values["super"] ?? .null) }
        func superDecoder(forKey key: Key) -> any Decoder { ValueDecoder(values[Bytes(key.stringValue)] ?? .null) }

        func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value {
            try decoder(for: key).decode(type)
        }

        func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer {
            try decoder(for: key).unkeyedContainer()
        }

        func nestedContainer<Nested: CodingKey>(
            keyedBy type: Nested.Type, forKey key: Key
        ) throws -> KeyedDecodingContainer<Nested> { try decoder(for: key).container(keyedBy: type) }
    }
}
