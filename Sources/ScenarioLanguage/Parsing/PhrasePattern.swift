import MeshCore

/// The pattern language of the synonym tables.
///
/// In a pattern, `#` captures a number, `$` captures one or more tokens, and `^` anchors at the start of the line. In a
/// replacement, `$1`, `$2` and so on refer to the captures in order: `jump clock on $ by #` becomes `clock $1 jump $2`.
enum PhrasePattern {
    /// An element of a pattern.
    enum Element: Equatable, Sendable {
        case start
        case word(Bytes)
        case number
        case tokens
    }

    /// An element of a replacement.
    enum Replacement: Equatable, Sendable {
        case word(Bytes)
        case capture(Int)
    }

    static func pattern(_ text: Bytes) -> [Element] {
        text.words.map { word in
            if word == "^" { return .start }
            if word == "#" { return .number }
            return word == "$" ? .tokens : .word(word)
        }
    }

    static func replacement(_ text: Bytes) -> [Replacement] {
        guard !text.isEmpty else { return [] }
        return text.words.map { word in
            word.count == 2 && word[0] == 0x24 ? .capture(Int(word[1]) - 0x31) : .word(word)
        }
    }
}

/// A rewrite rule from a common phrasing to the language's own keywords.
struct Synonym: Sendable {
    let pattern: [PhrasePattern.Element]
    let replacement: [PhrasePattern.Replacement]

    /// The first letter of the pattern's first literal word, which rules out most lines cheaply.
    let initial: UInt8?

    private init(_ pattern: Bytes, _ replacement: Bytes) {
        self.pattern = PhrasePattern.pattern(pattern)
        self.replacement = PhrasePattern.replacement(replacement)
        self.initial = pattern.words.first { !["^", "#", "$"].contains($0) }?[0]
    }

    /// All synonyms; the first one that yields a valid line wins.
    static let all: [Synonym] = Synonyms.all.flatMap { table in table.map { Synonym($0.pattern, $0.replacement) } }

    /// Phrases without an unambiguous rewrite, each with a hint on what to write instead.
    static let hints: [(pattern: [PhrasePattern.Element], text: String)] = Synonyms.hints.map {
        (PhrasePattern.pattern($0.pattern), $0.text)
    }
}
