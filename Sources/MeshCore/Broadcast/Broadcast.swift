/// Best-effort broadcasts and direct messages, flooded over the links of a small mesh.
///
/// - A **broadcast** is sent to every link, or to ``Broadcast/Settings/fanout`` random links. A node that receives it
///   for the first time delivers it to the application and forwards it, for at most ``Broadcast/Settings/timeToLive``
///   hops.
/// - A **direct message** takes the link to its receiver, a route learned from earlier messages, or every link. The
///   receiver delivers it once and acknowledges it. Without an acknowledgement the sender retransmits, and finally
///   reports the message as undeliverable.
/// - Every message carries **its path**. A node drops a message whose path contains it, which stops loops even after
///   eviction from the seen-set. The path also gives the receiver a route back.
///
/// Nothing is persisted, and a flood is not repaired: a node misses the messages sent while it was down or partitioned.
/// With ``Broadcast/Settings/repairs``, a ``MeshNode`` sends broadcasts over ``Plumtree`` instead.
///
/// Source: PeerPigeon's rules of gossip (defaults of 10 hops and 5 minutes); Demers et al., "Epidemic Algorithms for
/// Replicated Database Maintenance", PODC 1987 (rumor mongering with a fanout).
public enum Broadcast {
    /// The mesh-wide unique id of a message.
    public struct MessageID: Hashable, Comparable, Traceable, FieldListable, WireCodable {
        public let origin: NodeID
        /// Increases with each message sent; a restarted node starts from a different number.
        public let number: UInt64

        @inlinable
        public init(origin: NodeID, number: UInt64) {
            self.origin = origin
            self.number = number
        }

        @inlinable
        public static func < (left: MessageID, right: MessageID) -> Bool {
            left.origin == right.origin ? left.number < right.number : left.origin < right.origin
        }

        /// A hash in which every bit depends on the whole id.
        @inlinable
        var hash: UInt64 {
            Random.finish(origin.rawValue &* 0x9e37_79b9_7f4a_7c15 &+ number)
        }

        public func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(origin, number) }

        public init(from reader: inout WireReader) throws(WireError) {
            self.init(origin: try reader.node(), number: try reader.number())
        }

        /// Origin and count, such as `n3#17`.
        public var description: String { "\(origin)#\(number & 0xff_ffff)" }
    }

    /// Generates the message numbers of one node incarnation.
    ///
    /// Nothing is persisted, so a restarted node must avoid its earlier numbers by other means. The upper bits are a
    /// random function of the node id and its start time: two incarnations collide if their clocks read the same
    /// nanosecond, and otherwise with probability 2^-38. The lower 24 bits count messages, and the top two bits are
    /// reserved.
    struct SequenceGenerator: Sendable {
        private var next: UInt64 = 0

        init(_ random: Random, _ id: NodeID, at now: Instant) {
            next = (random.bits(.broadcastIncarnation, id.rawValue, UInt64(bitPattern: now.nanoseconds)) >> 26) << 24
        }

        mutating func take() -> UInt64 {
            next = (next &+ 1) & (UInt64.max >> 2)
            return next
        }
    }

    /// A payload with its routing header: id, TTL and path.
    public struct Envelope: Hashable, Traceable, FieldListable, WireCodable {
        public let id: MessageID
        /// The remaining hops, including the current one.
        public let timeToLive: UInt8
        /// The nodes that have sent the message, from the origin to the sender of this copy.
        public let path: [NodeID]
        public let payload: Bytes
        /// The origin's wall-clock time of sending; see ``Settings/repairs``.
        public let sent: Instant?

        public init(id: MessageID, timeToLive: UInt8, path: [NodeID], payload: Bytes, sent: Instant? = nil) {
            self.id = id
            self.timeToLive = timeToLive
            self.path = path
            self.payload = payload
            self.sent = sent
        }

        /// The number of hops that the message has travelled on arrival.
        public var hops: Int { path.count }

        /// Returns the envelope that `node` forwards: the path is extended and the TTL decremented.
        ///
        /// - Complexity: O(hops); all forwarded copies share one array.
        func forwarded(by node: NodeID) -> Envelope {
            var longer: [NodeID] = []
            longer.reserveCapacity(path.count + 1)
            longer.append(contentsOf: path)
            longer.append(node)
            return Envelope(id: id, timeToLive: timeToLive - 1, path: longer, payload: payload, sent: sent)
        }

        /// Returns the envelope that `node` passes on in a tree, whose depth no TTL limits.
        ///
        /// A node that has restarted may be on the path already.
        func relayed(by node: NodeID) -> Envelope {
            let earlier: ArraySlice<NodeID> = path.prefix { $0 != node }.prefix(Self.wirePathLimit - 1)
            return Envelope(
                id: id, timeToLive: max(timeToLive, 2) - 1, path: earlier + [node], payload: payload, sent: sent)
        }

        /// Returns the envelope as a node that only floods accepts it; a longer path is reduced to its ends.
        func undated(hopLimit: Int) -> Envelope {
            let short: [NodeID] = hops > hopLimit ? Array(path.prefix(1) + path.suffix(1)) : path
            let rest: UInt8 = min(timeToLive, UInt8(clamping: max(hopLimit - hops + 1, 1)))
            return Envelope(id: id, timeToLive: rest, path: short, payload: payload)
        }

        /// Whether ``undated(hopLimit:)`` may have reduced its path.
        var isAbridged: Bool { sent == nil && hops == 2 && timeToLive == 1 }

        /// The longest path that is accepted from the wire.
        public static let wirePathLimit = 255
        /// The longest payload that is accepted from the wire.
        public static let wirePayloadLimit = 1 << 20

        /// In place of the TTL, which is always lower, it announces the TTL and the time.
        private static var escape: UInt8 { 255 }

        public func list<Sink: FieldSink>(into sink: inout Sink) {
            guard sent != nil || timeToLive == Self.escape else { return sink.fields(id, timeToLive, path, payload) }
            sink.fields(id, Self.escape, timeToLive, sent)
            sink.fields(path, payload)
        }

        public init(from reader: inout WireReader) throws(WireError) {
            let id: MessageID = try MessageID(from: &reader)
            var (timeToLive, sent): (UInt8, Instant?) = (try reader.byte(), nil)
            if timeToLive == Self.escape {
                timeToLive = try reader.byte()
                sent = try reader.flag() ? try Instant(from: &reader) : nil
                guard sent != nil || timeToLive == Self.escape else { throw .invalid("an escape without a time") }
            }
            self.init(
                id: id, timeToLive: timeToLive, path: try reader.list(limit: Self.wirePathLimit),
                payload: try reader.bytes(limit: Self.wirePayloadLimit), sent: sent)
        }

        /// The id, path and size, such as `n3#17 via n3 n5, 64 bytes, 8 hops left`.
        public var description: String {
            "\(id) via \(Broadcast.list(path)), \(payload.count) bytes, \(timeToLive) hops left"
        }
    }

    static func list(_ nodes: [NodeID]) -> String {
        nodes.isEmpty ? "nobody" : nodes.map { $0.description }.joined(separator: " ")
    }
}

extension Random.Purpose {
    /// The first message number of an incarnation.
    static var broadcastIncarnation: Random.Purpose { Random.Purpose(0x0400) }
    /// The links that a message is sent to.
    static var broadcastTarget: Random.Purpose { Random.Purpose(0x0401) }
}
