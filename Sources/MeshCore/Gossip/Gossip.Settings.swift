extension Gossip {
    /// The settings of the gossip protocol.
    ///
    /// All nodes of a mesh must use the same limits.
    public struct Settings: Hashable, Sendable, CheckedSettings, FieldCodable {
        /// The number of random peers that a write is pushed to; 3 by default.
        ///
        /// With fanout f, all N nodes are reached in about log(1+f) N + ln N / f rounds: with 3, that is 5, 7 and 10
        /// rounds for 100, 1,000 and 10,000 nodes. A larger fanout is hardly faster and costs f messages per node and
        /// write.
        public var fanout: Int

        /// The time between anti-entropy rounds; 1 s by default.
        public var interval: Interval

        /// The time between pushes of the same rumor; 200 ms by default.
        ///
        /// The first pushes reach 94 % of a mesh within a few message delays; later ones reach the rest. memberlist and
        /// foca use the same 200 ms on a local network.
        public var pushInterval: Interval

        /// The maximum size of a message on the wire, including its frame and an 11-byte envelope; 32 KiB by default.
        ///
        /// The default is the payload limit of the smallest common radio transport. A 1,400-byte packet allows keys of
        /// 222 bytes and values of 1,114 bytes.
        public var maxMessageBytes: Int

        /// The maximum key size in bytes; by default 512, or less if ``maxMessageBytes`` requires it.
        ///
        /// Any other value must fit in a message. ``keyLimit`` is the effective limit.
        public var maxKeyBytes: Int

        /// The maximum value size in bytes; by default 24 KiB, or less if ``maxMessageBytes`` requires it.
        ///
        /// Any other value must fit in a message. ``valueLimit`` is the effective limit.
        public var maxValueBytes: Int

        /// How long tombstones are kept; ten days by default.
        ///
        /// Without ``keepsDeletions``, it must exceed the longest time that a node is partitioned or down. A node that
        /// returns later resurrects deleted values; no value is lost, and all nodes still converge. An
        /// ``Interval`` of `Int64.max` nanoseconds keeps tombstones permanently. Cassandra's `gc_grace_seconds` also
        /// gives operators ten days to notice a dead node.
        public var tombstoneRetention: Interval

        /// Whether this node's deletions outlast ``tombstoneRetention``; false by default, and true on real nodes.
        ///
        /// All nodes then keep those tombstones until their keys are written again, so no absence resurrects a value.
        /// The same holds for an expiring value that replaces a lasting one. Other expired values leave nothing behind.
        public var keepsDeletions: Bool = false

        /// How far the stamp of a received entry may be ahead of this node's clock; 60 s by default.
        ///
        /// Entries that are further ahead are rejected and do not affect this node's clock, so one wrong clock cannot
        /// produce values that no other node can overwrite. If several clocks were ahead and their nodes exchanged
        /// writes, all nodes accept those stamps once one of the clocks is corrected.
        public var driftLimit: Interval

        /// The key used to hash entries for reconciliation; a publicly known key by default.
        ///
        /// If untrusted parties can write, use a secret key that all nodes share. An attacker then cannot choose values
        /// that make different states look equal or that never reconcile.
        public var key: KeyedHash.Key

        /// The maximum number of coded symbols per session; 65,536 by default, enough for 48,000 differences.
        ///
        /// Larger differences fall back to range-based reconciliation, as do sessions in which one side lacks more than
        /// half of the state. 0 uses only ranges, which is better when differing keys are nearly always adjacent, such
        /// as the newest entries of a log with increasing keys.
        public var maxSymbols: Int

        /// The number of concurrent reconciliation sessions per node; 1 by default.
        ///
        /// With more, a late joiner fetches its state from several peers at once, without fetching anything twice. Each
        /// session costs one 15-byte message per interval.
        public var comparisons: Int

        /// The fraction of gossip sent to far peers when near peers are known; 25 % by default.
        ///
        /// It must be above zero, or regions would be partitioned. A quarter of three messages is nearly one far
        /// message per push; below a few percent, a rumor reaches another region only by chance.
        public var farShare: Ratio

        /// Whether a write is pushed immediately; true by default.
        ///
        /// If false, writes spread only through anti-entropy.
        public var pushesOnSet: Bool

        public init(
            fanout: Int = 3, interval: Interval = .seconds(1), pushInterval: Interval = .milliseconds(200),
            maxMessageBytes: Int = 32 << 10,
            maxKeyBytes: Int = Settings.defaultKeyBytes, maxValueBytes: Int = Settings.defaultValueBytes,
            tombstoneRetention: Interval = .seconds(864_000),
            driftLimit: Interval = HybridLogicalClock.defaultDriftLimit, key: KeyedHash.Key = .open,
            maxSymbols: Int = 65_536, comparisons: Int = 1, farShare: Ratio = .percent(25), pushesOnSet: Bool = true
        ) {
            self.fanout = fanout
            self.interval = interval
            self.pushInterval = pushInterval
            self.maxMessageBytes = maxMessageBytes
            self.maxKeyBytes = maxKeyBytes
            self.maxValueBytes = maxValueBytes
            self.tombstoneRetention = tombstoneRetention
            self.driftLimit = driftLimit
            self.key = key
            self.maxSymbols = maxSymbols
            self.comparisons = comparisons
            self.farShare = farShare
            self.pushesOnSet = pushesOnSet
        }

        /// Validates the settings.
        public func check() throws(SettingsError) {
            guard fanout >= 1, fanout <= 64 else { throw .fanout(fanout) }
            guard interval > .zero else { throw .interval(interval) }
            guard pushInterval > .zero else { throw .pushInterval(pushInterval) }
            guard maxKeyBytes >= 1, maxKeyBytes <= Entry.wireKeyLimit else { throw .keyLimit(maxKeyBytes) }
            guard maxValueBytes >= 0, maxValueBytes <= Entry.wireValueLimit else { throw .valueLimit(maxValueBytes) }
            guard maxMessageBytes <= Frame.byteLimit, maxMessageBytes >= smallestMessageLimit else {
                throw .messageLimit(maxMessageBytes, least: smallestMessageLimit)
            }
            guard tombstoneRetention > driftLimit, tombstoneRetention > interval else {
                throw .retention(tombstoneRetention)
            }
            guard driftLimit >= .zero else { throw .driftLimit(driftLimit) }
            guard maxSymbols >= 0, maxSymbols <= Reconciliation.Sketch.limit / 2 else { throw .symbols(maxSymbols) }
            guard comparisons >= 1, comparisons <= 16 else { throw .comparisons(comparisons) }
            guard farShare.millionths > 0, farShare.millionths <= 1_000_000 else { throw .farShare(farShare) }
        }

        /// The default maximum key size in bytes.
        public static var defaultKeyBytes: Int { 512 }
        /// The default maximum value size in bytes.
        public static var defaultValueBytes: Int { 24 << 10 }

        /// The longest accepted key: ``maxKeyBytes``, or less if messages are short.
        public var keyLimit: Int {
            #if MUTANTS
            if Mutant.limitsApart.isEnabled { return maxKeyBytes }
            #endif
            guard maxKeyBytes == Settings.defaultKeyBytes else { return maxKeyBytes }
            let room = (maxMessageBytes - Settings.summaryOverhead) / 4
            return room < maxKeyBytes ? room : maxKeyBytes
        }

        /// The longest accepted value: ``maxValueBytes``, or less if messages are short.
        public var valueLimit: Int {
            guard maxValueBytes == Settings.defaultValueBytes else { return maxValueBytes }
            let room = maxMessageBytes - keyLimit - Settings.entryOverhead
            return room < maxValueBytes ? room : maxValueBytes
        }

        /// The maximum size of a one-entry message, excluding the key and the value.
        private static var entryOverhead: Int { 64 }
        /// The maximum size of a summary, excluding four keys: the bounds of one listed range and of the remainder.
        private static var summaryOverhead: Int { 512 }
        /// The smallest key limit for which messages are still useful.
        private static var minKeyBytes: Int { 64 }

        /// The smallest message limit that fits both the largest entry and the largest reply to a summary.
        var smallestMessageLimit: Int {
            let key = maxKeyBytes == Settings.defaultKeyBytes ? Settings.minKeyBytes : maxKeyBytes
            let value = maxValueBytes == Settings.defaultValueBytes ? 0 : maxValueBytes
            let entry = key + value + Settings.entryOverhead
            let summary = 4 * key + Settings.summaryOverhead
            return entry > summary ? entry : summary
        }

        var reconciliationLimits: Reconciliation.Limits {
            Reconciliation.Limits(bodyLimit: bodyLimit, nameLimit: keyLimit, maxSymbols: maxSymbols, key: key)
        }

        /// The limit of a message without its frame and envelope.
        var bodyLimit: Int { maxMessageBytes - Frame.overhead - 11 }

        public static var blank: Settings { Settings() }

        public mutating func code(_ fields: inout FieldCoder) throws(WireError) {
            try fields.field("fanout", &fanout)
            try fields.field("interval", &interval)
            try fields.field("push-interval", &pushInterval)
            try fields.field("message-limit", &maxMessageBytes, .size)
            try fields.field("key-limit", &maxKeyBytes, .size)
            try fields.field("value-limit", &maxValueBytes, .size)
            try fields.field("retention", &tombstoneRetention)
            try fields.field("drift-limit", &driftLimit)
            try fields.field(&key)
            try fields.field("symbols", &maxSymbols)
            try fields.field("comparisons", &comparisons)
            try fields.field("far", &farShare)
            try fields.field("push", &pushesOnSet)
            if fields.hasFields(since: 5) { try fields.field(&keepsDeletions) }
        }
    }

    /// An invalid setting, whose description suggests a fix.
    public enum SettingsError: Error, Hashable, Sendable, CustomStringConvertible {
        /// The fanout is outside 1...64.
        case fanout(Int)
        /// The interval is not positive.
        case interval(Interval)
        /// The push interval is not positive.
        case pushInterval(Interval)
        /// The key limit is outside 1...4096.
        case keyLimit(Int)
        /// The value limit is outside 0...1 MiB.
        case valueLimit(Int)
        /// One entry does not fit a message, or a message does not fit a frame.
        case messageLimit(Int, least: Int)
        /// Tombstones would be compacted before they can spread.
        case retention(Interval)
        /// The drift limit is negative.
        case driftLimit(Interval)
        /// The limit of symbols is outside 0...524,288.
        case symbols(Int)
        /// The number of concurrent sessions is outside 1...16.
        case comparisons(Int)
        /// The far share is zero, which would partition regions, or above 100 %.
        case farShare(Ratio)

        public var description: String {
            switch self {
            case .fanout(let value): "a fanout of \(value) is not possible; choose 1 to 64, 3 is usual"
            case .interval(let value): "an interval of \(value) is not possible; choose more than 0, 1s is usual"
            case .pushInterval(let value):
                "a push interval of \(value) is not possible; choose more than 0, 200ms is usual"
            case .keyLimit(let value): "keys of up to \(value) bytes are not possible; choose 1 to 4096"
            case .valueLimit(let value): "values of up to \(value) bytes are not possible; choose 0 to 1048576"
            case .messageLimit(let value, let least):
                "messages of up to \(value) bytes are not possible; choose \(least) to 4194304, "
                    + "or smaller keys and values"
            case .retention(let value):
                "a tombstone retention of \(value) is too short; choose more than the interval and the drift limit, "
                    + "and more than any node is ever cut off"
            case .symbols(let value): "\(value) symbols are not possible; choose 0 to 524288, 65536 is usual"
            case .comparisons(let value): "\(value) comparisons at a time are not possible; choose 1 to 16, 1 is usual"
            case .farShare(let value):
                "a far share of \(value) is not possible; choose more than 0% to keep regions connected, 25% is usual"
            case .driftLimit(let value): "a drift limit of \(value) is not possible; choose 0s or more, 60s is usual"
            }
        }
    }
}

extension KeyedHash.Key: WireCodable {
    /// Writes both words.
    public func encode(into writer: inout WireWriter) {
        writer.number(low)
        writer.number(high)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        let low = try reader.number()
        self.init(low, try reader.number())
    }
}
