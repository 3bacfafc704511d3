package import MeshCore

extension Bytes {
    /// Decodes pairs of hexadecimal digits; `nil` for any other text.
    package init?(hexadecimal text: Bytes) {
        guard text.count & 1 == 0 else { return nil }
        var bytes: [UInt8] = []
        for index in 0..<text.count / 2 {
            guard let high = Self.digit(text[2 * index]), let low = Self.digit(text[2 * index + 1]) else { return nil }
            bytes.append(high << 4 | low)
        }
        self.init(bytes)
    }

    /// Two lower-case digits for each byte.
    package var hexadecimalText: Bytes {
        var digits: [UInt8] = []
        for byte in slice { digits += [hexadecimalDigit(byte >> 4), hexadecimalDigit(byte & 15)] }
        return Bytes(digits)
    }

    private static func digit(_ character: UInt8) -> UInt8? {
        switch character {
        case 48...57: character - 48
        case 65...70, 97...102: (character | 32) - 87
        case _: nil
        }
    }
}
