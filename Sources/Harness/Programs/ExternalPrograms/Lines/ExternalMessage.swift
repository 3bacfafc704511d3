import MeshCore
import Synchronization

/// An arbitrary JSON value that a program sends to a peer.
struct ExternalMessage: Equatable, NetworkMessage, FieldListable {
    /// Canonical JSON with sorted keys, so that equal messages have equal bytes.
    var text: Bytes
    /// The client whose request the node forwards unchanged; empty for the node's own messages.
    var source: Bytes = Bytes()
    var kind: MessageKind = MessageKind(0)

    var byteCount: Int { text.count }
    var description: String { text.count > 100 ? "\(text.part(0..<100))..." : text.description }
    func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(text, source) }
    func digest(into digest: inout Digest) { list(into: &digest) }

    init(_ text: Bytes) { self.text = text }

    /// - Parameter type: The member `type` of the message, if it is a string.
    init(_ text: Bytes, type: String?, from source: Bytes = Bytes()) {
        (self.text, self.source, kind) = (text, source, ExternalMessageKinds.kind(ofType: type))
    }
}

/// The message kinds of external programs: each message's `type`, which filters name as `program.TYPE`.
///
/// Kinds are numbered in order of first appearance in this process, so no digest or decision may depend on the numbers.
enum ExternalMessageKinds {
    private static let known: Mutex<[Bytes]> = Mutex(["message"])

    static var names: [Bytes] { known.withLock { $0 } }

    /// The kind of a message; kind 0 covers messages without a `type` that a scenario could spell.
    static func kind(ofType type: String?) -> MessageKind {
        guard let type, isWord(type) else { return MessageKind(0) }
        return kind(named: Bytes(type))
    }

    /// Whether a text is a letter followed by letters, digits, `_` and `-`.
    static func isWord(_ text: String) -> Bool {
        func isLetter(_ byte: UInt8) -> Bool { byte | 32 >= 97 && byte | 32 <= 122 }
        guard let first = text.utf8.first, isLetter(first) else { return false }
        return text.utf8.allSatisfy { isLetter($0) || $0 >= 48 && $0 <= 57 || $0 == 95 || $0 == 45 }
    }

    /// The kind with this name; names beyond the first 255 also map to kind 0.
    static func kind(named name: Bytes) -> MessageKind {
        known.withLock { known in
            if let index = known.firstIndex(of: name) { return MessageKind(UInt8(index)) }
            guard known.count <= UInt8.max else { return MessageKind(0) }
            known.append(name)
            return MessageKind(UInt8(known.count - 1))
        }
    }
}

/// A timer, identified by the name that the program gave it.
struct ExternalTimer: Hashable, Traceable, FieldListable {
    var name: Bytes

    var description: String { name.description }
    func list<Sink: FieldSink>(into sink: inout Sink) { sink.field(name) }
    func digest(into digest: inout Digest) { list(into: &digest) }
}

/// A record on the disk of a node.
struct ExternalRecord: Equatable, Traceable, FieldListable, WireCodable {
    var text: Bytes
    /// Whether it replaces all records before it.
    var replacesAll: Bool

    var description: String { "\(replacesAll ? "save" : "append") \(ExternalMessage(text))" }
    func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(replacesAll, text) }
    func digest(into digest: inout Digest) { list(into: &digest) }

    init(_ text: Bytes, replacesAll: Bool) { (self.text, self.replacesAll) = (text, replacesAll) }
    init(from reader: inout WireReader) throws(WireError) {
        replacesAll = try reader.byte() != 0
        text = try reader.bytes(limit: 1 << 26)
    }
}

/// The records since the last one that replaced all earlier records.
struct ExternalDisk: StableState {
    private(set) var records: [ExternalRecord] = []

    init() {}

    mutating func apply(_ record: consuming ExternalRecord) {
        if record.replacesAll { records = [] }
        records.append(record)
    }
}
