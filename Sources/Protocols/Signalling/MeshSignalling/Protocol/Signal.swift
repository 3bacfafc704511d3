package import MeshCore

/// What two peers exchange to set up a WebRTC connection.
package struct Signal: Hashable, Traceable, FieldListable, WireCodable {
    package enum Kind: UInt8, Tagged, Sendable {
        case offer, answer, candidate

        /// The type of the hub's message.
        var messageType: Bytes {
            switch self {
            case .offer: "offer"
            case .answer: "answer"
            case .candidate: "ice-candidate"
            }
        }

        /// Returns `nil` unless the type is that of a signal.
        package init?(messageType: Bytes) {
            let kinds: [Kind] = [.offer, .answer, .candidate]
            guard let kind = kinds.first(where: { $0.messageType == messageType }) else { return nil }
            self = kind
        }
    }

    /// The maximum size of the text, in bytes.
    package static var byteLimit: Int { 1 << 18 }

    package var kind: Kind
    /// The session description, or the candidate line for the first media section.
    package var text: Bytes
    /// The sender's number for its attempt to connect.
    package var attempt: UInt64

    package init(_ kind: Kind, _ text: Bytes, attempt: UInt64) {
        self.kind = kind
        self.text = text
        self.attempt = attempt
    }

    package func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(kind, text, attempt) }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(try Kind(from: &reader), try reader.bytes(limit: Self.byteLimit), attempt: try reader.number())
    }

    package var description: String { "\(kind.messageType.description) #\(attempt), \(text.count) bytes" }

    /// The `data` of the hub's message, in the form of the browser's own objects.
    var data: JSON {
        // The number is a string, because JavaScript would round it.
        let number = JSON.text(hexadecimal(attempt))
        return kind == .candidate
            ? .object([("candidate", .utf8(text)), ("sdpMLineIndex", .number(0)), ("attempt", number)])
            : .object([("type", .utf8(kind.messageType)), ("sdp", .utf8(text)), ("attempt", number)])
    }

    init?(_ message: SignallingMessage) {
        guard let kind = Kind(messageType: message.type),
            let text = message.data[kind == .candidate ? "candidate" : "sdp"]?.utf8, text.count <= Self.byteLimit,
            let number = message.data["attempt"]?.hexadecimalBytes, number.count == 8
        else { return nil }
        self.init(kind, text, attempt: number.slice.reduce(0) { $0 << 8 | UInt64($1) })
    }
}
