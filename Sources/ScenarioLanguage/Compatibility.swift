// The names and signatures of released commits that have been replaced; see `docs/upgrading.md`.

@available(*, deprecated, renamed: "BenchmarkCell")
public typealias Cell = BenchmarkCell

extension Scenario {
    @available(*, deprecated, renamed: "sampled(seed:)")
    public func drawn(seed: UInt64) -> Scenario {
        self.sampled(seed: seed)
    }
    @available(*, deprecated, renamed: "CustomProtocol")
    public typealias OwnProtocol = CustomProtocol
    @available(*, deprecated, renamed: "CustomPart")
    public typealias OwnPart = CustomPart
    @available(*, deprecated, renamed: "CustomShare")
    public typealias OwnShare = CustomShare
    @available(*, deprecated, renamed: "SyncPoint")
    public typealias SyncMoment = SyncPoint
    @available(*, deprecated, renamed: "InitialMembers")
    public typealias Founders = InitialMembers
    @available(*, deprecated, renamed: "Quantifier")
    public typealias Extent = Quantifier
    @available(*, deprecated, renamed: "Divisor")
    public typealias Per = Divisor
    @available(*, deprecated, renamed: "ByzantineFault")
    public typealias Lie = ByzantineFault
    @available(*, deprecated, renamed: "MemberRole")
    public typealias Seat = MemberRole
    @available(*, deprecated, renamed: "JitteredInterval")
    public typealias Pace = JitteredInterval
    @available(*, deprecated, renamed: "ExplicitSettings")
    public typealias StatedSettings = ExplicitSettings
    @available(*, deprecated, renamed: "EventTrigger")
    public typealias Reaction = EventTrigger
}

extension Scenario.Cluster {
    @available(*, deprecated, renamed: "custom")
    public var own: Scenario.OwnPart? {
        get { custom }
        set { custom = newValue }
    }
    @available(*, deprecated, renamed: "initialMembers")
    public var founders: Scenario.Founders {
        get { initialMembers }
        set { initialMembers = newValue }
    }
}

extension Scenario.Vocabulary {
    @available(*, deprecated, renamed: "custom")
    public var own: Scenario.OwnProtocol? {
        get { custom }
        set { custom = newValue }
    }
    @available(*, deprecated, renamed: "MetricName")
    public typealias Name = MetricName
}

extension Scenario.Workload {
    @available(*, deprecated, renamed: "customMix")
    public var ownMix: [Scenario.OwnShare] {
        get { customMix }
        set { customMix = newValue }
    }
}
