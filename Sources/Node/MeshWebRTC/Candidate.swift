/// An address at which a peer may be reachable.
///
/// Source: RFC 8839, section 5.1.
package struct Candidate: Hashable, Sendable, CustomStringConvertible {
    package enum Kind: String, Sendable {
        case host
        /// The address that a STUN server has seen.
        case serverReflexive = "srflx"
        /// The address that the peer has seen.
        case peerReflexive = "prflx"
        /// An address of a TURN server.
        case relayed = "relay"
    }

    package let kind: Kind
    package let address: String
    package let port: UInt16
    package let isUDP: Bool
    /// The attribute as a browser writes it, without extensions.
    package let description: String

    /// Reads an attribute, with or without `a=`; `nil` if it is malformed, or not for the first component.
    package init?(_ line: some StringProtocol) {
        let text = line.dropFirst(line.hasPrefix("a=") ? 2 : 0)
        let words = text.dropFirst("candidate:".count).split(whereSeparator: \.isWhitespace).map { String($0) }
        guard text.hasPrefix("candidate:"), text.utf8.count <= 1_024, words.count >= 8,
            words.prefix(8).allSatisfy({ $0.utf8.allSatisfy { (0x21...0x7e).contains($0) } }), words[0].count <= 32,
            words[1] == "1", UInt32(words[3]) != nil, words[4].count <= 255, let port = UInt16(words[5]),
            words[6] == "typ", let kind = Kind(rawValue: words[7])
        else { return nil }
        (self.kind, address, self.port, isUDP) = (kind, words[4], port, words[2].lowercased() == "udp")
        // The related address is required but unused, and may be withheld in this way.
        let related = kind == .host ? "" : address.contains(":") ? " raddr :: rport 9" : " raddr 0.0.0.0 rport 9"
        description = "candidate:" + words.prefix(8).joined(separator: " ") + related
    }

    /// Whether a browser has replaced the address with a multicast DNS name.
    package var isConcealed: Bool { address.hasSuffix(".local") }
}
