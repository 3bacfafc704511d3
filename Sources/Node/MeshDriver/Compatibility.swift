// The names and signatures of released commits that have been replaced; see `docs/upgrading.md`.

@available(*, deprecated, renamed: "StepObserver")
public typealias StepWitness = StepObserver

extension NodeDriver where Log: ~Copyable {
    #if !hasFeature(Embedded)
    @available(*, deprecated, renamed: "observer")
    public var witness: (any StepWitness<Machine>)? {
        get { observer }
        set { observer = newValue }
    }
    #endif
    @available(*, deprecated, renamed: "OutgoingEffect")
    public typealias Departure = OutgoingEffect
    @available(*, deprecated, renamed: "init(_:recordStore:)")
    @_disfavoredOverload
    public init(_ machine: consuming Machine, journal: consuming Log) {
        self.init(machine, recordStore: journal)
    }
    @available(*, deprecated, renamed: "recordStore")
    public var journal: Log { _read { yield recordStore } }
    @available(*, deprecated, renamed: "nextOutgoingEffect()")
    public mutating func nextDeparture() -> NodeDriver<Machine, Log>.Departure? {
        self.nextOutgoingEffect()
    }
}
