import CWebRTC

/// An offer or an answer in SDP, with one section for data channels.
///
/// Source: RFC 8841 for the section, RFC 8839 for ICE, RFC 8842 for DTLS, and RFC 8829 for offers and answers.
package struct SessionDescription: Hashable, Sendable {
    /// Which side starts the DTLS handshake.
    package enum Setup: String, Sendable {
        case active, passive
        case either = "actpass"
    }

    package var ufrag: String = ""
    package var password: String = ""
    /// The SHA-256 hashes of the certificates that the side may present.
    package var fingerprints: [[UInt8]] = []
    package var setup: Setup = .either
    package var mid: String = "0"
    package var sctpPort: UInt16 = UInt16(mesh_rtc_sctp_port)
    /// The largest message that the side accepts, in bytes; 0 means any size.
    package var messageLimit: Int = Int(mesh_rtc_message_limit)
    /// Whether the section has the form of the drafts before RFC 8841, which aiortc offers; an answer must match.
    package var isLegacy: Bool = false
    package var candidates: [Candidate] = []

    init() {}

    /// Reads a description from a peer, which need not be trusted.
    package init(parsing text: String) throws(WebRTCError) {
        guard text.utf8.count <= 64 << 10 else { throw WebRTCError("the description is longer than 64 KiB") }
        let lines = text.split(whereSeparator: \.isNewline)
        guard lines.first == "v=0" else { throw WebRTCError("the description is not SDP") }
        let sections = lines.filter { $0.hasPrefix("m=") }.map { $0.split(separator: " ") }
        guard sections.count == 1, let words = sections.first, words.count >= 4, words[0] == "m=application",
            words[2].hasSuffix("DTLS/SCTP")
        else { throw WebRTCError("the description must have data channels and no audio or video") }
        // These are the defaults for absent attributes.
        (setup, messageLimit, isLegacy) = (.active, 64 << 10, words[2] == "DTLS/SCTP")
        if isLegacy { sctpPort = UInt16(words[3]) ?? 0 }
        for line in lines where line.hasPrefix("a=") { try read(line.dropFirst(2)) }
        func isToken(_ text: String, _ length: ClosedRange<Int>) -> Bool {
            length.contains(text.utf8.count) && text.utf8.allSatisfy { (0x21...0x7e).contains($0) }
        }
        guard isToken(ufrag, 4...256), isToken(password, 22...256) else {
            throw WebRTCError("the description lacks valid ICE credentials")
        }
        guard (1...4).contains(fingerprints.count) else {
            throw WebRTCError("the description needs one to four SHA-256 fingerprints")
        }
        guard isToken(mid, 1...64), sctpPort > 0, messageLimit >= 0 else {
            throw WebRTCError("the description has an invalid mid, SCTP port or message size")
        }
    }

    private mutating func read(_ attribute: Substring) throws(WebRTCError) {
        let value = attribute.drop { $0 != ":" }.dropFirst()
        switch attribute.prefix(while: { $0 != ":" }) {
        case "ice-ufrag": ufrag = String(value)
        case "ice-pwd": password = String(value)
        case "mid": mid = String(value)
        case "sctp-port": sctpPort = UInt16(value) ?? 0
        case "max-message-size": messageLimit = Int(value) ?? -1
        case "candidate": if let candidate = Candidate(attribute) { candidates.append(candidate) }
        case "setup":
            guard let setup = Setup(rawValue: String(value)) else {
                throw WebRTCError("the description has an unknown DTLS role")
            }
            self.setup = setup
        case "fingerprint" where value.lowercased().hasPrefix("sha-256 "):
            let parts = value.dropFirst("sha-256 ".count).split(separator: ":")
            let hash = parts.compactMap { UInt8($0, radix: 16) }
            guard parts.count == mesh_rtc_fingerprint_bytes, hash.count == parts.count else {
                throw WebRTCError("the description has a malformed fingerprint")
            }
            if !fingerprints.contains(hash) { fingerprints.append(hash) }
        case _: break
        }
    }

    /// The description in SDP.
    package var text: String {
        func hexadecimal(_ byte: UInt8) -> String { (byte < 16 ? "0" : "") + String(byte, radix: 16, uppercase: true) }
        let session = fingerprints.joined().prefix(7).reduce(0 as UInt64) { $0 << 8 | UInt64($1) }
        var lines = [
            "v=0", "o=- \(session) 1 IN IP4 0.0.0.0", "s=-", "t=0 0", "a=group:BUNDLE \(mid)",
            isLegacy ? "m=application 9 DTLS/SCTP \(sctpPort)" : "m=application 9 UDP/DTLS/SCTP webrtc-datachannel",
            "c=IN IP4 0.0.0.0", "a=mid:\(mid)", "a=ice-ufrag:\(ufrag)", "a=ice-pwd:\(password)",
            "a=ice-options:trickle", "a=setup:\(setup.rawValue)",
            isLegacy ? "a=sctpmap:\(sctpPort) webrtc-datachannel 16" : "a=sctp-port:\(sctpPort)",
            "a=max-message-size:\(messageLimit)",
        ]
        lines += fingerprints.map { "a=fingerprint:sha-256 " + $0.map(hexadecimal).joined(separator: ":") }
        lines += candidates.map { "a=\($0)" }
        return lines.joined(separator: "\r\n") + "\r\n"
    }
}
