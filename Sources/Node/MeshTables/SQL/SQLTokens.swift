/// The words, quoted names, parentheses, commas, semicolons and comparisons of SQL, without strings and comments.
struct SQLTokens {
    private(set) var all: [String] = []

    @_optimize(none)
    init(_ sql: String) {
        let closers: [Character: Character] = ["'": "'", "\"": "\"", "`": "`", "[": "]"]
        func isWord(_ character: Character) -> Bool { character.isLetter || character.isNumber || character == "_" }
        var rest: Substring = sql.folded[...]
        while let first = rest.popFirst() {
            if let closer = closers[first] {
                let inner = rest.prefix { $0 != closer }
                rest = rest.dropFirst(inner.count + 1)
                if first != "'" { all.append(String(inner)) }
            } else if first == "-", rest.first == "-" {
                rest = rest.drop { !$0.isNewline }
            } else if first == "/", rest.first == "*" {
                rest = rest.dropFirst()
                while !rest.isEmpty, !rest.hasPrefix("*/") { rest = rest.dropFirst() }
                rest = rest.dropFirst(2)
            } else if isWord(first) {
                let tail = rest.prefix(while: isWord)
                rest = rest.dropFirst(tail.count)
                all.append(String(first) + tail)
            } else if "(),;=<>!".contains(first) {
                all.append(String(first))
            }
        }
    }

    /// The definitions of columns and constraints in a `CREATE TABLE` statement.
    var definitions: [[String]] {
        var (items, depth): ([[String]], Int) = ([[]], 0)
        for token in Self.group(in: all.drop { $0 != "(" }) {
            depth += token == "(" ? 1 : token == ")" ? -1 : 0
            if token == ",", depth == 0 { items.append([]) } else { items[items.count - 1].append(token) }
        }
        return items
    }

    /// The statements of a trigger that begin with `update` or `delete`, with the tables that they write.
    func statements(_ verb: String) -> [(table: String, words: [String])] {
        all.drop { $0 != "begin" }.dropFirst().split(separator: ";").filter { $0.first == verb }.compactMap { words in
            let rest = words.dropFirst()
            return rest.dropFirst(rest.first == "or" ? 2 : rest.first == "from" ? 1 : 0).first.map {
                ($0, Array(words))
            }
        }
    }

    /// Returns what is in the parentheses after each occurrence of a keyword.
    static func groups(after keyword: String, in tokens: [String]) -> [[String]] {
        tokens.indices.filter { tokens[$0] == keyword }.map { group(in: tokens[($0 + 1)...]) }
    }

    private static func group(in tokens: ArraySlice<String>) -> [String] {
        guard tokens.first == "(" else { return [] }
        var depth = 1
        return Array(
            tokens.dropFirst().prefix {
                depth += $0 == "(" ? 1 : $0 == ")" ? -1 : 0
                return depth > 0
            })
    }
}
