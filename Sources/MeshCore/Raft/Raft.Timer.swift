extension Raft {
    /// The timers of a node.
    public enum Timer: Hashable, Traceable, FieldListable, WireCodable {
        /// The election timeout.
        case election
        /// The interval of a leader's heartbeats, and of a candidate's repeated requests.
        case heartbeat
        /// The expiry of a lease; the number is the slot of a timed heartbeat.
        case lease(UInt8)

        public var description: String {
            switch self {
            case .election: "election"
            case .heartbeat: "heartbeat"
            case .lease(let slot): "lease \(slot)"
            }
        }

        /// Lists the timer; lease slots have the tags from 2 on.
        public func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .election: sink.number(0)
            case .heartbeat: sink.number(1)
            case .lease(let slot): sink.number(UInt64(slot) + 2)
            }
        }

        public init(from reader: inout WireReader) throws(WireError) {
            switch try reader.number() {
            case 0: self = .election
            case 1: self = .heartbeat
            case let tag where tag < 258: self = .lease(UInt8(truncatingIfNeeded: tag - 2))
            case let tag: throw .unknownTag(tag)
            }
        }
    }
}
