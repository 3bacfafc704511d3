extension Broadcast {
    /// The settings of broadcasts and direct messages.
    ///
    /// All nodes of a mesh must use the same limits and the same ``degree``.
    public struct Settings: Hashable, Sendable, CheckedSettings, FieldCodable {
        /// The maximum number of hops; 10 by default, as in PeerPigeon.
        ///
        /// It must be enough to reach the farthest node, because there is no repair. A node reports
        /// ``Output/ended(_:)`` when the TTL expires although it has links that are not on the path.
        public var timeToLive: Int

        /// The number of random links to which a message is forwarded; 0, the default, means all links.
        ///
        /// With fanout f, a message reaches the fraction s = 1 - e^(-f s) of a mesh: 94 % for 3, 99.3 % for 5.
        public var fanout: Int

        /// The number of rounds, ``interval`` apart, in which a message is forwarded to newly sampled links; 1 by
        /// default.
        ///
        /// With a fanout of f and enough rounds a message reaches all N nodes after about log(1+f) N + ln N / f rounds.
        public var rounds: Int

        /// The time between two rounds; 200 ms by default.
        public var interval: Interval

        /// The number of links of each node when no overlay provides them; 0, the default, links all nodes.
        ///
        /// With an even degree d, each node links to d/2 nodes on each side of the ring of all N ids, at distances that
        /// are powers of b, the (d/2)th root of N. Every node is reachable in at most d/4 b hops.
        public var degree: Int

        /// How long a message stays in the seen-set; 5 min by default, as in PeerPigeon.
        ///
        /// It must exceed the longest delay of any copy. Afterwards only a watermark per sender remains, and later
        /// copies are dropped even by nodes that never received the message.
        public var seenRetention: Interval

        /// The maximum number of messages in the seen-set, and of watermarks; 65,536 by default.
        ///
        /// At the limit, the oldest message is folded into its sender's watermark regardless of its age.
        public var seenLimit: Int

        /// The minimum wait for an acknowledgement before retransmitting (the maximum is twice this); 1 s by default.
        public var receiptTimeout: Interval

        /// The number of attempts to send a direct message; 3 by default.
        ///
        /// The first attempt takes the best known route, and the others flood.
        public var attempts: Int

        /// The maximum number of unacknowledged direct messages; 1,024 by default.
        ///
        /// Further messages are rejected.
        public var pendingLimit: Int

        /// The maximum number of learned routes; 1,024 by default.
        ///
        /// Further routes are ignored.
        public var routeLimit: Int

        /// The maximum payload size in bytes; 24 KiB by default, the same as for ``Gossip`` values.
        public var maxPayloadBytes: Int

        /// Whether messages carry their time, and a ``MeshNode`` sends broadcasts over ``Plumtree``; off by default.
        ///
        /// A broadcast then costs one copy for each receiver, and reaches a node that was cut off for up to 30 s. Peers
        /// without this setting still get a flood. It has no effect beside a Plumtree with settings of its own, nor
        /// if a lower ``timeToLive``, a ``fanout`` or ``rounds`` shape the flood.
        public var repairs: Bool = false

        public init(
            timeToLive: Int = 10, fanout: Int = 0, rounds: Int = 1, interval: Interval = .milliseconds(200),
            degree: Int = 0, seenRetention: Interval = .seconds(300), seenLimit: Int = 65_536,
            receiptTimeout: Interval = .seconds(1), attempts: Int = 3, pendingLimit: Int = 1_024,
            routeLimit: Int = 1_024, maxPayloadBytes: Int = 24 << 10
        ) {
            self.timeToLive = timeToLive
            self.fanout = fanout
            self.rounds = rounds
            self.interval = interval
            self.degree = degree
            self.seenRetention = seenRetention
            self.seenLimit = seenLimit
            self.receiptTimeout = receiptTimeout
            self.attempts = attempts
            self.pendingLimit = pendingLimit
            self.routeLimit = routeLimit
            self.maxPayloadBytes = maxPayloadBytes
        }

        /// Validates the settings.
        public func check() throws(SettingsError) {
            guard timeToLive >= 1, timeToLive < Envelope.wirePathLimit else { throw .timeToLive(timeToLive) }
            guard fanout >= 0, fanout <= 64 else { throw .fanout(fanout) }
            guard rounds >= 1, rounds <= 1_000 else { throw .rounds(rounds) }
            guard interval > .zero else { throw .interval(interval) }
            guard degree >= 0, degree <= 64, degree & 1 == 0 else { throw .degree(degree) }
            guard seenRetention > interval * Int64(rounds), seenRetention > receiptTimeout * Int64(2 * attempts) else {
                throw .seenRetention(seenRetention)
            }
            guard seenLimit >= 1, seenLimit <= 1 << 24 else { throw .seenLimit(seenLimit) }
            guard receiptTimeout > .zero else { throw .receiptTimeout(receiptTimeout) }
            guard attempts >= 1, attempts <= 3 else { throw .attempts(attempts) }
            guard pendingLimit >= 1, routeLimit >= 0 else { throw .limits }
            guard maxPayloadBytes >= 0, maxPayloadBytes <= Envelope.wirePayloadLimit else {
                throw .payloadLimit(maxPayloadBytes)
            }
        }

        /// The number of sweeps of the seen-set per retention period.
        static var sweeps: UInt32 { 8 }

        public static var blank: Settings { Settings() }

        public mutating func code(_ fields: inout FieldCoder) throws(WireError) {
            try fields.field("ttl", &timeToLive)
            try fields.field("fanout", &fanout)
            try fields.field("rounds", &rounds)
            try fields.field("interval", &interval)
            try fields.field("degree", &degree)
            try fields.field("seen", &seenRetention)
            try fields.field("seen-limit", &seenLimit)
            try fields.field("receipt", &receiptTimeout)
            try fields.field("attempts", &attempts)
            try fields.field("pending-limit", &pendingLimit)
            try fields.field("route-limit", &routeLimit)
            try fields.field("payload-limit", &maxPayloadBytes, .size)
            if fields.hasFields(since: 5) { try fields.field("repair", &repairs) }
        }
    }

    /// An invalid setting, whose description suggests a fix.
    public enum SettingsError: Error, Hashable, Sendable, CustomStringConvertible {
        /// The TTL is outside 1...254.
        case timeToLive(Int)
        /// The fanout is outside 0...64.
        case fanout(Int)
        /// The rounds are outside 1...1000.
        case rounds(Int)
        /// The interval is not positive.
        case interval(Interval)
        /// The degree is odd or outside 0...64.
        case degree(Int)
        /// A message would leave the seen-set while it is still being forwarded.
        case seenRetention(Interval)
        /// The seen-set's limit is outside 1...16777216.
        case seenLimit(Int)
        /// The receipt timeout is not positive.
        case receiptTimeout(Interval)
        /// The attempts are outside 1...3.
        case attempts(Int)
        /// The pending limit is below 1, or the route limit is negative.
        case limits
        /// The payload limit is outside 0...1 MiB.
        case payloadLimit(Int)

        public var description: String {
            switch self {
            case .timeToLive(let value): "a time to live of \(value) hops is not possible; choose 1 to 254, 10 is usual"
            case .fanout(let value): "a fanout of \(value) is not possible; choose 0 for all links, or 1 to 64"
            case .rounds(let value): "\(value) rounds are not possible; choose 1 to 1000, 1 is usual"
            case .interval(let value): "an interval of \(value) is not possible; choose more than 0, 200ms is usual"
            case .degree(let value): "a degree of \(value) is not possible; choose 0 for all, or 2, 4 ... 64"
            case .seenRetention(let value):
                "a seen-set retention of \(value) is too short; choose more than all rounds and all "
                    + "attempts take, 5min is usual"
            case .seenLimit(let value): "a seen-set of \(value) is not possible; choose 1 to 16777216, 65536 is usual"
            case .receiptTimeout(let value):
                "a receipt timeout of \(value) is not possible; choose more than 0, 1s is usual"
            case .attempts(let value): "\(value) attempts are not possible; choose 1 to 3, which is usual"
            case .limits: "the pending limit must be at least 1 and the route limit at least 0; 1024 is usual"
            case .payloadLimit(let value):
                "payloads of up to \(value) bytes are not possible; choose 0 to 1048576, 24576 is usual"
            }
        }
    }
}
