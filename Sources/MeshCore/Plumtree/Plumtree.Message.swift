extension Plumtree {
    /// The messages between nodes.
    public enum Message: Hashable, NetworkMessage, FieldListable, WireCodable {
        /// GOSSIP: a message with its hop count on arrival and its age in sweeps.
        case payload(Broadcast.MessageID, hops: Int, age: UInt8, Bytes)
        /// IHAVE: announces messages that the sender has.
        case have([Announcement])
        /// GRAFT: makes the link eager, and optionally requests a message.
        case graft(Broadcast.MessageID?)
        /// PRUNE: makes the link lazy.
        case prune
        /// The ids of the sender's recent messages; `wantsAnswer` requests the receiver's summary in return.
        case summary([Run], wantsAnswer: Bool)
        /// Reconciles message ids that do not fit in a summary.
        indirect case compare(ReconciliationMessage)
        /// GOSSIP for a ``Broadcast``, with the time that it has waited at nodes.
        ///
        /// If its origin has sent it to all nodes itself, `isPushedToAll` saves the receivers from doing so.
        indirect case envelope(Broadcast.Envelope, age: Interval, isPushedToAll: Bool)
        /// Says that the sender has ``Broadcast/Settings/repairs``; `wantsAnswer` asks whether the receiver has too.
        case hello(wantsAnswer: Bool)

        public static var kinds: [StaticString] {
            ["payload", "have", "graft", "prune", "summary", "compare", "envelope", "hello"]
        }

        public var description: String {
            switch self {
            case .payload(let id, let hops, let age, let payload):
                "payload \(id), \(payload.count) bytes, hop \(hops)\(age == 0 ? "" : ", \(age) sweeps old")"
            case .have(let announcements):
                announcements.count == 1 ? "have \(announcements[0])" : "have \(announcements.count) messages"
            case .graft(let id): id.map { "graft for \($0)" } ?? "graft"
            case .prune: "prune"
            case .summary(let runs, let wantsAnswer):
                (runs.count == 1 ? "summary \(runs[0])" : "summary of \(runs.count) runs")
                    + (wantsAnswer ? ", and you?" : "")
            case .compare(let step): "compare \(step)"
            case .envelope(let envelope, let age, _): "envelope \(envelope)\(age == .zero ? "" : ", \(age) old")"
            case .hello(let wantsAnswer): wantsAnswer ? "hello, and you?" : "hello"
            }
        }

        /// The maximum number of announcements or runs accepted from the wire.
        public static let wireListLimit = 1_024

        public func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .payload(let id, let hops, let age, let payload): sink.tag(0, id, hops, age, payload)
            case .have(let announcements): sink.tag(1, announcements)
            case .graft(let id): sink.tag(2, id)
            case .prune: sink.tag(3)
            case .summary(let runs, let wantsAnswer): sink.tag(4, wantsAnswer, runs)
            case .compare(let step): sink.tag(5, step)
            case .envelope(let envelope, let age, let isPushedToAll): sink.tag(6, envelope, age, isPushedToAll)
            case .hello(let wantsAnswer): sink.tag(7, wantsAnswer)
            }
        }

        public init(from reader: inout WireReader) throws(WireError) {
            switch try reader.byte() {
            case 0:
                self = .payload(
                    try Broadcast.MessageID(from: &reader), hops: try Plumtree.readHops(from: &reader),
                    age: try reader.byte(), try reader.bytes(limit: Broadcast.Envelope.wirePayloadLimit))
            case 1: self = .have(try reader.list(each: 3, limit: Self.wireListLimit))
            case 2: self = .graft(try reader.flag() ? try Broadcast.MessageID(from: &reader) : nil)
            case 3: self = .prune
            case 4:
                let wantsAnswer = try reader.flag()
                self = .summary(try reader.list(each: 3, limit: Self.wireListLimit), wantsAnswer: wantsAnswer)
            case 5: self = .compare(try ReconciliationMessage(from: &reader))
            case 6:
                self = .envelope(
                    try Broadcast.Envelope(from: &reader), age: try Interval(from: &reader),
                    isPushedToAll: try reader.flag())
            case 7: self = .hello(wantsAnswer: try reader.flag())
            case let tag: throw .unknownTag(UInt64(tag))
            }
        }
    }
}
