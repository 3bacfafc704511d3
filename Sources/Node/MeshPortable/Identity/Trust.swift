public import MeshCore

/// The set of trusted and revoked keys, which makes every trust decision of a node.
///
/// It does no I/O. A key is trusted because it was configured, because its node presented a valid token, or because a
/// trusted peer introduced it. Revocation is permanent. Every member can admit and revoke others, unless
/// the setting `admins` of its transport limits that right.
public struct Trust: Hashable, Sendable {
    /// This node's key.
    public let own: PublicKey
    /// The maximum number of trusted and revoked keys, 4,096; further keys are refused.
    package static let contactLimit = 4_096
    private var entries: SortedMap<NodeID, Entry> = SortedMap()
    /// Used tokens, until they expire.
    private var usedTokens: SortedMap<UInt64, UsedToken> = SortedMap()

    /// The keys that may admit and revoke members, sorted by id; if empty, every member may.
    package private(set) var admins: [PublicKey] = []
    /// The keys that were admitted earlier and are not trusted while introductions are off; they stay in the file.
    private var suspended: SortedMap<NodeID, Entry> = SortedMap()

    /// An admin's admission of this node, for the members that were down at the time.
    package private(set) var ownCertificate: TrustCertificate?
    /// The admissions by token that have led to this node, oldest first; each subject has issued the next one.
    package var lineage: [TrustCertificate] = []
    /// The most admissions that a lineage keeps, 64, which take less than half of a hello frame.
    package static var lineageLimit: Int { 64 }

    private struct Entry: Hashable {
        var contact: Contact
        var isRevoked = false
        /// The proof of the admission, or of the revocation.
        var certificate: TrustCertificate?
    }

    private struct UsedToken: Hashable {
        var key: PublicKey
        var expiry: UInt64
    }

    public init(own: PublicKey) { self.own = own }

    /// All trusted nodes, sorted by id.
    public var contacts: [Contact] {
        entries.values.filter { !$0.isRevoked }.map { $0.contact }
    }

    /// All revoked keys, sorted by id.
    public var revoked: [PublicKey] {
        entries.values.filter { $0.isRevoked }.map { $0.contact.key }
    }

    /// A hash of the trusted ids, including this node's, and the revoked ids, which is equal on nodes that agree on
    /// both.
    package var fingerprint: UInt64 {
        entries.values.reduce(own.id.rawValue) { sum, entry in
            let id = entry.contact.key.id.rawValue
            return sum ^ (entry.isRevoked ? ~(id << 1 | id >> 63) : id)
        }
    }

    /// The contact of a trusted node.
    public subscript(id: NodeID) -> Contact? {
        guard let entry = entries[id], !entry.isRevoked else { return nil }
        return entry.contact
    }

    /// Decides whether to trust a key that a peer has proved it owns.
    ///
    /// - Parameters:
    ///   - token: The peer's join token, if any.
    ///   - now: The current wall-clock time.
    /// - Returns: The reason to refuse the key; `nil` if it is trusted, perhaps because of the token.
    public mutating func verify(_ key: PublicKey, token: JoinToken?, at now: Instant) -> Refusal? {
        guard key != own else { return .ownKey }
        if let entry = entries[key.id] {
            guard entry.contact.key == key else { return .idTaken }
            return entry.isRevoked ? .revoked : nil
        }
        guard let token else { return .unknownKey }
        guard token.issuer == own else { return .foreignToken }
        guard !token.isExpired(at: now) else { return .expiredToken }
        guard token.isReusable || usedTokens[token.serial] == nil else { return .usedToken }
        guard learn(Contact(key: key, address: nil)) else { return .tooManyLinks }
        if !token.isReusable {
            for (serial, used) in usedTokens where Int64(clamping: used.expiry) <= now.nanoseconds / 1_000_000_000 {
                usedTokens[serial] = nil
            }
            noteUsedToken(token.serial, by: key, expiry: token.expiry)
        }
        return nil
    }

    var tokenUpdates: [LinkFrame.TrustUpdate] {
        usedTokens.map { .usedToken($0.value.key, serial: $0.key, expiry: $0.value.expiry) }
    }

    /// Keeps a peer's word on the one token with which a known node has joined, and returns whether that is new.
    mutating func adoptUsedToken(_ serial: UInt64, by key: PublicKey, expiry: UInt64) -> Bool {
        guard entries[key.id] != nil, usedTokens[serial] == nil, !usedTokens.values.contains(where: { $0.key == key })
        else { return false }
        noteUsedToken(serial, by: key, expiry: expiry)
        return true
    }

    /// Refuses the token with this serial number from now on.
    package mutating func noteUsedToken(_ serial: UInt64, by key: PublicKey, expiry: UInt64) {
        usedTokens[serial] = UsedToken(key: key, expiry: expiry)
    }

    /// Trusts a key, or updates the address of its node.
    ///
    /// - Returns: Whether the key is trusted; `false` if it is revoked or this node's own, or if another key has its
    ///   id.
    @discardableResult
    public mutating func learn(_ contact: Contact) -> Bool {
        guard contact.key != own, contact.key.id != own.id else { return false }
        if let entry = entries[contact.key.id] {
            guard entry.contact.key == contact.key, !entry.isRevoked else { return false }
            if let address = contact.address { entries[contact.key.id]?.contact.address = address }
            return true
        }
        guard entries.count < Self.contactLimit else { return false }
        #if MUTANTS
        if RuntimeMutant.addressForgotten.isEnabled { suspended[contact.key.id] = nil }
        #endif
        // Byzantine consensus trusts its voters again at each start, and knows only their keys.
        let known: Contact? = suspended[contact.key.id]?.contact
        let address: Address? = contact.address ?? (known?.key == contact.key ? known?.address : nil)
        entries[contact.key.id] = Entry(contact: Contact(key: contact.key, address: address))
        return true
    }

    /// Revokes a key permanently.
    ///
    /// - Returns: Whether this changed anything.
    @discardableResult
    public mutating func revoke(_ key: PublicKey) -> Bool {
        guard key != own else { return false }
        if let entry = entries[key.id] {
            guard entry.contact.key == key, !entry.isRevoked else { return false }
        } else if entries.count >= Self.contactLimit {
            return false
        }
        entries[key.id] = Entry(contact: Contact(key: key, address: nil), isRevoked: true)
        return true
    }
}

extension Trust {
    /// Only the revoked keys, with their certificates.
    package var revocations: Trust {
        var result = Trust(own: own)
        result.addRevocations(of: self)
        return result
    }

    /// Adds the revocations of another copy, with their certificates.
    package mutating func addRevocations(of other: Trust) {
        for key in other.revoked {
            revoke(key)
            if certificate(of: key) == nil, let certificate = other.certificate(of: key) { store(certificate) }
        }
    }
}

// MARK: - Admins

extension Trust {
    /// Limits who may admit and revoke members, and suspends the trust in all but the configured keys, if given.
    package mutating func restrict(admins: [PublicKey], to configured: [PublicKey]?) {
        self.admins = admins.sorted { $0.id < $1.id }
        guard let configured else { return }
        suspended = SortedMap()
        for (id, entry) in entries where !entry.isRevoked && !configured.contains(entry.contact.key) {
            suspended[id] = entries.removeValue(forKey: id)
        }
    }

    /// Whether a key is one of the admins, and not revoked.
    package func isAdmin(_ key: PublicKey) -> Bool { admins.contains(key) && entry(of: key)?.isRevoked != true }

    package func isRevoked(_ key: PublicKey) -> Bool { entry(of: key)?.isRevoked == true }

    package func certificate(of key: PublicKey) -> TrustCertificate? { entry(of: key)?.certificate }

    /// Whether a certificate has an issuer with the right to make it, and says something new.
    ///
    /// A member may revoke its own key. An unknown key may not, because anyone could fill the table that way.
    package func needs(_ certificate: TrustCertificate) -> Bool {
        let isByAdmin = isAdmin(certificate.issuer)
        guard certificate.subject != own else {
            return isByAdmin && !certificate.isRevocation && !(ownCertificate.map { isAdmin($0.issuer) } ?? false)
        }
        guard let entry = entry(of: certificate.subject) else { return isByAdmin }
        guard entry.isRevoked == certificate.isRevocation else {
            return certificate.isRevocation && (isByAdmin || certificate.issuer == certificate.subject)
        }
        return isByAdmin && !(entry.certificate.map { isAdmin($0.issuer) } ?? false)
    }

    /// Keeps a certificate for other members, if it matches what this node knows about its subject.
    package mutating func store(_ certificate: TrustCertificate) {
        if certificate.subject == own, !certificate.isRevocation { ownCertificate = certificate }
        guard entry(of: certificate.subject)?.isRevoked == certificate.isRevocation else { return }
        entries[certificate.subject.id]?.certificate = certificate
    }

    private func entry(of key: PublicKey) -> Entry? { entries[key.id].flatMap { $0.contact.key == key ? $0 : nil } }
}

extension Trust: CustomStringConvertible {
    /// Starts a line with a certificate, which is a comment for builds without admins.
    package static var certificatePrefix: String { "# certificate " }
    /// Starts a line of the ``lineage``, which is a comment for earlier releases.
    package static var lineagePrefix: String { "# lineage " }

    /// A line for each node: its contact, `revoked KEY`, or `spent SERIAL EXPIRY KEY` for a used token.
    ///
    /// Comments with the signatures of admins follow.
    public var description: String {
        let tokens = usedTokens.map { "spent \($0.key) \($0.value.expiry) \($0.value.key.description)" }
        var merged = entries
        for (id, entry) in suspended where !merged.contains(id) { merged[id] = entry }
        let all = merged.values
        let keys =
            all.filter { !$0.isRevoked }.map { $0.contact.description } + revoked.map { "revoked \($0.description)" }
        let certificates = (all.map { $0.certificate } + [ownCertificate]).compactMap { certificate in
            certificate.map { Self.certificatePrefix + Base32.text($0.bytes) }
        }
        let admissions: [String] = lineage.map { Self.lineagePrefix + Base32.text($0.bytes) }
        return (keys + tokens + certificates + admissions).map { $0 + "\n" }.joined()
    }
}
