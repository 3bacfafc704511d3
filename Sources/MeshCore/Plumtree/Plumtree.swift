/// The Plumtree protocol: broadcast in a large mesh over a self-healing spanning tree.
///
/// - Payloads are pushed immediately over **eager** links. A link that delivers a duplicate is pruned to **lazy** on
///   both sides, so after the first broadcast the eager links form a tree and every node receives each message once.
/// - Lazy links carry only message ids, slightly delayed and in batches. A node that receives an id but not the message
///   **grafts**: it requests the message and makes the link eager, which repairs the tree.
/// - A lazy link that offers a much shorter path replaces the eager one.
/// - All senders share the tree. Only about one message per second, the **reference**, changes it in these ways; the
///   others follow the tree, and are requested without changing it if they are missing.
/// - Neighbours periodically exchange the ids of their recent messages (**anti-entropy**), and a new neighbour receives
///   them immediately. Nodes that joined late, were partitioned, or missed every copy and announcement therefore
///   receive the messages of the last ``Plumtree/Settings/payloadRetention``.
///
/// ``HyParView`` provides the links. Nothing is persisted.
///
/// Source: Leitao, Pereira, Rodrigues, "Epidemic Broadcast Trees", SRDS 2007.
///
/// Deviation: the paper has no anti-entropy; Partisan's Plumtree has a similar exchange. A message also carries its
/// age, so that it is never forwarded after its retention, however often it was repaired, and never reaches a node that
/// may have evicted its id. In the paper every message changes the tree, which never settles if messages overlap.
public enum Plumtree {
    /// A run of consecutive message ids from one origin.
    public struct Run: Hashable, Traceable, FieldListable, WireCodable {
        public let first: Broadcast.MessageID
        /// The number of messages.
        public let count: Int

        public init(first: Broadcast.MessageID, count: Int) {
            self.first = first
            self.count = count
        }

        /// The maximum number of messages in a run.
        public static let limit = 4_096

        public func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(first, count) }

        /// The first id and the count, such as `n3#17 and 4 more`.
        public var description: String { count == 1 ? first.description : "\(first) and \(count - 1) more" }

        public init(from reader: inout WireReader) throws(WireError) {
            self.first = try Broadcast.MessageID(from: &reader)
            let count = try reader.number()
            guard count >= 1, count <= UInt64(UInt(Self.limit)) else { throw .tooLong(count) }
            self.count = Int(count)
        }
    }

    /// An IHAVE entry: a message id and its hop count at the announcing node.
    public struct Announcement: Hashable, Traceable, FieldListable, WireCodable {
        public let id: Broadcast.MessageID
        /// The number of hops from the origin to the announcing node.
        public let hops: Int

        public init(id: Broadcast.MessageID, hops: Int) {
            self.id = id
            self.hops = hops
        }

        /// The maximum hop count accepted from the wire.
        static let hopLimit = 65_535

        public func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(id, hops) }

        /// Message and hops, such as `n3#17 after 4 hops`.
        public var description: String { "\(id) after \(hops) hops" }

        public init(from reader: inout WireReader) throws(WireError) {
            self.init(id: try Broadcast.MessageID(from: &reader), hops: try Plumtree.readHops(from: &reader))
        }
    }

    static func readHops(from reader: inout WireReader) throws(WireError) -> Int {
        let hops = try reader.number()
        guard hops <= UInt64(UInt(Announcement.hopLimit)) else { throw .tooLong(hops) }
        return Int(hops)
    }
}

extension Random.Purpose {
    /// The phase of a node's first anti-entropy round.
    static var treePhase: Random.Purpose { Random.Purpose(0x0420) }
}
