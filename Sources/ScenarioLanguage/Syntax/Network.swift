public import MeshCore

extension Scenario {
    /// The conditions under which messages travel.
    public struct Network: Equatable, Sendable {
        /// The conditions of every link.
        public var conditions = LinkConditions()

        /// Latencies between regions, which take precedence over the general latency.
        public var regions: [RegionLatency] = []

        /// Conditions for specific links or message kinds; a later rule takes precedence.
        public var rules: [LinkRule] = []

        /// The priority schedule that delays some links relative to others, if any.
        public var schedule: PrioritySchedule?

        public var location = Location.none

        public init() {}

        /// Whether messages can be lost throughout the run.
        package var losesMessages: Bool {
            conditions.losesMessages || rules.contains { $0.conditions.losesMessages }
        }
    }

    /// A probabilistic concurrency testing (PCT) schedule that delays links by random priorities:
    /// `schedule pct depth 3 delay 50ms period 1000`.
    public struct PrioritySchedule: Equatable, Sendable {
        /// The PCT depth: one more than the number of priority changes in each period.
        public var depth: Setting<Int64>

        /// The longest time that a message waits for others.
        public var delay: Setting<Interval>

        /// The number of messages after which all priorities are sampled again.
        public var period: Setting<Int64>

        public init(depth: Setting<Int64>, delay: Setting<Interval>, period: Setting<Int64>) {
            self.depth = depth
            self.delay = delay
            self.period = period
        }
    }

    /// How a link treats messages; a `nil` value is inherited from the next more general statement.
    public struct LinkConditions: Equatable, Sendable {
        /// The one-way latency.
        public var latency: Latency?

        /// Latency added to whatever latency otherwise applies (`latency plus 100ms`).
        public var addedLatency: Setting<Interval>?

        /// The fraction of messages that are lost.
        public var loss: Setting<Ratio>?

        /// The fraction of messages that arrive twice.
        public var duplicate: Setting<Ratio>?

        /// The fraction of messages that are delayed so that later ones overtake them.
        public var reorder: Reorder?

        /// The fraction of messages that arrive with a flipped bit.
        public var corrupt: Setting<Ratio>?

        /// The amount of data that the link carries per second.
        public var bandwidth: Setting<Size>?

        /// The capacity of the link's send queue; messages that do not fit are dropped.
        public var queue: Setting<Size>?

        public init() {}

        public var isEmpty: Bool { self == LinkConditions() }

        /// Whether messages can be lost, which includes being dropped as corrupt.
        package var losesMessages: Bool { loss != nil || corrupt != nil || queue != nil }
    }

    /// A distribution of one-way message latencies.
    public enum Latency: Equatable, Sendable {
        /// Every message takes the same time.
        case constant(Setting<Interval>)

        /// Every latency in the range is equally likely.
        case uniform(IntervalRange)

        /// `minimum` plus an exponentially distributed time; the average of the sum is `mean`.
        case exponential(minimum: Setting<Interval>, mean: Setting<Interval>)

        /// Half of the messages take longer than `median`; two thirds lie between `median` / `spread` and
        /// `median` times `spread`.
        case lognormal(median: Setting<Interval>, spread: Setting<Factor>)

        /// Most messages are fast, and `share` of them slow.
        case bimodal(fast: IntervalRange, slow: IntervalRange, share: Setting<Ratio>)
    }

    /// The fraction of messages that are reordered, and their extra delay.
    public struct Reorder: Equatable, Sendable {
        /// The fraction of messages that are delayed.
        public var share: Setting<Ratio>

        /// The maximum extra delay, or `nil` for the simulator's default.
        public var by: Setting<Interval>?

        public init(share: Setting<Ratio>, by: Setting<Interval>? = nil) {
            self.share = share
            self.by = by
        }
    }

    /// One line of the latency matrix (`latency eu us 80ms..90ms`).
    public struct RegionLatency: Equatable, Sendable {
        /// The region of the sender.
        public var from: Bytes

        /// The region of the receiver.
        public var to: Bytes

        /// Whether the latency also applies in the opposite direction.
        public var isBothWays: Bool

        /// The one-way latency.
        public var latency: Latency

        public var location: Location

        public init(from: Bytes, to: Bytes, isBothWays: Bool, latency: Latency, location: Location = .none) {
            self.from = from
            self.to = to
            self.isBothWays = isBothWays
            self.latency = latency
            self.location = location
        }
    }

    /// Conditions for specific links or message kinds (`link n1 -> n2 latency 80ms`, `loss 50% of raft.vote`).
    public struct LinkRule: Equatable, Sendable {
        public var links: Links

        /// The message kinds, such as `raft.vote` or all of `raft`; empty means every kind.
        public var kinds: [Bytes]

        /// The conditions that apply to the matching messages.
        public var conditions: LinkConditions

        public var location: Location

        public init(
            links: Links = .every, kinds: [Bytes] = [], conditions: LinkConditions, location: Location = .none
        ) {
            self.links = links
            self.kinds = kinds
            self.conditions = conditions
            self.location = location
        }
    }

    /// The directed links from one set of nodes to another.
    public struct Links: Equatable, Sendable {
        public var from: Target

        public var to: Target

        /// Whether the links in the other direction are included (`<->`).
        public var isBothWays: Bool

        public init(from: Target, to: Target, isBothWays: Bool = false) {
            self.from = from
            self.to = to
            self.isBothWays = isBothWays
        }

        public static var every: Links { Links(from: .any, to: .any) }
    }

    /// The speed, sizes and faults of the nodes' disks.
    public struct Disk: Equatable, Sendable {
        /// The write latency, sampled for each write.
        public var write: IntervalRange?

        /// The fsync latency, sampled for each fsync.
        public var fsync: IntervalRange?

        /// Whether a crash may leave a part of the unsynced writes on the disk (`torn-writes on`).
        public var tornWrites: Bool?

        /// What the disks of processes keep in a power failure (`file-system ext4`); `nil` means `posix`.
        package var fileSystem: FileSystem?

        /// The size of an atomic write (`sector 4KiB`).
        public var sector: Size?

        /// The amount of data that fits on each disk (`capacity 1MiB`).
        public var capacity: Setting<Size>?

        /// The size of a log segment (`segment 16KiB`).
        public var segment: Setting<Size>?

        /// The amount of log data after which the log is compacted into a snapshot (`image-after 64KiB`).
        public var imageAfter: Setting<Size>?

        /// The delay before a node restarts after a disk failure stopped it (`restart-after 1s`).
        public var restartAfter: Setting<Interval>?

        /// Whether a node starts from the readable part of a damaged disk and is repaired by its peers (`salvage on`).
        public var salvage: Bool?

        /// The rate at which bits at rest flip on each disk (`bit-rot 0.1/s`).
        public var bitRot: Setting<Rate>?

        /// The per-operation fault probabilities, in the order of the ``DiskFault`` cases.
        public var shares: [DiskShare] = []

        /// Fsyncs that take longer.
        public var spikes: DiskDelays?

        /// Fsyncs that stall the whole disk.
        public var stalls: DiskDelays?

        public var location = Location.none

        public init() {}
    }
}
