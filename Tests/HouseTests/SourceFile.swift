/// A text file in the repository, or a snippet that tests a rule.
struct SourceFile: Sendable {
    /// The path from the repository's root.
    let path: String
    let text: String
    let lines: [Substring]
    /// Empty unless the file is Swift.
    let tokens: [Token]
    /// Empty unless the file is Swift.
    let comments: [Comment]
    /// The ascending indices in ``tokens`` of each word and punctuation character.
    private let tokenIndices: [String: [Int]]

    init(path: String, text: String) {
        self.path = path
        self.text = text
        lines = text.split(separator: "\n", omittingEmptySubsequences: false)
        if path.hasSuffix(".swift") {
            let lexer = Lexer(text)
            tokens = lexer.tokens
            comments = lexer.comments
        } else {
            tokens = []
            comments = []
        }
        var index: [String: [Int]] = [:]
        for (place, token) in tokens.enumerated() where token.kind != .string {
            index[token.text, default: []].append(place)
        }
        self.tokenIndices = index
    }

    /// The target that contains the file: the first folder on its path under `Sources` that is not a group.
    var target: String? {
        let parts = path.split(separator: "/").dropLast().map(String.init)
        guard parts.first == "Sources" else { return nil }
        return parts.dropFirst().first { !ModuleGraph.groups.contains($0) }
    }

    var isSwift: Bool { path.hasSuffix(".swift") }

    /// The indices in ``tokens`` at which a sequence of tokens starts.
    ///
    /// A pattern is written as source text: `". random ("`.
    func indices(of pattern: String) -> [Int] {
        let wanted = pattern.split(separator: " ").map { String($0) }
        guard let first = wanted.first, let candidates = tokenIndices[first] else { return [] }
        if wanted.count == 1 { return candidates }
        return candidates.filter { start in
            start + wanted.count <= tokens.count
                && wanted.indices.allSatisfy { offset in
                    tokens[start + offset].kind != .string && tokens[start + offset].text == wanted[offset]
                }
        }
    }

    /// The index of the bracket that closes the one at `open`, or the token count if there is none.
    func closing(_ open: Int) -> Int {
        var depth = 0
        for position in open..<tokens.count where tokens[position].kind == .punctuation {
            switch tokens[position].text {
            case "(", "[", "{": depth += 1
            case ")", "]", "}":
                depth -= 1
                if depth == 0 { return position }
            default: break
            }
        }
        return tokens.count
    }
}
