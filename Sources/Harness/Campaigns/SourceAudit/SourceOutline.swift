/// The types and methods that Swift source declares, and how often it uses each word.
struct SourceOutline {
    struct TypeBody {
        /// The names from the outermost type to this one.
        let path: [String]
        /// The words between its name and its brace, which include its conformances.
        let header: [String]
        var words: Set<String> = []
        /// The words that it has outside the names of its variables.
        var uses: Set<String> = []
        /// The instance methods, each with the words of its signature.
        var methods: [(name: String, signature: [String])] = []
        /// The methods that it calls on itself.
        var calls: Set<String> = []
        var marks: [Mark] = []
    }

    /// A call of `sometimes` with a literal name.
    struct Mark {
        let name: String
        /// The words in the conditions of the `if` statements around it, with `#` inside a `#if`.
        let conditions: [String]
    }

    /// The tokens of all files.
    private(set) var tokens: [String] = []
    private(set) var types: [TypeBody] = []
    private(set) var wordCounts: [String: Int] = [:]

    mutating func add(_ source: [UInt8]) {
        let tokens = Self.tokens(in: source)
        self.tokens += tokens
        var conditions = Conditions()
        // For each open brace, the index of the type that it begins.
        var scopes: [Int?] = []
        var pending: TypeBody?
        for (index, token) in tokens.enumerated() {
            wordCounts[token, default: 0] += 1
            let (previous, rest) = (index > 0 ? tokens[index - 1] : "", tokens[(index + 1)...])
            let owner = scopes.last { $0 != nil } ?? nil
            if let owner { types[owner].words.insert(token) }
            if let owner, previous != "let", previous != "var" { types[owner].uses.insert(token) }
            conditions.add(token, after: previous)
            switch token {
            case "{":
                scopes.append(pending == nil ? nil : types.count)
                if let body = pending.take() { types.append(body) }
            case "}": _ = scopes.popLast()
            case "struct", "enum", "extension":
                guard previous != ".", previous != "import", let name = rest.first else { continue }
                var (path, header) = ((owner.map { types[$0].path } ?? []) + [name], rest.dropFirst())
                while header.first == ".", let inner = header.dropFirst().first {
                    (path, header) = (path + [inner], header.dropFirst(2))
                }
                pending = TypeBody(path: path, header: Array(header.prefix { $0 != "{" }))
            case "sometimes" where previous == ".":
                guard let owner, let name = Self.lastLiteralArgument(in: rest) else { continue }
                types[owner].marks.append(Mark(name: name, conditions: conditions.words))
            case "func":
                guard let owner, scopes.last == owner, previous != "static", let name = rest.first else { continue }
                types[owner].methods.append((name, Array(rest.dropFirst().prefix { $0 != "{" })))
            case _:
                let isOwn = previous != "func" && (previous != "." || tokens[max(index - 2, 0)] == "self")
                if let owner, isOwn, rest.first == "(" { types[owner].calls.insert(token) }
            }
        }
    }

    private static func lastLiteralArgument(in tokens: ArraySlice<String>) -> String? {
        guard tokens.first == "(", let last = group(at: tokens).last, last.hasPrefix("\"") else { return nil }
        return String(last.dropFirst())
    }

    /// The tokens between the first one, which is a bracket of any kind, and its counterpart.
    private static func group(at tokens: ArraySlice<String>) -> ArraySlice<String> {
        var depth = 0
        let inner = tokens.prefix { token in
            if ["(", "[", "{"].contains(token) { depth += 1 }
            if [")", "]", "}"].contains(token) { depth -= 1 }
            return depth > 0
        }
        return inner.dropFirst()
    }

    /// The words and the punctuation outside comments and string literals, including those of interpolations.
    ///
    /// A literal without escapes is one token, which keeps its opening quote.
    private static func tokens(in source: [UInt8]) -> [String] {
        var tokens: [String] = []
        var index = 0
        // For each open interpolation, the end of its literal and the number of open parentheses.
        var interpolations: [(end: String, depth: Int)] = []
        func skip(_ text: String) -> Bool {
            guard source[index...].starts(with: text.utf8) else { return false }
            index += text.utf8.count
            return true
        }
        func skipLiteral(until end: String) {
            while index < source.count, !skip(end) {
                if !end.hasSuffix("#"), skip("\\(") { return interpolations.append((end, 0)) }
                index = min(index + (source[index] == UInt8(ascii: "\\") && !end.hasSuffix("#") ? 2 : 1), source.count)
            }
        }
        while index < source.count {
            let word = source[index...].prefix(while: isWordByte)
            if !word.isEmpty {
                tokens.append(String(decoding: word, as: UTF8.self))
                index += word.count
            } else if source[index] <= UInt8(ascii: " ") {
                index += 1
            } else if skip("//") {
                index += source[index...].prefix { $0 != UInt8(ascii: "\n") }.count
            } else if skip("/*") {
                var depth = 1
                while depth > 0, index < source.count {
                    if skip("/*") { depth += 1 } else if skip("*/") { depth -= 1 } else { index += 1 }
                }
            } else if let start = ["\"\"\"", "\"", "#\"\"\"", "#\""].first(where: skip) {
                let first = index
                skipLiteral(until: String(start.reversed()))
                let text = source[first..<index].dropLast()
                guard start == "\"", !text.contains(UInt8(ascii: "\\")) else { continue }
                tokens.append(start + String(decoding: text, as: UTF8.self))
            } else if interpolations.last?.depth == 0, skip(")") {
                skipLiteral(until: interpolations.removeLast().end)
            } else {
                let token = String(UnicodeScalar(source[index]))
                if !interpolations.isEmpty, token == "(" || token == ")" {
                    interpolations[interpolations.count - 1].depth += token == "(" ? 1 : -1
                }
                tokens.append(token)
                index += 1
            }
        }
        return tokens
    }

    private static func isWordByte(_ byte: UInt8) -> Bool {
        (97...122).contains(byte | 32) || (48...57).contains(byte) || byte == UInt8(ascii: "_") || byte >= 128
    }
}

/// Follows the `if` statements and the `#if` blocks around a token.
private struct Conditions {
    private var scopes: [[String]] = []
    private var pending: [String]?
    private var directiveDepth: Int = 0

    var words: [String] { scopes.flatMap { $0 } + (directiveDepth > 0 ? ["#"] : []) }

    mutating func add(_ token: String, after previous: String) {
        switch token {
        case "if" where previous == "#": directiveDepth += 1
        case "endif" where previous == "#": directiveDepth -= 1
        case "if": pending = []
        case "{": scopes.append(pending.take() ?? [])
        case "}": _ = scopes.popLast()
        case _: pending?.append(token)
        }
    }
}
