package import MeshCore

extension Overlay {
    /// A request to an overlay node.
    package enum Command: Traceable, FieldListable {
        /// Routes a payload to a member; like any message, it may be lost.
        case send(Bytes, to: NodeID)
        case add(NodeID)
        case remove(NodeID)
        /// Names the members with which this node must be linked directly; they must name this node too.
        case pin([NodeID])
        /// Changes the minimum and the maximum number of links; invalid limits are ignored.
        case limit(min: Int, max: Int)
        /// Reports that a connection has failed, which saves the wait for a timeout.
        case unreachable(NodeID)

        package static var kinds: [StaticString] { ["send", "add", "remove", "pin", "limit", "unreachable"] }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .send(let payload, let node): sink.tag(0, node, payload)
            case .add(let node): sink.tag(1, node)
            case .remove(let node): sink.tag(2, node)
            case .pin(let nodes): sink.tag(3, nodes)
            case .limit(let minimum, let maximum): sink.tag(4, minimum, maximum)
            case .unreachable(let node): sink.tag(5, node)
            }
        }
    }
}
