import MeshCore

extension Parser {
    /// Parses a string and resolves its escapes.
    package mutating func string(_ what: String) throws(Scenario.ParseError) -> Bytes {
        guard let token = current, token.kind == .string else { throw expected("\(what) in double quotes") }
        let text = try unescaped(token)
        advance()
        return text
    }

    /// Parses a gossip key, which is a non-empty string.
    package mutating func key() throws(Scenario.ParseError) -> Bytes {
        guard let token = current, token.kind == .string else { throw expected("a key in double quotes") }
        let key = try string("a key")
        guard !key.isEmpty else { throw error("a key cannot be empty", at: token) }
        return key
    }

    /// Returns the bytes of a string literal, with its escapes resolved.
    private func unescaped(_ token: Token) throws(Scenario.ParseError) -> Bytes {
        let text = bytes(of: token)
        var result: [UInt8] = []
        var index = 1
        let end = text.count - 1
        while index < end {
            let byte = text[index]
            guard byte == 0x5c else {
                result.append(byte)
                index += 1
                continue
            }
            switch text[index + 1] {
            case 0x22: result.append(0x22)
            case 0x5c: result.append(0x5c)
            case 0x6e: result.append(0x0a)
            case 0x72: result.append(0x0d)
            case 0x74: result.append(0x09)
            case 0x78:
                guard index + 3 < end, let high = hexadecimalDigit(text[index + 2]),
                    let low = hexadecimalDigit(text[index + 3])
                else { throw badEscape(token, text[..<index], "\\x needs two hexadecimal digits") }
                result.append(high << 4 | low)
                index += 2
            default: throw badEscape(token, text[..<index], "unknown escape: use \\\" \\\\ \\n \\r \\t or \\x41")
            }
            index += 2
        }
        return Bytes(result)
    }

    /// Returns the error for an invalid escape that follows the given prefix of a string literal.
    private func badEscape(
        _ token: Token, _ before: ArraySlice<UInt8>, _ message: String
    ) -> Scenario.ParseError {
        var column = token.column
        for byte in before where byte & 0xc0 != 0x80 { column += 1 }
        return Scenario.ParseError(at: Scenario.Location(line: line, column: column), length: 2, message)
    }
}

package func hexadecimalDigit(_ byte: UInt8) -> UInt8? {
    switch byte {
    case 0x30...0x39: return byte - 0x30
    case 0x61...0x66: return byte - 0x57
    case 0x41...0x46: return byte - 0x37
    default: return nil
    }
}
