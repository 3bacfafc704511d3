import MeshCore

// How a node proves its membership to a member that has missed its admission, and whose other peers are gone.
//
// The issuer of a token gives the new node its own lineage, extended by a certificate. The lineage of every later
// member therefore passes through a key that the absent member trusts. With admins, only their certificates count.
extension TrustExchange {
    private var usesLineage: Bool {
        #if MUTANTS
        if RuntimeMutant.strandedMemberSilent.isEnabled { return false }
        #endif
        return settings.isOpen && trust.admins.isEmpty
    }

    /// The certificates for a hello: this node's lineage, and the peer's admission if it has asked for one.
    func lineage(for peer: PublicKey) -> [TrustCertificate] {
        guard usesLineage else { return [] }
        guard sponsored.contains(peer.id) else { return trust.lineage }
        var certificate: TrustCertificate = TrustCertificate(of: peer, isRevocation: false, unsignedBy: trust.own)
        certificate.signature = platform.sign(certificate.signedMessage)
        return Array((trust.lineage + [certificate]).suffix(Trust.lineageLimit))
    }

    /// Trusts an unknown peer whose lineage leads back to a trusted key, through no revoked one.
    mutating func admit(_ key: PublicKey, by lineage: [TrustCertificate]) {
        guard usesLineage, trust[key.id] == nil,
            let start = lineage.lastIndex(where: { trust[$0.issuer.id]?.key == $0.issuer }),
            !lineage[start...].contains(where: { trust.isRevoked($0.subject) }), isChain(lineage[start...], to: key)
        else { return }
        let contact: Contact = Contact(key: key, address: nil)
        if store(contact) { propagate([.trusted(contact)], from: nil) }
    }

    /// Notes whether a trusted peer asks for a lineage.
    mutating func noteSponsorship(in hello: LinkFrame.Hello, of peer: PublicKey) {
        guard trust[peer.id]?.key == peer else { return }
        if !hello.token.isEmpty, hello.lineage.isEmpty { sponsored.insert(peer.id) } else { sponsored.remove(peer.id) }
    }

    /// Takes this node's lineage from the member that has admitted it.
    mutating func adoptLineage(in hello: LinkFrame.Hello, of peer: PublicKey) {
        guard trust.lineage.isEmpty, hello.lineage.last?.issuer == peer, isChain(hello.lineage[...], to: trust.own)
        else { return }
        trust.lineage = hello.lineage
        needsSave = true
    }

    /// Whether each certificate admits the issuer of the next one, and the last one this key.
    private func isChain(_ chain: ArraySlice<TrustCertificate>, to key: PublicKey) -> Bool {
        chain.last?.subject == key && zip(chain, chain.dropFirst()).allSatisfy { $0.subject == $1.issuer }
            && chain.allSatisfy { !$0.isRevocation && $0.check.map(platform.passes) == true }
    }
}
