package import MeshCore

/// The values that a tab exchanges with its host: CBOR without floats, tags and indefinite lengths.
///
/// Source: RFC 8949.
package enum CBOR: Equatable, Sendable {
    case null
    case flag(Bool)
    case integer(Int64)
    case bytes(Bytes)
    /// UTF-8, which is not validated.
    case text(Bytes)
    case list([CBOR])
    /// Keys and values in turn.
    case map([CBOR])

    private static var depthLimit: Int { 16 }

    /// Returns `nil` unless the bytes are exactly one value.
    package init?(decoding bytes: Bytes) {
        var position = 0
        guard let value = Self.read(bytes, &position, depth: 0), position == bytes.count else { return nil }
        self = value
    }

    private static func read(_ bytes: Bytes, _ position: inout Int, depth: Int) -> CBOR? {
        guard position < bytes.count, depth < depthLimit else { return nil }
        let (major, info) = (bytes[position] >> 5, bytes[position] & 31)
        position += 1
        if major == 7 { return info == 20 || info == 21 ? .flag(info == 21) : info == 22 ? .some(.null) : nil }
        var number = UInt64(info)
        if info >= 24 {
            let size = 1 << Int(info - 24)
            guard info < 28, size <= bytes.count - position else { return nil }
            number = bytes.part(position..<position + size).slice.reduce(0) { $0 << 8 | UInt64($1) }
            position += size
        }
        if major < 2 { return Int64(exactly: number).map { .integer(major == 0 ? $0 : -1 - $0) } }
        guard major < 6, number <= UInt64(bytes.count - position) else { return nil }
        if major < 4 {
            // The copy lets the input go when a machine keeps the value.
            let content = Bytes(Array(bytes.part(position..<position + Int(number)).slice))
            position += content.count
            return major == 2 ? .bytes(content) : .text(content)
        }
        var elements: [CBOR] = []
        for _ in 0..<number * (major == 4 ? 1 : 2) {
            guard let element = read(bytes, &position, depth: depth + 1) else { return nil }
            elements.append(element)
        }
        return major == 4 ? .list(elements) : .map(elements)
    }

    /// The encoding, with the shortest form of every number.
    package var encoding: [UInt8] {
        var bytes: [UInt8] = []
        write(into: &bytes)
        return bytes
    }

    private func write(into output: inout [UInt8]) {
        switch self {
        case .null: output.append(0xf6)
        case .flag(let flag): output.append(flag ? 0xf5 : 0xf4)
        case .integer(let number): Self.write(number < 0 ? 1 : 0, number < 0 ? ~number : number, into: &output)
        case .bytes(let content):
            Self.write(2, Int64(content.count), into: &output)
            output += content.slice
        case .text(let content):
            Self.write(3, Int64(content.count), into: &output)
            output += content.slice
        case .list(let elements):
            Self.write(4, Int64(elements.count), into: &output)
            for element in elements { element.write(into: &output) }
        case .map(let elements):
            Self.write(5, Int64(elements.count / 2), into: &output)
            for element in elements { element.write(into: &output) }
        }
    }

    private static func write(_ major: UInt8, _ number: Int64, into output: inout [UInt8]) {
        guard number >= 24 else { return output.append(major << 5 | UInt8(number)) }
        let power: UInt8 = number < 1 << 8 ? 0 : number < 1 << 16 ? 1 : number < 1 << 32 ? 2 : 3
        output.append(major << 5 | (24 + power))
        for index in (0..<1 << Int(power)).reversed() {
            output.append(UInt8(truncatingIfNeeded: number >> (8 * index)))
        }
    }
}

extension CBOR: Traceable, FieldListable {
    package func list<Sink: FieldSink>(into sink: inout Sink) { sink.bytes(Bytes(encoding)) }

    /// The value in a notation like JSON, with only the sizes of byte strings.
    package var description: String {
        switch self {
        case .null: "null"
        case .flag(let flag): flag ? "true" : "false"
        case .integer(let number): "\(number)"
        case .bytes(let content): "<\(content.count) bytes>"
        case .text(let content): content.count > 80 ? "<\(content.count) bytes of text>" : content.description
        case .list(let elements): "[" + elements.map { $0.description }.joined(separator: " ") + "]"
        case .map(let elements): "{" + elements.map { $0.description }.joined(separator: " ") + "}"
        }
    }
}
