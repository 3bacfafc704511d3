package import MeshCore

// The hello frames, by which a node is admitted.
extension TrustExchange {
    /// The hello for a peer that has proved its key, without the history of the node's log.
    package func hello(for peer: PublicKey, instance: UInt64, isLoopback: Bool) -> LinkFrame.Hello {
        var hello = LinkFrame.Hello(instance: instance)
        (hello.fingerprint, hello.trustFlags) = (trust.fingerprint, flags(for: peer).rawValue)
        hello.certificate = trust.ownCertificate
        hello.lineage = lineage(for: peer)
        if let token = settings.token, token.issuer == peer { hello.token = token.bytes }
        guard let advertised = settings.advertised else { return hello }
        // For a wildcard or link-local listener, the peer uses the connection's source address. A zone index means
        // nothing on another machine.
        let isLocal = ["0.0.0.0", "::"].contains(advertised.host) || advertised.host.contains("%")
        hello.host = isLocal ? "" : advertised.host
        if isUsable(advertised, onLoopback: isLoopback) { hello.port = advertised.port }
        return hello
    }

    /// Why to end a connection as soon as the peer has proved its key; `nil` to continue with the hellos.
    ///
    /// - Parameter target: The peer that this node has dialed, if it has expected one.
    package func refusal(of key: PublicKey, target: PublicKey?, isInitiator: Bool) -> Refusal? {
        guard key != trust.own else { return .ownKey }
        if let target, key != target { return .wrongKey }
        // The initiator speaks first, and its hello may contain a token.
        return isInitiator && trust[key.id]?.key != key ? .unknownKey : nil
    }

    /// Decides whether to trust a peer, perhaps because of a certificate or a token in its hello.
    ///
    /// - Parameter now: The wall-clock time.
    package mutating func verify(_ key: PublicKey, _ hello: LinkFrame.Hello, at now: Instant) -> Refusal? {
        // The peer proves an admission that this node has missed.
        if let certificate = hello.certificate, trust[key.id] == nil, certificate.subject == key,
            !certificate.isRevocation
        {
            apply(certificate, from: nil)
        }
        admit(key, by: hello.lineage)
        defer { noteSponsorship(in: hello, of: key) }
        guard trust[key.id] == nil, !hello.token.isEmpty else { return trust.verify(key, token: nil, at: now) }
        guard let check = JoinToken.check(of: hello.token), platform.passes(check) else { return .malformedToken }
        let token: JoinToken
        do { token = try JoinToken(verified: hello.token) } catch {
            return error == .newerVersion ? .unknownVersion : .malformedToken
        }
        let contact = Contact(key: key, address: nil)
        if token.issuer == trust.own, !trust.isRevoked(key), objection(to: .trust(contact), by: trust.own.id) != nil {
            return .unauthorizedToken
        }
        if let refusal = trust.verify(key, token: token, at: now) { return refusal }
        store(contact)
        propagate([.trusted(contact)] + trust.tokenUpdates.filter { $0.key == key }, from: nil)
        return nil
    }
}
