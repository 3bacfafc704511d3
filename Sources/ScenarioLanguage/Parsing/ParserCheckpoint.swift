import MeshCore

/// A snapshot of the parser's state before a line, used to backtrack and parse the line again.
struct ParserCheckpoint {
    // State that a line may modify before it fails to parse.
    private let section: Section?
    private let isSkipping: Bool
    private let seeds: Scenario.Seeds
    private let cluster: Scenario.Cluster
    private let conditions: Scenario.LinkConditions
    private let schedule: Scenario.PrioritySchedule?
    private let disk: Scenario.Disk
    private let budget: Scenario.Budget
    private let workloads: [Scenario.Workload]

    // The lengths of append-only lists: copying them before every line would take quadratic time.
    private let counts: [Int]

    /// Captures the parser's current state.
    init(_ parser: Parser) {
        let scenario = parser.scenario
        section = parser.section
        isSkipping = parser.isSkipping
        seeds = scenario.seeds
        cluster = scenario.cluster
        conditions = scenario.network.conditions
        schedule = scenario.network.schedule
        disk = scenario.disk
        budget = scenario.budget
        workloads = scenario.workloads
        counts = [
            parser.seenKeywords.count, parser.references.count, scenario.parserWarnings.count,
            scenario.network.regions.count,
            scenario.network.rules.count, scenario.timeline.count, scenario.expectations.count,
            scenario.variations.count, scenario.measures.count,
        ]
    }

    /// Rolls the parser back to the captured state.
    func restore(_ parser: inout Parser) {
        parser.section = section
        parser.isSkipping = isSkipping
        parser.scenario.seeds = seeds
        parser.scenario.cluster = cluster
        parser.scenario.network.conditions = conditions
        parser.scenario.network.schedule = schedule
        parser.scenario.disk = disk
        parser.scenario.budget = budget
        parser.scenario.workloads = workloads
        parser.seenKeywords.removeSubrange(counts[0]...)
        parser.references.removeSubrange(counts[1]...)
        parser.scenario.parserWarnings.removeSubrange(counts[2]...)
        parser.scenario.network.regions.removeSubrange(counts[3]...)
        parser.scenario.network.rules.removeSubrange(counts[4]...)
        parser.scenario.timeline.removeSubrange(counts[5]...)
        parser.scenario.expectations.removeSubrange(counts[6]...)
        parser.scenario.variations.removeSubrange(counts[7]...)
        parser.scenario.measures.removeSubrange(counts[8]...)
    }
}

/// A parse error in one line, with the context that error recovery needs.
struct LineError {
    let error: Scenario.ParseError

    /// The token indices from the offending token to the one at which parsing stopped.
    let tokenRange: ClosedRange<Int>

    /// The number of tokens left unparsed.
    let unparsedCount: Int

    /// Keywords that may have been omitted at the error, most likely first.
    let missing: [Bytes]

    /// Every word that the parser would have accepted there.
    let expectedWords: [Bytes]

    /// Captures an error in the parser's current line.
    init(_ error: Scenario.ParseError, in parser: Parser) {
        self.error = error
        let stop = min(parser.position, parser.tokens.count)
        let column = error.location.column
        let isAtStop = stop < parser.tokens.count && parser.tokens[stop].column == column
        let first = isAtStop ? stop : parser.tokens[..<stop].lastIndex { $0.column == column } ?? stop
        self.tokenRange = first...stop
        self.unparsedCount = parser.tokens.count - first
        var missing = parser.missing.map { [$0] } ?? []
        for word in LineError.prepositions where parser.expectedWords.contains(word) { missing.append(word) }
        self.missing = missing
        self.expectedWords = parser.expectedWords
    }

    /// Prepositions that authors often omit.
    private static let prepositions: [Bytes] = ["for", "on", "by", "to", "of", "at"]
}
