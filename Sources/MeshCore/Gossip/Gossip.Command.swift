extension Gossip {
    /// Requests from the application.
    public enum Command: Hashable, Traceable, FieldListable, WireCodable {
        case set(key: Bytes, value: Bytes)
        /// Writes a value with a time to live; each node expires it by its own clock, at most one round late.
        case setExpiring(key: Bytes, value: Bytes, for: Interval)
        /// Writes several keys with one version, or deletes those without a value.
        ///
        /// If two such writes to the same keys are concurrent, the same one wins on every key.
        case setAll([Assignment], for: Interval?)
        /// Deletes a key, even one that is unknown locally, since another node may have it.
        case delete(key: Bytes)
        /// Reports the current values of matching keys, and then every change.
        ///
        /// A pattern is a key, or a prefix of keys followed by `*`, such as `cursor:*`. `*` alone matches every key.
        case subscribe(Bytes)
        case unsubscribe(Bytes)
        /// Adds a peer as far, unless it is already known as near.
        case addPeer(NodeID)
        /// Adds a near peer, or marks a peer as near.
        case addNearPeer(NodeID)
        /// Removes a peer; its entries stay.
        case removePeer(NodeID)
        /// Reconciles the whole state with a node now, and asks it for a message that carries the hash of its state.
        ///
        /// With `hashOnly`, it only asks for the hash, which shows whether an earlier reconciliation has finished.
        case reconcile(with: NodeID, hashOnly: Bool)

        public func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .set(let key, let value): sink.tag(0, key, value)
            case .setExpiring(let key, let value, for: let length): sink.tag(1, key, value, length)
            case .delete(let key): sink.tag(2, key)
            case .subscribe(let pattern): sink.tag(3, pattern)
            case .unsubscribe(let pattern): sink.tag(4, pattern)
            case .addPeer(let peer): sink.tag(5, peer)
            case .addNearPeer(let peer): sink.tag(6, peer)
            case .removePeer(let peer): sink.tag(7, peer)
            case .setAll(let all, for: let length): sink.tag(8, all, length)
            case .reconcile(with: let peer, hashOnly: let hashOnly): sink.tag(hashOnly ? 10 : 9, peer)
            }
        }

        public init(from reader: inout WireReader) throws(WireError) {
            switch try reader.byte() {
            case 0:
                let key = try reader.sharedBytes(limit: Frame.byteLimit)
                self = .set(key: key, value: try reader.sharedBytes(limit: Frame.byteLimit))
            case 1:
                let key = try reader.sharedBytes(limit: Frame.byteLimit)
                let value = try reader.sharedBytes(limit: Frame.byteLimit)
                self = .setExpiring(key: key, value: value, for: Interval(nanoseconds: try reader.signed()))
            case 2: self = .delete(key: try reader.sharedBytes(limit: Frame.byteLimit))
            case 3: self = .subscribe(try reader.sharedBytes(limit: Frame.byteLimit))
            case 4: self = .unsubscribe(try reader.sharedBytes(limit: Frame.byteLimit))
            case 5: self = .addPeer(try reader.node())
            case 6: self = .addNearPeer(try reader.node())
            case 7: self = .removePeer(try reader.node())
            case 8:
                let all: [Assignment] = try reader.list(each: 2, limit: Frame.byteLimit)
                self = .setAll(all, for: try reader.flag() ? Interval(nanoseconds: try reader.signed()) : nil)
            case 9: self = .reconcile(with: try reader.node(), hashOnly: false)
            case 10: self = .reconcile(with: try reader.node(), hashOnly: true)
            case let tag: throw .unknownTag(UInt64(tag))
            }
        }

        public var description: String {
            switch self {
            case .set(let key, let value): "set \(key)=\(value)"
            case .setExpiring(let key, let value, let lifetime): "set \(key)=\(value) for \(lifetime)"
            case .setAll(let all, for: _): "set \(all.count) keys at once"
            case .delete(let key): "delete \(key)"
            case .subscribe(let pattern): "subscribe \(pattern)"
            case .unsubscribe(let pattern): "unsubscribe \(pattern)"
            case .addPeer(let peer): "add peer \(peer)"
            case .addNearPeer(let peer): "add near peer \(peer)"
            case .removePeer(let peer): "remove peer \(peer)"
            case .reconcile(with: let peer, hashOnly: false): "reconcile with \(peer)"
            case .reconcile(with: let peer, hashOnly: true): "ask \(peer) for its hash"
            }
        }
    }
}

extension Gossip {
    /// A key and its new value; `nil` deletes it.
    public struct Assignment: Hashable, FieldListable, WireCodable {
        public let key: Bytes
        public let value: Bytes?

        public init(_ key: Bytes, _ value: Bytes?) {
            self.key = key
            self.value = value
        }

        public func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(key, value) }

        public init(from reader: inout WireReader) throws(WireError) {
            self.key = try reader.sharedBytes(limit: Frame.byteLimit)
            self.value = try reader.flag() ? try reader.sharedBytes(limit: Frame.byteLimit) : nil
        }
    }
}
