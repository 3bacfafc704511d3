/// A host with an optional port, as in the `Host` header.
///
/// Source: RFC 3986, 3.2.
package struct Authority: Equatable, Sendable {
    /// The name or IP address in lower case, without brackets or a final dot.
    package let host: String
    package let port: UInt16?
    /// Whether the host is an IP address, which no DNS record can redirect.
    package let isAddress: Bool

    /// Parses `name`, `name:80` or `[::1]:80`; user information is an error (RFC 9110, 4.2.4).
    package init(_ text: ArraySlice<UInt8>) throws(RequestError) {
        var malformed: RequestError { RequestError("the host is not written as NAME or NAME:PORT") }
        var name: ArraySlice<UInt8>
        let rest: ArraySlice<UInt8>
        if text.first == UInt8(ascii: "[") {
            guard let end = text.firstIndex(of: UInt8(ascii: "]")) else { throw malformed }
            (name, rest) = (text[..<end].dropFirst(), text[(end + 1)...])
            let address = name.prefix { $0 != UInt8(ascii: "%") }
            guard address.contains(UInt8(ascii: ":")), address.allSatisfy(Self.isInIPv6Address),
                name[address.endIndex...].allSatisfy(Self.isInName)
            else { throw malformed }
            isAddress = true
        } else {
            name = text.prefix { $0 != UInt8(ascii: ":") }
            rest = text[name.endIndex...]
            guard name.allSatisfy(Self.isInName) else { throw malformed }
            if name.last == UInt8(ascii: ".") { name.removeLast() }
            // No top-level domain is a number.
            isAddress = !name.isEmpty && name.allSatisfy { $0 &- UInt8(ascii: "0") < 10 || $0 == UInt8(ascii: ".") }
        }
        guard name.count <= 255, rest.isEmpty || rest.first == UInt8(ascii: ":") else { throw malformed }
        if rest.count > 1 {
            let digits = rest.dropFirst()
            guard digits.allSatisfy({ $0 &- UInt8(ascii: "0") < 10 }),
                let number = UInt16(String(decoding: digits, as: UTF8.self))
            else { throw malformed }
            port = number
        } else {
            port = nil
        }
        let spelling = String(decoding: name, as: UTF8.self)
        host = name.contains { $0 &- UInt8(ascii: "A") < 26 } ? spelling.lowercased() : spelling
    }

    private static func isInName(_ byte: UInt8) -> Bool {
        switch Unicode.Scalar(byte) {
        case "0"..."9", "a"..."z", "A"..."Z", "$"...".", "_", "~", "!", ";", "=": true
        case _: false
        }
    }

    private static func isInIPv6Address(_ byte: UInt8) -> Bool {
        PercentEncoding.digit(byte) != nil || byte == UInt8(ascii: ":") || byte == UInt8(ascii: ".")
    }
}
