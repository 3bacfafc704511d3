import MeshCore

/// `timeline`: `at 2s crash leader`, `every 3s pause random 1`, `when leader elected clog leader -> any`, `chaos ...`.
enum TimelineSection {
    static func readLine(_ parser: inout Parser) throws(Scenario.ParseError) {
        let first = parser.tokens[parser.position]
        if parser.accept("chaos") { return try readChaos(&parser, at: first) }
        if isActionAhead(parser) { return try readWindowed(&parser, at: first) }
        guard let form = parser.ahead(among: Scenario.Trigger.forms) else { throw missingTriggerError(&parser) }
        let trigger = try form.coded(by: &parser)
        let action = try parser.action()
        var event = Scenario.TimelineEvent(trigger, action, location: parser.location(of: first))
        try parser.aim()
        event.aim = parser.lineAim
        let token = parser.current
        event.lasting = try parser.jitteredInterval(nil, ifAfter: "for")
        if event.lasting != nil, !action.canBeUndone {
            throw parser.error("this action cannot be undone, so it takes no \"for\"", at: token)
        }
        parser.scenario.timeline.append(.event(event))
    }

    /// Whether the line begins with an action and ends with `from` and `until`.
    private static func isActionAhead(_ parser: Parser) -> Bool {
        guard let token = parser.current, !ActionKeywords.starting(with: token, in: parser).isEmpty else {
            return false
        }
        var hasStart = false
        for token in parser.tokens where token.kind == .word {
            if parser.matches(token, "from") { hasStart = true }
            if parser.matches(token, "until") { return hasStart }
        }
        return false
    }

    /// Parses `disk full on leader from 5s until 9s`, which is short for `at 5s disk full on leader for 4s`.
    private static func readWindowed(_ parser: inout Parser, at first: Token) throws(Scenario.ParseError) {
        let action = try parser.action()
        guard parser.lineAim == nil else { throw parser.error("begin an aimed line with its time: at 5s", at: first) }
        guard action.canBeUndone else {
            throw parser.error("this action cannot be undone, so it takes no \"from\" and \"until\"", at: first)
        }
        guard case (.fixed(let from)?, .fixed(let until)?) = try parser.window(nil, nil) else {
            throw parser.error("write a random time as: at 5s..6s ... for 4s", at: first)
        }
        var event = Scenario.TimelineEvent(.at(.fixed(from)), action, location: parser.location(of: first))
        event.lasting = Scenario.JitteredInterval(.fixed(until - from))
        parser.scenario.timeline.append(.event(event))
    }

    /// The error for a line that does not start with a trigger.
    private static func missingTriggerError(_ parser: inout Parser) -> Scenario.ParseError {
        if let token = parser.current {
            for prefix in ActionKeywords.all where parser.matches(token, prefix.words[0]) {
                let example = "at 2s \(prefix.words[0].description) ..."
                return parser.error("a line of the timeline begins with its time: \(example)")
            }
        }
        return parser.unknown("word", in: "timeline", .action)
    }

    static func write(_ statement: Scenario.TimelineStatement, to printer: inout ScenarioPrinter) {
        switch statement {
        case .chaos(let chaos):
            printer.word("chaos")
            _ = chaos.coded(by: &printer)
        case .event(let event):
            _ = event.trigger.coded(by: &printer)
            printer.gap()
            printer.lineAim = event.aim
            printer.action(event.action)
            printer.aim()
            _ = printer.jitteredInterval(event.lasting, ifAfter: "for")
        }
    }

    /// Parses `partitions every ~2s lasting ~500ms from 5s until 20s` after `chaos`.
    private static func readChaos(_ parser: inout Parser, at first: Token) throws(Scenario.ParseError) {
        if let token = parser.current, let unsupported = parser.unsupportedWordError(token, in: .chaos) {
            throw unsupported
        }
        let placeholder = Scenario.JitteredInterval(.fixed(.zero))
        var chaos = try Scenario.Chaos(.partitions, every: placeholder, lasting: placeholder).coded(by: &parser)
        chaos.location = parser.location(of: first)
        parser.scenario.timeline.append(.chaos(chaos))
    }
}

extension Scenario.Trigger {
    /// The triggers by the first word of their line.
    static let forms: [(word: Bytes, value: Scenario.Trigger)] = [
        ("at", .at(.fixed(.zero))),
        ("every", .every(Scenario.Repetition(every: Scenario.JitteredInterval(.fixed(.zero))))),
        ("when", .when(Scenario.EventTrigger(to: .allClear))),
        ("whenever", .when(Scenario.EventTrigger(to: .allClear, isEachTime: true))),
    ]

    func coded<Coder: StatementCoder>(by c: inout Coder) throws(Coder.Failure) -> Scenario.Trigger {
        switch self {
        case .at(let time):
            try c.words("at")
            return try .at(c.moment(time, .time))
        case .every(var repetition):
            try c.words("every")
            repetition.period = try c.jitteredInterval(repetition.period)
            (repetition.from, repetition.until) = try c.window(repetition.from, repetition.until)
            return .every(repetition)
        case .when(var eventTrigger):
            try c.words(eventTrigger.isEachTime ? "whenever" : "when")
            eventTrigger.event = try c.event(eventTrigger.event)
            eventTrigger.after = try c.setting(eventTrigger.after, .duration, ifAfter: "after")
            (eventTrigger.from, eventTrigger.until) = try c.window(eventTrigger.from, eventTrigger.until)
            return .when(eventTrigger)
        }
    }
}

extension Scenario.Chaos {
    func coded<Coder: StatementCoder>(by c: inout Coder) throws(Coder.Failure) -> Scenario.Chaos {
        var coded = self
        let mode: Scenario.CrashMode? = if case .crashes(let mode) = kind { mode } else { nil }
        coded.kind = try c.choice(
            mode == nil ? kind : .crashes(.cleanly), among: Keywords.chaosKinds,
            "a kind of fault such as partitions or crashes"
        )
        if case .crashes = coded.kind { coded.kind = try .crashes(c.mode(mode ?? .cleanly)) }
        if try c.option("on", target != nil) { coded.target = try c.target(target ?? .all, as: .nodes) }
        try c.words("every")
        coded.every = try c.jitteredInterval(every)
        try c.words("lasting")
        coded.lasting = try c.jitteredInterval(lasting)
        coded.aim = try c.setting(aim, .count, ifAfter: "aimed")
        if coded.aim != nil, try c.option("restarting", restartsReceivers) {
            if coded.kind != .clogs { try c.reject("only clogs hold messages for a receiver that restarts") }
            coded.restartsReceivers = try c.words("receivers", true)
        }
        coded.limit = try c.setting(limit, .count, ifAfter: "times")
        (coded.from, coded.until) = try c.window(from, until)
        return coded
    }
}
