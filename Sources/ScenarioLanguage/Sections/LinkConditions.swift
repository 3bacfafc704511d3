import MeshCore

/// `latency uniform 1ms..10ms  loss 1%  duplicate 0.5%  reorder 2% by 5ms  corrupt 0.1%  bandwidth 10MiB/s  queue
/// 64KiB`, as the network, its rules and the timeline use them.
extension Scenario.LinkConditions: SettingList {
    mutating func code<Coder: StatementCoder>(by c: inout Coder) throws(Coder.Failure) {
        if try c.hasSetting("latency", latency != nil || addedLatency != nil) {
            (latency, addedLatency) = try c.latencies(latency, plus: addedLatency)
        }
        try c.field("loss", &loss, .share)
        try c.field("duplicate", &duplicate, .share)
        if try c.hasSetting("reorder", reorder != nil) {
            let share = try c.setting(reorder?.share ?? .fixed(.zero), .share)
            reorder = Scenario.Reorder(share: share, by: try c.setting(reorder?.by, .duration, ifAfter: "by"))
        }
        try c.field("corrupt", &corrupt, .share)
        try c.field("bandwidth", &bandwidth, .bandwidth)
        try c.field("queue", &queue, .size)
    }

    /// The keywords of the link conditions.
    static let words: [Bytes] = Scenario.LinkConditions().words
}

extension Parser {
    /// Parses one link condition if it comes next; each may appear once per statement.
    mutating func acceptCondition(
        into conditions: inout Scenario.LinkConditions
    ) throws(Scenario.ParseError) -> Bool {
        offerCompletions { _ in Scenario.LinkConditions.words.map { [$0] } }
        guard let token = current, token.kind == .word else { return false }
        return try acceptSetting(of: &conditions)
    }

    /// Parses all conditions that come next, at least one.
    mutating func conditions() throws(Scenario.ParseError) -> Scenario.LinkConditions {
        var conditions = Scenario.LinkConditions()
        while try acceptCondition(into: &conditions) {}
        if conditions.isEmpty { throw expected("a condition such as \"loss 5%\" or \"latency 80ms\"") }
        return conditions
    }

    /// Parses `of raft.vote, raft.append` if it comes next.
    mutating func kinds() throws(Scenario.ParseError) -> [Bytes] {
        guard accept("of") else { return [] }
        var kinds: [Bytes] = []
        repeat {
            let token = current
            offerCompletions { $0.vocabulary.kinds.map { [$0] } }
            let kind = try name("a kind of message such as raft.vote")
            if let token { try checkKind(kind, at: token) }
            if kinds.contains(kind) { throw error("\"\(kind.description)\" is given twice", at: token) }
            kinds.append(kind)
        } while accept(",")
        return kinds
    }

    /// Rejects a message kind that no protocol sends.
    private mutating func checkKind(_ kind: Bytes, at token: Token) throws(Scenario.ParseError) {
        let head = protocolName(of: kind.storage)
        for candidate in Keywords.protocols where candidate.word == head { require(candidate.value, for: token) }
        if head == vocabulary.custom?.name { require(.own, for: token) }
        guard !vocabulary.kinds.isEmpty, !vocabulary.kinds.contains(kind) else { return }
        for known in vocabulary.kinds where known.hasPrefix(Bytes(kind.storage + [0x2e])) { return }
        throw error(
            "no node sends messages of the kind \(displayText(token))", at: token,
            suggestion: nearest(to: kind.storage, among: vocabulary.kinds))
    }

    /// The part of a message kind before its first dot.
    func protocolName(of kind: [UInt8]) -> Bytes {
        var name: [UInt8] = []
        for byte in kind {
            if byte == 0x2e { break }
            name.append(byte)
        }
        return Bytes(name)
    }

    /// Parses `n1 -> n2` or `n1 <-> n2`; a target on its own means all of its links.
    mutating func links(_ use: TargetUse) throws(Scenario.ParseError) -> Scenario.Links {
        let from = try target(use)
        if accept("<->") { return Scenario.Links(from: from, to: try target(use), isBothWays: true) }
        if accept("->") { return Scenario.Links(from: from, to: try target(use)) }
        return from == .all || from == .any ? .every : Scenario.Links(from: from, to: .any, isBothWays: true)
    }

    /// Whether the next token is a number with a plus sign.
    private var isSignAhead: Bool {
        guard let token = current, token.kind == .number else { return false }
        return bytes(of: token).first == 0x2b
    }

    mutating func latencies(
        _: Scenario.Latency?, plus _: Scenario.Setting<Interval>?
    ) throws(Scenario.ParseError) -> (Scenario.Latency?, Scenario.Setting<Interval>?) {
        var latency = isAhead("plus") || isSignAhead ? nil : try latency()
        let added = try addedLatency()
        if latency == nil, added == nil { latency = try self.latency() }
        return (latency, added)
    }

    /// Parses `plus 100ms` or, in format 2, `+100ms`; returns `nil` if neither comes next.
    private mutating func addedLatency() throws(Scenario.ParseError) -> Scenario.Setting<Interval>? {
        guard let token = current else { return nil }
        if accept("plus") { return try setting(.duration) }
        guard isSignAhead else { return nil }
        guard scenario.format == 1 else { return try setting(.duration) }
        let length = Bytes(Array(bytes(of: token).dropFirst())).description
        warnAboutFormat1Spelling(
            "format 1 replaces the latency in force by \(length), format 2 adds to it: "
                + "write \"latency \(length)\" or \"latency plus \(length)\"", at: token)
        return nil
    }

    /// Parses a latency distribution: `constant 5ms`, `uniform 1ms..10ms`, or the short forms `5ms` and `1ms..10ms`.
    mutating func latency(
        _: Scenario.Latency = Scenario.Latency.forms[0].value
    ) throws(Scenario.ParseError) -> Scenario.Latency {
        if let token = current, token.kind == .number {
            let range = try intervalRange(.time)
            return range.low == range.high ? .constant(.fixed(range.low)) : .uniform(range)
        }
        guard let latency = ahead(among: Scenario.Latency.forms) else {
            throw expected("a latency such as \"5ms\" or \"uniform 1ms..10ms\"")
        }
        return try latency.coded(by: &self)
    }
}

extension Scenario.Latency {
    static let forms: [(word: Bytes, value: Scenario.Latency)] = [
        ("constant", .constant(.fixed(.zero))), ("uniform", .uniform(.zero)),
        ("exponential", .exponential(minimum: .fixed(.zero), mean: .fixed(.zero))),
        ("lognormal", .lognormal(median: .fixed(.zero), spread: .fixed(Scenario.Factor(thousandths: 1_000)))),
        ("bimodal", .bimodal(fast: .zero, slow: .zero, share: .fixed(.zero))),
    ]

    func coded<Coder: StatementCoder>(by c: inout Coder) throws(Coder.Failure) -> Scenario.Latency {
        switch self {
        case .constant(let length): return try .constant(c.setting(length, .time, after: "constant"))
        case .uniform(let lengths): return try .uniform(c.range(lengths, after: "uniform"))
        case .exponential(let minimum, let mean):
            let minimum = try c.setting(minimum, .time, after: "exponential min")
            let mean = try c.setting(mean, .time, after: "mean")
            if mean.value < minimum.highest { try c.reject("the mean cannot be below the minimum") }
            return .exponential(minimum: minimum, mean: mean)
        case .lognormal(let median, let spread):
            let median = try c.setting(median, .time, after: "lognormal median")
            return try .lognormal(median: median, spread: c.setting(spread, .factor, after: "spread"))
        case .bimodal(let fast, let slow, let share):
            let fast = try c.range(fast, after: "bimodal fast")
            let slow = try c.range(slow, after: "slow")
            return try .bimodal(fast: fast, slow: slow, share: c.setting(share, .share, after: "share"))
        }
    }
}

extension ScenarioPrinter {
    /// Writes `n1 -> n2`.
    @discardableResult
    mutating func links(_ links: Scenario.Links) -> Scenario.Links {
        target(links.from)
        word(links.isBothWays ? "<->" : "->")
        target(links.to)
        return links
    }

    /// Writes `of raft.vote, raft.append`.
    mutating func kinds(_ kinds: [Bytes]) {
        for index in 0..<kinds.count {
            if index == 0 { word("of") } else { attach(",") }
            word(kinds[index])
        }
    }
}
