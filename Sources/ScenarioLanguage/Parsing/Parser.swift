import MeshCore

extension Scenario {
    /// Parses a scenario file.
    ///
    /// - Parameters:
    ///   - source: The bytes of the file, UTF-8 of at most 1 MiB.
    ///   - vocabulary: The checkers, metrics and message kinds that the file may refer to.
    /// - Throws: Every independent error in the file, up to ``ParseFailure/limit``.
    /// - Complexity: O(size of the file).
    public static func parse(
        _ source: [UInt8], knowing vocabulary: Vocabulary = .standard
    ) throws(ParseFailure) -> Scenario {
        guard source.count <= Parser.sizeLimit else {
            throw ParseFailure([ParseError(at: Location(line: 1, column: 1), "the file is larger than 1 MiB")])
        }
        let text: [UInt8]
        do { text = try TextFile(source).bytes } catch {
            throw ParseFailure([ParseError(error)])
        }
        var parser = Parser(text, vocabulary: vocabulary)
        parser.readFile()
        let names = parser.inferredAliases
        if !names.isEmpty {
            var reader = Parser(text, vocabulary: vocabulary)
            reader.aliases = names
            reader.readFile()
            parser = reader
        }
        guard parser.errors.isEmpty else {
            throw ParseFailure(parser.errors.sorted { $0.location.isBefore($1.location) })
        }
        return parser.scenario
    }
}

/// A line-oriented recursive descent parser for scenarios, which resumes at the next line after an error.
struct Parser {
    /// The text of the file.
    let source: [UInt8]

    /// The names the file may refer to.
    let vocabulary: Scenario.Vocabulary

    /// The syntax tree built so far.
    var scenario = Scenario(title: Bytes())

    var errors: [Scenario.ParseError] = []

    /// The tokens of the current line.
    var tokens: [Token] = []

    /// The index of the next token.
    var position = 0

    /// The current line, counted from 1.
    var line = 0

    /// The words that would be accepted at the current position, for suggestions.
    var expectedWords: [Bytes] = []

    /// The remainder of every phrase that could continue at an editor's cursor.
    var completions: [Bytes] = []

    /// The keyword that the last form required but did not find, or `nil` if several were possible.
    var missing: Bytes?

    /// Whether the current line is a rewrite, in which case undeclared names are not accepted as targets.
    var isRewriting = false

    /// The aliases inferred by the first pass for names that are not groups.
    var aliases: [(name: Bytes, meaning: NameAlias)] = []

    /// The current section, or `nil` before the first.
    var section: Section?

    /// Whether lines are skipped because they belong to an unknown section.
    var isSkipping = false

    /// The non-repeatable keywords seen so far, with their line numbers.
    var seenKeywords: [(scope: Bytes, word: Bytes, line: Int)] = []

    /// The references to validate after the whole file is parsed.
    var references: [DeferredReference] = []

    /// The targets of the current line, for validating partitions.
    var namedTargets: [NamedTarget] = []

    /// The token index of the next setting in a list, and the scope in which each setting may appear once (`nil` for
    /// the current statement).
    var settingStart = 0
    var settingScope: Bytes?

    /// The aim of the current line, once it is parsed.
    var lineAim: Scenario.Aim?

    /// The current level of nesting.
    var depth = 0

    /// Creates a parser for a file.
    init(_ source: [UInt8], vocabulary: Scenario.Vocabulary) {
        self.source = source
        self.vocabulary = vocabulary.extended(from: source)
    }

    /// The maximum file size in bytes.
    static var sizeLimit: Int { 1 << 20 }

    /// The maximum line length in bytes.
    static var lineLimit: Int { 8_192 }

    mutating func readFile() {
        scenario.format = declaredFormat
        for text in TextFile.Lines(source) {
            guard text.startIndex < source.count, errors.count < Scenario.ParseFailure.limit else { break }
            line += 1
            readLine(from: text.startIndex, to: text.endIndex)
        }
        if errors.count < Scenario.ParseFailure.limit { validate() }
    }

    /// Parses one line and records its error, if any.
    mutating func readLine(from start: Int, to end: Int) {
        tokens.removeAll(keepingCapacity: true)
        do throws(Scenario.ParseError) {
            guard end - start <= Parser.lineLimit else {
                throw error("a line has at most \(Parser.lineLimit) bytes")
            }
            var lexer = Lexer(source: source, from: start, to: end, line: line)
            while let token = try lexer.next() { tokens.append(token) }
        } catch {
            errors.append(error)
            return
        }
        guard !tokens.isEmpty else { return }
        let checkpoint = ParserCheckpoint(self)
        guard let lineError = tryLine() else { return }
        if let error = reparseWithSynonyms(after: lineError, from: checkpoint) { errors.append(error) }
    }

    /// Parses the tokens of the current line.
    ///
    /// - Returns: The error, or `nil` if the line is valid.
    mutating func tryLine() -> LineError? {
        expectedWords.removeAll(keepingCapacity: true)
        namedTargets.removeAll(keepingCapacity: true)
        missing = nil
        lineAim = nil
        position = 0
        depth = 0
        let referencesBefore = references.count
        do throws(Scenario.ParseError) {
            try readStatement()
            return nil
        } catch {
            references.removeSubrange(referencesBefore...)
            return LineError(error, in: self)
        }
    }

    /// Parses a non-empty line: a section header or a statement inside a section.
    private mutating func readStatement() throws(Scenario.ParseError) {
        let head = tokens[0]
        // "disk full on n1 from 5s until 9s" is a timeline statement that starts with a section keyword.
        if head.kind == .word, !(isAhead("disk") && isAhead("full", by: 1)) {
            for candidate in Section.all where matches(head, candidate.word) {
                advance()
                isSkipping = false
                section = candidate
                if !candidate.mayRepeat { try requireUnique(candidate.word, in: Bytes(), at: head) }
                try candidate.open(&self)
                if !isAtEnd { try candidate.readLine?(&self) }
                return try endOfLine()
            }
        }
        guard !isSkipping else { return }
        guard let section, let readLine = section.readLine else { throw outsideSections() }
        try readLine(&self)
        try endOfLine()
    }

    /// The error for a line outside of all sections.
    private mutating func outsideSections() -> Scenario.ParseError {
        if let error = unknownSection() { return error }
        if let owner = Section.owner(of: bytes(of: tokens[0])) {
            return error("\(displayText(tokens[0])) belongs in the section \"\(owner.description)\"")
        }
        return error("a scenario begins with: scenario \"what it shows\"")
    }

    /// The error for an unknown section, whose lines are then parsed as the closest-spelled section or skipped.
    mutating func unknownSection() -> Scenario.ParseError? {
        position = 0
        let head = tokens[0]
        guard head.kind == .word else { return nil }
        if let unsupported = unsupportedWordError(head, in: .section) {
            isSkipping = true
            return unsupported
        }
        if let word = nearest(to: bytes(of: head), among: Section.words) {
            for candidate in Section.all where candidate.word == word {
                section = candidate
                if candidate.word == "workload" { scenario.workloads.append(Scenario.Workload(.kv)) }
            }
            return error("unknown section \(displayText(head))", suggestion: word)
        }
        if head.column == 1, Section.owner(of: bytes(of: head)) == nil {
            isSkipping = true
            return error("unknown section \(displayText(head))")
        }
        return nil
    }
}
