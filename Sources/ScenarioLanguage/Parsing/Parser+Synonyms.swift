import MeshCore

extension Parser {
    /// The maximum number of successive rewrites of one line.
    private static var rewriteLimit: Int { 8 }

    /// Reparses the current line after rewriting synonyms and alternative spellings to keywords.
    ///
    /// Only a line that fails to parse as written is rewritten, so a synonym never changes the meaning of a valid file.
    ///
    /// - Returns: The error to report if no rewrite parses, or `nil` on success.
    mutating func reparseWithSynonyms(after lineError: LineError, from checkpoint: ParserCheckpoint) -> Scenario
        .ParseError?
    {
        isRewriting = true
        defer { isRewriting = false }
        let written = tokens
        var line = written
        var best = lineError
        for _ in 0..<Parser.rewriteLimit {
            var next: (line: [Token], mistake: LineError)?
            for candidate in rewrites(of: line, at: best) where !candidate.line.isEmpty {
                checkpoint.restore(&self)
                tokens = candidate.line
                guard let lineError = tryLine() else { return nil }
                // A rewrite makes progress only if parsing gets past the substituted words.
                if lineError.unparsedCount <= candidate.left,
                    lineError.unparsedCount < next?.mistake.unparsedCount ?? best.unparsedCount
                {
                    next = (candidate.line, lineError)
                }
            }
            guard let next else { break }
            (line, best) = next
        }
        let hint = hint(on: line, at: best) ?? hint(on: written, at: lineError)
        // Parse the original tokens again, so that failed rewrites do not affect the following lines.
        isRewriting = false
        checkpoint.restore(&self)
        tokens = written
        _ = tryLine()
        return hint ?? best.error
    }

    /// Returns the candidate rewrites of a line around an error.
    ///
    /// - Returns: The rewritten lines, each with the number of tokens after the substituted words.
    private func rewrites(of line: [Token], at lineError: LineError) -> [(line: [Token], left: Int)] {
        var candidates: [(line: [Token], left: Int)] = []
        func add(_ span: Range<Int>, _ tokens: [Token]) {
            let rest = line[span.upperBound...]
            // Deleting a word counts as progress only if the next word then parses.
            candidates.append((line[..<span.lowerBound] + tokens + rest, rest.count - (tokens.isEmpty ? 1 : 0)))
        }
        var initials = [Bool](repeating: false, count: 256)
        for token in line { initials[Int(bytes(of: token)[0])] = true }
        for synonym in Synonym.all where synonym.initial.map({ initials[Int($0)] }) ?? true {
            for match in matches(synonym.pattern, in: line, at: lineError.tokenRange) {
                add(match.range, words(of: synonym.replacement, match, line))
            }
        }
        let span = lineError.tokenRange.lowerBound
        // "5s crash n1" is missing its "at", but nothing is inserted before a leading word.
        for word in lineError.missing where span > 0 || line[0].kind != .word {
            add(span..<span, [token(word, like: line, span..<span)])
        }
        guard span < line.count else { return candidates }
        for spelling in spellings(of: line[span]) {
            add(span..<span + 1, spelling.map { token($0, like: line, span..<span + 1) })
        }
        // Join "election timeout" into the keyword "election-timeout".
        for first in [span, span - 1] where first >= 0 && first + 1 < line.count {
            guard line[first].kind == .word, line[first + 1].kind == .word else { continue }
            let word = Bytes(bytes(of: line[first]) + [0x2d] + bytes(of: line[first + 1]))
            guard lineError.expectedWords.contains(word) else { continue }
            add(first..<first + 2, [token(word, like: line, first..<first + 2)])
        }
        return candidates
    }

    /// Returns the alternative spellings of a token: normalized, split at dots or dashes, or empty for a separator.
    private func spellings(of token: Token) -> [[Bytes]] {
        let text = bytes(of: token)
        switch token.kind {
        case .string, .cursor: return []
        case .symbol: return [0x2c, 0x3a, 0x3b, 0x3d].contains(text[0]) && text.count == 1 ? [[]] : []
        case .number:
            guard let dash = text.dropFirst().firstIndex(of: 0x2d) else { return [] }
            return [[Bytes(Array(text[..<dash])), "..", Bytes(Array(text[(dash + 1)...]))]]
        case .word:
            var spellings: [[Bytes]] = []
            let normalized = Parser.normalized(text)
            if normalized != text { spellings.append([Bytes(normalized)]) }
            for separator in [0x2e, 0x2d] as [UInt8] where normalized.contains(separator) {
                spellings.append(normalized.split(separator: separator).map { Bytes(Array($0)) })
            }
            return spellings
        }
    }

    /// Normalizes a word to kebab case: `electionTimeout` and `ELECTION_TIMEOUT` become `election-timeout`.
    static func normalized(_ word: [UInt8]) -> [UInt8] {
        var normalized: [UInt8] = []
        for index in word.indices {
            let isCapital = word[index] >= 0x41 && word[index] <= 0x5a
            if isCapital, index > 0, word[index - 1] >= 0x61, word[index - 1] <= 0x7a { normalized.append(0x2d) }
            normalized.append(word[index] == 0x5f ? 0x2d : isCapital ? word[index] + 0x20 : word[index])
        }
        return normalized
    }

    /// Returns a targeted diagnostic for a common phrase that the language does not accept.
    private func hint(on line: [Token], at lineError: LineError) -> Scenario.ParseError? {
        for hint in Synonym.hints {
            guard let match = matches(hint.pattern, in: line, at: lineError.tokenRange).first else { continue }
            let (first, last) = (line[match.range.lowerBound], line[match.range.upperBound - 1])
            let length = last.column + self.length(of: last) - first.column
            return Scenario.ParseError(at: location(of: first), length: length, hint.text)
        }
        return nil
    }
}

// MARK: - Pattern matching

/// The tokens that a pattern matches in a line, and those captured by its placeholders.
struct PhraseMatch {
    var range: Range<Int>
    var captures: [Range<Int>]
}

extension Parser {
    /// The maximum number of tokens that one placeholder captures.
    private static var captureLimit: Int { 9 }

    /// How many tokens before the error a match may start.
    private static var lookbehindLimit: Int { 20 }

    /// Returns every match of a pattern in a line that touches the given tokens.
    private func matches(_ phrase: [PhrasePattern.Element], in line: [Token], at span: ClosedRange<Int>)
        -> [PhraseMatch]
    {
        var found: [PhraseMatch] = []
        let isAtStart = phrase.first == .start
        // A section's first statement may follow its keyword on the same line.
        let start = line.count > 1 && Section.all.contains { $0.readLine != nil && matches(line[0], $0.word) } ? 1 : 0
        let earliest = max(span.lowerBound - Parser.lookbehindLimit, 0)
        for first in earliest..<max(min(span.upperBound + 1, line.count), earliest) where first <= start || !isAtStart {
            match(phrase[(isAtStart ? 1 : 0)...], in: line, PhraseMatch(range: first..<first, captures: []), &found)
        }
        return found.filter { $0.range.upperBound >= span.lowerBound && !$0.range.isEmpty }
    }

    private func match(
        _ pieces: ArraySlice<PhrasePattern.Element>, in line: [Token], _ match: PhraseMatch,
        _ found: inout [PhraseMatch]
    ) {
        guard let piece = pieces.first else { return found.append(match) }
        let next = match.range.upperBound
        guard next < line.count else { return }
        var longer = match
        longer.range = match.range.lowerBound..<next + 1
        switch piece {
        case .start: return
        case .word(let word):
            guard line[next].kind != .string, matches(line[next], word) else { return }
            self.match(pieces.dropFirst(), in: line, longer, &found)
        case .number:
            guard line[next].kind == .number else { return }
            longer.captures.append(next..<next + 1)
            self.match(pieces.dropFirst(), in: line, longer, &found)
        case .tokens:
            for end in next + 1...min(next + Parser.captureLimit, line.count) {
                longer.range = match.range.lowerBound..<end
                longer.captures = match.captures + [next..<end]
                self.match(pieces.dropFirst(), in: line, longer, &found)
            }
        }
    }

    /// Expands a replacement template with the captures of a match.
    private func words(of phrase: [PhrasePattern.Replacement], _ match: PhraseMatch, _ line: [Token]) -> [Token] {
        var tokens: [Token] = []
        for word in phrase {
            switch word {
            case .word(let word): tokens.append(token(word, like: line, match.range))
            case .capture(let number): tokens += line[match.captures[number]]
            }
        }
        return tokens
    }

    /// Creates a synthetic token for a keyword, located at the source tokens that it replaces.
    private func token(_ word: Bytes, like line: [Token], _ span: Range<Int>) -> Token {
        let kind: Token.Kind =
            if word.hasPrefix("\"") { .string } else if Lexer.isLetter(word[0]) { .word } else if Lexer.isDigit(word[0])
            {
                .number
            } else { .symbol }
        guard !span.isEmpty else {
            // An inserted word gets an empty source range after the preceding token.
            let before = span.lowerBound > 0 ? line[span.lowerBound - 1] : line[0]
            let column = span.lowerBound > 0 ? before.column + length(of: before) : before.column
            let offset = span.lowerBound > 0 ? before.end : before.start
            return Token(kind: kind, start: offset, end: offset, column: column, canonical: word)
        }
        let (first, last) = (line[span.lowerBound], line[span.upperBound - 1])
        return Token(
            kind: kind, start: first.start, end: max(last.end, first.start), column: first.column, canonical: word)
    }
}
