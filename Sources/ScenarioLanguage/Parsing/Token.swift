import MeshCore

/// A lexical token: a word, a number with its unit, a string or a symbol.
struct Token {
    enum Kind: UInt8 {
        /// Letters, digits, `-`, `_`, `.`, `/` and `%`, beginning with a letter: `raft-safety`, `raft.vote`, `n3`.
        case word

        /// The same, beginning with a digit or a sign and a digit: `150ms`, `+500ppm`, `100/s`.
        case number

        /// Text in double quotes, with the quotes.
        case string

        /// One of `-> <-> .. { } | , : = == != < <= > >= ~`.
        case symbol

        /// The position of an editor's cursor, which matches no word.
        case cursor
    }

    var kind: Kind

    /// The offset of its first byte in the file.
    var start: Int

    /// The offset after its last byte.
    var end: Int

    /// The column of its first scalar, counted from 1.
    var column: Int

    /// The canonical spelling, if it differs from the source text.
    var canonical: Bytes?
}

/// Splits one line into tokens.
struct Lexer {
    private let source: [UInt8]
    private let end: Int
    private let line: Int
    private var offset: Int
    private var column = 1

    /// Creates a lexer for the bytes between two offsets, which are one line without its line break.
    init(source: [UInt8], from start: Int, to end: Int, line: Int) {
        self.source = source
        self.offset = start
        self.end = end
        self.line = line
    }

    /// The next token; `nil` at the end of the line or at a comment.
    mutating func next() throws(Scenario.ParseError) -> Token? {
        while let length = spaceLength { for _ in 0..<length { advance() } }
        guard offset < end, source[offset] != Lexer.hash else { return nil }
        let start = offset
        let column = self.column
        let kind: Token.Kind
        var canonical: Bytes?
        if source[offset] == Lexer.quote {
            try string()
            kind = .string
        } else if Lexer.isLetter(source[offset]) || Lexer.isUnitSign(source[offset]) {
            word()
            kind = .word
        } else if isNumberAhead {
            advance()
            word()
            kind = .number
        } else if let text = try nonstandardString() {
            canonical = text
            kind = .string
        } else {
            canonical = try symbol()
            kind = .symbol
        }
        return Token(kind: kind, start: start, end: offset, column: column, canonical: canonical)
    }

    /// The byte length of the whitespace character that comes next, including Unicode spaces, or `nil` if there is
    /// none.
    private var spaceLength: Int? {
        guard offset < end else { return nil }
        if source[offset] == 0x20 || source[offset] == 0x09 { return 1 }
        guard source[offset] >= 0x80 else { return nil }
        for space in Lexer.spaces where matches(space) { return space.count }
        return nil
    }

    /// Whether a digit comes next, optionally after a sign or a dot.
    private var isNumberAhead: Bool {
        if Lexer.isDigit(source[offset]) { return true }
        return (isSign(source[offset]) || source[offset] == 0x2e) && Lexer.isDigit(byte(at: offset + 1))
    }

    /// Advances by one byte; only the first byte of a scalar counts as a column.
    private mutating func advance() {
        offset += 1
        if offset >= source.count || source[offset] & 0xc0 != 0x80 { column += 1 }
    }

    private func byte(at index: Int) -> UInt8 { index < end ? source[index] : 0 }

    private func isSign(_ byte: UInt8) -> Bool { byte == 0x2b || byte == 0x2d }

    /// Advances to the end of a word, which includes a dot or dash only if a letter or digit follows it.
    private mutating func word() {
        while offset < end {
            let current = source[offset]
            let following = byte(at: offset + 1)
            let isConnector =
                (current == 0x2e || current == 0x2d) && (Lexer.isLetter(following) || Lexer.isDigit(following))
            if isConnector || Lexer.isLetter(current) || Lexer.isDigit(current) || Lexer.isUnitSign(current) {
                advance()
            } else if matches("µ") || matches("μ") {
                for _ in 0..<2 { advance() }
            } else {
                return
            }
        }
    }

    /// Moves past the closing quote; the escapes are resolved when the text is needed.
    private mutating func string() throws(Scenario.ParseError) {
        let start = column
        advance()
        while offset < end, source[offset] != Lexer.quote {
            let current = source[offset]
            if (current < 0x20 && current != 0x09) || current == 0x7f {
                throw error(at: column, "a control character in a string is written \\x\(twoDigits(current))")
            }
            advance()
            if current == Lexer.backslash, offset < end { advance() }
        }
        guard offset < end else {
            throw error(at: start, length: column - start, "the string has no closing quote")
        }
        advance()
    }

    /// Scans a string in non-standard quotes and returns it in double quotes, or returns `nil` if none comes next.
    private mutating func nonstandardString() throws(Scenario.ParseError) -> Bytes? {
        for quotes in Lexer.quotes where matches(quotes.open) {
            let start = column
            var text: [UInt8] = [Lexer.quote]
            for _ in 0..<quotes.open.count { advance() }
            while offset < end, !matches(quotes.close) {
                if source[offset] == Lexer.quote { text.append(Lexer.backslash) }
                text.append(source[offset])
                advance()
            }
            guard offset < end else {
                throw error(at: start, length: column - start, "the string has no closing quote")
            }
            for _ in 0..<quotes.close.count { advance() }
            return Bytes(text + [Lexer.quote])
        }
        return nil
    }

    /// Scans the longest matching symbol.
    ///
    /// - Returns: The canonical symbol, if the source uses an alias.
    private mutating func symbol() throws(Scenario.ParseError) -> Bytes? {
        for symbol in Lexer.symbolAliases where matches(symbol.alias) {
            for _ in 0..<symbol.alias.count { advance() }
            return symbol.canonical
        }
        for symbol in Lexer.symbols where matches(symbol) {
            for _ in 0..<symbol.count { advance() }
            return nil
        }
        let start = offset
        let at = column
        repeat { advance() } while offset < end && source[offset] & 0xc0 == 0x80
        let isVisible = source[start] > 0x20 && source[start] != 0x7f
        let displayText = isVisible ? "\"\(Bytes(Array(source[start..<offset])).description)\"" : "control character"
        throw error(at: at, "unexpected \(displayText)")
    }

    private func matches(_ symbol: Bytes) -> Bool {
        guard offset + symbol.count <= end else { return false }
        for index in 0..<symbol.count where source[offset + index] != symbol[index] { return false }
        return true
    }

    private func error(at column: Int, length: Int = 1, _ message: String) -> Scenario.ParseError {
        Scenario.ParseError(at: Scenario.Location(line: line, column: column), length: length, message)
    }

    private static let symbols: [Bytes] = [
        "<->", "->", "..", "<=", ">=", "==", "!=", "<", ">", "=", "{", "}", "|", ",", ":", "~", "+", ";",
    ]

    /// Alternative spellings of symbols, including those that word processors substitute.
    private static let symbolAliases: [(alias: Bytes, canonical: Bytes)] = [
        ("...", ".."), ("\u{2026}", ".."), ("\u{2192}", "->"), ("\u{21d2}", "->"), ("-->", "->"), ("\u{2194}", "<->"),
        ("<-->", "<->"), ("<=>", "<->"), ("\u{2264}", "<="), ("\u{2265}", ">="), ("\u{2260}", "!="), ("<>", "!="),
        ("(", "{"), (")", "}"), ("[", "{"), ("]", "}"), ("&", ","), ("||", "|"),
    ]

    /// The quotes of other languages and of word processors.
    private static let quotes: [(open: Bytes, close: Bytes)] = [
        ("'", "'"), ("\u{201c}", "\u{201d}"), ("\u{201e}", "\u{201c}"), ("\u{2018}", "\u{2019}"), ("`", "`"),
    ]

    /// Unicode whitespace, including non-breaking and zero-width spaces.
    private static let spaces: [Bytes] = [
        "\u{a0}", "\u{202f}", "\u{2007}", "\u{2009}", "\u{200a}", "\u{2002}", "\u{2003}", "\u{200b}", "\u{3000}",
        "\u{feff}",
    ]
    private static var hash: UInt8 { 0x23 }
    private static var quote: UInt8 { 0x22 }
    private static var backslash: UInt8 { 0x5c }

    static func isDigit(_ byte: UInt8) -> Bool { byte >= 0x30 && byte <= 0x39 }

    static func isLetter(_ byte: UInt8) -> Bool {
        (byte >= 0x61 && byte <= 0x7a) || (byte >= 0x41 && byte <= 0x5a) || byte == 0x5f
    }

    private static func isUnitSign(_ byte: UInt8) -> Bool { byte == 0x25 || byte == 0x2f }
}

/// Writes a byte as two hexadecimal digits.
func twoDigits(_ byte: UInt8) -> String {
    var text = ""
    for digit in [byte >> 4, byte & 0xf] {
        text.unicodeScalars.append(Unicode.Scalar(digit < 10 ? 48 + digit : 87 + digit))
    }
    return text
}
