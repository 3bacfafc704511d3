import MeshCore
import Scenarios

/// A scenario file that is open in an editor, with its diagnostics.
struct OpenDocument {
    /// An error or warning, and the word that would fix it.
    struct Finding {
        var diagnostic: Diagnostic
        var correction: String?
    }

    let uri: String
    let version: Int?
    private(set) var findings: [Finding] = []
    private let source: [UInt8]
    private let lines: [String.UnicodeScalarView]

    init(_ uri: String, _ version: Int?, _ text: String) {
        self.uri = uri
        self.version = version
        source = Array(text.utf8)
        // The editor counts a byte order mark as a column, so the first line keeps it.
        lines = TextFile.Lines(source).enumerated().map { [source] index, line in
            String(decoding: index == 0 ? source[..<line.endIndex] : line, as: UTF8.self).unicodeScalars
        }
        do {
            let scenario = try SubjectCatalog.current.parse(source)
            for warning in scenario.warnings.prefix(20) + scenario.advice {
                add(.warning, warning.message, at: warning.location, length: warning.length)
            }
        } catch {
            for error in error.errors {
                add(.error, error.message, at: error.location, length: error.length, error.suggestion?.description)
            }
        }
    }

    private mutating func add(
        _ severity: Diagnostic.Severity, _ message: String, at location: Scenario.Location, length: Int,
        _ correction: String? = nil
    ) {
        let range = EditorRange(
            start: position(location.line, location.column), end: position(location.line, location.column + length))
        let hint = correction.map { "; did you mean \"\($0)\"?" } ?? ""
        findings.append(
            Finding(
                diagnostic: Diagnostic(range: range, severity: severity, message: message + hint),
                correction: correction))
    }

    /// Converts a line and a column in Unicode scalars, both counted from 1, to an LSP position.
    private func position(_ line: Int, _ column: Int) -> EditorPosition {
        guard line <= lines.count else { return clamped(EditorPosition(line: line, character: 0)) }
        let index = max(line - 1, 0)
        // The parser skips a byte order mark, but the editor counts it.
        let skipped = index == 0 && lines[0].first == "\u{feff}" ? 1 : 0
        return EditorPosition(line: index, character: Self.width(lines[index].prefix(max(column - 1, 0) + skipped)))
    }

    /// The number of UTF-16 units.
    private static func width(_ scalars: some Sequence<Unicode.Scalar>) -> Int {
        scalars.reduce(0) { $0 + UTF16.width($1) }
    }

    /// The part of an existing line that precedes a position.
    private func prefix(before position: EditorPosition) -> [Unicode.Scalar] {
        var units = 0
        return Array(lines[position.line]).prefix {
            units += UTF16.width($0)
            return units <= position.character
        }
    }

    /// Moves a position back if it is past the end of its line or of the document, or inside a surrogate pair.
    private func clamped(_ position: EditorPosition) -> EditorPosition {
        let position = position.line < lines.count ? position : EditorPosition(line: lines.count - 1, character: .max)
        return EditorPosition(line: position.line, character: Self.width(prefix(before: position)))
    }

    /// The completions at a position.
    func completions(at position: EditorPosition) -> [CompletionItem] {
        let position = clamped(position)
        var items: [CompletionItem] = []
        for found in words(at: position) {
            let start = EditorPosition(
                line: position.line, character: Self.width(prefix(before: position).dropLast(found.typed)))
            for word in found.words where !items.contains(where: { $0.label == word.text.description }) {
                let text = word.text.description
                items.append(
                    CompletionItem(
                        label: text, detail: Self.plain(word.meaning), sortText: String(items.count + 10_000),
                        textEdit: TextEdit(range: EditorRange(start: start, end: position), newText: text)))
            }
        }
        return items
    }

    /// The hover text for the word at a position: its effect or its default, if the language defines one.
    func hoverText(at position: EditorPosition) -> String? {
        let position = clamped(position)
        let line = Array(String(lines[position.line]).utf16)
        let isLetter = { (unit: UInt16) in UnicodeScalar(unit).map { $0.properties.isAlphabetic || $0 == "-" } ?? false
        }
        var end = position.character
        while end < line.count, isLetter(line[end]) { end += 1 }
        let wordEnd = EditorPosition(line: position.line, character: end)
        for found in words(at: wordEnd) {
            let word = String(String.UnicodeScalarView(prefix(before: wordEnd).suffix(found.typed)))
            guard !word.isEmpty else { continue }
            let known =
                found.words.first { $0.text.description == word && !$0.meaning.isEmpty }
                ?? found.words.first { $0.text.description.hasPrefix(word + " ") }
            if let known, let hoverText = Self.plain(known.meaning) { return "\(known.text): \(hoverText)" }
        }
        return nil
    }

    /// The words that are valid at a clamped position, for each protocol that the file may use.
    private func words(at position: EditorPosition) -> [Scenario.Completion] {
        var text = lines[..<position.line].reduce(into: String.UnicodeScalarView()) { text, line in
            text += line
            text.append("\n")
        }
        text += prefix(before: position)
        let source = Array(String(text).utf8)
        return SubjectCatalog.current.vocabularies(of: self.source).compactMap {
            Scenario.completion(of: source, knowing: $0)
        }
    }

    /// The semantic tokens for the keywords of the application's custom protocols.
    ///
    /// Each token is five integers: line delta, start delta, length, token type and modifiers (always 0).
    var semanticTokens: [Int] {
        let keywords = CustomKeywords(SubjectCatalog.current.vocabularies(of: source))
        var tokens: [Int] = []
        var last = EditorPosition(line: 0, character: 0)
        for (number, line) in lines.enumerated() {
            for word in keywords.tokens(in: String(line)) {
                let start = number == last.line ? last.character : 0
                tokens += [number - last.line, word.start - start, word.length, word.kind.rawValue, 0]
                last = EditorPosition(line: number, character: word.start)
            }
        }
        return tokens
    }

    /// Strips the Markdown from a sentence of the language reference; `nil` if it is empty.
    private static func plain(_ text: String) -> String? {
        text.isEmpty ? nil : text.replacing(/\[([^\]]+)\]\([^)]+\)/) { $0.1 }.replacing("`", with: "")
    }

    /// The quick fixes for the errors that overlap a selection.
    func codeActions(in range: EditorRange) -> [CodeAction] {
        let range = EditorRange(start: clamped(range.start), end: clamped(range.end))
        return findings.compactMap { finding in
            let span = finding.diagnostic.range
            guard let word = finding.correction, span.start.line >= range.start.line, span.end.line <= range.end.line,
                span.start.line > range.start.line || span.end.character >= range.start.character,
                span.end.line < range.end.line || span.start.character <= range.end.character
            else { return nil }
            return CodeAction(
                title: "Write \"\(word)\"", diagnostic: finding.diagnostic, uri: uri,
                edit: TextEdit(range: span, newText: word))
        }
    }
}
