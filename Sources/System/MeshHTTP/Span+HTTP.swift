/// The lexical rules of a request head, on ranges of offsets so that parsing does not allocate.
extension Span<UInt8> {
    /// The range from the request line to the end of the empty line after the fields; `nil` if it is incomplete.
    var head: Range<Int>? {
        var start: Int?
        var position = 0
        while let line = takeLine(at: &position) {
            // Empty lines before the request line are ignored (RFC 9112, 2.2).
            if !line.isEmpty { start = start ?? line.lowerBound } else if let start { return start..<position }
        }
        return nil
    }

    /// Returns the line at `position` without its CRLF or LF, and advances past it; `nil` if it is incomplete.
    func takeLine(at position: inout Int) -> Range<Int>? {
        let start = position
        guard let end = firstIndex(of: "\n", in: start..<count) else { return nil }
        position = end + 1
        return start..<(end > start && self[end - 1] == UInt8(ascii: "\r") ? end - 1 : end)
    }

    /// Removes and returns the next non-empty part between separators.
    func takePart(of range: inout Range<Int>, until separator: Unicode.Scalar) -> Range<Int>? {
        var start = range.lowerBound
        while start < range.upperBound, self[start] == UInt8(ascii: separator) { start += 1 }
        let end = firstIndex(of: separator, in: start..<range.upperBound) ?? range.upperBound
        range = end..<range.upperBound
        return start < end ? start..<end : nil
    }

    /// Splits a line into a name and a trimmed value; `nil` if it has no colon.
    func field(_ line: Range<Int>) -> (name: Range<Int>, value: Range<Int>)? {
        guard let colon = firstIndex(of: ":", in: line) else { return nil }
        return (line.lowerBound..<colon, trimmed((colon + 1)..<line.upperBound))
    }

    /// Whether the range equals a lower-case word, ignoring case.
    @inline(__always)
    func matches(_ range: Range<Int>, _ word: String) -> Bool {
        guard range.count == word.utf8.count else { return false }
        var index = range.lowerBound
        for expected in word.utf8 {
            let byte = self[index]
            guard (byte &- UInt8(ascii: "A") < 26 ? byte | 0x20 : byte) == expected else { return false }
            index += 1
        }
        return true
    }

    /// Whether a comma-separated list contains a lower-case word, ignoring case (RFC 9110, 5.6.1).
    func list(_ range: Range<Int>, contains word: String) -> Bool {
        var rest = range
        while let element = takeElement(of: &rest) {
            if matches(element, word) { return true }
        }
        return false
    }

    /// Removes and returns the next non-empty element of a comma-separated list.
    func takeElement(of range: inout Range<Int>) -> Range<Int>? {
        while let part = takePart(of: &range, until: ",") {
            let element = trimmed(part)
            if !element.isEmpty { return element }
        }
        return nil
    }

    /// Whether the range is a valid method or field name (RFC 9110, 5.6.2).
    func isToken(_ range: Range<Int>) -> Bool {
        for index in range where (self[index] | 0x20) &- UInt8(ascii: "a") >= 26 {
            switch Unicode.Scalar(self[index]) {
            case "-", "0"..."9", "!", "#"..."'", "*", "+", ".", "^"..."`", "|", "~": continue
            case _: return false
            }
        }
        return !range.isEmpty
    }

    /// The value of unsigned decimal digits, saturating on overflow; `nil` if the range has anything else or is empty.
    func number(_ range: Range<Int>) -> Int? {
        var number = 0
        for index in range {
            let digit = Int(self[index] &- UInt8(ascii: "0"))
            guard digit < 10 else { return nil }
            number = number < Int.max / 10 ? number * 10 + digit : .max
        }
        return range.isEmpty ? nil : number
    }

    @inline(__always)
    private func firstIndex(of character: Unicode.Scalar, in range: Range<Int>) -> Int? {
        let byte = UInt8(ascii: character)
        for index in range where self[index] == byte { return index }
        return nil
    }

    private func trimmed(_ range: Range<Int>) -> Range<Int> {
        var (start, end) = (range.lowerBound, range.upperBound)
        while start < end, isBlank(at: start) { start += 1 }
        while start < end, isBlank(at: end - 1) { end -= 1 }
        return start..<end
    }

    private func isBlank(at index: Int) -> Bool {
        self[index] == UInt8(ascii: " ") || self[index] == UInt8(ascii: "\t")
    }
}
