public import MeshCore

// Who may admit and revoke members.
extension TCPTransport {
    /// What a node's hello tells its peer about the exchange of trust, and about the roles that it enforces.
    struct TrustFlags: OptionSet {
        let rawValue: UInt64

        /// The node has admins, and so needs a ``TrustCertificate`` for each change.
        static let readsCertificates: TrustFlags = TrustFlags(rawValue: 1)
        /// The node does not let the peer admit others.
        static let ignoresAdmissions: TrustFlags = TrustFlags(rawValue: 2)
        /// The node does not let the peer revoke others.
        static let ignoresRevocations: TrustFlags = TrustFlags(rawValue: 4)
        /// The node can be a member of closed channels, which earlier releases cannot.
        static let supportsClosedChannels: TrustFlags = TrustFlags(rawValue: 8)
        /// The node keeps few links, and forwards frames for others.
        static let runsOverlay: TrustFlags = TrustFlags(rawValue: 16)
    }

    func mayAdmit(_ key: PublicKey) -> Bool { isOpen && (trust.admins.isEmpty || trust.isAdmin(key)) }

    func mayRevoke(_ key: PublicKey) -> Bool { trust.admins.isEmpty ? isOpen : trust.isAdmin(key) }

    func trustFlags(for peer: PublicKey) -> TrustFlags {
        var flags: TrustFlags = trust.admins.isEmpty ? [] : .readsCertificates
        flags.insert(.supportsClosedChannels)
        if overlay != nil { flags.insert(.runsOverlay) }
        if !mayAdmit(peer) { flags.insert(.ignoresAdmissions) }
        if !mayRevoke(peer) { flags.insert(.ignoresRevocations) }
        return flags
    }

    /// Why `node`, which is this node or a peer, may not make this change; `nil` if it may.
    ///
    /// A node may always leave. This node also refuses its own changes if most of its peers would ignore them.
    public func objection(to change: TrustChange, by node: NodeID) -> String? {
        let subject: NodeID
        var isAdmission = false
        switch change {
        case .trust(let contact):
            guard trust[contact.key.id]?.key != contact.key else { return nil }
            (subject, isAdmission) = (contact.key.id, true)
        case .revoke(let key):
            // The Raft group knows only ids, and would remove the other key's node.
            if let known = trust[key.id], known.key != key { return "\(key.id) has another key" }
            subject = key.id
        case .shutOut(let id): subject = id
        }
        guard subject != node else { return nil }
        let own = identity.publicKey
        guard let key = node == own.id ? own : trust[node]?.key else { return "\(node) is not trusted" }
        let action = isAdmission ? "admit members" : "revoke or remove members"
        guard isAdmission ? mayAdmit(key) : mayRevoke(key) else {
            return "\(node) may not \(action): \(restriction(isAdmission: isAdmission))"
        }
        guard key == own, let peers = objectors(isAdmission ? .ignoresAdmissions : .ignoresRevocations, but: subject)
        else { return nil }
        return "\(node) may not \(action): the settings \"admins\" or \"introductions\" of \(peers) forbid it"
    }

    /// The setting that withholds a right, and what to do instead.
    private func restriction(isAdmission: Bool) -> String {
        if isAdmission, !isOpen {
            return "introductions are off; add the key to \"peers\" in the settings of every node"
        }
        guard !trust.admins.isEmpty else {
            return "introductions are off; to allow it, name a key as \"admins\" in the settings of every node"
        }
        let names = trust.admins.filter { trust.isAdmin($0) }.map(\.id).sorted().map(\.description)
        guard !names.isEmpty else { return "every key of \"admins\" is revoked; name another in every node's settings" }
        return "it is not one of the admins; use \(names.joined(separator: " or "))"
    }

    /// The names of the linked peers with this flag, if they are more than half, so that no single peer has a veto.
    private func objectors(_ flag: TrustFlags, but subject: NodeID) -> String? {
        let links = peers.compactMapValues(\.link).filter { $0.key != subject }
        let found = links.filter { TrustFlags(rawValue: $0.value.trustFlags).contains(flag) }.keys.sorted()
        return found.count * 2 > links.count ? found.map(\.description).joined(separator: ", ") : nil
    }

    /// Warns once every admin is revoked, which only new settings can change.
    func checkAdmins() {
        guard !trust.admins.isEmpty, !trust.admins.contains(where: { trust.isAdmin($0) }) else { return }
        problems.raise(
            .noAdminLeft, severity: .warning,
            "no node can be admitted or removed, because \(restriction(isAdmission: false))")
    }

    /// Reports a change that a peer announced without the right to make it.
    func reportIgnored(_ change: String, from peer: NodeID) {
        let reason = trust.admins.isEmpty ? "introductions are off" : "no admin has signed it"
        problems.report(.unauthorizedChange, subject: "\(peer)", "ignored \(change) that \(peer) announced: \(reason)")
    }
}

// MARK: - Certificates

extension TCPTransport {
    /// Sends the certificates that prove these updates, if the peer needs them.
    mutating func sendCertificates(for updates: ArraySlice<LinkFrame.TrustUpdate>, to link: Link) {
        guard TrustFlags(rawValue: link.trustFlags).contains(.readsCertificates) else { return }
        let certificates = updates.compactMap { certificate(for: $0) }
        guard !certificates.isEmpty else { return }
        LinkFrame.append(.certificates, to: &link.outgoing) { writer in
            writer.number(certificates.count)
            for certificate in certificates { writer.bytes(Bytes(certificate.bytes)) }
        }
    }

    /// The proof of an update; an admin signs whatever lacks a valid one, such as a key from before there were admins.
    private mutating func certificate(for update: LinkFrame.TrustUpdate) -> TrustCertificate? {
        let (key, isRevocation) =
            switch update {
            case .trusted(let contact): (contact.key, false)
            case .revoked(let key): (key, true)
            }
        let stored = trust.certificate(of: key)
        if let stored, trust.isAdmin(stored.issuer) { return stored }
        guard trust.isAdmin(identity.publicKey) || key == identity.publicKey else { return stored }
        let certificate = TrustCertificate(of: key, isRevocation: isRevocation, by: identity)
        trust.store(certificate)
        hasNewTrust = true
        return certificate
    }

    /// Applies the certificates in a frame, and relays those that are new.
    ///
    /// - Returns: `false` if the frame is malformed or a signature is forged.
    mutating func receiveCertificates(_ body: [UInt8], from link: Link) -> Bool {
        var encoded: [[UInt8]] = []
        do {
            var reader = WireReader(body)
            for _ in 0..<(try reader.count(each: 1, limit: LinkFrame.TrustUpdate.countLimit)) {
                encoded.append(try reader.bytes(limit: TrustCertificate.byteLimit).storage)
            }
            try reader.finish()
        } catch {
            return false
        }
        for bytes in encoded where bytes.first == TrustCertificate.version {
            guard let certificate = TrustCertificate(bytes: bytes) else { return false }
            guard trust.needs(certificate), isOpen || certificate.isRevocation else { continue }
            guard certificate.isGenuine else { return false }
            apply(certificate, from: link)
        }
        return true
    }

    /// Trusts a connecting node that proves an admission which this node has missed.
    mutating func admit(_ key: PublicKey, by certificate: TrustCertificate) {
        guard isOpen, trust[key.id] == nil, certificate.subject == key, !certificate.isRevocation,
            trust.needs(certificate), certificate.isGenuine
        else { return }
        apply(certificate, from: nil)
    }

    private mutating func apply(_ certificate: TrustCertificate, from link: Link?) {
        let key = certificate.subject
        hasNewTrust = true
        if certificate.isRevocation {
            applyRevocation(key, from: link, certificate: certificate)
        } else if trust[key.id] == nil, trust.learn(Contact(key: key, address: nil)) {
            trust.store(certificate)
            announce(key.id, except: link)
        }
        trust.store(certificate)
    }
}

extension Mesh.Problem.Kind {
    /// A peer announced an admission or a revocation that this node's settings do not allow.
    static let unauthorizedChange: Self = Self("unauthorized-change")
    /// Every key of the setting `admins` is revoked.
    static let noAdminLeft: Self = Self("no-admin-left")
}
