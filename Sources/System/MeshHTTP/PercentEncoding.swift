/// Escapes such as `%41` in paths and queries.
///
/// Source: RFC 3986, 2.1.
package enum PercentEncoding {
    /// Decodes `%41`; a `%` without two hexadecimal digits stays unchanged.
    package static func decoded(_ text: ArraySlice<UInt8>) -> [UInt8] {
        guard text.contains(UInt8(ascii: "%")) else { return Array(text) }
        let source = text.span
        var bytes: [UInt8] = []
        var index = 0
        while index < source.count {
            let escaped = escape(at: index, in: source)
            bytes.append(escaped ?? source[index])
            index += escaped == nil ? 1 : 3
        }
        return bytes
    }

    /// Percent-encodes bytes for a path or a query.
    package static func encoded(_ bytes: ArraySlice<UInt8>) -> String {
        var text = ""
        for byte in bytes {
            let scalar = Character(Unicode.Scalar(byte))
            if scalar.isASCII && (scalar.isLetter || scalar.isNumber || "-._~:*".contains(scalar)) {
                text.append(scalar)
            } else {
                text += "%" + (byte < 16 ? "0" : "") + String(byte, radix: 16)
            }
        }
        return text
    }

    /// The byte that the escape at `index` represents; `nil` if no valid escape starts there.
    private static func escape(at index: Int, in text: Span<UInt8>) -> UInt8? {
        guard text[index] == UInt8(ascii: "%"), index + 2 < text.count,
            let high = digit(text[index + 1]), let low = digit(text[index + 2])
        else { return nil }
        return high << 4 | low
    }

    /// The value of a hexadecimal digit.
    static func digit(_ byte: UInt8) -> UInt8? {
        switch byte {
        case UInt8(ascii: "0")...UInt8(ascii: "9"): byte - UInt8(ascii: "0")
        case UInt8(ascii: "A")...UInt8(ascii: "F"): byte - UInt8(ascii: "A") + 10
        case UInt8(ascii: "a")...UInt8(ascii: "f"): byte - UInt8(ascii: "a") + 10
        case _: nil
        }
    }
}
