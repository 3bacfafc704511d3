import MeshCore

/// Parses the clauses that limit an event or a condition to some nodes, some clients or part of the run.
extension Parser {
    /// Parses an event and its window: `after heal`, `from 5s`, `until 9s`.
    mutating func windowedEvent(_: Scenario.Event) throws(Scenario.ParseError) -> Scenario.Event {
        let event = try event()
        var window = Scenario.Window()
        if accept("after") {
            let isTime = current?.kind == .number && !isShareAhead
            if isTime { window.from = try setting(.time) } else { window.after = try self.event() }
        }
        if window.from == nil, accept("from") { window.from = try setting(.time) }
        if accept("until") { window.until = try setting(.time) }
        try checkWindow(window.from, window.until)
        return window == Scenario.Window() ? event : .during(event, window)
    }

    /// Parses `among n1..n3` if it follows a condition on all running nodes.
    mutating func restricted(_ condition: Scenario.Condition) throws(Scenario.ParseError) -> Scenario.Condition {
        switch condition {
        case .membership, .nobodySuspects, .nobodyKnows, .caughtUp, .converged, .protocolConverged: break
        case _: return condition
        }
        guard accept("among") else { return condition }
        if condition == .converged { require(oneOf: Keywords.protocols.map { $0.value }, for: tokens[position - 1]) }
        return .among(condition, try target(.event))
    }

    /// Rejects random targets that an event or a condition can neither resolve nor count.
    ///
    /// Those that earlier releases accepted still parse; a run reports them as untested.
    mutating func checkRandomTargets(of event: Scenario.Event, at token: Token?) {
        if let token, let text = Parser.randomTargetError(in: event) { recordReference(.mistake(text), at: token) }
    }

    private static func randomTargetError(in event: Scenario.Event) -> String? {
        let observers: Scenario.Target
        switch event {
        case .node(let target, _) where target.hasShare:
            return "an event happens to one node, not to \(target): write \"any\", or a condition such as "
                + "\"crashes >= 2\" or \"40% of nodes dead everywhere\""
        case .reported(let inner, by: let reporters):
            if let text = randomTargetError(in: inner) { return text }
            // In an event, `follower` means any follower.
            if case .random(.fixed(1), let set) = reporters { observers = set } else { observers = reporters }
        case .becameTrue(let condition):
            if let target = condition.uncountableTarget, target.hasShare {
                return "\(target) cannot be counted here: name the nodes"
            }
            guard case .among(_, let target) = condition else { return nil }
            observers = target
        case _: return nil
        }
        return observers.isRandom
            ? "\(observers) does not say which nodes to ask: name them, or write \"healthy\"" : nil
    }

    /// Parses `considers n1 dead` if it comes next.
    mutating func acceptView() throws(Scenario.ParseError) -> (member: Scenario.Target, status: Scenario.Membership)? {
        guard let word = current, isAhead("considers") || isAhead("consider") else {
            expectedWords.append("considers")
            return nil
        }
        requireFailureDetector(for: word)
        advance()
        return (try target(.event), try choose(Keywords.memberships, "a status such as \"dead\""))
    }

    /// Parses `no healthy node considers n1 dead`, `nobody considers n1 dead` or `no follower suspects n1`.
    mutating func acceptDenial() throws(Scenario.ParseError) -> Scenario.Condition? {
        guard isAhead("no") || isAhead("nobody") && isAhead("considers", by: 1),
            tokens[position...].contains(where: { matches($0, "considers") || matches($0, "suspects") })
        else { return nil }
        var observers = Scenario.Target.all
        let isNobody = isAhead("nobody")
        if !isNobody, isAhead("leader", by: 1) { return nil }
        advance()
        if !isNobody, !accept("node") || accept("of") || accept("in") {
            observers = accept("follower") ? .followers : try target(.event)
        }
        if let (member, status) = try acceptView() {
            return Parser.condition(.membership(of: member, status, .nowhere), observers)
        }
        try expect("suspects")
        requireFailureDetector(for: tokens[position - 1])
        return Parser.condition(.nobodySuspects(try target(.event)), observers)
    }

    /// Returns a condition that only these nodes are asked about.
    static func condition(_ condition: Scenario.Condition, _ observers: Scenario.Target) -> Scenario.Condition {
        observers == .all || observers == .any ? condition : .among(condition, observers)
    }

    /// Returns the event that one of the observers comes to give a member this status.
    static func event(
        _ member: Scenario.Target, _ status: Scenario.Membership, seenBy observers: Scenario.Target
    ) -> Scenario.Event {
        if observers == .all { return .becameTrue(.membership(of: member, status, .everywhere)) }
        let event: Scenario.Event
        switch status {
        case .suspected: event = .node(member, .suspected)
        case .dead: event = .node(member, .dead)
        case .left: event = .node(member, .left)
        case .alive, .unknown: return .becameTrue(condition(.membership(of: member, status, .somewhere), observers))
        }
        return observers == .any ? event : .reported(event, by: observers)
    }

    /// Parses `swim converged` if it comes next.
    mutating func acceptConvergence() throws(Scenario.ParseError) -> Scenario.Condition? {
        offerCompletions { _ in Keywords.protocols.map { [$0.word, "converged"] } }
        guard let token = current, isAhead("converged", by: 1) else { return nil }
        let condition: Scenario.Condition
        if let custom = vocabulary.custom, accept(custom.name) {
            require(.own, for: token)
            condition = .converged
        } else if let name = accept(Keywords.protocols) {
            switch name {
            case .swim, .heartbeat: requireFailureDetector(for: token)
            case .broadcast, .plumtree: require(oneOf: [.broadcast, .plumtree], for: token)
            case _: require(oneOf: name.enablingProtocols, for: token)
            }
            condition = .protocolConverged(name)
        } else {
            return nil
        }
        advance()
        return condition
    }

    /// Parses `clients get answers`, `clients of n4 get answers` or `clients of workload 2 get answers`.
    mutating func acceptAnswered() throws(Scenario.ParseError) -> Scenario.Condition? {
        offerCompletions { _ in [["clients", "get", "answers"], ["clients", "of"]] }
        guard let token = current, isAhead("clients"), isAhead("get", by: 1) || isAhead("of", by: 1) else { return nil }
        advance()
        var clients = Scenario.Clients.all
        if accept("of") {
            clients = accept("workload") ? .workload(try wholeNumber("a number such as 2")) : .of(try target(.nodes))
        }
        try words("get answers")
        recordReference(.clients(clients), at: token)
        return .answered(clients)
    }
}

extension Scenario.Workload {
    /// Whether its clients wait for responses.
    package var expectsAnswers: Bool { kind == .kv || kind == .propose }
}
