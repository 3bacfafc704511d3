/// How far a connection has got, which explains an attempt that fails.
package struct ConnectionProgress: Hashable, Sendable {
    /// The pair of candidates that carries the traffic.
    package struct Route: Hashable, Sendable {
        package let local: Candidate
        package let remote: Candidate

        package var isRelayed: Bool { local.kind == .relayed || remote.kind == .relayed }
    }

    package var hasRemoteDescription: Bool = false
    package var localCandidates: [Candidate] = []
    package var remoteCandidates: [Candidate] = []
    package var isGathered: Bool = false
    package var route: Route?
    package var isOpen: Bool = false

    package init() {}

    /// Why the connection is not open, and what to change; `nil` if it is open.
    package func diagnosis(servers: [ICEServer]) -> String? {
        guard !isOpen else { return nil }
        guard hasRemoteDescription else { return "the peer did not answer the offer" }
        guard route == nil else { return "a route exists, but the DTLS or SCTP handshake did not finish" }
        guard !remoteCandidates.isEmpty else { return "the peer sent no address; its network may block UDP" }
        let found = "no route between \(Self.summary(localCandidates)) here and \(Self.summary(remoteCandidates)) there"
        func has(_ kind: Candidate.Kind) -> Bool { localCandidates.contains { $0.kind == kind } }
        if has(.relayed), remoteCandidates.contains(where: { $0.kind == .relayed }) {
            return found + "; the TURN server does not relay, so check its log, its firewall and its denied peers"
        }
        if has(.relayed) { return found + "; the peer cannot reach the TURN server, and may need one over TCP" }
        if let turn = servers.first(where: { $0.kind != .stun }) {
            return found + "; \(turn) gave no address, so it is unreachable or refuses the credentials"
        }
        guard !servers.isEmpty else { return found + "; behind a NAT, both sides need a STUN server" }
        return found + "; a symmetric NAT or a firewall needs a TURN server"
    }

    private static func summary(_ candidates: [Candidate]) -> String {
        var words: [String] = []
        for word in candidates.map({ $0.isConcealed ? "concealed" : $0.kind.rawValue }) where !words.contains(word) {
            words.append(word)
        }
        return words.isEmpty ? "no addresses" : words.joined(separator: "+") + " addresses"
    }
}
