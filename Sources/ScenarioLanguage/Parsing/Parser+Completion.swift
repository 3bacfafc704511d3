package import MeshCore

extension Scenario {
    /// The code completions at an editor's cursor.
    package struct Completion: Equatable, Sendable {
        /// The number of characters before the cursor that a completion replaces.
        package var typed: Int

        /// Words and phrases, most likely first.
        package var words: [Word]

        /// A word or phrase of the language.
        package struct Word: Equatable, Sendable {
            package var text: Bytes

            /// The effect of an action or the default of a setting; empty for other words.
            package var meaning: String
        }
    }

    /// Returns the completions at the end of a partial file.
    ///
    /// - Parameter text: The file up to the cursor.
    /// - Returns: `nil` inside a comment, a string or a number.
    /// - Complexity: O(size of the text).
    package static func completion(of text: [UInt8], knowing vocabulary: Vocabulary = .standard) -> Completion? {
        // Appending a letter guarantees a word token at the cursor, even if nothing has been typed yet.
        var parser = Parser(TextFile.normalized(text + [0x78]), vocabulary: vocabulary)
        return parser.completion()
    }
}

extension Parser {
    fileprivate mutating func completion() -> Scenario.Completion? {
        scenario.format = declaredFormat
        let lines = Array(TextFile.Lines(source))
        for text in lines.dropLast() {
            line += 1
            readLine(from: text.startIndex, to: text.endIndex)
        }
        guard let last = lines.last, let cursor = readCursor(from: last.startIndex) else { return nil }
        _ = tryLine()
        var found = (position == tokens.count - 1 ? expectedWords : []) + completions
        // An unindented line may always start a new section.
        if tokens.count == 1, cursor.column == 1 || found.isEmpty { found = Section.words + found }
        let typed = length(of: cursor) - 1
        var words: [Bytes] = []
        var symbols: [Bytes] = []
        for word in found where !words.contains(word) && !symbols.contains(word) {
            if Lexer.isLetter(word[0]) { words.append(word) } else { symbols.append(word) }
        }
        if typed == 0 { words += symbols }
        let meanings = meanings
        return Scenario.Completion(
            typed: typed,
            words: words.map { word in
                let beginning = Bytes(word.storage + [0x20])
                let known = meanings.first { $0.text == word || $0.text.hasPrefix(beginning) }
                return Scenario.Completion.Word(text: word, meaning: known?.meaning ?? "")
            })
    }

    /// Documentation for this line's words: the defaults of its protocol's settings, or the effects of actions.
    private var meanings: [(text: Bytes, meaning: String)] {
        if section?.word == "timeline" { return Parser.effects }
        // The protocol name is the first token, or the second after a section keyword.
        let owners = tokens.prefix(2).map { Bytes(bytes(of: $0) + [0x20]) }
        return (SettingDescriptor.all + (vocabulary.custom?.settings ?? [])).compactMap { setting in
            guard owners.contains(where: { setting.name.hasPrefix($0) }) else { return nil }
            return (setting.word, "default: \(setting.defaultText)")
        }
    }

    /// The effects of all actions, with an example of each.
    private static let effects: [(text: Bytes, meaning: String)] = ActionInfo.all.flatMap { row in
        row.forms.map { (text: Bytes($0.action.description), meaning: $0.effect) }
    }

    /// Tokenizes the last line, whose final token is the cursor.
    private mutating func readCursor(from start: Int) -> Token? {
        line += 1
        tokens.removeAll()
        var lexer = Lexer(source: source, from: start, to: source.count, line: line)
        do throws(Scenario.ParseError) {
            while let token = try lexer.next() { tokens.append(token) }
        } catch {
            return nil
        }
        guard var cursor = tokens.popLast(), cursor.kind == .word, cursor.end == source.count else { return nil }
        cursor.kind = .cursor
        cursor.canonical = Bytes()
        tokens.append(cursor)
        return cursor
    }

    /// Offers phrases as completions at the current position, if the line ends at an editor's cursor.
    ///
    /// Call this wherever the parser does not try each keyword in turn.
    mutating func offerCompletions(_ phrases: (Parser) -> [[Bytes]]) {
        guard let last = tokens.last, last.kind == .cursor else { return }
        let typedCount = tokens.count - 1 - position
        for phrase in phrases(self) where typedCount >= 0 && typedCount < phrase.count {
            var isPrefix = true
            for index in 0..<typedCount where !isAhead(phrase[index], by: index) { isPrefix = false }
            guard isPrefix else { continue }
            var rest: [UInt8] = []
            for word in phrase[typedCount...] { rest += (rest.isEmpty ? [] : [0x20]) + word.storage }
            completions.append(Bytes(rest))
        }
    }

    /// The words with which a metric can start.
    var metricPhrases: [[Bytes]] {
        vocabulary.metrics.map { $0.words } + [["time", "until"]] + Keywords.statistics.map { [$0.word] }
    }

    /// The names of groups and of the first nodes.
    var nodePhrases: [[Bytes]] {
        var names: [[Bytes]] = []
        var count: Int64 = 0
        for group in scenario.cluster.groups {
            if let name = group.name { names.append([name]) }
            count += group.count.highest
        }
        for number in 0..<min(count, 9) { names.append([Bytes("n\(number + 1)")]) }
        return names
    }
}
