package import MeshCore

/// Removes from a name what varies between occurrences of one point.
extension Bytes {
    private static var star: UInt8 { UInt8(ascii: "*") }
    /// Long enough to tell log lines apart, and short enough for a line of a timeline.
    private static var templateLimit: Int { 60 }

    /// The path with `*` for each number and each random name: `wal/*.log` for `wal/00017.log`.
    package var pathPattern: Bytes {
        var pattern: [UInt8] = []
        var start: Int = 0
        while start < count {
            var end: Int = start
            while end < count, self[end].isLetterOrDigit { end += 1 }
            let word: Bytes = part(start..<Swift.max(end, start + 1))
            if !word.isVariable {
                pattern += word.slice
            } else if pattern.count >= 2, pattern[pattern.count - 2] == Self.star,
                "-_".utf8.contains(pattern[pattern.count - 1])
            {
                pattern.removeLast()
            } else if pattern.last != Self.star {
                pattern.append(Self.star)
            }
            start += word.count
        }
        return Bytes(pattern)
    }

    /// Whether a word has a digit, is a long hexadecimal number, has random capitals, or is not printable ASCII.
    private var isVariable: Bool {
        let capitals: Int = slice.count { (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains($0) }
        return slice.contains { $0.isDigit || $0 < 0x20 || $0 > 0x7e }
            || (count >= 8 && slice.allSatisfy { "abcdefABCDEF".utf8.contains($0) })
            || (count >= 6 && capitals * 3 >= count && capitals < count)
    }

    /// The longest constant part of a log line, or of its member `msg`; `nil` if it has no word.
    package var lineTemplate: Bytes? {
        var best: ArraySlice<UInt8> = []
        for var piece in (message ?? part(0..<Swift.min(count, 400))).pathPattern.storage.split(separator: Self.star) {
            while piece.first?.isLetterOrDigit == false { piece.removeFirst() }
            piece = piece.prefix(Self.templateLimit)
            while piece.last?.isLetterOrDigit == false { piece.removeLast() }
            if piece.count > best.count { best = piece }
        }
        return best.count < 2 ? nil : Bytes(Array(best))
    }

    /// The message of a structured log line, in JSON or in logfmt.
    private var message: Bytes? {
        for start in 0..<count where self[start] == UInt8(ascii: "m") {
            let rest: Bytes = part(start..<count)
            for key in ["msg\":\"", "msg\": \"", "msg=\"", "message\":\"", "message\": \""] as [Bytes]
            where rest.hasPrefix(key) {
                return Bytes(Array(rest.slice.dropFirst(key.count).prefix { $0 != UInt8(ascii: "\"") }))
            }
        }
        return nil
    }

    /// The name of a timer or a record: the first word of its description, or `*` if that begins otherwise.
    ///
    /// After the name of a built-in protocol, the second word belongs to it.
    init(naming description: String) {
        let isOfWord: (UInt8) -> Bool = { ($0.isLetterOrDigit && !$0.isDigit) || "-_.".utf8.contains($0) }
        var name: [UInt8] = Array(description.utf8.prefix(while: isOfWord))
        let second: [UInt8] = Array(description.utf8.dropFirst(name.count + 1).prefix(while: isOfWord))
        if MeshNode.protocols.contains(Bytes(name)), !second.isEmpty { name += [UInt8(ascii: " ")] + second }
        self.init(name.isEmpty ? [Self.star] : name)
    }
}

extension UInt8 {
    fileprivate var isLetterOrDigit: Bool { isDigit || (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(self | 0x20) }
}
