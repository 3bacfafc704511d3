package import MeshCore

extension JSON {
    /// A node's name, or `null`.
    package static func node(_ node: NodeID?) -> JSON { node.map { .text("\($0)") } ?? .null }

    /// Bytes as a string, or as `{"hex": "00ff"}` if they are not UTF-8.
    package static func bytes(_ bytes: Bytes) -> JSON {
        if let text = String(validating: bytes.slice, as: UTF8.self) { return .text(text) }
        let digits = Array("0123456789abcdef".utf8)
        var hex: [UInt8] = []
        hex.reserveCapacity(2 * bytes.count)
        for byte in bytes.slice {
            hex.append(digits[Int(byte >> 4)])
            hex.append(digits[Int(byte & 15)])
        }
        return ["hex": .text(String(decoding: hex, as: UTF8.self))]
    }
}

extension NodeID {
    /// Parses `n7`, or the number alone.
    package init?(text: some StringProtocol) {
        guard let number = UInt64(text.hasPrefix("n") ? text.dropFirst() : text[...]), number > 0 else { return nil }
        self.init(number)
    }
}

extension Bytes {
    /// Two hexadecimal digits for each byte.
    package var hexadecimalDigits: String {
        String(decoding: slice.flatMap { [hexadecimalDigit($0 >> 4), hexadecimalDigit($0 & 15)] }, as: UTF8.self)
    }
}
