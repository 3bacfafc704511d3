public import MeshCore

extension Scenario {
    /// A claim with its source location.
    public struct Expectation: Equatable, Sendable {
        /// What must hold.
        public var claim: Claim

        /// The digest version with which a digest claim was recorded; see `Run.digestVersion`.
        public var digestVersion: UInt64 = 1

        public var location: Location

        public init(_ claim: Claim, location: Location = .none) {
            self.claim = claim
            self.location = location
        }
    }

    /// A claim about each run, or about the runs of all seeds together.
    public enum Claim: Equatable, Sendable {
        /// A property holds after every event: `always raft-safety`.
        case always(Bytes)

        /// An event happens in no run: `never leader lost`.
        case never(Event)

        /// An event happens in at least one run over all seeds: `sometimes leader changes`.
        case sometimes(Event)

        /// After each occurrence of the event, the condition is true at some moment within this time.
        ///
        /// An example is `within 2s after heal: one leader`. An occurrence is ignored if the run ends before its
        /// deadline, unless the run is extended. Without an event, the time counts from the start of the run.
        case within(Setting<Interval>, after: Event?, Condition)

        /// The condition is true when the run ends: `at end: converged`.
        case atEnd(Condition)

        /// A metric satisfies a comparison when the run ends: `elections <= 12`.
        case compares(Comparison)

        /// This checker must fail for some seed, which tests the harness itself: `failure raft-safety`.
        case failure(Bytes)

        /// The run of a seed has this digest: `digest 1 6d6573685f763031`; see ``Expectation/digestVersion``.
        case digest(seed: UInt64, UInt64)
    }

    /// A metric compared with a number.
    public struct Comparison: Equatable, Sendable {
        public var metric: Metric

        public var relation: Relation

        public var bound: Quantity

        public init(_ metric: Metric, _ relation: Relation, _ bound: Quantity) {
            self.metric = metric
            self.relation = relation
            self.bound = bound
        }
    }

    /// A comparison operator.
    public enum Relation: UInt8, Equatable, Sendable, CaseIterable {
        /// Less than: `<`.
        case less

        /// Less than or equal to: `<=`.
        case atMost

        /// Equal to: `==`.
        case equal

        /// Not equal to: `!=`.
        case notEqual

        /// Greater than or equal to: `>=`.
        case atLeast

        /// Greater than: `>`.
        case greater
    }

    /// A quantity measured in a run.
    public indirect enum Metric: Equatable, Sendable {
        /// A metric of the vocabulary: `elections`, `messages per node`, `p99 commit latency`.
        case named(Bytes, statistic: Statistic?, per: Divisor?)

        /// The time until a false condition becomes true: `time until converged after heal`.
        ///
        /// It counts from the last occurrence of the event, and without one from the end of the last fault.
        case timeUntil(Condition, after: Event? = nil)
    }

    /// A summary of many samples.
    public enum Statistic: UInt8, Equatable, Sendable, CaseIterable {
        case min

        /// The median.
        case p50

        /// The 90th percentile.
        case p90

        /// The 99th percentile.
        case p99

        case max

        case mean
    }

    /// The divisor of a total.
    public enum Divisor: UInt8, Equatable, Sendable, CaseIterable {
        /// By the number of nodes.
        case node

        /// By the seconds of virtual time.
        case second
    }

    /// A metric that each cell of a benchmark table shows.
    public struct Measure: Equatable, Sendable {
        public var metric: Metric

        public var location: Location

        public init(_ metric: Metric, location: Location = .none) {
            self.metric = metric
            self.location = location
        }
    }

    /// A parameter of a benchmark table and its values (`vary nodes 3, 5, 7`).
    public struct Variation: Equatable, Sendable {
        /// The varied parameter, or ``Parameter/setting`` for a protocol setting.
        public let parameter: Parameter

        /// The index of a protocol setting in ``SettingDescriptor/all``, or `nil` for any other parameter.
        package private(set) var settingIndex: Int?

        /// The setting's descriptor, if it belongs to a custom protocol.
        private var custom: SettingDescriptor?

        /// Its values, at least one, each in the parameter's unit.
        public var values: [Quantity]

        public var location: Location

        public init(_ parameter: Parameter, _ values: [Quantity], location: Location = .none) {
            self.parameter = parameter
            self.values = values
            self.location = location
        }

        /// Varies the setting at an index of ``SettingDescriptor/all``.
        package init(setting settingIndex: Int, _ values: [Quantity], location: Location = .none) {
            self.init(.setting, values, location: location)
            self.settingIndex = settingIndex
        }

        /// Varies a setting of a custom protocol.
        package init(_ custom: SettingDescriptor, at settingIndex: Int) {
            self.init(.setting, [])
            self.settingIndex = settingIndex
            self.custom = custom
        }

        /// The descriptor of the varied protocol setting, or `nil` for any other parameter.
        package var descriptor: SettingDescriptor? { custom ?? settingIndex.map { SettingDescriptor.all[$0] } }
    }

    /// A parameter that a benchmark table can vary.
    public enum Parameter: UInt8, Equatable, Sendable, CaseIterable {
        /// The number of nodes of the only group.
        case nodes

        /// The network's loss.
        case loss

        /// The network's duplication.
        case duplicate

        /// The fraction of messages that are reordered.
        case reorder

        /// The fraction of messages that arrive corrupted.
        case corrupt

        /// The network's constant latency.
        case latency

        /// The network's bandwidth.
        case bandwidth

        case fsync

        /// The rate of every workload.
        case rate

        /// The clients of every workload.
        case clients

        /// The keys of every workload.
        case keys

        /// A setting of a protocol.
        case setting
    }
}

// MARK: - Syntax

extension Scenario.Claim {
    /// The claims by their first keyword, except comparisons.
    static let forms: [(word: Bytes, value: Scenario.Claim)] = [
        ("always", .always(Bytes())), ("never", .never(.allClear)), ("sometimes", .sometimes(.allClear)),
        ("within", .within(.fixed(.zero), after: nil, .progress)), ("at", .atEnd(.progress)),
        ("failure", .failure(Bytes())), ("digest", .digest(seed: 0, 0)),
    ]

    func coded<Coder: StatementCoder>(by c: inout Coder) throws(Coder.Failure) -> Scenario.Claim {
        switch self {
        case .always(let checker):
            try c.words("always")
            return try .always(c.checker(checker))
        case .never(let event):
            try c.words("never")
            return try .never(c.windowedEvent(event))
        case .sometimes(let event):
            try c.words("sometimes")
            return try .sometimes(c.windowedEvent(event))
        case .within(let bound, var event, let condition):
            try c.words("within")
            let bound = try c.moment(bound, .duration)
            if try c.option("after", event != nil) { event = try c.event(event ?? .allClear) }
            try c.words(":")
            return try .within(bound, after: event, c.condition(condition))
        case .atEnd(let condition):
            try c.words("at end")
            try c.words(":")
            return try .atEnd(c.condition(condition))
        case .compares(let comparison): return try .compares(c.comparison(comparison))
        case .failure(let checker):
            try c.words("failure")
            return try .failure(c.checker(checker))
        case .digest(let seed, let value):
            let seed = try c.number(seed, "a seed such as 1", after: "digest")
            return try .digest(seed: seed, c.digest(value))
        }
    }
}

extension Scenario.Comparison {
    func coded<Coder: StatementCoder>(by c: inout Coder) throws(Coder.Failure) -> Scenario.Comparison {
        let metric = try metric.coded(by: &c)
        try c.words(Keywords.word(relation, in: Keywords.relations))
        try c.words(Bytes(bound.text()))
        return Scenario.Comparison(metric, relation, bound)
    }
}

extension Scenario.Metric {
    func coded<Coder: StatementCoder>(by c: inout Coder) throws(Coder.Failure) -> Scenario.Metric {
        switch self {
        case .timeUntil(let condition, var event):
            try c.words("time until")
            let condition = try c.condition(condition)
            if try c.option("after", event != nil) { event = try c.event(event ?? .allClear) }
            return .timeUntil(condition, after: event)
        case .named(let name, let statistic, let per):
            if let statistic { try c.words(Keywords.word(statistic, in: Keywords.statistics)) }
            try c.words(name)
            guard let per else { return self }
            try c.words("per")
            return try c.words(Keywords.word(per, in: Keywords.divisors), self)
        }
    }
}
