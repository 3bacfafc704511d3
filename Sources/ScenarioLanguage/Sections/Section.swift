import MeshCore

/// A top-level keyword and the parsers for the lines that belong to it.
struct Section: Sendable {
    var word: Bytes

    /// The keywords that start the section's lines, used to diagnose a misplaced line.
    var lineWords: [Bytes] = []

    /// Whether the section may appear more than once in a file.
    var mayRepeat = false

    /// Parses the rest of a one-line statement, or initializes a section.
    var open: @Sendable (inout Parser) throws(Scenario.ParseError) -> Void = { _ in }

    /// Parses a line that belongs to the section; `nil` when the section is one line.
    ///
    /// Any tokens after the section's keyword count as its first line.
    var readLine: (@Sendable (inout Parser) throws(Scenario.ParseError) -> Void)?

    /// All top-level sections and statements.
    static let all: [Section] = [
        Section(word: "scenario", open: HeaderSection.title),
        Section(word: "about", open: HeaderSection.about),
        Section(word: "format", open: HeaderSection.format),
        Section(word: "seed", mayRepeat: true, open: HeaderSection.seeds),
        Section(word: "seeds", mayRepeat: true, open: HeaderSection.seeds),
        Section(word: "duration", open: HeaderSection.duration),
        Section(word: "budget", open: { $0.scenario.budget.location = $0.start }, readLine: BudgetSection.readLine),
        Section(
            word: "cluster", lineWords: ClusterSection.forms.map { $0.word },
            open: { $0.scenario.cluster.location = $0.start }, readLine: ClusterSection.readLine),
        Section(
            word: "network", lineWords: NetworkSection.words, open: { $0.scenario.network.location = $0.start },
            readLine: NetworkSection.readLine),
        Section(
            word: "disk", lineWords: Scenario.Disk().words, open: { $0.scenario.disk.location = $0.start },
            readLine: DiskSection.readLine),
        Section(
            word: "workload", lineWords: WorkloadSection.words, mayRepeat: true, open: WorkloadSection.open,
            readLine: WorkloadSection.readLine),
        Section(
            word: "timeline", lineWords: Scenario.Trigger.forms.map { $0.word }, readLine: TimelineSection.readLine),
        Section(
            word: "fault-model", lineWords: FaultModelSection.words,
            open: { $0.scenario.faults = Scenario.FaultModel() }, readLine: FaultModelSection.readLine),
        Section(word: "steps", open: { $0.scenario.steps = [] }, readLine: StepsSection.readLine),
        Section(word: "vary", mayRepeat: true, open: VarySection.read),
        Section(word: "measure", readLine: MeasureSection.readLine),
        Section(word: "expect", lineWords: Scenario.Claim.forms.map { $0.word }, readLine: ExpectSection.readLine),
    ]

    static let words: [Bytes] = all.map { $0.word }

    /// The section whose lines begin with this word.
    static func owner(of word: [UInt8]) -> Bytes? {
        for section in all {
            for candidate in section.lineWords where candidate.storage == word { return section.word }
        }
        return nil
    }
}

extension Parser {
    /// The location of the first token of the current line.
    fileprivate var start: Scenario.Location { location(of: tokens[0]) }

    /// Parses settings until the end of the line; each may appear once in its section.
    mutating func settings(_ forms: [Form<Void>], of name: Bytes) throws(Scenario.ParseError) {
        repeat {
            let token = tokens[position < tokens.count ? position : tokens.count - 1]
            for form in forms where !isAtEnd && matches(token, form.word) && !form.mayRepeat {
                try requireUnique(form.word, in: name, at: token)
            }
            guard try accept(forms) != nil else { throw unknown("setting", in: name, .setting) }
        } while !isAtEnd
    }

    /// The error for an unknown word in a section, which names the section that the word belongs to, if any.
    ///
    /// Spelling suggestions come from the words expected at the current position.
    package mutating func unknown(
        _ what: String, in scope: Bytes, _ context: UnsupportedWords.Context
    ) -> Scenario.ParseError {
        guard let token = current, token.kind == .word else { return expected("a \(what) of \"\(scope.description)\"") }
        if let unsupported = unsupportedWordError(token, in: context) { return unsupported }
        let text = "unknown \(what) \(displayText(token)) in \"\(scope.description)\""
        if let near = suggestion() { return error(text, suggestion: near) }
        if position == 0, let error = unknownSection() { return error }
        if let owner = Section.owner(of: bytes(of: token)), owner != scope {
            return error("\(displayText(token)) belongs in the section \"\(owner.description)\"")
        }
        return error(text)
    }
}
