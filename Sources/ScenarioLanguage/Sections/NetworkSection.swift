import MeshCore

/// `network`: link conditions, the latency matrix between regions, and per-link rules.
enum NetworkSection {
    /// The words a line can begin with.
    static let words: [Bytes] = Scenario.LinkConditions.words + ["link", "schedule"]

    /// The words after `latency` that are not region names.
    static let latencyWords: [Bytes] = Scenario.Latency.forms.map { $0.word }

    static func readLine(_ parser: inout Parser) throws(Scenario.ParseError) {
        if parser.accept("link") { return try link(&parser) }
        if parser.accept("schedule") { return try schedule(&parser) }
        if isRegionAhead(parser) { return try region(&parser) }
        let first = parser.tokens[parser.position]
        var conditions = Scenario.LinkConditions()
        var heads: [Token] = []
        repeat {
            if let head = parser.current { heads.append(head) }
        } while try parser.acceptCondition(into: &conditions)
        guard !conditions.isEmpty else { throw parser.unknown("setting", in: "network", .setting) }
        let kinds = try parser.kinds()
        if !kinds.isEmpty {
            parser.scenario.network.rules.append(
                Scenario.LinkRule(kinds: kinds, conditions: conditions, location: parser.location(of: first)))
            return
        }
        guard parser.isAtEnd else { throw parser.unknown("setting", in: "network", .setting) }
        for head in heads { try parser.requireUnique(Bytes(parser.bytes(of: head)), in: "network", at: head) }
        parser.scenario.network.conditions.add(conditions)
    }

    /// The maximum number of entries in the latency matrix.
    private static var regionLimit: Int { 1_024 }

    /// Whether a line of the matrix comes next: `latency eu us 80ms`, `latency eu -> us 80ms`.
    private static func isRegionAhead(_ parser: Parser) -> Bool {
        guard parser.isAhead("latency"), parser.position + 2 < parser.tokens.count else { return false }
        let name = parser.tokens[parser.position + 1]
        let next = parser.tokens[parser.position + 2]
        for word in latencyWords where parser.matches(name, word) { return false }
        return name.kind == .word
            && (next.kind == .word || parser.isAhead("->", by: 2) || parser.isAhead("<->", by: 2))
    }

    private static func region(_ parser: inout Parser) throws(Scenario.ParseError) {
        let first = parser.tokens[parser.position]
        parser.advance()
        let from = try regionName(&parser)
        let isOneWay = parser.accept("->")
        if !isOneWay { _ = parser.accept("<->") }
        let to = try regionName(&parser)
        let entry = Scenario.RegionLatency(
            from: from, to: to, isBothWays: !isOneWay, latency: try parser.latency(),
            location: parser.location(of: first))
        guard parser.scenario.network.regions.count < regionLimit else {
            throw parser.error("a file has at most \(regionLimit) lines of the latency matrix", at: first)
        }
        for earlier in parser.scenario.network.regions where earlier.overlaps(entry) {
            throw parser.error("this pair of regions is already given on line \(earlier.location.line)", at: first)
        }
        parser.scenario.network.regions.append(entry)
    }

    private static func regionName(_ parser: inout Parser) throws(Scenario.ParseError) -> Bytes {
        let token = parser.current
        let name = try parser.name("the name of a region")
        if let token { parser.recordReference(.region(name), at: token) }
        return name
    }

    private static func schedule(_ parser: inout Parser) throws(Scenario.ParseError) {
        try parser.requireUnique("schedule", in: "network", at: parser.tokens[parser.position - 1])
        let template = Scenario.PrioritySchedule(depth: .fixed(1), delay: .fixed(.zero), period: .fixed(1))
        parser.scenario.network.schedule = try template.coded(by: &parser)
    }

    private static func link(_ parser: inout Parser) throws(Scenario.ParseError) {
        let first = parser.tokens[parser.position - 1]
        let links = try parser.links(.setup)
        let conditions = try parser.conditions()
        parser.scenario.network.rules.append(
            Scenario.LinkRule(
                links: links, kinds: try parser.kinds(), conditions: conditions, location: parser.location(of: first)))
    }

    static func write(_ network: Scenario.Network, to printer: inout ScenarioPrinter) {
        guard network != Scenario.Network() else { return }
        printer.beginSection("network")
        if !network.conditions.isEmpty {
            printer.beginSettings()
            printer.settings(network.conditions)
        }
        for region in network.regions {
            printer.newLine()
            printer.word("latency")
            printer.word(region.from)
            if !region.isBothWays { printer.word("->") }
            printer.word(region.to)
            printer.latency(region.latency)
        }
        if let schedule = network.schedule {
            printer.newLine()
            printer.word("schedule")
            _ = schedule.coded(by: &printer)
        }
        for rule in network.rules {
            printer.newLine()
            if rule.links != .every || rule.kinds.isEmpty {
                printer.word("link")
                printer.links(rule.links)
            }
            printer.settings(rule.conditions)
            printer.kinds(rule.kinds)
        }
    }
}

extension Scenario.RegionLatency {
    /// Whether both lines give a latency for the same pair in the same direction.
    fileprivate func overlaps(_ other: Scenario.RegionLatency) -> Bool {
        if from == other.from, to == other.to { return true }
        return from == other.to && to == other.from && (isBothWays || other.isBothWays)
    }
}

extension Scenario.PrioritySchedule {
    func coded<Coder: StatementCoder>(by c: inout Coder) throws(Coder.Failure) -> Scenario.PrioritySchedule {
        let depth = try c.setting(depth, .count, after: "pct depth")
        let delay = try c.setting(delay, .duration, after: "delay")
        return Scenario.PrioritySchedule(
            depth: depth, delay: delay, period: try c.setting(period, .count, after: "period"))
    }
}

extension Scenario.LinkConditions {
    /// Merges in the conditions of another statement, which take precedence.
    fileprivate mutating func add(_ other: Scenario.LinkConditions) {
        latency = other.latency ?? latency
        addedLatency = other.addedLatency ?? addedLatency
        loss = other.loss ?? loss
        duplicate = other.duplicate ?? duplicate
        reorder = other.reorder ?? reorder
        corrupt = other.corrupt ?? corrupt
        bandwidth = other.bandwidth ?? bandwidth
        queue = other.queue ?? queue
    }
}
