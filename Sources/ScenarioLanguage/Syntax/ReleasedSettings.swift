// swift-format-ignore-file
// One line for each released name: programs set `cluster.gossip.fanout`. Nothing is added here for a new setting.

public import MeshCore

extension Scenario {
    /// The Raft settings of a scenario; `nil` keeps the protocol's default.
    public struct RaftSettings: Equatable, Sendable, ReleasedSettings {
        static var owner: ProtocolName { .raft }
        var list = ExplicitSettings()
        var initialMembers = InitialMembers()
        public init() {}

        public var electionTimeout: IntervalRange? { get { storedValue() } set { store(newValue) } }
        public var heartbeat: Setting<Interval>? { get { storedValue() } set { store(newValue) } }
        public var preVote: Bool? { get { storedValue() } set { store(newValue) } }
        public var checkQuorum: Bool? { get { storedValue() } set { store(newValue) } }
        public var snapshotAfter: Setting<Int64>? { get { storedValue() } set { store(newValue) } }
        public var batch: Setting<Int64>? { get { storedValue() } set { store(newValue) } }
        public var trailing: Setting<Int64>? { get { storedValue() } set { store(newValue) } }
        public var snapshotChunk: Setting<Size>? { get { storedValue() } set { store(newValue) } }
        public var uncommitted: Setting<Size>? { get { storedValue() } set { store(newValue) } }
        public var noOp: Bool? { get { storedValue() } set { store(newValue) } }
        public var leaseDrift: Setting<Ratio>? { get { storedValue() } set { store(newValue) } }
        public var sessionLimit: Setting<Int64>? { get { storedValue() } set { store(newValue) } }
        public var quiesceAfter: Setting<Int64>? { get { storedValue() } set { store(newValue) } }
        public var sleepLimit: Setting<Interval>? { get { storedValue() } set { store(newValue) } }
        public var promotionDistance: Setting<Int64>? { get { storedValue() } set { store(newValue) } }
        public var voters: Target? { get { initialMembers.voters } set { initialMembers.voters = newValue } }
        public var witnesses: Target? { get { initialMembers.witnesses } set { initialMembers.witnesses = newValue } }
        public var learners: Target? { get { initialMembers.learners } set { initialMembers.learners = newValue } }
        public var priorities: [PrioritySetting] {
            get { initialMembers.priorities }
            set { initialMembers.priorities = newValue }
        }
    }

    /// The SWIM settings of a scenario; `nil` keeps the protocol's default.
    public struct SwimSettings: Equatable, Sendable, ReleasedSettings {
        static var owner: ProtocolName { .swim }
        var list = ExplicitSettings()
        public init() {}

        public var period: Setting<Interval>? { get { storedValue() } set { store(newValue) } }
        public var probeTimeout: Setting<Interval>? { get { storedValue() } set { store(newValue) } }
        public var indirect: Setting<Int64>? { get { storedValue() } set { store(newValue) } }
        public var suspicion: Setting<Int64>? { get { storedValue() } set { store(newValue) } }
        public var retransmit: Setting<Int64>? { get { storedValue() } set { store(newValue) } }
        public var lifeguard: Bool? { get { storedValue() } set { store(newValue) } }
        public var adaptive: Setting<Interval>? { get { storedValue() } set { store(newValue) } }
        public var rejoin: Setting<Interval>? { get { storedValue() } set { store(newValue) } }
    }

    /// The heartbeat settings of a scenario; `nil` keeps the protocol's default.
    public struct HeartbeatSettings: Equatable, Sendable, ReleasedSettings {
        static var owner: ProtocolName { .heartbeat }
        var list = ExplicitSettings()
        public init() {}

        public var interval: Setting<Interval>? { get { storedValue() } set { store(newValue) } }
        public var suspect: Setting<Interval>? { get { storedValue() } set { store(newValue) } }
        public var dead: Setting<Interval>? { get { storedValue() } set { store(newValue) } }
        public var phi: Setting<Int64>? { get { storedValue() } set { store(newValue) } }
    }

    /// The gossip settings of a scenario; `nil` keeps the protocol's default.
    public struct GossipSettings: Equatable, Sendable, ReleasedSettings {
        static var owner: ProtocolName { .gossip }
        var list = ExplicitSettings()
        public init() {}

        public var fanout: Setting<Int64>? { get { storedValue() } set { store(newValue) } }
        public var interval: Setting<Interval>? { get { storedValue() } set { store(newValue) } }
        public var messageLimit: Setting<Size>? { get { storedValue() } set { store(newValue) } }
        public var farShare: Setting<Ratio>? { get { storedValue("far") } set { store(newValue, "far") } }
        public var symbols: Setting<Int64>? { get { storedValue() } set { store(newValue) } }
        public var comparisons: Setting<Int64>? { get { storedValue() } set { store(newValue) } }
        public var retention: Setting<Interval>? { get { storedValue() } set { store(newValue) } }
    }

    /// The broadcast settings of a scenario; `nil` keeps the protocol's default.
    public struct BroadcastSettings: Equatable, Sendable, ReleasedSettings {
        static var owner: ProtocolName { .broadcast }
        var list = ExplicitSettings()
        public init() {}

        public var timeToLive: Setting<Int64>? { get { storedValue("ttl") } set { store(newValue, "ttl") } }
        public var fanout: Setting<Int64>? { get { storedValue() } set { store(newValue) } }
        public var rounds: Setting<Int64>? { get { storedValue() } set { store(newValue) } }
        public var interval: Setting<Interval>? { get { storedValue() } set { store(newValue) } }
        public var degree: Setting<Int64>? { get { storedValue() } set { store(newValue) } }
        public var seen: Setting<Interval>? { get { storedValue() } set { store(newValue) } }
        public var seenLimit: Setting<Int64>? { get { storedValue() } set { store(newValue) } }
        public var receipt: Setting<Interval>? { get { storedValue() } set { store(newValue) } }
    }

    /// The HyParView settings of a scenario; `nil` keeps the protocol's default.
    public struct OverlaySettings: Equatable, Sendable, ReleasedSettings {
        static var owner: ProtocolName { .hyparview }
        var list = ExplicitSettings()
        public init() {}

        public var active: Setting<Int64>? { get { storedValue() } set { store(newValue) } }
        public var passive: Setting<Int64>? { get { storedValue() } set { store(newValue) } }
        public var contacts: Setting<Int64>? { get { storedValue() } set { store(newValue) } }
        public var beat: Setting<Interval>? { get { storedValue() } set { store(newValue) } }
        public var silence: Setting<Int64>? { get { storedValue() } set { store(newValue) } }
        public var shuffle: Setting<Int64>? { get { storedValue() } set { store(newValue) } }
    }

    /// The Plumtree settings of a scenario; `nil` keeps the protocol's default.
    public struct TreeSettings: Equatable, Sendable, ReleasedSettings {
        static var owner: ProtocolName { .plumtree }
        var list = ExplicitSettings()
        public init() {}

        public var graft: Setting<Interval>? { get { storedValue() } set { store(newValue) } }
        public var lazy: Setting<Interval>? { get { storedValue() } set { store(newValue) } }
        public var threshold: Setting<Int64>? { get { storedValue() } set { store(newValue) } }
        public var compare: Setting<Interval>? { get { storedValue() } set { store(newValue) } }
        public var keep: Setting<Interval>? { get { storedValue() } set { store(newValue) } }
    }

    /// The settings that are printed first, in this order, which keeps the canonical text of released files stable.
    static let printedFirst: [Bytes] = [
        "raft election-timeout", "raft heartbeat", "raft pre-vote", "raft check-quorum", "raft snapshot-after",
        "raft batch", "raft trailing", "raft snapshot-chunk", "raft uncommitted", "raft no-op", "raft lease-drift",
        "raft session-limit", "raft quiesce-after", "raft sleep-limit", "raft promotion-distance",
        "swim period", "swim probe-timeout", "swim indirect", "swim suspicion", "swim retransmit", "swim lifeguard",
        "swim adaptive", "swim rejoin", "gossip fanout", "gossip interval", "gossip message-limit", "gossip far",
        "gossip symbols", "gossip comparisons", "gossip retention", "hyparview active", "hyparview passive",
        "hyparview contacts", "hyparview beat", "hyparview silence", "hyparview shuffle",
    ]
}

extension Scenario.Cluster {
    /// The scenario's Raft settings.
    public var raft: Scenario.RaftSettings {
        get {
            var raft: Scenario.RaftSettings = part()
            raft.initialMembers = initialMembers
            return raft
        }
        set {
            setPart(newValue)
            initialMembers = newValue.initialMembers
        }
    }
    public var swim: Scenario.SwimSettings { get { part() } set { setPart(newValue) } }
    public var heartbeat: Scenario.HeartbeatSettings { get { part() } set { setPart(newValue) } }
    public var gossip: Scenario.GossipSettings { get { part() } set { setPart(newValue) } }
    public var broadcast: Scenario.BroadcastSettings { get { part() } set { setPart(newValue) } }
    public var hyparview: Scenario.OverlaySettings { get { part() } set { setPart(newValue) } }
    public var plumtree: Scenario.TreeSettings { get { part() } set { setPart(newValue) } }

    private func part<Part: ReleasedSettings>() -> Part {
        var part = Part()
        part.list = settings[Part.owner]
        return part
    }
    private mutating func setPart<Part: ReleasedSettings>(_ part: Part) { settings[Part.owner] = part.list }
}

extension Scenario.Protocols {
    public var raft: Bool { get { self[.raft] } set { self[.raft] = newValue } }
    public var swim: Bool { get { self[.swim] } set { self[.swim] = newValue } }
    public var heartbeat: Bool { get { self[.heartbeat] } set { self[.heartbeat] = newValue } }
    public var gossip: Bool { get { self[.gossip] } set { self[.gossip] = newValue } }
    public var broadcast: Bool { get { self[.broadcast] } set { self[.broadcast] = newValue } }
    public var hyparview: Bool { get { self[.hyparview] } set { self[.hyparview] = newValue } }
    public var plumtree: Bool { get { self[.plumtree] } set { self[.plumtree] = newValue } }
}

extension Scenario.Parameter {
    /// The protocol settings that have a case of their own.
    static let settings: [(parameter: Scenario.Parameter, name: Bytes)] = [
        (.raftElectionTimeout, "raft election-timeout"), (.raftHeartbeat, "raft heartbeat"),
        (.raftBatch, "raft batch"), (.swimPeriod, "swim period"), (.swimIndirect, "swim indirect"),
        (.swimSuspicion, "swim suspicion"), (.gossipFanout, "gossip fanout"), (.gossipInterval, "gossip interval"),
        (.swimProbeTimeout, "swim probe-timeout"), (.swimRetransmit, "swim retransmit"),
        (.heartbeatInterval, "heartbeat interval"), (.gossipFar, "gossip far"),
        (.broadcastTimeToLive, "broadcast ttl"), (.broadcastFanout, "broadcast fanout"),
        (.broadcastDegree, "broadcast degree"), (.hyparviewActive, "hyparview active"),
        (.plumtreeGraft, "plumtree graft"), (.plumtreeThreshold, "plumtree threshold"),
    ]

    /// The setting's index in ``SettingDescriptor/all``, or `nil` if the parameter is not a protocol setting.
    var settingIndex: Int? {
        for setting in Self.settings where setting.parameter == self {
            return SettingDescriptor.settingIndex(of: setting.name)
        }
        return nil
    }
}

/// The settings of one protocol under their released names.
///
/// Each property derives its keyword from its own name: `snapshotAfter` is `snapshot-after` in a file.
protocol ReleasedSettings {
    static var owner: Scenario.ProtocolName { get }
    var list: Scenario.ExplicitSettings { get set }
    init()
}

extension ReleasedSettings {
    fileprivate func storedValue<Value: Scenario.Countable>(
        _ name: StaticString = #function
    ) -> Scenario.Setting<Value>? {
        list[Self.settingIndex(of: name)]?.converted()
    }
    fileprivate func storedValue(_ name: StaticString = #function) -> Bool? {
        list[Self.settingIndex(of: name)].map { $0.value != 0 }
    }
    fileprivate func storedValue(_ name: StaticString = #function) -> Scenario.IntervalRange? {
        list[Self.settingIndex(of: name)].map {
            Scenario.IntervalRange(Interval(nanoseconds: $0.value), Interval(nanoseconds: $0.highest))
        }
    }
    fileprivate mutating func store<Value: Scenario.Countable>(
        _ value: Scenario.Setting<Value>?, _ name: StaticString = #function
    ) { list[Self.settingIndex(of: name)] = value?.converted() }
    fileprivate mutating func store(_ value: Bool?, _ name: StaticString = #function) {
        list[Self.settingIndex(of: name)] = value.map { .fixed($0 ? 1 : 0) }
    }
    fileprivate mutating func store(_ value: Scenario.IntervalRange?, _ name: StaticString = #function) {
        list[Self.settingIndex(of: name)] = value.map { $0.units }
    }

    private static func settingIndex(of property: StaticString) -> Int {
        var word: [UInt8] = Keywords.word(owner, in: Keywords.protocols).storage + [0x20]
        for byte in Bytes(stringLiteral: property).storage {
            word += byte >= 0x41 && byte <= 0x5a ? [0x2d, byte + 0x20] : [byte]
        }
        let settingIndex = SettingDescriptor.settingIndex(of: Bytes(word))
        invariant(settingIndex != nil, "a released setting keeps its name")
        return settingIndex ?? 0
    }
}
