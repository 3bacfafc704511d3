/// A STUN or TURN server.
///
/// Source: RFC 7064 and RFC 7065, for the addresses.
package struct ICEServer: Hashable, Sendable, CustomStringConvertible {
    package enum Kind: Sendable { case stun, turnOverUDP, turnOverTCP }

    package let kind: Kind
    /// A name or an IP address, without brackets.
    package internal(set) var host: String
    package let port: UInt16
    package let username: String
    package let password: String

    /// Reads an address such as `stun:HOST[:PORT]` or `turn:HOST[:PORT][?transport=tcp]`.
    ///
    /// The credentials may also precede the host, as in `turn:USER:PASSWORD@HOST`. No error contains them.
    package init(_ url: String, username: String = "", password: String = "") throws(WebRTCError) {
        let scheme = url.prefix { $0 != ":" }.lowercased()
        var rest = url.drop { $0 != ":" }.dropFirst()
        var (username, password) = (username, password)
        if let end = rest.lastIndex(of: "@") {
            // The names of time-limited credentials contain a colon, and their passwords do not.
            let colon = rest[..<end].lastIndex(of: ":") ?? end
            (username, password) = (String(rest[..<colon]), String(rest[colon..<end].dropFirst()))
            rest = rest[end...].dropFirst()
        }
        switch (scheme, rest.drop { $0 != "?" }) {
        case ("stun", ""): kind = .stun
        case ("turn", ""), ("turn", "?transport=udp"): kind = .turnOverUDP
        case ("turn", "?transport=tcp"): kind = .turnOverTCP
        case ("stuns", _), ("turns", _):
            throw WebRTCError("libnice cannot reach a server over TLS; use turn:HOST:PORT?transport=tcp")
        case _: throw WebRTCError("write a server as stun:HOST:PORT or turn:USER:PASSWORD@HOST:PORT[?transport=tcp]")
        }
        (host, port) = try Self.endpoint(rest.prefix { $0 != "?" })
        guard kind == .stun || !username.isEmpty && !password.isEmpty else {
            throw WebRTCError("the TURN server \(host) needs credentials: turn:USER:PASSWORD@HOST:PORT")
        }
        (self.username, self.password) = (username, password)
    }

    private static func endpoint(_ text: Substring) throws(WebRTCError) -> (String, UInt16) {
        let isBracketed = text.first == "[" && text.contains("]")
        let host = isBracketed ? text.dropFirst().prefix { $0 != "]" } : text.prefix { $0 != ":" }
        let tail = text.dropFirst(host.count + (isBracketed ? 2 : 0))
        let port = tail.isEmpty ? 3_478 : tail.first == ":" ? UInt16(tail.dropFirst()) : nil
        guard let port, port > 0, !host.isEmpty,
            host.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || ".-_:".contains($0)) })
        else { throw WebRTCError("a server needs a host and may have a port, as in stun:example.org:3478") }
        return (String(host), port)
    }

    /// The address, without the credentials.
    package var description: String {
        let endpoint = host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)"
        return kind == .stun ? "stun:\(endpoint)" : "turn:\(endpoint)" + (kind == .turnOverTCP ? "?transport=tcp" : "")
    }
}
