import MeshCore

/// A syntactic form: a leading keyword and the parser for what follows it.
///
/// Each section is a table of forms, so adding a statement means adding a form.
struct Form<Value>: Sendable {
    var word: Bytes

    /// Whether the keyword may appear more than once in a section.
    var mayRepeat = false

    /// Parses the tokens after the keyword.
    var read: @Sendable (inout Parser) throws(Scenario.ParseError) -> Value
}

extension Parser {
    /// The token that comes next; `nil` at the end of the line.
    var current: Token? { position < tokens.count ? tokens[position] : nil }

    var isAtEnd: Bool { position >= tokens.count }

    /// The canonical text of a token.
    package func bytes(of token: Token) -> [UInt8] {
        token.canonical?.storage ?? Array(source[token.start..<token.end])
    }

    package func matches(_ token: Token, _ text: Bytes) -> Bool {
        if let canonical = token.canonical { return canonical == text }
        guard token.end - token.start == text.count else { return false }
        for index in 0..<text.count where source[token.start + index] != text[index] { return false }
        return true
    }

    /// Moves to the next token and clears the list of expected words.
    package mutating func advance() {
        position += 1
        expectedWords.removeAll(keepingCapacity: true)
    }

    /// Whether the token at this distance is the word or symbol; a string never matches.
    func isAhead(_ text: Bytes, by distance: Int = 0) -> Bool {
        let index = position + distance
        return index < tokens.count && tokens[index].kind != .string && matches(tokens[index], text)
    }

    /// Consumes a word or symbol if it comes next, and otherwise records it for suggestions.
    package mutating func accept(_ text: Bytes) -> Bool {
        if isAhead(text) {
            advance()
            return true
        }
        expectedWords.append(text)
        return false
    }

    /// Consumes a word or symbol, which must come next.
    package mutating func expect(_ text: Bytes) throws(Scenario.ParseError) {
        guard !accept(text) else { return }
        missing = text
        throw expected("\"\(text.description)\"")
    }

    /// Parses the form whose keyword comes next; returns `nil` if there is none.
    package mutating func accept<Value>(_ forms: [Form<Value>]) throws(Scenario.ParseError) -> Value? {
        guard let token = current, token.kind != .string else { return nil }
        for form in forms where matches(token, form.word) {
            advance()
            return try form.read(&self)
        }
        for form in forms { expectedWords.append(form.word) }
        return nil
    }

    /// The form whose word comes next; the word itself is not consumed.
    mutating func ahead<Value>(among forms: [(word: Bytes, value: Value)]) -> Value? {
        for form in forms where isAhead(form.word) { return form.value }
        expectedWords += forms.map { $0.word }
        return nil
    }

    /// Consumes the word of a case if it comes next.
    package mutating func accept<Value>(_ cases: [(word: Bytes, value: Value)]) -> Value? {
        for candidate in cases where accept(candidate.word) { return candidate.value }
        return nil
    }

    /// Consumes the word of a case, which must come next.
    package mutating func choose<Value>(
        _ cases: [(word: Bytes, value: Value)], _ what: String
    ) throws(Scenario.ParseError) -> Value {
        guard let value = accept(cases) else { throw expected(what) }
        return value
    }

    /// Parses `on` or `off`.
    package mutating func flag() throws(Scenario.ParseError) -> Bool {
        try choose(Keywords.flags, "\"on\" or \"off\"")
    }

    /// Parses a name: a word of at most 64 characters.
    package mutating func name(_ what: String) throws(Scenario.ParseError) -> Bytes {
        guard let token = current, token.kind == .word else { throw expected(what) }
        let name = Bytes(bytes(of: token))
        guard name.count <= 64 else { throw error("a name has at most 64 characters") }
        advance()
        return name
    }

    /// Rejects any remaining tokens on the line.
    mutating func endOfLine() throws(Scenario.ParseError) {
        guard let token = current else { return }
        throw error("unexpected \(displayText(token))", suggestion: suggestion())
    }
}

extension Parser {
    /// The location of a token, or of the end of the line for `nil`.
    package func location(of token: Token?) -> Scenario.Location {
        if let token { return Scenario.Location(line: line, column: token.column) }
        guard let last = tokens.last else { return Scenario.Location(line: line, column: 1) }
        return Scenario.Location(line: line, column: last.column + length(of: last))
    }

    /// The location of the next token.
    package var here: Scenario.Location { location(of: current) }

    /// The number of Unicode scalars in a token.
    package func length(of token: Token) -> Int {
        var length = 0
        for index in token.start..<token.end where source[index] & 0xc0 != 0x80 { length += 1 }
        return length
    }

    /// Formats a token for a diagnostic: quoted, and truncated if it is long.
    package func displayText(_ token: Token) -> String {
        let limit = 40
        var text = ""
        var count = 0
        for scalar in String(decoding: source[token.start..<token.end], as: UTF8.self).unicodeScalars {
            if count == limit { return "\"\(text)...\"" }
            text.unicodeScalars.append(sanitized(scalar))
            count += 1
        }
        return token.kind == .string ? text : "\"\(text)\""
    }

    /// An error about the next token, or about a given one.
    package func error(_ message: String, at token: Token? = nil, suggestion: Bytes? = nil) -> Scenario.ParseError {
        let token = token ?? current
        var length = 1
        if let token { length = self.length(of: token) }
        return Scenario.ParseError(at: location(of: token), length: length, message, suggestion: suggestion)
    }

    /// The error for a word reserved for a future version of the language, or `nil` for any other word.
    func unsupportedWordError(_ token: Token, in context: UnsupportedWords.Context) -> Scenario.ParseError? {
        UnsupportedWords.text(for: bytes(of: token), in: context).map { error("not supported yet: \($0)", at: token) }
    }

    /// The error for an unexpected token, which may be a word reserved for a future version.
    package func expected(_ what: String, orLater context: UnsupportedWords.Context? = nil) -> Scenario.ParseError {
        guard let token = current else { return error("expected \(what) here") }
        if let context, let unsupported = unsupportedWordError(token, in: context) { return unsupported }
        return error("expected \(what), found \(displayText(token))", suggestion: suggestion())
    }

    /// The expected word that is closest in spelling to the next token.
    package func suggestion() -> Bytes? {
        guard let token = current, token.kind == .word else { return nil }
        return nearest(to: bytes(of: token), among: expectedWords)
    }

    /// Rejects a keyword that has already appeared in the same scope.
    package mutating func requireUnique(_ word: Bytes, in scope: Bytes, at token: Token) throws(Scenario.ParseError) {
        for earlier in seenKeywords where earlier.word == word && earlier.scope == scope {
            throw error("\"\(word.description)\" is already given on line \(earlier.line)", at: token)
        }
        seenKeywords.append((scope, word, line))
    }

    /// Enters one more level of nesting, at most 16.
    mutating func enterNesting() throws(Scenario.ParseError) {
        depth += 1
        guard depth <= 16 else { throw error("this is nested too deeply") }
    }
}
