package import MeshCore

extension Overlay {
    /// An event that an overlay node reports.
    package enum Output: Hashable, Traceable, FieldListable {
        /// The node has learned of a member.
        case discovered(NodeID)
        case connected(NodeID, Reason)
        /// This node has closed a link, to make room for one with this reason, or because of its limit.
        case evicted(NodeID, Reason)
        /// The peer has closed the link with this reason, or has failed.
        case disconnected(NodeID, Reason)
        /// A packet for this node has arrived.
        case delivered(Packet)
        /// There is no route from here to a packet's target.
        case dropped(origin: NodeID, target: NodeID)

        package static var kinds: [StaticString] {
            ["discovered", "connected", "evicted", "disconnected", "delivered", "dropped"]
        }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .discovered(let node): sink.tag(0, node)
            case .connected(let node, let reason): sink.tag(1, node, reason)
            case .evicted(let node, let reason): sink.tag(2, node, reason)
            case .disconnected(let node, let reason): sink.tag(3, node, reason)
            case .delivered(let packet): sink.tag(4, packet)
            case .dropped(let origin, let target): sink.tag(5, origin, target)
            }
        }
    }
}
