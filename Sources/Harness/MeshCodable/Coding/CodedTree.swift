import MeshCore

/// The self-describing form of a `Codable` value.
///
/// Its tags are a stored format and must not change.
enum CodedTree: FieldListable, WireCodable {
    case null
    case flag(Bool)
    case signed(Int64)
    case unsigned(UInt64)
    case real(Double)
    case bytes(Bytes)
    case list([CodedTree])
    case fields([Field])

    struct Field {
        var name: Bytes
        var value: CodedTree
    }

    /// The deepest nesting that is decoded, so that a peer cannot overflow the stack.
    private static var depthLimit: Int { 64 }

    func list<Sink: FieldSink>(into sink: inout Sink) {
        switch self {
        case .null: sink.tag(0)
        case .flag(let flag): sink.tag(1, flag)
        case .signed(let number):
            sink.tag(2)
            sink.signed(number)
        case .unsigned(let number): sink.tag(3, number)
        case .real(let number):
            sink.tag(4)
            sink.fixed64(number.bitPattern)
        case .bytes(let bytes): sink.tag(5, bytes)
        case .list(let elements):
            sink.tag(6, elements.count)
            for element in elements { element.list(into: &sink) }
        case .fields(let fields):
            sink.tag(7, fields.count)
            for field in fields {
                sink.bytes(field.name)
                field.value.list(into: &sink)
            }
        }
    }

    init(from reader: inout WireReader) throws(WireError) { try self.init(from: &reader, depth: 0) }

    private init(from reader: inout WireReader, depth: Int) throws(WireError) {
        guard depth <= Self.depthLimit else { throw .invalid("a value that is nested more than 64 levels deep") }
        switch try reader.byte() {
        case 0: self = .null
        case 1: self = .flag(try reader.flag())
        case 2: self = .signed(try reader.signed())
        case 3: self = .unsigned(try reader.number())
        case 4: self = .real(Double(bitPattern: try reader.fixed64()))
        case 5: self = .bytes(try reader.bytes(limit: .max))
        case 6:
            var elements: [CodedTree] = []
            for _ in 0..<(try reader.count(limit: .max)) { elements.append(try Self(from: &reader, depth: depth + 1)) }
            self = .list(elements)
        case 7:
            var fields: [Field] = []
            for _ in 0..<(try reader.count(each: 2, limit: .max)) {
                let name = try reader.sharedBytes(limit: .max)
                fields.append(Field(name: name, value: try Self(from: &reader, depth: depth + 1)))
            }
            self = .fields(fields)
        case let tag: throw .unknownTag(UInt64(tag))
        }
    }

    /// Sorts the entries of a set or a dictionary by their encodings.
    ///
    /// - Parameter width: The number of consecutive elements of a list that form one entry.
    func sorted(entryWidth width: Int) -> CodedTree {
        switch self {
        case .fields(let fields): return .fields(fields.sorted { $0.name < $1.name })
        case .list(let elements):
            let entries = stride(from: 0, to: elements.count, by: width).map { start in
                let entry = elements[start..<start + width]
                var writer = WireWriter()
                for element in entry { element.list(into: &writer) }
                return (encoding: Bytes(writer.bytes), elements: entry)
            }
            return .list(entries.sorted { $0.encoding < $1.encoding }.flatMap { $0.elements })
        case .null, .flag, .signed, .unsigned, .real, .bytes: return self
        }
    }
}
