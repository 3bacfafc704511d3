extension Broadcast {
    /// Requests from the application.
    public enum Command: Hashable, Traceable, FieldListable, WireCodable {
        case broadcast(Bytes)
        case send(Bytes, to: NodeID)
        /// Adds a link; with a fixed topology, only links that the topology allows are added.
        case addLink(NodeID)
        case removeLink(NodeID)
        /// Finds out whether a peer, which may run another build by now, has ``Settings/repairs``.
        case greet(NodeID)

        public func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .broadcast(let payload): sink.tag(0, payload)
            case .send(let payload, let receiver): sink.tag(1, receiver, payload)
            case .addLink(let peer): sink.tag(2, peer)
            case .removeLink(let peer): sink.tag(3, peer)
            case .greet(let peer): sink.tag(4, peer)
            }
        }

        public init(from reader: inout WireReader) throws(WireError) {
            switch try reader.byte() {
            case 0: self = .broadcast(try reader.sharedBytes(limit: Frame.byteLimit))
            case 1:
                let peer = try reader.node()
                self = .send(try reader.sharedBytes(limit: Frame.byteLimit), to: peer)
            case 2: self = .addLink(try reader.node())
            case 3: self = .removeLink(try reader.node())
            case 4: self = .greet(try reader.node())
            case let tag: throw .unknownTag(UInt64(tag))
            }
        }

        public var description: String {
            switch self {
            case .broadcast(let payload): "broadcast \(payload.count) bytes"
            case .send(let payload, let receiver): "send \(payload.count) bytes to \(receiver)"
            case .addLink(let peer): "add link to \(peer)"
            case .removeLink(let peer): "remove link to \(peer)"
            case .greet(let peer): "greet \(peer)"
            }
        }
    }
}
