import MeshCore

/// The leading keywords of an action, with an example action that starts with them.
struct ActionKeywords: Sendable {
    let words: [Bytes]
    let action: Scenario.Action

    static let all: [ActionKeywords] = {
        var prefixes: [ActionKeywords] = []
        for info in ActionInfo.all {
            for form in info.forms {
                var collector = PrefixCollector()
                _ = form.action.coded(by: &collector)
                for words in collector.prefixes where !prefixes.contains(where: { $0.words == words }) {
                    prefixes.append(ActionKeywords(words: words, action: form.action))
                }
            }
        }
        return prefixes
    }()

    private static let firstWords: [Bytes] = all.map { $0.words[0] }

    /// Returns those whose first word is this token, without copying the actions of the others.
    static func starting(with token: Token, in parser: Parser) -> [ActionKeywords] {
        firstWords.indices.filter { parser.matches(token, firstWords[$0]) }.map { all[$0] }
    }

    /// Whether its first words alone mean something else: `kill n1` is a crash, and a group may be called `clients`.
    var needsAllWords: Bool { action.kind == .killProcess || action.kind == .pauseClients }

    /// Returns how many of the keywords match the parser's next tokens.
    func match(_ parser: Parser) -> Int {
        var count = 0
        while count < words.count, parser.isAhead(words[count], by: count) { count += 1 }
        return count
    }
}

/// Collects the keywords that precede an action's first operand.
private struct PrefixCollector: StatementCoder {
    typealias Failure = Never

    var prefixes: [[Bytes]] = [[]]
    private var isComplete = false

    mutating func words(_ words: Bytes) { if !isComplete { prefixes[0] += words.words } }
    mutating func passThrough<Value>(_ value: Value) -> Value {
        isComplete = true
        return value
    }

    mutating func rule(_ rule: Scenario.LinkRule) -> Scenario.LinkRule {
        prefixes = Scenario.LinkConditions.words.map { [$0] }
        isComplete = true
        return rule
    }
}

extension Parser {
    /// Parses an action, choosing the prefix with the longest match.
    package mutating func action() throws(Scenario.ParseError) -> Scenario.Action {
        offerCompletions { _ in ActionKeywords.all.map { $0.words } }
        guard let first = current, first.kind == .word else { throw expected("an action such as \"crash leader\"") }
        var best: (head: ActionKeywords, count: Int)?
        let candidates: [ActionKeywords] = ActionKeywords.starting(with: first, in: self).filter {
            !$0.needsAllWords || $0.match(self) == $0.words.count
        }
        for prefix in candidates {
            let count = prefix.match(self)
            let isBetter = best.map { count > $0.count || (count == $0.count && prefix.words.count == count) } ?? true
            if count > 0, isBetter { best = (prefix, count) }
        }
        guard let (prefix, count) = best else {
            if let unsupported = unsupportedWordError(first, in: .action) { throw unsupported }
            expectedWords += ActionKeywords.all.map { $0.words[0] }
            throw error("unknown action \(displayText(first))", suggestion: suggestion())
        }
        // The keywords with which other actions continue after the same prefix.
        var others: [Bytes] = []
        for other in candidates where other.words.count > count && other.match(self) == count {
            if !others.contains(other.words[count]) { others.append(other.words[count]) }
        }
        let end = position + count
        if prefix.words.count > count, others.count > 1 {
            position = end
            expectedWords = others
            throw expected(Self.list(others))
        }
        require(oneOf: prefix.action.info.needs, for: first)
        let action = try prefix.action.coded(by: &self)
        if position == end { expectedWords += others }
        return action
    }

    /// Formats alternatives as `"a", "b" or "c"`.
    private static func list(_ words: [Bytes]) -> String {
        var text = ""
        for index in words.indices {
            if index > 0 { text += index == words.count - 1 ? " or " : ", " }
            text += "\"\(words[index].description)\""
        }
        return text
    }
}

// MARK: - Operands

extension Parser: StatementCoder {
    typealias Failure = Scenario.ParseError

    mutating func words(_ words: Bytes) throws(Scenario.ParseError) {
        for word in words.words { try expect(word) }
    }

    mutating func option(_ word: Bytes?, _: Bool) throws(Scenario.ParseError) -> Bool {
        guard let word else { return !isAtEnd }
        return accept(word)
    }

    mutating func target(_: Scenario.Target, as use: TargetUse) throws(Scenario.ParseError) -> Scenario.Target {
        try target(use)
    }

    mutating func groups(_: [Scenario.Target]) throws(Scenario.ParseError) -> [Scenario.Target] {
        let first = current
        var groups: [Scenario.Target] = []
        var named: [[NamedTarget]] = []
        repeat {
            namedTargets.removeAll()
            groups.append(try target(.links))
            named.append(namedTargets)
        } while accept("|")
        if let first { recordReference(.partition(named), at: first) }
        return groups
    }

    mutating func links(_: Scenario.Links) throws(Scenario.ParseError) -> Scenario.Links { try links(.links) }

    mutating func rule(_: Scenario.LinkRule) throws(Scenario.ParseError) -> Scenario.LinkRule {
        let location = here
        let conditions = try conditions()
        let links = accept("on") ? try links(.links) : .every
        return Scenario.LinkRule(links: links, kinds: try kinds(), conditions: conditions, location: location)
    }

    mutating func setting<Value>(
        _: Scenario.Setting<Value>, _ dimension: Dimension
    ) throws(Scenario.ParseError) -> Scenario.Setting<Value> { try setting(dimension) }

    mutating func range(
        _: Scenario.IntervalRange, _ dimension: Dimension
    ) throws(Scenario.ParseError) -> Scenario.IntervalRange { try intervalRange(dimension) }

    mutating func event(_: Scenario.Event) throws(Scenario.ParseError) -> Scenario.Event { try event() }

    mutating func condition(_: Scenario.Condition) throws(Scenario.ParseError) -> Scenario.Condition { try condition() }

    mutating func comparison(_: Scenario.Comparison) throws(Scenario.ParseError) -> Scenario.Comparison {
        try comparison()
    }

    mutating func moment(
        _: Scenario.Setting<Interval>, _ dimension: Dimension
    ) throws(Scenario.ParseError) -> Scenario.Setting<Interval> {
        let token = current
        let moment: Scenario.Setting<Interval> = try setting(dimension)
        if let token { recordReference(.moment(moment.value), at: token) }
        return moment
    }

    mutating func number(_: UInt64, _ what: String) throws(Scenario.ParseError) -> UInt64 { try wholeNumber(what) }
    mutating func text(_: Bytes, _ what: String) throws(Scenario.ParseError) -> Bytes { try string(what) }
    mutating func key(_: Bytes) throws(Scenario.ParseError) -> Bytes { try key() }
    mutating func name(_: Bytes, _ what: String) throws(Scenario.ParseError) -> Bytes { try name(what) }

    mutating func numbers(_: [Scenario.SeedRange]) throws(Scenario.ParseError) -> [Scenario.SeedRange] {
        var ranges: [Scenario.SeedRange] = []
        repeat {
            let token = current
            let first = try wholeNumber("the number of an operation, such as 3 or 7..9")
            let last = accept("..") ? try wholeNumber("the number of an operation") : first
            guard first > ranges.last?.last ?? 0, first <= last else {
                throw error("operations are numbered from 1, and listed in ascending order", at: token)
            }
            ranges.append(Scenario.SeedRange(first, last))
        } while accept(",")
        return ranges
    }

    mutating func choice<Value: Equatable & Sendable>(
        _: Value, among cases: [(word: Bytes, value: Value)], _ what: String?
    ) throws(Scenario.ParseError) -> Value {
        for candidate in cases {
            let words = candidate.word.words
            guard accept(words[0]) else { continue }
            for word in words.dropFirst() { try expect(word) }
            return candidate.value
        }
        if let what { throw expected(what) }
        return cases[0].value
    }

    mutating func form<Value: Sendable>(
        _: Value, among forms: [(word: Bytes, value: Value)], _ what: String
    ) throws(Scenario.ParseError) -> Value {
        if let form = ahead(among: forms) { return form }
        throw expected(what)
    }

    mutating func reject(_ message: String) throws(Scenario.ParseError) {
        throw error(message, at: tokens[position - 1])
    }
}
