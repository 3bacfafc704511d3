extension Heartbeat {
    /// The messages between nodes.
    public enum Message: Hashable, NetworkMessage, FieldListable, WireCodable {
        /// A heartbeat.
        ///
        /// - Parameters:
        ///   - life: The sender's incarnation, which is the time of its start.
        ///   - count: The sequence number within the incarnation, which identifies duplicate and reordered messages.
        ///     It counts the intervals since the start, so that it also dates the heartbeat.
        case beat(life: UInt64, count: UInt64)
        /// The sender is shutting down; shares its sequence numbers with the heartbeats.
        case farewell(life: UInt64, count: UInt64)

        public static var kinds: [StaticString] { ["beat", "farewell"] }

        /// One short line, such as `beat #3`.
        public var description: String {
            switch self {
            case .beat(_, let count): "beat #\(count)"
            case .farewell(_, let count): "farewell #\(count)"
            }
        }

        public func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .beat(let life, let count): sink.tag(0, life, count)
            case .farewell(let life, let count): sink.tag(1, life, count)
            }
        }

        public init(from reader: inout WireReader) throws(WireError) {
            switch try reader.byte() {
            case 0: self = .beat(life: try reader.number(), count: try reader.number())
            case 1: self = .farewell(life: try reader.number(), count: try reader.number())
            case let tag: throw .unknownTag(UInt64(tag))
            }
        }
    }
}
