package import MeshCore

// Who may admit and revoke members, and the certificates that prove it.
extension TrustExchange {
    /// Why a node may not make a change.
    package enum Objection: Hashable, Sendable {
        /// A trusted node has the id of the key to revoke, and the Raft group would remove that node.
        case otherKey(NodeID)
        case untrusted
        case introductionsOff
        /// Only these admins may, of which there are none if all are revoked.
        case reserved(to: [NodeID])
        /// These linked peers would ignore the change.
        case ignored(by: [NodeID])
    }

    private func mayAdmit(_ key: PublicKey) -> Bool { settings.isOpen && (trust.admins.isEmpty || trust.isAdmin(key)) }

    package func mayRevoke(_ key: PublicKey) -> Bool { trust.admins.isEmpty ? settings.isOpen : trust.isAdmin(key) }

    /// Whether every admin is revoked, which only new settings can change.
    package var hasLostAllAdmins: Bool { !trust.admins.isEmpty && activeAdmins.isEmpty }

    private var activeAdmins: [NodeID] { trust.admins.filter { trust.isAdmin($0) }.map { $0.id } }

    /// What this node's hello tells a peer about the exchange, and about the roles that the node enforces.
    func flags(for peer: PublicKey) -> LinkFrame.Hello.Flags {
        var flags: LinkFrame.Hello.Flags = [.supportsClosedChannels, .answersQueries, .keepsUsedTokens]
        if !trust.admins.isEmpty { flags.insert(.readsCertificates) }
        if settings.runsOverlay { flags.insert(.runsOverlay) }
        if !mayAdmit(peer) { flags.insert(.ignoresAdmissions) }
        if !mayRevoke(peer) { flags.insert(.ignoresRevocations) }
        return flags
    }

    /// Why `node`, which is this node or a peer, may not make this change; `nil` if it may.
    ///
    /// A node may always leave. This node also refuses its own changes if more than half of its linked peers would
    /// ignore them, so that no single peer has a veto.
    package func objection(to change: TrustChange, by node: NodeID) -> Objection? {
        let subject: NodeID
        var isAdmission = false
        switch change {
        case .trust(let contact):
            guard trust[contact.key.id]?.key != contact.key else { return nil }
            (subject, isAdmission) = (contact.key.id, true)
        case .revoke(let key):
            if let known = trust[key.id], known.key != key { return .otherKey(key.id) }
            subject = key.id
        case .shutOut(let id): subject = id
        }
        guard subject != node else { return nil }
        guard let key = node == trust.own.id ? trust.own : trust[node]?.key else { return .untrusted }
        guard isAdmission ? mayAdmit(key) : mayRevoke(key) else {
            let isOff = isAdmission && !settings.isOpen || trust.admins.isEmpty
            return isOff ? .introductionsOff : .reserved(to: activeAdmins)
        }
        guard key == trust.own else { return nil }
        let others = links.values.filter { $0.key.id != subject }
        let objectors = others.filter { $0.flags.contains(isAdmission ? .ignoresAdmissions : .ignoresRevocations) }
        return objectors.count * 2 > others.count ? .ignored(by: objectors.map { $0.key.id }) : nil
    }

    // MARK: - Certificates

    /// Appends the frame with the certificates that prove these updates.
    mutating func appendCertificates(for updates: ArraySlice<LinkFrame.TrustUpdate>, to frames: inout [UInt8]) {
        let certificates = updates.compactMap { certificate(for: $0) }
        guard !certificates.isEmpty else { return }
        LinkFrame.append(.certificates, to: &frames) { writer in
            writer.number(certificates.count)
            for certificate in certificates { writer.bytes(Bytes(certificate.bytes)) }
        }
    }

    /// The proof of an update; an admin signs whatever lacks a valid one, such as a key from before there were admins.
    private mutating func certificate(for update: LinkFrame.TrustUpdate) -> TrustCertificate? {
        if case .usedToken = update { return nil }
        let (key, isRevocation): (PublicKey, Bool) = (update.key, update == .revoked(update.key))
        let stored = trust.certificate(of: key)
        if let stored, trust.isAdmin(stored.issuer) { return stored }
        guard trust.isAdmin(trust.own) || key == trust.own else { return stored }
        var certificate = TrustCertificate(of: key, isRevocation: isRevocation, unsignedBy: trust.own)
        certificate.signature = platform.sign(certificate.signedMessage)
        trust.store(certificate)
        needsSave = true
        return certificate
    }

    /// Applies a frame of certificates, and relays those that are new.
    ///
    /// - Returns: `false` if the frame is malformed or a signature is forged.
    package mutating func receive(certificates body: [UInt8], from sender: NodeID) -> Bool {
        var encoded: [[UInt8]] = []
        do throws(WireError) {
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
            guard apply(certificate, from: sender) else { return false }
        }
        return true
    }

    /// Applies a certificate if it says something new; returns `false` if it is forged.
    @discardableResult
    mutating func apply(_ certificate: TrustCertificate, from source: NodeID?) -> Bool {
        guard trust.needs(certificate), settings.isOpen || certificate.isRevocation else { return true }
        guard let check = certificate.check, platform.passes(check) else { return false }
        let contact = Contact(key: certificate.subject, address: nil)
        if certificate.isRevocation {
            revoke(contact.key, from: source, certificate: certificate)
        } else if trust[contact.key.id] == nil, store(contact) {
            trust.store(certificate)
            propagate([.trusted(contact)], from: source)
        }
        trust.store(certificate)
        needsSave = true
        return true
    }
}
