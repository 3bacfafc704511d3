/// The words, quoted names, parentheses, commas, semicolons and comparisons of SQL, without strings and comments.
struct SQLTokens {
    private(set) var all: [String] = []
    /// Where each token is in the SQL, with its quotation marks.
    private(set) var ranges: [Range<String.Index>] = []
    private var quoted: Set<Int> = []

    @_optimize(none)
    init(_ sql: String) {
        let closers: [Character: Character] = ["'": "'", "\"": "\"", "`": "`", "[": "]"]
        func isWord(_ character: Character) -> Bool { character.isLetter || character.isNumber || character == "_" }
        var rest: Substring = sql[...]
        while case let start = rest.startIndex, let first = rest.popFirst() {
            defer { if ranges.count < all.count { ranges.append(start..<rest.startIndex) } }
            if let closer = closers[first] {
                var inner: String = ""
                while let next = rest.popFirst(), next != closer || first == closer && rest.first == closer {
                    inner.append(next)
                    if next == closer { rest.removeFirst() }
                }
                guard first != "'" else { continue }
                quoted.insert(all.count)
                all.append(inner.folded)
            } else if first == "-", rest.first == "-" {
                rest = rest.drop { !$0.isNewline }
            } else if first == "/", rest.first == "*" {
                rest = rest.dropFirst()
                while !rest.isEmpty, !rest.hasPrefix("*/") { rest = rest.dropFirst() }
                rest = rest.dropFirst(2)
            } else if isWord(first) {
                let tail = rest.prefix(while: isWord)
                rest = rest.dropFirst(tail.count)
                all.append((String(first) + tail).folded)
            } else if "(),;=<>!".contains(first) {
                all.append(String(first))
            }
        }
    }

    /// Returns the keyword or punctuation at an index; a quoted name is none.
    func keyword(_ index: Int) -> String? { all.indices.contains(index) && !quoted.contains(index) ? all[index] : nil }

    /// Returns the index after the parentheses that begin at one, which is that one if none do.
    func endOfGroup(at start: Int) -> Int {
        var (index, depth): (Int, Int) = (start, 0)
        while index < all.count, depth > 0 || index == start && keyword(index) == "(" {
            depth += keyword(index) == "(" ? 1 : keyword(index) == ")" ? -1 : 0
            index += 1
        }
        return index
    }

    /// The index of the parenthesis with which the body of a `CREATE TABLE` statement begins.
    var bodyStart: Int { all.indices.first { keyword($0) == "(" } ?? all.count }

    /// The indices of each definition of a column or constraint in that body, each followed by a separator.
    var definitions: [Range<Int>] {
        var (items, start, index): ([Range<Int>], Int, Int) = ([], bodyStart + 1, bodyStart + 1)
        while index < all.count {
            if [",", ")"].contains(keyword(index)) {
                items.append(start..<index)
                start = index + 1
            }
            index = keyword(index) == ")" ? all.count : max(index + 1, endOfGroup(at: index))
        }
        return items
    }

    /// Returns the words in the parentheses after an index.
    func group(after index: Int) -> [String] {
        Array(all[(index + 1)..<endOfGroup(at: index + 1)].dropFirst().dropLast())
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

}
