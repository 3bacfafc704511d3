extension Broadcast {
    /// The messages between nodes.
    public enum Message: Hashable, NetworkMessage, FieldListable, WireCodable {
        case broadcast(Envelope)
        /// A message to one node; the zero-based attempt distinguishes retransmissions from duplicates.
        case direct(Envelope, to: NodeID, attempt: UInt8)
        /// The acknowledgement of a direct message, which retraces the message's path back to the origin.
        case receipt(MessageID, by: NodeID, path: [NodeID])

        public static var kinds: [StaticString] { ["broadcast", "direct", "receipt"] }

        @inlinable
        var envelope: Envelope? {
            switch self {
            case .broadcast(let envelope), .direct(let envelope, _, _): envelope
            case .receipt: nil
            }
        }

        public var description: String {
            switch self {
            case .broadcast(let envelope): "broadcast \(envelope)"
            case .direct(let envelope, let receiver, let attempt):
                "direct to \(receiver), attempt \(attempt + 1): \(envelope)"
            case .receipt(let id, let receiver, let path): "receipt of \(id) by \(receiver) via \(Broadcast.list(path))"
            }
        }

        public func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .broadcast(let envelope): sink.tag(0, envelope)
            case .direct(let envelope, let receiver, let attempt): sink.tag(1, envelope, receiver, attempt)
            case .receipt(let id, let receiver, let path): sink.tag(2, id, receiver, path)
            }
        }

        public init(from reader: inout WireReader) throws(WireError) {
            switch try reader.byte() {
            case 0: self = .broadcast(try Envelope(from: &reader))
            case 1:
                let envelope = try Envelope(from: &reader)
                let receiver = try reader.node()
                let attempt = try reader.byte()
                guard attempt < 3 else { throw .invalid("an attempt beyond the third") }
                self = .direct(envelope, to: receiver, attempt: attempt)
            case 2:
                self = .receipt(
                    try MessageID(from: &reader), by: try reader.node(),
                    path: try reader.list(limit: Envelope.wirePathLimit))
            case let tag: throw .unknownTag(UInt64(tag))
            }
        }
    }
}
