extension Heartbeat {
    /// Events reported to the application; each status change is reported once.
    public enum Output: Hashable, Traceable, FieldListable {
        /// The first heartbeat of a peer arrived, or the first one after its farewell.
        case connected(NodeID)
        /// A peer has been silent for the suspect timeout.
        case suspect(NodeID)
        /// A peer has been silent for the dead timeout.
        case dead(NodeID)
        /// A suspect or dead peer sent a heartbeat.
        case recovered(NodeID)
        /// A peer announced its shutdown.
        case disconnected(NodeID)
        case ignored(IgnoreReason)

        public func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .connected(let peer): sink.tag(0, peer)
            case .suspect(let peer): sink.tag(1, peer)
            case .dead(let peer): sink.tag(2, peer)
            case .recovered(let peer): sink.tag(3, peer)
            case .disconnected(let peer): sink.tag(4, peer)
            case .ignored(let reason): sink.tag(5, reason.rawValue)
            }
        }

        /// One short line, such as `suspect n3`.
        public var description: String {
            switch self {
            case .connected(let peer): "connected \(peer)"
            case .suspect(let peer): "suspect \(peer)"
            case .dead(let peer): "dead \(peer)"
            case .recovered(let peer): "recovered \(peer)"
            case .disconnected(let peer): "disconnected \(peer)"
            case .ignored(let reason): "ignored: \(reason)"
            }
        }
    }

    /// The reason for ignoring an input.
    public enum IgnoreReason: UInt8, Sendable, CaseIterable, CustomStringConvertible {
        /// The sender is not monitored.
        case unknownPeer = 0
        /// The message is a duplicate, was overtaken by a later one, or is too old to show that a dead peer is back.
        case stale = 1
        /// The command names this node, node 0, or a peer that is (or is not) monitored already.
        case pointlessCommand = 2

        public var description: String {
            switch self {
            case .unknownPeer: "a message from a node that is not watched"
            case .stale: "a duplicate, overtaken or late message"
            case .pointlessCommand: "a command that changes nothing"
            }
        }
    }
}
