import MeshCore

extension Parser {
    /// Parses the event operand of `when`, `never`, `sometimes` or `after`.
    package mutating func event() throws(Scenario.ParseError) -> Scenario.Event {
        let start = current
        let event = try uncheckedEvent()
        checkRandomTargets(of: event, at: start)
        return event
    }

    private mutating func uncheckedEvent() throws(Scenario.ParseError) -> Scenario.Event {
        offerCompletions { Parser.eventPhrases.map { [$0.first, $0.second] } + [["leader", "is"]] + $0.metricPhrases }
        if current?.kind == .string {
            throw error(
                "expected an event such as \"leader elected\"; a coverage mark in code needs no line here, because "
                    + "\"mesh fuzz\" reports those that no run reaches")
        }
        if isMetricAhead || (isAhead("leader") && isAhead("is", by: 1)) { return .becameTrue(try uncheckedCondition()) }
        for phrase in Parser.eventPhrases {
            guard let event = try accept(phrase) else { continue }
            guard event == .snapshotTaken || event == .snapshotInstalled, accept("on") else { return event }
            return .reported(event, by: try target(.event))
        }
        if let event = try acceptVerb() { return event }
        if let condition = try acceptCondition() { return .becameTrue(try restricted(condition)) }
        if isAhead("all"), isAhead("know", by: 1) { return .becameTrue(try uncheckedCondition()) }
        return try nodeEvent()
    }

    /// Parses an event of two words if they come next.
    mutating func accept(_ phrase: EventPhrase) throws(Scenario.ParseError) -> Scenario.Event? {
        expectedWords.append(phrase.first)
        guard isAhead(phrase.first), isAhead(phrase.second, by: 1) else { return nil }
        if let token = current { require(oneOf: phrase.needs, for: token) }
        if let token = current, phrase.first == "leader" { requireLeaderProbe(for: token) }
        advance()
        advance()
        return phrase.event
    }

    /// Parses the name of an action, with a key for `set` and `delete`.
    private mutating func acceptVerb() throws(Scenario.ParseError) -> Scenario.Event? {
        if isAhead("audit"), scenario.cluster.groups.contains(where: { $0.name == "audit" }) { return nil }
        guard let verb = accept(Keywords.verbs) else { return nil }
        guard verb == .set || verb == .delete, let token = current, token.kind == .string else {
            return .ran(verb, key: nil)
        }
        return .ran(verb, key: try key())
    }

    /// Parses an event of a node, such as `n3 crashed`, or a condition on it.
    private mutating func nodeEvent() throws(Scenario.ParseError) -> Scenario.Event {
        let subject = try subject("an event such as \"leader elected\" or \"n3 crashed\"")
        if let point = try acceptPoint() { return .reached(subject, point) }
        if let condition = try acceptPredicate(of: subject) { return .becameTrue(try restricted(condition)) }
        if let (member, status) = try acceptView() { return Parser.event(member, status, seenBy: subject) }
        let word = current
        let event = try choose(Keywords.nodeEvents, "an event of the node such as \"crashed\"")
        if let word { requireProtocol(event, at: word) }
        let plain = Scenario.Event.node(subject, event)
        return plain.isBelief && accept("among") ? .reported(plain, by: try target(.event)) : plain
    }

    /// Records the protocol that an event of a node requires.
    private mutating func requireProtocol(_ event: Scenario.NodeEvent, at word: Token) {
        switch event {
        case .elected: requireLeaders(for: word)
        case .suspected, .dead, .refuted, .left: requireFailureDetector(for: word)
        case .crashed, .restarted, .started, .paused, .resumed, .stopped, .refused: return
        }
    }

    /// Parses the subject of an event or condition; an unknown name is taken as a group only if a predicate follows.
    private mutating func subject(_ what: String) throws(Scenario.ParseError) -> Scenario.Target {
        let start = position
        let known = expectedWords
        let referencesBefore = references.count
        let subject = try target(.event)
        if case .group = subject, !isPredicateAhead {
            references.removeSubrange(referencesBefore...)
            position = start
            expectedWords = known + Keywords.targets
            throw expected(what)
        }
        return subject
    }

    /// Whether the next word can start a predicate.
    private var isPredicateAhead: Bool {
        if pointAhead != nil { return true }
        for candidate in Keywords.nodeEvents where isAhead(candidate.word) { return true }
        for candidate in Keywords.memberships where isAhead(candidate.word) { return true }
        for fact in vocabulary.custom?.facts ?? [] where isAhead(fact) { return true }
        if vocabulary.custom != nil, isAhead("same") { return true }
        return isAhead("knows") || isAhead("know") || isAhead("considers") || isAhead("consider")
    }
}

/// An event of two words.
struct EventPhrase: Sendable {
    let first: Bytes

    let second: Bytes

    /// The protocols that produce the event; at least one must be running.
    let needs: [Scenario.ProtocolName]

    let event: Scenario.Event
}

extension Parser {
    static let eventPhrases: [EventPhrase] = [
        EventPhrase(first: "leader", second: "elected", needs: [.raft, .own], event: .leaderElected),
        EventPhrase(first: "leader", second: "changes", needs: [.raft, .own], event: .leaderChanges),
        EventPhrase(first: "leader", second: "lost", needs: [.raft, .own], event: .leaderLost),
        EventPhrase(first: "snapshot", second: "taken", needs: [.raft], event: .snapshotTaken),
        EventPhrase(first: "snapshot", second: "installed", needs: [.raft], event: .snapshotInstalled),
        EventPhrase(first: "all", second: "clear", needs: [], event: .allClear),
    ]
}

extension Parser {
    /// Parses a condition, which is a predicate on the state of the cluster.
    package mutating func condition() throws(Scenario.ParseError) -> Scenario.Condition {
        let start = current
        let condition = try uncheckedCondition()
        checkRandomTargets(of: .becameTrue(condition), at: start)
        return condition
    }

    private mutating func uncheckedCondition() throws(Scenario.ParseError) -> Scenario.Condition {
        try enterNesting()
        defer { depth -= 1 }
        offerCompletions { [["leader", "is"]] + $0.metricPhrases }
        if isMetricAhead { return .compares(try comparison()) }
        if isAhead("leader"), isAhead("is", by: 1) { return try leaderCondition() }
        if let condition = try acceptCondition() { return try restricted(condition) }
        let subject = try subject("a condition such as \"one leader\" or \"converged\"")
        if let condition = try acceptPredicate(of: subject) { return try restricted(condition) }
        if let (member, status) = try acceptView() {
            return Parser.condition(
                .membership(of: member, status, subject == .any ? .somewhere : .everywhere), subject)
        }
        for candidate in Keywords.memberships { expectedWords.append(candidate.word) }
        throw expected("a condition of the node such as \"dead everywhere\" or \"knows\"")
    }

    /// Parses `knows "key"` or `dead everywhere` if it comes next.
    private mutating func acceptPredicate(
        of subject: Scenario.Target
    ) throws(Scenario.ParseError) -> Scenario.Condition? {
        if let condition = try acceptFact(of: subject) { return condition }
        let word = current
        if accept("knows") || accept("know") {
            if let word { require(.gossip, for: word) }
            let key = try key()
            return .knows(subject, key: key, value: accept("=") ? try string("a value") : nil)
        }
        for membership in Keywords.memberships where isAhead(membership.word) {
            for quantifier in Keywords.quantifiers where isAhead(quantifier.word, by: 1) {
                if let word { requireFailureDetector(for: word) }
                advance()
                advance()
                return .membership(of: subject, membership.value, quantifier.value)
            }
            if membership.value == .alive || membership.value == .unknown {
                advance()
                throw expected("\"everywhere\", \"somewhere\" or \"nowhere\"")
            }
        }
        return nil
    }

    /// Records that a word requires failure detection, by SWIM or by heartbeats.
    mutating func requireFailureDetector(for token: Token) {
        require(oneOf: [.swim, .heartbeat], for: token)
    }

    /// Parses `leader is n3` or `leader is not n3`.
    private mutating func leaderCondition() throws(Scenario.ParseError) -> Scenario.Condition {
        if let token = current { requireLeaders(for: token) }
        advance()
        advance()
        let isNegated = accept("not")
        return .leader(isIn: try target(.nodes), isNegated: isNegated)
    }

    /// Parses a condition without a subject if one comes next.
    private mutating func acceptCondition() throws(Scenario.ParseError) -> Scenario.Condition? {
        if let condition = try acceptAnswered() { return condition }
        if let condition = try acceptConvergence() { return condition }
        if let condition = try acceptDenial() { return condition }
        let start = position
        guard var form = ahead(among: Scenario.Condition.forms) else { return nil }
        if isAhead("nobody"), isAhead("knows", by: 1) { form = .nobodyKnows(key: Bytes()) }
        let condition = try form.coded(by: &self)
        // Attach the protocol requirement to the word after "one", "no" or "nobody".
        let isQuantified = ["one", "no", "nobody"].contains { matches(tokens[start], $0) }
        require(oneOf: condition.needs, for: tokens[start + (isQuantified ? 1 : 0)])
        if condition == .oneLeader || condition == .noLeader { requireLeaderProbe(for: tokens[position - 1]) }
        return condition
    }
}

extension Scenario.Condition {
    /// The conditions without a subject, by their first word.
    static let forms: [(word: Bytes, value: Scenario.Condition)] = [
        ("one", .oneLeader), ("no", .noLeader), ("progress", .progress), ("caught", .caughtUp),
        ("voters", .voters(.all)),
        ("converged", .converged), ("asleep", .asleep), ("nobody", .nobodySuspects(.all)),
    ]

    /// The protocols that support the condition; at least one must be running.
    fileprivate var needs: [Scenario.ProtocolName] {
        switch self {
        case .oneLeader, .noLeader, .leader: [.raft, .own]
        case .progress, .caughtUp, .voters, .asleep: [.raft]
        case .knows, .nobodyKnows: [.gossip]
        case .membership, .nobodySuspects: [.swim, .heartbeat]
        case .fact, .same: [.own]
        case .compares, .converged, .protocolConverged, .among, .answered: []
        }
    }
}
