import MeshCore

extension ProgramMessage {
    /// The message with one integer changed by one, or one Boolean negated; `nil` if it has neither.
    func mutated(by bits: UInt64) -> ProgramMessage? {
        let changes = literalChanges(increasing: bits & 1 == 0)
        guard !changes.isEmpty else { return nil }
        let change = changes[Random.index(in: changes.count, from: Random.further(bits, 0))]
        var bytes = Array(text.slice)
        bytes.replaceSubrange(change.range, with: change.literal.utf8)
        var message = self
        message.text = Bytes(bytes)
        return message
    }

    /// The positions of the integers and Booleans outside strings, each with its replacement.
    private func literalChanges(increasing: Bool) -> [(range: Range<Int>, literal: String)] {
        var changes: [(range: Range<Int>, literal: String)] = []
        var start = 0
        var (isInString, isEscaped) = (false, false)
        for index in 0...text.count {
            let byte = index < text.count ? text[index] : UInt8(ascii: ",")
            if isInString {
                isInString = isEscaped || byte != UInt8(ascii: "\"")
                isEscaped = !isEscaped && byte == UInt8(ascii: "\\")
            } else if "\"{}[],: ".utf8.contains(byte) {
                isInString = byte == UInt8(ascii: "\"")
                let literal = text.part(start..<index).description
                if let flag = Bool(literal) {
                    changes.append((start..<index, "\(!flag)"))
                } else if let number = Int64(literal), number.magnitude < Int64.max {
                    changes.append((start..<index, "\(increasing || number == 0 ? number + 1 : number - 1)"))
                }
            } else {
                continue
            }
            start = index + 1
        }
        return changes
    }
}
