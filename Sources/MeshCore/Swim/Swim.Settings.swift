extension Swim {
    /// The settings of probing, suspicion and dissemination.
    ///
    /// The defaults are those of memberlist for a LAN (`DefaultLANConfig`), except where another source is named. All
    /// members of a group should use the same settings.
    public struct Settings: Hashable, Sendable, CheckedSettings, FieldCodable {
        /// The protocol period T', which is the time between two probes; 1 s by default.
        ///
        /// One member is probed per period. The median time to the first suspicion is 1.69 periods.
        public var period: Interval = .seconds(1)

        /// The timeout for a direct ack, after which the indirect probe starts; 500 ms by default.
        ///
        /// It should exceed the 99th percentile of the round-trip time and leave the rest of the period for the
        /// indirect probe.
        public var probeTimeout: Interval = .milliseconds(500)

        /// The number k of members asked to probe indirectly; 3 by default, and 0 disables indirect probes.
        ///
        /// At 5 % loss, k = 3 causes a false suspicion in 0.1 % of the probes, k = 1 in 3 %.
        public var indirectProbes: Int = 3

        /// The multiplier in the suspicion timeout, multiplier x max(1, log10 N) x period for N live members; 4 by
        /// default.
        ///
        /// The default gives 4 s for up to 10 members, 8 s for 100, and 12 s for 1,000. N is read when the suspicion
        /// starts.
        public var suspicionMultiplier: Int = 4

        /// The multiplier in each node's transmit count per rumor, multiplier x ceil(log10(N + 1)); 4 by default.
        ///
        /// If each node receives c copies on average, a rumor misses some node with probability about N e^-c. The
        /// default gives 0.06 % for 100 members.
        public var retransmitMultiplier: Int = 4

        /// The maximum size of a framed message in bytes; 1,400 by default.
        ///
        /// The default fits in an Ethernet frame together with IP, UDP and tunnel headers.
        public var maxPayloadBytes: Int = 1_400

        /// The time between gossip rounds while rumors are queued; 200 ms by default.
        ///
        /// Deviation: the paper only piggybacks rumors on probes. Gossip rounds reach all members in about 2 ln N x
        /// interval / fanout instead of 2 ln N periods.
        public var gossipInterval: Interval = .milliseconds(200)

        /// The number of targets per gossip round; 3 by default, and 0 only piggybacks on probes, as in the paper.
        public var gossipFanout: Int = 3

        /// The minimum time for which a dead or departed member's tombstone is kept; 10 minutes by default.
        ///
        /// During that time a dead member is contacted periodically, so this is also the longest partition that heals
        /// without seeds. Afterwards only its id is kept, and it must answer a ping to return. The default is our own:
        /// memberlist drops dead members after 30 s and leaves the rest to Serf, which keeps them for 24 h. Each
        /// tombstone costs about 30 bytes.
        public var deadRetention: Interval = .seconds(600)

        /// The time between attempts to reach a dead member or an unknown seed; 30 s by default.
        ///
        /// A node makes (unreachable / live) attempts, randomly rounded and at most three, so that the whole group
        /// makes about one for each unreachable member per interval. Source: serf, `ReconnectInterval`.
        public var rejoinInterval: Interval = .seconds(30)

        /// The maximum time between full view syncs with a random member; 30 s by default.
        ///
        /// After startup, and after any sync that changed the view, the next sync follows in two periods; each sync
        /// without changes doubles the delay. Equal views cost one small message. Source: memberlist,
        /// `PushPullInterval`.
        public var syncInterval: Interval = .seconds(30)

        /// The Lifeguard extensions, which keep a slow node from accusing healthy members; `nil` selects plain SWIM.
        public var lifeguard: Lifeguard? = Lifeguard()

        /// The lower bound of an adaptive probe timeout; `nil`, the default, always waits for ``probeTimeout``.
        ///
        /// If set, the indirect probe starts after SRTT + 4 x RTTVAR of earlier acks, clamped between this bound and
        /// ``probeTimeout``, which leaves helpers more of the period. Source: RFC 6298, section 2.
        public var probeTimeoutFloor: Interval?

        public init() {}

        /// Checks that the settings are consistent.
        ///
        /// - Throws: The first violated rule, whose description suggests a fix.
        public func check() throws(SettingsError) {
            guard period > .zero else { throw .notPositive(.period, period) }
            guard probeTimeout > .zero else { throw .notPositive(.probeTimeout, probeTimeout) }
            guard probeTimeout < period else { throw .probeTimeoutTooLong(probeTimeout, period: period) }
            guard gossipInterval > .zero else { throw .notPositive(.gossipInterval, gossipInterval) }
            if let floor = probeTimeoutFloor {
                guard floor > .zero else { throw .notPositive(.probeTimeoutFloor, floor) }
                guard floor <= probeTimeout else { throw .floorAboveTimeout(floor, timeout: probeTimeout) }
            }
            if let lifeguard { try lifeguard.check() }
            try check(deadRetention, .deadRetention)
            try check(rejoinInterval, .rejoinInterval)
            try check(syncInterval, .syncInterval)
            try check(indirectProbes, .indirectProbes, 0...64)
            try check(gossipFanout, .gossipFanout, 0...64)
            try check(suspicionMultiplier, .suspicionMultiplier, 1...1_000)
            try check(retransmitMultiplier, .retransmitMultiplier, 1...1_000)
            try check(maxPayloadBytes, .maxPayloadBytes, 128...65_507)
        }

        private func check(_ interval: Interval, _ name: SettingName) throws(SettingsError) {
            guard interval >= period else { throw .belowPeriod(name, interval, period: period) }
        }

        private func check(_ number: Int, _ name: SettingName, _ range: ClosedRange<Int>) throws(SettingsError) {
            guard range.contains(number) else { throw .outOfRange(name, number, range) }
        }

        public static var blank: Settings { Settings() }

        public mutating func code(_ fields: inout FieldCoder) throws(WireError) {
            try fields.field("period", &period)
            try fields.field("probe-timeout", &probeTimeout)
            try fields.field("indirect", &indirectProbes)
            try fields.field("suspicion", &suspicionMultiplier)
            try fields.field("retransmit", &retransmitMultiplier)
            try fields.field("message-limit", &maxPayloadBytes, .size)
            try fields.field("gossip-interval", &gossipInterval)
            try fields.field("gossip-fanout", &gossipFanout)
            try fields.field("retention", &deadRetention)
            try fields.field("rejoin", &rejoinInterval)
            try fields.field("sync", &syncInterval)
            if let isOn = fields.change("lifeguard", from: lifeguard != nil) {
                lifeguard = isOn ? lifeguard ?? Lifeguard() : nil
            }
            try fields.field(&lifeguard)
            try fields.field("adaptive", &probeTimeoutFloor)
        }
    }

    /// The parameters of Lifeguard, which makes failure detection aware that the local node may be slow.
    ///
    /// Source: Dadgar, Phillips, Currey, "Lifeguard: Local Health Awareness for More Accurate Failure Detection", DSN
    /// 2018 (arXiv 1707.00788), section IV. The defaults are those of memberlist.
    public struct Lifeguard: Hashable, Sendable, FieldCodable {
        /// The saturation limit S of the local health multiplier, so probes take up to S + 1 times as long; 7 by
        /// default.
        ///
        /// A failed probe, a refuted accusation and each missing nack add one to the multiplier; a successful probe
        /// subtracts one.
        public var healthLimit: Int = 7

        /// Beta, the unconfirmed suspicion timeout as a multiple of the minimum timeout; 6 by default.
        public var suspicionMaximum: Int = 6

        /// The number K of independent confirmations that reduce the timeout to its minimum; 2 by default, at most 3.
        ///
        /// If K is 0, or the group is too small to supply K confirmations, every suspicion uses the minimum timeout.
        public var confirmations: Int = 2

        public init() {}

        func check() throws(SettingsError) {
            let numbers: [(Int, SettingName, ClosedRange<Int>)] = [
                (healthLimit, .healthLimit, 0...64), (suspicionMaximum, .suspicionMaximum, 1...64),
                (confirmations, .confirmations, 0...3),
            ]
            for (number, name, range) in numbers {
                guard range.contains(number) else { throw .outOfRange(name, number, range) }
            }
        }

        public static var blank: Lifeguard { Lifeguard() }

        public mutating func code(_ fields: inout FieldCoder) throws(WireError) {
            try fields.field(&healthLimit)
            try fields.field(&suspicionMaximum)
            try fields.field(&confirmations)
        }
    }

    /// The settings that an error can name.
    public enum SettingName: String, Sendable, CustomStringConvertible {
        case period
        case probeTimeout = "probe timeout"
        case gossipInterval = "gossip interval"
        case deadRetention = "retention of dead members"
        case rejoinInterval = "rejoin interval"
        case syncInterval = "sync interval"
        case indirectProbes = "number of indirect probes"
        case gossipFanout = "gossip fanout"
        case suspicionMultiplier = "suspicion multiplier"
        case retransmitMultiplier = "retransmit multiplier"
        case maxPayloadBytes = "message limit"
        case probeTimeoutFloor = "shortest adaptive probe timeout"
        case healthLimit = "limit of local health"
        case suspicionMaximum = "longest suspicion"
        case confirmations = "number of confirmations"

        public var description: String { rawValue }
    }

    /// An invalid setting, whose description suggests a fix.
    public enum SettingsError: Error, Equatable, Sendable, CustomStringConvertible {
        case notPositive(SettingName, Interval)
        /// Direct pings would use the whole period and leave no time for the helpers.
        case probeTimeoutTooLong(Interval, period: Interval)
        /// An adaptive timeout could never be shorter than the fixed one.
        case floorAboveTimeout(Interval, timeout: Interval)
        /// A time that is counted in periods is shorter than one period.
        case belowPeriod(SettingName, Interval, period: Interval)
        /// A number is outside its range.
        case outOfRange(SettingName, Int, ClosedRange<Int>)

        public var description: String {
            switch self {
            case .notPositive(let name, let interval):
                "a \(name) of \(interval) is not possible; give a time above 0"
            case .probeTimeoutTooLong(let timeout, let period):
                "a probe timeout of \(timeout) leaves helpers no time in a period of \(period); "
                    + "give at most half the period"
            case .floorAboveTimeout(let floor, let timeout):
                "an adaptive probe timeout of at least \(floor) is above the longest of \(timeout); give at most that"
            case .belowPeriod(let name, let interval, let period):
                "a \(name) of \(interval) is below the period of \(period); give at least one period"
            case .outOfRange(let name, let number, let range):
                "a \(name) of \(number) is not possible; give \(range.lowerBound) to \(range.upperBound)"
            }
        }
    }
}

extension Swim.Settings {
    /// Returns the minimum suspicion timeout in a group with this many live members.
    ///
    /// Source: memberlist, `suspicionTimeout`; the same as Lifeguard's minimum (arXiv 1707.00788, section IV).
    public func suspicionTimeout(liveCount: Int) -> Interval {
        let scale = max(1_000_000, Swim.log10Millionths(of: liveCount))
        // Scale in microseconds, so that a one-hour period times 10 in millionths stays far below 64-bit overflow.
        let microseconds = period.nanoseconds / 1_000
        let remainder = period.nanoseconds % 1_000
        let scaled = Interval(nanoseconds: microseconds) * scale / 1_000
        return (scaled + Interval(nanoseconds: remainder * scale / 1_000_000)) * Int64(suspicionMultiplier)
    }

    /// Returns the suspicion timeout after this many independent confirmations.
    ///
    /// Source: Lifeguard, section IV: max(Min, Max - (Max - Min) log(C + 1) / log(K + 1)). Deviation: as in memberlist,
    /// a group of K + 1 or less expects no confirmations.
    public func suspicionTimeout(liveCount: Int, confirmations: Int) -> Interval {
        let shortest = suspicionTimeout(liveCount: liveCount)
        guard let lifeguard, confirmations < lifeguard.confirmations, liveCount - 2 >= lifeguard.confirmations else {
            return shortest
        }
        let spare = shortest * Int64(lifeguard.suspicionMaximum - 1)
        let share =
            Swim.log10Millionths(of: confirmations + 1) * 1_000_000
            / Swim.log10Millionths(of: lifeguard.confirmations + 1)
        return shortest + (spare - spare / 1_000_000 * share)
    }

    /// Returns how many times each node transmits a rumor in a group with this many live members.
    ///
    /// Source: paper, section 4.1 (lambda log n); the scale is memberlist's `retransmitLimit`.
    public func retransmitLimit(liveCount: Int) -> Int {
        var digits = 0
        var reach: Int64 = 1
        while reach < Int64(liveCount) + 1 {
            reach *= 10
            digits += 1
        }
        return retransmitMultiplier * max(1, digits)
    }

    /// A time in whole periods, rounded up, at least one.
    func periods(in interval: Interval) -> Int64 {
        max(1, (interval.nanoseconds - 1) / period.nanoseconds + 1)
    }
}
