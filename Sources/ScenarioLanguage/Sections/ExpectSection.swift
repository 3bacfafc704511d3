import MeshCore

/// `expect`: `always raft-safety`, `never leader lost`, `within 2s after heal: one leader`, `elections <= 12`, ...
enum ExpectSection {
    static func readLine(_ parser: inout Parser) throws(Scenario.ParseError) {
        let first = parser.tokens[parser.position]
        let claim: Scenario.Claim
        parser.offerCompletions { $0.metricPhrases }
        if parser.isMetricKnown {
            claim = .compares(try parser.comparison())
        } else if let form = parser.ahead(among: Scenario.Claim.forms) {
            claim = try form.coded(by: &parser)
        } else {
            for metric in parser.vocabulary.metrics { parser.expectedWords.append(metric.name) }
            throw parser.unknown("word", in: "expect", .checker)
        }
        var expectation = Scenario.Expectation(claim, location: parser.location(of: first))
        if case .digest = claim, parser.accept("version") {
            expectation.digestVersion = try parser.wholeNumber("a version of digests such as 1")
        }
        parser.scenario.expectations.append(expectation)
    }

    static func write(_ expectation: Scenario.Expectation, to printer: inout ScenarioPrinter) {
        _ = expectation.claim.coded(by: &printer)
        guard expectation.digestVersion != 1 else { return }
        printer.word("version")
        printer.text("\(expectation.digestVersion)")
    }
}

extension Parser {
    mutating func checker(_: Bytes) throws(Scenario.ParseError) -> Bytes {
        let token = current
        offerCompletions { $0.vocabulary.checkers.map { [$0.name] } }
        let name = try name("a checker such as raft-safety")
        guard let token else { return name }
        if let unsupported = unsupportedWordError(token, in: .checker) { throw unsupported }
        for checker in vocabulary.checkers where checker.name == name {
            require(oneOf: checker.needs, for: token)
            return name
        }
        let near = nearest(to: name.storage, among: vocabulary.checkers.map { $0.name })
        throw error("unknown checker \(displayText(token))", at: token, suggestion: near)
    }

    /// Parses a digest: sixteen hexadecimal digits.
    mutating func digest(_: UInt64) throws(Scenario.ParseError) -> UInt64 {
        guard let token = current, token.kind != .string, bytes(of: token).count == 16 else {
            throw expected("a digest of sixteen hexadecimal digits")
        }
        var value: UInt64 = 0
        for byte in bytes(of: token) {
            guard let digit = hexadecimalDigit(byte) else {
                throw expected("a digest of sixteen hexadecimal digits")
            }
            value = value << 4 | UInt64(digit)
        }
        advance()
        return value
    }
}

/// `measure`: one metric per line.
enum MeasureSection {
    /// The maximum number of metrics in a benchmark table.
    private static var limit: Int { 64 }

    static func readLine(_ parser: inout Parser) throws(Scenario.ParseError) {
        let first = parser.tokens[parser.position]
        parser.offerCompletions { $0.metricPhrases }
        if first.kind == .word, !parser.isMetricKnown {
            for metric in parser.vocabulary.metrics { parser.expectedWords.append(metric.name) }
            throw parser.unknown("metric", in: "measure", .setting)
        }
        let metric = try parser.metric().metric
        let measure = Scenario.Measure(metric, location: parser.location(of: first))
        guard parser.scenario.measures.count < limit else {
            throw parser.error("a file has at most \(limit) measures", at: first)
        }
        for earlier in parser.scenario.measures where earlier == measure {
            throw parser.error("this is already measured on line \(earlier.location.line)", at: first)
        }
        parser.scenario.measures.append(measure)
    }
}
