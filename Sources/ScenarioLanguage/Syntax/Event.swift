public import MeshCore

extension Scenario {
    /// An occurrence during a run, as `when`, `never`, `sometimes` and `after` refer to it.
    public enum Event: Equatable, Sendable {
        /// A node became leader: `leader elected`.
        case leaderElected

        /// A node other than the previous leader became leader: `leader changes`.
        case leaderChanges

        /// A leader stepped down, crashed or was paused: `leader lost`.
        case leaderLost

        /// A node took a snapshot: `snapshot taken`.
        case snapshotTaken

        /// A node installed a snapshot that it was sent: `snapshot installed`.
        case snapshotInstalled

        /// No timeline fault is active any more: `all clear`.
        case allClear

        /// A timeline action ran: `heal`, `set "key"`; only `set` and `delete` take a key.
        case ran(Verb, key: Bytes?)

        /// Something happened to one of these nodes: `n3 crashed`, `any suspected`.
        case node(Target, NodeEvent)

        /// A condition became true: `commit >= 20`, `n3 dead everywhere`.
        case becameTrue(Condition)

        /// One of these nodes reports a snapshot or a change of its view: `snapshot installed on n4`,
        /// `n1 dead among healthy`.
        indirect case reported(Event, by: Target)

        /// The event happens within a window: `leader changes from 5s until 9s`.
        ///
        /// Only `never` and `sometimes` take a window. A condition that is already true when the window opens counts.
        indirect case during(Event, Window)

        /// One of these nodes has reached a point: `n1 prints "elected"`; only triggers take it.
        case reached(Target, Point)
    }

    /// The part of a run to which `never` or `sometimes` applies; both bounds are included.
    public struct Window: Equatable, Sendable {
        /// The event whose first occurrence opens the window: `after heal`.
        public var after: Event?

        /// The start of the window; `nil` means the start of the run.
        public var from: Setting<Interval>?

        /// The end of the window; `nil` means the end of the run.
        public var until: Setting<Interval>?

        public init(after: Event? = nil, from: Setting<Interval>? = nil, until: Setting<Interval>? = nil) {
            self.after = after
            self.from = from
            self.until = until
        }
    }

    /// The clients that a condition refers to.
    public enum Clients: Equatable, Sendable {
        /// The clients of each workload that waits for responses.
        case all

        /// The clients of one workload, numbered from 1 in the order of the file.
        case workload(UInt64)

        /// The clients that contact each of these nodes.
        case of(Target)
    }

    /// Something that happens to a node.
    public enum NodeEvent: UInt8, Equatable, Sendable, CaseIterable {
        case crashed

        /// The node restarted after a crash.
        case restarted

        /// The node started for the first time.
        case started

        case paused

        /// The node resumed after a pause.
        case resumed

        /// The node became leader; for the target `leader` the parser produces ``Event/leaderElected`` instead.
        case elected

        /// Another node began to suspect it.
        case suspected

        /// Another node declared it dead.
        case dead

        /// Another node withdrew its suspicion of the node or its declaration of death.
        case refuted

        /// Another node heard that it left gracefully.
        case left

        /// The node stopped because its disk failed or was full.
        case stopped

        /// The node could not start from the contents of its disk.
        case refused
    }

    /// A predicate on the state of the cluster, which can be evaluated at any point in a run.
    public enum Condition: Equatable, Sendable {
        /// Exactly one node that is up leads, and a majority follows it: `one leader`.
        case oneLeader

        /// No node that is up leads: `no leader`.
        case noLeader

        /// One of these nodes leads: `leader is n3`, `leader is not n3`.
        case leader(isIn: Target, isNegated: Bool)

        /// Something that was proposed since the event (or since the start) was committed: `progress`.
        case progress

        /// Every node that is up applied everything that is committed: `caught up`.
        case caughtUp

        /// Every node that is up holds the same gossip state or, without gossip, every protocol has converged:
        /// `converged`.
        case converged

        /// Those of these nodes that are up have a key, optionally with this value: `all know "key"`,
        /// `n3 knows "key" = "value"`.
        case knows(Target, key: Bytes, value: Bytes?)

        /// No node that is up holds a key: `nobody knows "key"`.
        case nobodyKnows(key: Bytes)

        /// The nodes that are up consider each of these nodes alive, suspected, dead or departed: `n3 dead everywhere`.
        case membership(of: Target, Membership, Quantifier)

        /// No node that is up suspects these nodes or considers them dead: `nobody suspects n3`.
        case nobodySuspects(Target)

        /// The leader knows that a configuration with exactly these voters is committed: `voters n2..n4`.
        case voters(Target)

        /// A metric satisfies a comparison: `commit >= 20`.
        case compares(Comparison)

        /// Every node of the Raft group that is up is quiescent: `asleep`.
        case asleep

        /// A value satisfies a comparison with a number or a word on those of these nodes that are up:
        /// `all epoch == 3`.
        case fact(Target, Bytes, Relation, FactValue)

        /// The nodes that are up agree on the state of one built-in protocol: `swim converged`.
        case protocolConverged(ProtocolName)

        /// A condition on all nodes that are up holds for those of this set: `n1 dead nowhere among n2..n4`.
        indirect case among(Condition, Target)

        /// Clients got a response to a request made since the event: `clients of n4 get answers`.
        case answered(Clients)

        /// A value is equal on those of these nodes that are up: `all same epoch`.
        case same(Target, Bytes)
    }

    /// The status of a node as seen by another node's failure detector.
    public enum Membership: UInt8, Equatable, Sendable, CaseIterable {
        case alive

        /// The node is not responding.
        case suspected

        case dead

        /// It left gracefully.
        case left

        /// It is not in the member list, because it was never heard of or its record has expired.
        case unknown
    }

    /// How many of the nodes that are up must agree on a membership status.
    public enum Quantifier: UInt8, Equatable, Sendable, CaseIterable {
        /// All of them.
        case everywhere

        /// At least one.
        case somewhere

        /// None.
        case nowhere
    }
}

// MARK: - Syntax

extension Scenario.Event {
    func coded<Coder: StatementCoder>(by c: inout Coder) throws(Coder.Failure) -> Scenario.Event {
        switch self {
        case .leaderElected, .leaderChanges, .leaderLost, .snapshotTaken, .snapshotInstalled, .allClear:
            for phrase in Parser.eventPhrases where phrase.event == self {
                try c.words(phrase.first)
                try c.words(phrase.second)
            }
            return self
        case .ran(let verb, let key):
            try c.words(Keywords.word(verb, in: Keywords.verbs))
            if let key { return try .ran(verb, key: c.key(key)) }
            return self
        case .node(let target, let event):
            let target = try c.target(target, as: .event)
            return try .node(target, c.choice(event, among: Keywords.nodeEvents, nil))
        case .reached(let target, let point):
            let target = try c.target(target, as: .event)
            _ = try c.text(point.pattern, "a pattern", after: point.kind.verb ?? point.kind.noun)
            return .reached(target, point)
        case .becameTrue(let condition): return try .becameTrue(c.condition(condition))
        case .reported(let event, by: let nodes):
            let coded = try c.event(event)
            return try .reported(coded, by: c.target(nodes, after: event.isBelief ? "among" : "on", as: .event))
        case .during(let event, var window):
            let coded = try c.event(event)
            if let start = window.after {
                try c.words("after")
                window.after = try c.event(start)
            }
            window.from = try c.setting(window.from, .time, ifAfter: "from")
            window.until = try c.setting(window.until, .time, ifAfter: "until")
            return .during(coded, window)
        }
    }

    /// Whether the event is a change in one node's view of another.
    var isBelief: Bool {
        guard case .node(_, let event) = self else { return false }
        return event == .suspected || event == .dead || event == .refuted || event == .left
    }
}

extension Scenario.Condition {
    func coded<Coder: StatementCoder>(by c: inout Coder) throws(Coder.Failure) -> Scenario.Condition {
        switch self {
        case .oneLeader: return try c.words("one leader", self)
        case .noLeader: return try c.words("no leader", self)
        case .leader(let target, isNegated: true):
            return try .leader(isIn: c.target(target, after: "leader is not"), isNegated: true)
        case .leader(let target, isNegated: false):
            return try .leader(isIn: c.target(target, after: "leader is"), isNegated: false)
        case .progress: return try c.words("progress", self)
        case .caughtUp: return try c.words("caught up", self)
        case .voters(let target): return try .voters(c.target(target, after: "voters"))
        case .converged: return try c.words("converged", self)
        case .knows(let target, let key, let value):
            let coded = try c.target(target, as: .event)
            let key = try c.key(key, after: target.isPlural ? "know" : "knows")
            guard let value else { return .knows(coded, key: key, value: nil) }
            return try .knows(coded, key: key, value: c.text(value, "a value", after: "="))
        case .nobodyKnows(let key): return try .nobodyKnows(key: c.key(key, after: "nobody knows"))
        case .membership(let target, let membership, let quantifier):
            let target = try c.target(target, as: .event)
            let coded = try c.choice(membership, among: Keywords.memberships, nil)
            return try .membership(of: target, coded, c.choice(quantifier, among: Keywords.quantifiers, nil))
        case .nobodySuspects(.any): return try c.words("nobody suspects anyone", self)
        case .nobodySuspects(let target):
            return try .nobodySuspects(c.target(target, after: "nobody suspects", as: .event))
        case .compares(let comparison): return try .compares(c.comparison(comparison))
        case .asleep: return try c.words("asleep", self)
        case .protocolConverged(let name):
            try c.words(Keywords.word(name, in: Keywords.protocols))
            return try c.words("converged", self)
        case .among(let condition, let nodes):
            return try .among(c.condition(condition), c.target(nodes, after: "among", as: .event))
        case .answered(var clients):
            try c.words("clients")
            switch clients {
            case .all: break
            case .workload(let number): _ = try c.number(number, "a number", after: "of workload")
            case .of(let nodes): clients = try .of(c.target(nodes, after: "of"))
            }
            return try c.words("get answers", .answered(clients))
        case .same(let target, let name):
            let target = try c.target(target, as: .event)
            try c.words("same")
            return try c.words(name, .same(target, name))
        case .fact(let target, let name, let relation, let value):
            let target = try c.target(target, as: .event)
            try c.words(name)
            try c.words(Keywords.word(relation, in: Keywords.relations))
            switch value {
            case .number(let number): try c.words(Bytes("\(number)"))
            case .word(let word): try c.words(word)
            }
            return .fact(target, name, relation, value)
        }
    }
}
