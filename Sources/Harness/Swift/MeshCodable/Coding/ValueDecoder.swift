import MeshCore

/// Converts a node of a ``CodedTree`` into a `Decodable` value.
///
/// It does not track coding paths.
struct ValueDecoder: Decoder, SingleValueDecodingContainer {
    /// Keeps decoders and containers within the three words that an existential holds without an allocation.
    private final class Source {
        let tree: CodedTree

        init(_ tree: CodedTree) { self.tree = tree }
    }

    private let source: Source
    private let index: Int

    init(_ tree: CodedTree) { self.init(Source(tree), 0) }
    private init(_ source: Source, _ index: Int) { (self.source, self.index) = (source, index) }

    var codingPath: [any CodingKey] { [] }
    var userInfo: [CodingUserInfoKey: Any] { [:] }

    private var node: CodedTree.Node { source.tree.nodes[index] }

    func decodeNil() -> Bool { node.tag == .null }

    func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
        guard let leafType = codedLeafType(type) else { return try Value(from: self) }
        guard let scalar = source.tree.scalar(at: index) else { throw Self.mismatch(type) }
        return try unsafe withUnsafeTemporaryAllocation(of: type, capacity: 1) { memory in
            guard let address = memory.baseAddress, unsafe leafType.initialize(address, to: scalar) else {
                throw Self.mismatch(type)
            }
            return unsafe address.move()
        }
    }

    func container<Key: CodingKey>(keyedBy type: Key.Type) throws -> KeyedDecodingContainer<Key> {
        guard node.tag == .fields else { throw Self.mismatch(type) }
        return KeyedDecodingContainer(Keyed<Key>(fields: Fields(self)))
    }

    func unkeyedContainer() throws -> any UnkeyedDecodingContainer {
        guard node.tag == .list else { throw Self.mismatch([Any].self) }
        return Unkeyed(source: source, element: node.firstChild, length: node.childCount)
    }

    func singleValueContainer() -> any SingleValueDecodingContainer { self }

    private static func mismatch(_ type: Any.Type) -> DecodingError {
        .typeMismatch(type, DecodingError.Context(codingPath: [], debugDescription: "the value has another type"))
    }

    private struct Unkeyed: UnkeyedDecodingContainer {
        let source: Source
        /// The node at ``currentIndex``.
        var element: Int
        let length: Int
        var currentIndex = 0

        var codingPath: [any CodingKey] { [] }
        var count: Int? { length }
        var isAtEnd: Bool { currentIndex == length }

        private func peek(_ type: Any.Type) throws -> ValueDecoder {
            guard !isAtEnd else {
                throw DecodingError.valueNotFound(type, .init(codingPath: [], debugDescription: "the list ends"))
            }
            return ValueDecoder(source, element)
        }

        private mutating func advance() {
            element = source.tree.nodes[element].nextSibling
            currentIndex += 1
        }

        /// Reads the next element, and stays at it if that fails.
        private mutating func next<Value>(_ read: (ValueDecoder) throws -> Value) throws -> Value {
            let value = try read(peek(Value.self))
            advance()
            return value
        }

        mutating func decodeNil() throws -> Bool {
            let isNil = try peek(Bool.self).decodeNil()
            if isNil { advance() }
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

    /// Finds the fields of a node by their names; of several with one name, the last counts.
    private struct Fields {
        let parent: ValueDecoder
        private var indices: [Bytes: Int]?

        /// More fields than most structures have; searching those of a large dictionary would take quadratic time.
        private static var searchLimit: Int { 16 }

        init(_ parent: ValueDecoder) {
            self.parent = parent
            guard parent.node.childCount > Self.searchLimit else { return }
            let tree = parent.source.tree
            indices = Dictionary(tree.children(of: parent.index).map { (tree.name(of: $0), $0) }) { _, last in last }
        }

        subscript(name: String) -> ValueDecoder? {
            let source = parent.source
            if let indices { return indices[Bytes(name)].map { ValueDecoder(source, $0) } }
            var name = name
            let index = name.withUTF8 { name in
                var found: Int?
                for child in source.tree.children(of: parent.index) {
                    let range = source.tree.nodes[child].name
                    guard range.count == name.count else { continue }
                    if range.allSatisfy({ unsafe source.tree.storage[$0] == name[$0 - range.lowerBound] }) {
                        found = child
                    }
                }
                return found
            }
            return index.map { ValueDecoder(source, $0) }
        }
    }

    private struct Keyed<Key: CodingKey>: KeyedDecodingContainerProtocol {
        let fields: Fields

        var codingPath: [any CodingKey] { [] }

        var allKeys: [Key] {
            let tree = fields.parent.source.tree
            var keys: [Key] = []
            for child in tree.children(of: fields.parent.index) {
                guard let name = String(leaf: .bytes(tree.name(of: child))), let key = Key(stringValue: name) else {
                    continue
                }
                if fields.parent.node.childCount == 1 { return [key] }
                keys.append(key)
            }
            return keys
        }

        private func decoder(for key: Key) throws -> ValueDecoder {
            guard let decoder = fields[key.stringValue] else {
                throw DecodingError.keyNotFound(key, .init(codingPath: [], debugDescription: "the field is missing"))
            }
            return decoder
        }

        private func superDecoder(named name: String) -> ValueDecoder {
            fields[name] ?? ValueDecoder(CodedTree(nodes: [.init(tag: .null)], storage: Bytes()))
        }

        func contains(_ key: Key) -> Bool { fields[key.stringValue] != nil }
        func decodeNil(forKey key: Key) throws -> Bool { try decoder(for: key).decodeNil() }
        func superDecoder() -> any Decoder { superDecoder(named: "super") }
        func superDecoder(forKey key: Key) -> any Decoder { superDecoder(named: key.stringValue) }

        func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value {
            try decoder(for: key).decode(type)
        }

        func decodeIfPresent<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value? {
            guard let decoder = fields[key.stringValue], !decoder.decodeNil() else { return nil }
            return try decoder.decode(type)
        }

        func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer {
            try decoder(for: key).unkeyedContainer()
        }

        func nestedContainer<Nested: CodingKey>(
            keyedBy type: Nested.Type, forKey key: Key
        ) throws -> KeyedDecodingContainer<Nested> { try decoder(for: key).container(keyedBy: type) }
    }
}
