import FoundationEssentials
import MeshCore
import MeshTables

/// Batches, or a part of a long one, as the value of a key.
struct Letter: Equatable, WireCodable {
    /// A batch or a state, or a part of one.
    struct Part: Hashable, WireCodable {
        /// Names what it is a part of.
        let author: NodeID
        let stamp: UInt64
        let place: Int
        let count: Int
        let bytes: Bytes

        init(of bytes: Bytes, _ place: Int, _ count: Int, _ author: NodeID, _ stamp: UInt64) {
            let start = place * Letter.byteLimit
            self.author = author
            self.stamp = stamp
            self.place = place
            self.count = count
            self.bytes = bytes.part(start..<min(bytes.count, start + Letter.byteLimit))
        }

        func encode(into writer: inout WireWriter) {
            writer.node(author)
            writer.number(stamp)
            writer.number(place)
            writer.number(count)
            writer.bytes(bytes)
        }

        init(from reader: inout WireReader) throws(WireError) {
            self.author = try reader.node()
            self.stamp = try reader.number()
            let place = try reader.number()
            let count = try reader.number()
            guard place < count, count <= 1 << 20 else { throw .invalid("the place of a part") }
            (self.place, self.count) = (Int(place), Int(count))
            self.bytes = try reader.sharedBytes(limit: Letter.byteLimit)
        }
    }

    /// The most bytes of a letter's parts; as text it then fits one batch of the channel.
    static let byteLimit = 18 << 10

    var parts: [Part] = []
    var byteCount: Int { parts.reduce(0) { $0 + $1.bytes.count + 32 } }

    init(_ parts: [Part]) { self.parts = parts }

    /// Divides a batch or a state.
    static func parts(of bytes: Bytes, _ author: NodeID, _ stamp: UInt64) -> [Part] {
        let count = max(1, (bytes.count + byteLimit - 1) / byteLimit)
        return (0..<count).map { Part(of: bytes, $0, count, author, stamp) }
    }

    func encode(into writer: inout WireWriter) {
        writer.number(parts.count)
        for part in parts { part.encode(into: &writer) }
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.parts = try reader.list(each: 5, limit: Self.byteLimit)
    }
}

/// Puts parts together.
struct Assembly {
    private struct Name: Hashable {
        let author: NodeID
        let stamp: UInt64
    }

    private var open: [Name: [Int: Bytes]] = [:]

    /// Takes a part, and returns what it completes.
    mutating func add(_ part: Letter.Part) -> Bytes? {
        if part.count == 1 { return part.bytes }
        let name = Name(author: part.author, stamp: part.stamp)
        open[name, default: [:]][part.place] = part.bytes
        guard let parts = open[name], parts.count == part.count else { return nil }
        open[name] = nil
        return Bytes((0..<part.count).flatMap { parts[$0]?.storage ?? [] })
    }
}

/// Values are text, because the node writes others as hexadecimal digits.
enum Text {
    private static let version: UInt8 = 1

    static func encode(_ value: some WireCodable) -> [UInt8] {
        var writer = WireWriter()
        writer.byte(version)
        value.encode(into: &writer)
        return Array(Data(writer.take()).base64EncodedData())
    }

    /// `nil` for text of another build.
    static func decode<Value: WireCodable>(_ text: String) -> Value? {
        guard let data = Data(base64Encoded: text) else { return nil }
        var reader = WireReader(Bytes([UInt8](data)))
        guard (try? reader.byte()) == version else { return nil }
        return try? Value(from: &reader)
    }
}
