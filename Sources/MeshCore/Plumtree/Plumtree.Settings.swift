extension Plumtree {
    /// The settings of broadcasts and tree repair.
    ///
    /// All nodes of a mesh must use the same settings.
    public struct Settings: Hashable, Sendable, CheckedSettings, FieldCodable {
        /// The minimum wait for an announced message before it is requested; 500 ms by default.
        ///
        /// It must exceed the latency of the tree, or messages in flight are sent twice. The maximum wait is a quarter
        /// longer.
        public var graftTimeout: Interval

        /// The minimum wait before the next announcer is asked; 250 ms by default.
        public var graftRetry: Interval

        /// How long announcements are batched before they are sent over lazy links; 20 ms by default.
        public var lazyDelay: Interval

        /// The number of hops that a lazy link must save to replace an eager one; 7 by default, as in iroh-gossip.
        ///
        /// A small number makes the tree flatter. Links are replaced only while one sender's messages shape the tree.
        public var optimizationThreshold: Int

        /// The time between anti-entropy rounds, which visit the neighbours in turn; 5 s by default.
        public var compareInterval: Interval

        /// How long a payload is kept for forwarding; 30 s by default.
        ///
        /// Nodes that join or return within this time receive the message. It must be long enough for an anti-entropy
        /// round with every neighbour.
        public var payloadRetention: Interval

        /// How long a message id stays in the seen-set; 5 min by default, ten times the payload retention.
        ///
        /// Afterwards only a watermark per sender remains, and later copies are dropped.
        public var seenRetention: Interval

        /// The maximum number of messages in the seen-set, and of watermarks; 65,536 by default.
        ///
        /// At the limit, the oldest message is folded into its sender's watermark regardless of its age.
        public var seenLimit: Int

        /// The maximum number of stored payloads; 4,096 by default.
        ///
        /// At the limit the oldest payload is dropped, and this node cannot serve requests for it.
        public var payloadLimit: Int

        /// The maximum payload size in bytes; 24 KiB by default, the same as for ``Gossip`` values.
        public var maxPayloadBytes: Int

        public init(
            graftTimeout: Interval = .milliseconds(500), graftRetry: Interval = .milliseconds(250),
            lazyDelay: Interval = .milliseconds(20), optimizationThreshold: Int = 7,
            compareInterval: Interval = .seconds(5), payloadRetention: Interval = .seconds(30),
            seenRetention: Interval = .seconds(300), seenLimit: Int = 65_536, payloadLimit: Int = 4_096,
            maxPayloadBytes: Int = 24 << 10
        ) {
            self.graftTimeout = graftTimeout
            self.graftRetry = graftRetry
            self.lazyDelay = lazyDelay
            self.optimizationThreshold = optimizationThreshold
            self.compareInterval = compareInterval
            self.payloadRetention = payloadRetention
            self.seenRetention = seenRetention
            self.seenLimit = seenLimit
            self.payloadLimit = payloadLimit
            self.maxPayloadBytes = maxPayloadBytes
        }

        /// Validates the settings.
        public func check() throws(SettingsError) {
            guard lazyDelay > .zero, graftTimeout > lazyDelay, graftRetry > .zero else { throw .graft }
            guard optimizationThreshold >= 1 else { throw .threshold(optimizationThreshold) }
            guard compareInterval > .zero, payloadRetention > compareInterval else { throw .compare }
            guard seenRetention >= payloadRetention * 3 else { throw .seenRetention(seenRetention) }
            guard seenLimit >= 1, seenLimit <= 1 << 24, payloadLimit >= 1, payloadLimit <= seenLimit else {
                throw .limits
            }
            guard maxPayloadBytes >= 0, maxPayloadBytes <= Broadcast.Envelope.wirePayloadLimit else {
                throw .payloadLimit(maxPayloadBytes)
            }
        }

        /// The number of sweeps per payload retention period.
        static var sweeps: UInt32 { 8 }

        var sweepInterval: Interval { Interval(nanoseconds: payloadRetention.nanoseconds / Int64(Settings.sweeps) + 1) }

        /// The number of sweeps for which a message id stays in the seen-set.
        var seenSweeps: UInt32 {
            UInt32(clamping: seenRetention.nanoseconds / sweepInterval.nanoseconds + 1)
        }

        /// The period of the graft timer, which is the unit of all waits for missing messages.
        var graftPeriod: Interval { Interval(nanoseconds: graftTimeout.nanoseconds / 4 + 1) }

        /// The approximate time between two messages that may change the tree; it covers a delivery and a graft.
        package var referenceWindow: Interval { graftTimeout > .milliseconds(500) ? graftTimeout * 2 : .seconds(1) }

        /// The number of periods before a request is retried.
        var retryPeriods: UInt32 {
            UInt32(clamping: graftRetry.nanoseconds / graftPeriod.nanoseconds + 1)
        }

        public static var blank: Settings { Settings() }

        public mutating func code(_ fields: inout FieldCoder) throws(WireError) {
            // The retry timeout defaults to half of the graft timeout.
            if let timeout = fields.change("graft", from: graftTimeout) {
                graftTimeout = timeout
                graftRetry = Interval(nanoseconds: timeout.nanoseconds / 2 + 1)
            }
            try fields.field(&graftTimeout)
            try fields.field("graft-retry", &graftRetry)
            try fields.field("lazy", &lazyDelay)
            try fields.field("threshold", &optimizationThreshold)
            try fields.field("compare", &compareInterval)
            // The seen-set retention defaults to ten times the payload retention.
            if let retention = fields.change("keep", from: payloadRetention) {
                payloadRetention = retention
                seenRetention = retention * 10
            }
            try fields.field(&payloadRetention)
            try fields.field("seen", &seenRetention)
            try fields.field("seen-limit", &seenLimit)
            try fields.field("keep-limit", &payloadLimit)
            try fields.field("payload-limit", &maxPayloadBytes, .size)
        }
    }

    /// An invalid setting, whose description suggests a fix.
    public enum SettingsError: Error, Hashable, Sendable, CustomStringConvertible {
        /// A timeout is not positive, or the graft timeout does not exceed the lazy delay.
        case graft
        /// The threshold is below 1.
        case threshold(Int)
        /// Payloads would be dropped before the next anti-entropy round.
        case compare
        /// Messages would leave the seen-set while they are still being forwarded.
        case seenRetention(Interval)
        /// A limit is out of range, or the payload limit exceeds the seen-set limit.
        case limits
        /// The payload limit is outside 0...1 MiB.
        case payloadLimit(Int)

        public var description: String {
            switch self {
            case .graft:
                "the graft timeout must be longer than the lazy delay, and both more than 0; 500ms and 20ms are usual"
            case .threshold(let value): "a threshold of \(value) is not possible; choose at least 1, 7 is usual"
            case .compare: "payloads must be kept for longer than the compare interval; 30s and 5s are usual"
            case .seenRetention(let value):
                "a seen-set retention of \(value) is too short; choose at least three times the retention of "
                    + "payloads, 5min is usual"
            case .limits: "the limits must be at least 1, and seen-limit at least keep-limit"
            case .payloadLimit(let value):
                "payloads of up to \(value) bytes are not possible; choose 0 to 1048576, 24576 is usual"
            }
        }
    }
}
