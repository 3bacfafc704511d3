import MeshCore

extension Parser {
    /// Whether the next tokens are a metric and cannot be an event.
    ///
    /// `leader changes` alone is an event, `leader changes <= 3` a comparison.
    var isMetricAhead: Bool {
        if isAhead("time"), isAhead("until", by: 1) { return true }
        for statistic in Keywords.statistics where isAhead(statistic.word) { return true }
        guard let (_, count) = metricName else { return false }
        if isAhead("per", by: count) { return true }
        for relation in Keywords.relations where isAhead(relation.word, by: count) { return true }
        return false
    }

    /// Whether the words of a metric come next.
    var isMetricKnown: Bool { isMetricAhead || metricName != nil }

    /// The longest metric of the vocabulary that comes next, and the number of its tokens.
    private var metricName: (name: Scenario.Vocabulary.MetricName, count: Int)? {
        var best: (name: Scenario.Vocabulary.MetricName, count: Int)?
        for metric in vocabulary.metrics where metric.words.count > best?.count ?? 0 && startsWith(metric.words) {
            best = (metric, metric.words.count)
        }
        return best
    }

    private func startsWith(_ words: [Bytes]) -> Bool {
        for index in 0..<words.count where !isAhead(words[index], by: index) { return false }
        return true
    }

    /// Parses a metric, and returns it with the unit of its values.
    package mutating func metric() throws(Scenario.ParseError) -> (metric: Scenario.Metric, unit: Scenario.MetricUnit) {
        if isAhead("time"), isAhead("until", by: 1) {
            advance()
            advance()
            let condition = try condition()
            return (.timeUntil(condition, after: accept("after") ? try startEvent() : nil), .time)
        }
        let first = current
        let statistic = accept(Keywords.statistics)
        guard let (name, count) = metricName else {
            expectedWords.append("time until")
            for candidate in vocabulary.metrics { expectedWords.append(candidate.name) }
            throw expected("a metric such as elections or messages per node")
        }
        for _ in 0..<count { advance() }
        if statistic != nil, !name.isSampled {
            throw error(
                "\"\(name.name.description)\" is a single number: it has no \(first.map(displayText) ?? "")", at: first)
        }
        let per = accept("per") ? try choose(Keywords.divisors, "\"node\" or \"second\"") : nil
        return (.named(name.name, statistic: statistic, per: per), name.unit)
    }

    /// Parses the event from which a time counts; a bound after `leader changes` belongs to that time.
    private mutating func startEvent() throws(Scenario.ParseError) -> Scenario.Event {
        for phrase in Parser.eventPhrases where phrase.event == .leaderChanges {
            if let event = try accept(phrase) { return event }
        }
        return try event()
    }

    /// Parses a comparison, such as `elections <= 12`.
    package mutating func comparison() throws(Scenario.ParseError) -> Scenario.Comparison {
        let (metric, unit) = try metric()
        let relation = try choose(Keywords.relations, "a comparison such as <=")
        return Scenario.Comparison(metric, relation, try bound(unit))
    }

    /// Parses a number in the unit of a metric.
    private mutating func bound(_ unit: Scenario.MetricUnit) throws(Scenario.ParseError) -> Scenario.Quantity {
        switch unit {
        case .count: return .count(try quantity(.number))
        case .time: return .time(Interval(nanoseconds: try quantity(.time)))
        case .size: return .size(Scenario.Size(bytes: try quantity(.size)))
        case .share: return .share(Ratio(millionths: try quantity(.share)))
        }
    }
}
