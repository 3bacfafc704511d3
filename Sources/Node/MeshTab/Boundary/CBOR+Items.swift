package import MeshCore
package import MeshCryptography
import MeshPortable

// These functions are never inlined, because a tab calls them in many places and its size counts.

/// Building the items that a tab sends to its host.
extension CBOR {
    /// A member of a map.
    package struct Field {
        let name: StaticString
        let value: CBOR

        package static func field(_ name: StaticString, _ value: CBOR) -> Field { Field(name: name, value: value) }
    }

    @inline(never)
    package static func word(_ word: StaticString) -> CBOR { .text(Bytes(stringLiteral: word)) }

    /// A list that starts with its name.
    @inline(never)
    package static func item(_ name: StaticString, _ fields: [CBOR]) -> CBOR { .list([.word(name)] + fields) }

    @inline(never)
    package static func object(_ members: [CBOR.Field]) -> CBOR {
        var elements: [CBOR] = []
        for member in members { elements += [.word(member.name), member.value] }
        return .map(elements)
    }

    @inline(never)
    static func event(_ name: StaticString, _ value: CBOR) -> CBOR { .item("event", [.word(name), value]) }

    @inline(never)
    static func done(_ call: Int64, _ value: CBOR = .null) -> CBOR { .item("done", [.integer(call), value]) }

    @inline(never)
    static func error(_ call: Int64, _ failure: Tab.Failure) -> CBOR {
        .item("error", [.integer(call), .text(failure.code), .text(failure.message)])
    }

    /// The item after which the host must stop.
    @inline(never)
    static func failed(_ failure: Tab.Failure) -> CBOR {
        .item("failed", [.text(failure.code), .text(failure.message)])
    }

    static func number(_ number: UInt32) -> CBOR { .integer(Int64(number)) }

    /// A time that a peer has chosen; `null` if JavaScript could not hold it.
    static func time(_ number: UInt64) -> CBOR { number < 1 << 53 ? .integer(Int64(number)) : .null }

    @inline(never)
    static func strings(_ values: [Bytes]) -> CBOR { .list(values.map { .bytes($0) }) }

    @inline(never)
    package init(_ node: NodeID?) { self = node.map { .text(Bytes($0.description)) } ?? .null }

    /// A key as `mesh keys` prints it.
    @inline(never)
    package init(_ key: PeerKey) { self = PublicKey(key.bytes).map { .text(Bytes($0.description)) } ?? .null }

    @inline(never)
    init(optional value: Bytes?) { self = value.map { .bytes($0) } ?? .null }
}

/// Reading the items of the host.
extension CBOR {
    /// The member of a map; `null` if there is none.
    package subscript(name: StaticString) -> CBOR {
        @inline(never) get {
            guard case .map(let elements) = self else { return .null }
            for index in 0..<elements.count / 2 where elements[2 * index].isWord(name) {
                return elements[2 * index + 1]
            }
            return .null
        }
    }

    /// The element of a list; `null` if there is none.
    package subscript(at index: Int) -> CBOR {
        @inline(never) get { index < elements.count ? elements[index] : .null }
    }

    /// The elements of a list; empty for other values.
    package var elements: [CBOR] { if case .list(let elements) = self { elements } else { [] } }

    /// The content of a byte string or a text.
    package var content: Bytes? {
        switch self {
        case .bytes(let content), .text(let content): content
        case .null, .flag, .integer, .list, .map: nil
        }
    }

    package var isTrue: Bool { if case .flag(true) = self { true } else { false } }

    @inline(never)
    package func isWord(_ word: StaticString) -> Bool {
        // Most comparisons fail on the length, which needs no allocation.
        guard let content, content.count == word.utf8CodeUnitCount else { return false }
        return content == Bytes(stringLiteral: word)
    }

    @inline(never)
    func string() throws(Tab.Failure) -> Bytes {
        guard let content else { throw Tab.Failure("bad-argument", "expected a string or bytes") }
        return content
    }

    func optionalString() throws(Tab.Failure) -> Bytes? { self == .null ? nil : try string() }

    @inline(never)
    func strings() throws(Tab.Failure) -> [Bytes] {
        var strings: [Bytes] = []
        for element in elements { strings.append(try element.string()) }
        return strings
    }

    @inline(never)
    func integer() throws(Tab.Failure) -> Int64 {
        guard case .integer(let number) = self else { throw Tab.Failure("bad-argument", "expected an integer") }
        return number
    }

    /// An index or a count, small enough that the sum of two fits into 32 bits.
    @inline(never)
    func count() throws(Tab.Failure) -> Int {
        guard case let number = try integer(), number >= 0, number < 1 << 30 else {
            throw Tab.Failure("bad-argument", "an index or a count is negative or too large")
        }
        return Int(number)
    }

    @inline(never)
    func key() throws(Tab.Failure) -> PeerKey {
        guard let key = PeerKey(bytes: try string().storage) else {
            throw Tab.Failure("bad-argument", "a key must have 32 bytes")
        }
        return key
    }

    func optionalKey() throws(Tab.Failure) -> PeerKey? { self == .null ? nil : try parsedKey() }

    /// A key as `mesh keys` prints it, which an address may follow after an `@`.
    @inline(never)
    func parsedKey() throws(Tab.Failure) -> PeerKey {
        let text = String(decoding: try string().slice.prefix { $0 != UInt8(ascii: "@") }, as: UTF8.self)
        guard let key = PublicKey(parsing: text).flatMap({ PeerKey(bytes: $0.bytes) }) else {
            throw Tab.Failure("bad-argument", "this is not a public key; use a peer's key, not its id")
        }
        return key
    }
}
