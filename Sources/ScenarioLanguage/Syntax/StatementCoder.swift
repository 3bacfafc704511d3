import MeshCore

/// A visitor that walks a statement in source order and returns a new value for each operand.
///
/// The syntax of a statement is defined once against this protocol. The parser returns the values in the file, the
/// sampler returns settings without ranges, and the printer returns the values that it printed. An operand that a coder
/// does not handle is left unchanged.
protocol StatementCoder {
    associatedtype Failure: Error

    /// Codes mandatory keywords.
    mutating func words(_ words: Bytes) throws(Failure)

    /// Whether the optional clause that starts with this keyword is present; without a keyword, whether the line
    /// continues.
    mutating func option(_ word: Bytes?, _ isPresent: Bool) throws(Failure) -> Bool

    /// Whether a setting of a ``SettingList`` is present.
    mutating func hasSetting(_ word: Bytes, _ isPresent: Bool) throws(Failure) -> Bool
    /// Starts a new line for the following settings, separated by two spaces if `hasGaps` is true.
    mutating func nextLine(hasGaps: Bool)

    mutating func target(_ target: Scenario.Target, as use: Parser.TargetUse) throws(Failure) -> Scenario.Target
    /// A place for the aim of the current line, which takes the first.
    mutating func aim() throws(Failure)
    /// The nodes that receive a request instead of the leader.
    mutating func recipient(_ target: Scenario.Target?) throws(Failure) -> Scenario.Target?
    /// The groups of a partition.
    mutating func groups(_ groups: [Scenario.Target]) throws(Failure) -> [Scenario.Target]
    mutating func links(_ links: Scenario.Links) throws(Failure) -> Scenario.Links
    mutating func rule(_ rule: Scenario.LinkRule) throws(Failure) -> Scenario.LinkRule
    @discardableResult
    mutating func latency(_ latency: Scenario.Latency) throws(Failure) -> Scenario.Latency
    /// A latency, an added latency, or both.
    mutating func latencies(
        _ latency: Scenario.Latency?, plus added: Scenario.Setting<Interval>?
    ) throws(Failure) -> (Scenario.Latency?, Scenario.Setting<Interval>?)
    mutating func event(_ event: Scenario.Event) throws(Failure) -> Scenario.Event
    /// An event with an optional window.
    mutating func windowedEvent(_ event: Scenario.Event) throws(Failure) -> Scenario.Event
    mutating func condition(_ condition: Scenario.Condition) throws(Failure) -> Scenario.Condition
    mutating func comparison(_ comparison: Scenario.Comparison) throws(Failure) -> Scenario.Comparison
    /// The name of a checker.
    mutating func checker(_ name: Bytes) throws(Failure) -> Bytes
    mutating func digest(_ value: UInt64) throws(Failure) -> UInt64
    /// The operation mix of a workload, for built-in and for custom operations.
    mutating func mix(of workload: Scenario.Workload) throws(Failure) -> ([Scenario.MixShare], [Scenario.CustomShare])
    /// A list of numbers and ranges: `3, 7..9`.
    mutating func numbers(_ ranges: [Scenario.SeedRange]) throws(Failure) -> [Scenario.SeedRange]
    /// Any one word.
    mutating func name(_ name: Bytes, _ what: String) throws(Failure) -> Bytes

    mutating func setting<Value>(
        _ setting: Scenario.Setting<Value>, _ dimension: Dimension
    ) throws(Failure) -> Scenario.Setting<Value>
    /// Called when an optional setting is absent.
    mutating func skipSetting()
    /// A time that must not be after the end of the run.
    mutating func moment(
        _ moment: Scenario.Setting<Interval>, _ dimension: Dimension
    ) throws(Failure) -> Scenario.Setting<Interval>
    /// A clock offset, written with its sign.
    mutating func difference(_ setting: Scenario.Setting<Interval>) throws(Failure) -> Scenario.Setting<Interval>
    mutating func range(
        _ range: Scenario.IntervalRange, _ dimension: Dimension
    ) throws(Failure) -> Scenario.IntervalRange
    mutating func number(_ number: UInt64, _ what: String) throws(Failure) -> UInt64
    mutating func text(_ text: Bytes, _ what: String) throws(Failure) -> Bytes
    /// A string that must not be empty.
    mutating func key(_ key: Bytes) throws(Failure) -> Bytes

    /// One of several words; without `what` the word is optional, and the first is the default.
    mutating func choice<Value: Equatable & Sendable>(
        _ value: Value, among cases: [(word: Bytes, value: Value)], _ what: String?
    ) throws(Failure) -> Value
    /// The form whose word comes next; the word itself is not consumed.
    mutating func form<Value: Sendable>(
        _ value: Value, among forms: [(word: Bytes, value: Value)], _ what: String
    ) throws(Failure) -> Value

    /// Reports an error in the source; only the parser implements this.
    mutating func reject(_ message: String) throws(Failure)

    /// Returns an operand that the coder does not handle.
    mutating func passThrough<Value>(_ value: Value) -> Value
}

extension StatementCoder {
    mutating func words(_ words: Bytes) throws(Failure) {}
    mutating func nextLine(hasGaps: Bool) {}
    mutating func skipSetting() {}
    mutating func aim() throws(Failure) {}
    mutating func reject(_ message: String) throws(Failure) {}
    mutating func passThrough<Value>(_ value: Value) -> Value { value }

    mutating func option(_ word: Bytes?, _ isPresent: Bool) throws(Failure) -> Bool { passThrough(isPresent) }
    mutating func hasSetting(_ word: Bytes, _ isPresent: Bool) throws(Failure) -> Bool { try option(word, isPresent) }

    mutating func target(_ target: Scenario.Target, as use: Parser.TargetUse) throws(Failure) -> Scenario.Target {
        passThrough(target)
    }

    mutating func recipient(_ target: Scenario.Target?) throws(Failure) -> Scenario.Target? {
        guard try option("on", target != nil) else { return nil }
        return try self.target(target ?? .leader, as: .nodes)
    }

    mutating func groups(_ groups: [Scenario.Target]) throws(Failure) -> [Scenario.Target] {
        var coded: [Scenario.Target] = []
        for group in groups { coded.append(try target(group, as: .links)) }
        return coded
    }

    mutating func links(_ links: Scenario.Links) throws(Failure) -> Scenario.Links {
        let from = try target(links.from, as: .links)
        return Scenario.Links(from: from, to: try target(links.to, as: .links), isBothWays: links.isBothWays)
    }

    mutating func rule(_ rule: Scenario.LinkRule) throws(Failure) -> Scenario.LinkRule {
        var coded = rule
        coded.links = try links(rule.links)
        return coded
    }

    @discardableResult
    mutating func latency(_ latency: Scenario.Latency) throws(Failure) -> Scenario.Latency {
        try latency.coded(by: &self)
    }

    mutating func latencies(
        _ latency: Scenario.Latency?, plus added: Scenario.Setting<Interval>?
    ) throws(Failure) -> (Scenario.Latency?, Scenario.Setting<Interval>?) {
        var coded = latency
        if let latency { coded = try self.latency(latency) }
        return (coded, try setting(added, .duration, ifAfter: "plus"))
    }

    mutating func event(_ event: Scenario.Event) throws(Failure) -> Scenario.Event { try event.coded(by: &self) }

    mutating func windowedEvent(_ event: Scenario.Event) throws(Failure) -> Scenario.Event { try self.event(event) }

    mutating func condition(_ condition: Scenario.Condition) throws(Failure) -> Scenario.Condition {
        try condition.coded(by: &self)
    }

    mutating func comparison(_ comparison: Scenario.Comparison) throws(Failure) -> Scenario.Comparison {
        try comparison.coded(by: &self)
    }

    mutating func checker(_ name: Bytes) throws(Failure) -> Bytes { try words(name, name) }
    mutating func name(_ name: Bytes, _ what: String) throws(Failure) -> Bytes { try words(name, name) }

    mutating func numbers(_ ranges: [Scenario.SeedRange]) throws(Failure) -> [Scenario.SeedRange] {
        let texts = ranges.map { $0.first == $0.last ? "\($0.first)" : "\($0.first)..\($0.last)" }
        return try words(Bytes(texts.joined(separator: ", ")), ranges)
    }

    mutating func digest(_ value: UInt64) throws(Failure) -> UInt64 { try words(Bytes(hexadecimal(value)), value) }

    mutating func mix(
        of workload: Scenario.Workload
    ) throws(Failure) -> ([Scenario.MixShare], [Scenario.CustomShare]) { (workload.mix, workload.customMix) }

    mutating func setting<Value>(
        _ setting: Scenario.Setting<Value>, _ dimension: Dimension
    ) throws(Failure) -> Scenario.Setting<Value> { passThrough(setting) }

    mutating func moment(
        _ moment: Scenario.Setting<Interval>, _ dimension: Dimension
    ) throws(Failure) -> Scenario.Setting<Interval> { try setting(moment, dimension) }

    mutating func difference(_ setting: Scenario.Setting<Interval>) throws(Failure) -> Scenario.Setting<Interval> {
        try self.setting(setting, .difference)
    }

    mutating func range(
        _ range: Scenario.IntervalRange, _ dimension: Dimension
    ) throws(Failure) -> Scenario.IntervalRange { passThrough(range) }

    mutating func number(_ number: UInt64, _ what: String) throws(Failure) -> UInt64 { passThrough(number) }
    mutating func text(_ text: Bytes, _ what: String) throws(Failure) -> Bytes { passThrough(text) }
    mutating func key(_ key: Bytes) throws(Failure) -> Bytes { try text(key, "a key") }

    mutating func choice<Value: Equatable & Sendable>(
        _ value: Value, among cases: [(word: Bytes, value: Value)], _ what: String?
    ) throws(Failure) -> Value { passThrough(value) }

    mutating func form<Value: Sendable>(
        _ value: Value, among forms: [(word: Bytes, value: Value)], _ what: String
    ) throws(Failure) -> Value { passThrough(value) }
}

// MARK: - Operands after keywords

extension StatementCoder {
    /// A statement without operands.
    mutating func words<Value>(_ words: Bytes, _ value: Value) throws(Failure) -> Value {
        try self.words(words)
        return value
    }

    mutating func target(
        _ target: Scenario.Target, after words: Bytes, as use: Parser.TargetUse = .nodes
    ) throws(Failure) -> Scenario.Target {
        try self.words(words)
        return try self.target(target, as: use)
    }

    mutating func links(_ links: Scenario.Links, after words: Bytes) throws(Failure) -> Scenario.Links {
        try self.words(words)
        return try self.links(links)
    }

    /// Optional links.
    mutating func links(_ links: Scenario.Links?, after words: Bytes) throws(Failure) -> Scenario.Links? {
        try self.words(words)
        guard try option(nil, links != nil) else { return nil }
        return try self.links(links ?? .every)
    }

    mutating func setting<Value>(
        _ setting: Scenario.Setting<Value>, _ dimension: Dimension, after words: Bytes
    ) throws(Failure) -> Scenario.Setting<Value> {
        try self.words(words)
        return try self.setting(setting, dimension)
    }

    mutating func setting<Value>(
        _ setting: Scenario.Setting<Value>?, _ dimension: Dimension, ifAfter word: Bytes
    ) throws(Failure) -> Scenario.Setting<Value>? {
        guard try option(word, setting != nil) else {
            skipSetting()
            return nil
        }
        return try self.setting(setting ?? .fixed(Value(smallestUnits: 0)), dimension)
    }

    mutating func range(
        _ range: Scenario.IntervalRange, _ dimension: Dimension = .time, after words: Bytes
    ) throws(Failure) -> Scenario.IntervalRange {
        try self.words(words)
        return try self.range(range, dimension)
    }

    mutating func number(_ number: UInt64, _ what: String, after words: Bytes) throws(Failure) -> UInt64 {
        try self.words(words)
        return try self.number(number, what)
    }

    mutating func text(_ text: Bytes, _ what: String, after words: Bytes) throws(Failure) -> Bytes {
        try self.words(words)
        return try self.text(text, what)
    }

    mutating func key(_ key: Bytes, after words: Bytes) throws(Failure) -> Bytes {
        try self.words(words)
        return try self.key(key)
    }
}

// MARK: - Times

extension StatementCoder {
    /// An exact or jittered duration: `2s`, `~2s`.
    mutating func jitteredInterval(_ jitteredInterval: Scenario.JitteredInterval) throws(Failure)
        -> Scenario.JitteredInterval
    {
        let isApproximate = try option("~", jitteredInterval.isApproximate)
        return Scenario.JitteredInterval(try setting(jitteredInterval.length, .duration), isApproximate: isApproximate)
    }

    mutating func jitteredInterval(_ jitteredInterval: Scenario.JitteredInterval?, ifAfter word: Bytes) throws(Failure)
        -> Scenario.JitteredInterval?
    {
        guard try option(word, jitteredInterval != nil) else { return nil }
        return try self.jitteredInterval(jitteredInterval ?? Scenario.JitteredInterval(.fixed(.zero)))
    }

    /// `from 5s until 20s`, of which either half may be missing.
    mutating func window(
        _ from: Scenario.Setting<Interval>?, _ until: Scenario.Setting<Interval>?
    ) throws(Failure) -> (from: Scenario.Setting<Interval>?, until: Scenario.Setting<Interval>?) {
        let from = try moment(from, ifAfter: "from")
        let until = try moment(until, ifAfter: "until")
        try checkWindow(from, until)
        return (from, until)
    }

    private mutating func moment(
        _ moment: Scenario.Setting<Interval>?, ifAfter word: Bytes
    ) throws(Failure) -> Scenario.Setting<Interval>? {
        guard try option(word, moment != nil) else {
            skipSetting()
            return nil
        }
        return try self.moment(moment ?? .fixed(.zero), .time)
    }

    /// Rejects a window that does not end after it starts, at the last token parsed.
    mutating func checkWindow(
        _ from: Scenario.Setting<Interval>?, _ until: Scenario.Setting<Interval>?
    ) throws(Failure) {
        guard let from, let until, from.highest >= until.value else { return }
        try reject("\"until \(until.value)\" must come after \"from \(from.highest)\"")
    }
}
