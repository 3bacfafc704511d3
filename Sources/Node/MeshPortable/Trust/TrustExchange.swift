package import MeshCore

/// Decides whom a node trusts, and spreads admissions, revocations and addresses over its links.
///
/// Two nodes send each other all their keys when a link opens, and afterwards only what is new to the sender. Keys
/// only move from unknown to trusted to revoked, so the order of updates does not matter. See
/// docs/internals/transport.md.
package struct TrustExchange: Sendable {
    /// What the platform computes for the exchange.
    package struct Platform: Sendable {
        /// Signs with the node's key.
        let sign: @Sendable ([UInt8]) -> [UInt8]
        let passes: @Sendable (SignatureCheck) -> Bool
        let isLoopback: @Sendable (Address) -> Bool

        package init(
            sign: @escaping @Sendable ([UInt8]) -> [UInt8], passes: @escaping @Sendable (SignatureCheck) -> Bool,
            isLoopback: @escaping @Sendable (Address) -> Bool
        ) {
            (self.sign, self.passes, self.isLoopback) = (sign, passes, isLoopback)
        }
    }

    /// The node's settings of the same names.
    package struct Settings: Sendable {
        package var isOpen: Bool = true
        package var admins: [PublicKey] = []
        package var peers: [Contact] = []
        package var token: JoinToken?
        package var advertised: Address?
        package var runsOverlay: Bool = false

        package init() {}
    }

    /// What the transport must do.
    package enum Effect: Sendable {
        /// Queue these frames on the peer's link.
        case send([UInt8], to: NodeID)
        /// A node is newly trusted, or may have another address.
        case trusted(Contact)
        /// Close the node's link.
        case revoked(NodeID)
        /// A member has named another address of a peer; see ``AddressHints``.
        case hint(Address, for: NodeID, from: NodeID)
        /// A peer has announced a change without the right to make it.
        case ignored(LinkFrame.TrustUpdate, from: NodeID)
    }

    /// An open link.
    struct Link: Sendable {
        let key: PublicKey
        let flags: LinkFrame.Hello.Flags
        let isInitiator: Bool
        /// Whether the peer is on this machine.
        let isLoopback: Bool
    }

    package internal(set) var trust: Trust
    package let settings: Settings
    /// The transport drains it after each call.
    package var effects: [Effect] = []
    /// Whether ``trust`` may differ from what is stored; the transport clears it.
    package var needsSave: Bool = false
    let platform: Platform
    var links: SortedMap<NodeID, Link> = SortedMap()
    /// The peers with an address in the settings, which other nodes cannot change.
    let configured: SortedSet<NodeID>
    /// The nodes on the local network, trusted or not.
    var neighbours: SortedMap<NodeID, Contact> = SortedMap()
    /// The address in each peer's last hello.
    var announced: SortedMap<NodeID, Address> = SortedMap()
    /// Each peer's last process whose address was passed on.
    var spreadInstances: SortedMap<NodeID, UInt64> = SortedMap()
    /// The trusted peers whose last hello had a token and no lineage.
    var sponsored: SortedSet<NodeID> = []

    /// Starts from the stored keys, and adds those of the settings.
    package init(_ stored: Trust, _ settings: Settings, on platform: Platform) {
        (trust, self.settings, self.platform) = (stored, settings, platform)
        configured = SortedSet(settings.peers.filter { $0.address != nil }.map { $0.key.id })
        trust.restrict(admins: settings.admins, to: settings.isOpen ? nil : settings.peers.map { $0.key })
        effects = trust.contacts.map { .trusted($0) }
        // The member that signed the token is trusted, wherever it is found.
        if let issuer = settings.token?.issuer { learn(Contact(key: issuer, address: nil)) }
        for contact in settings.peers { learn(contact) }
    }

    /// Whether any member may change whom this node trusts.
    private var isExchanging: Bool { settings.isOpen || !trust.admins.isEmpty }

    // MARK: - This node's changes

    /// Makes a change of this node's operator, and returns whether that was possible.
    package mutating func apply(_ change: TrustChange) -> Bool {
        switch change {
        case .trust(let contact): return learn(contact)
        case .revoke(let key): return revoke(key, from: nil)
        case .shutOut(let id):
            guard id == trust.own.id else { return trust[id].map { revoke($0.key, from: nil) } ?? false }
            propagate([.revoked(trust.own)], from: nil)
            return isExchanging
        }
    }

    @discardableResult
    private mutating func learn(_ contact: Contact) -> Bool {
        let isNew = trust[contact.key.id] == nil
        guard store(contact) else { return false }
        if isNew { propagate([.trusted(contact)], from: nil) }
        return true
    }

    /// Trusts a key or replaces its address, without telling the peers; returns whether the key is trusted.
    @discardableResult
    mutating func store(_ contact: Contact) -> Bool {
        guard trust.learn(contact), let known = trust[contact.key.id] else { return false }
        needsSave = true
        effects.append(.trusted(known))
        if known.address == nil, let neighbour = neighbours[contact.key.id] { adopt(neighbour) }
        return true
    }

    @discardableResult
    mutating func revoke(_ key: PublicKey, from source: NodeID?, certificate: TrustCertificate? = nil) -> Bool {
        guard trust.revoke(key) else { return false }
        if let certificate { trust.store(certificate) }
        needsSave = true
        propagate([.revoked(key)], from: source)
        effects.append(.revoked(key.id))
        return true
    }

    // MARK: - Links

    /// Adds or replaces the link of a verified peer, and sends it all keys unless its hello shows that it has them.
    package mutating func openLink(with key: PublicKey, _ hello: LinkFrame.Hello, isInitiator: Bool, isLoopback: Bool) {
        links[key.id] = Link(key: key, flags: hello.flags, isInitiator: isInitiator, isLoopback: isLoopback)
        adoptLineage(in: hello, of: key)
        guard isExchanging, hello.fingerprint != trust.fingerprint else { return }
        // A peer ignores an admin's certificates once it knows that the admin is revoked, or has left.
        func rank(_ key: PublicKey) -> Int {
            trust.certificate(of: key)?.issuer == key ? 2 : (trust.admins.contains(key) ? 1 : 0)
        }
        let revocations = trust.revoked.sorted { rank($0) < rank($1) }.map { LinkFrame.TrustUpdate.revoked($0) }
        send(trust.contacts.map { .trusted($0) } + revocations + trust.tokenUpdates, to: key.id)
    }

    package mutating func closeLink(with peer: NodeID) { links[peer] = nil }

    mutating func propagate(_ updates: [LinkFrame.TrustUpdate], from source: NodeID?) {
        guard isExchanging, !updates.isEmpty else { return }
        for peer in links.keys where peer != source { send(updates, to: peer) }
    }

    mutating func send(_ updates: [LinkFrame.TrustUpdate], to peer: NodeID) {
        guard let link = links[peer] else { return }
        let updates = updates.filter { update in
            switch update {
            case .trusted: settings.isOpen
            case .revoked: true
            case .usedToken: link.flags.contains(.keepsUsedTokens)
            }
        }
        var frames: [UInt8] = []
        for start in stride(from: 0, to: updates.count, by: LinkFrame.TrustUpdate.countLimit) {
            let part = updates[start..<min(start + LinkFrame.TrustUpdate.countLimit, updates.count)]
            if link.flags.contains(.readsCertificates) { appendCertificates(for: part, to: &frames) }
            LinkFrame.append(.trustUpdates, to: &frames) { writer in
                writer.number(part.count)
                for update in part { sanitized(update, for: link).encode(into: &writer) }
            }
        }
        if !frames.isEmpty { effects.append(.send(frames, to: peer)) }
    }

    /// Applies a frame of trust updates, and propagates those that are new.
    ///
    /// An update does not say who decided it, so with admins only certificates admit or revoke another node.
    ///
    /// - Parameter mayAnswer: Whether the link has room for more frames.
    /// - Returns: `false` if the frame is malformed.
    package mutating func receive(updates body: [UInt8], from sender: NodeID, mayAnswer: Bool) -> Bool {
        guard let updates = try? LinkFrame.trustUpdates(body) else { return false }
        guard let link = links[sender], trust[sender] != nil || trust.admins.isEmpty else { return true }
        let isUnrestricted = settings.isOpen && trust.admins.isEmpty
        var (fresh, answers): ([LinkFrame.TrustUpdate], [LinkFrame.TrustUpdate]) = ([], [])
        for update in updates.map({ sanitized($0, for: link) }) {
            switch update {
            case .revoked(let key) where isUnrestricted || isExchanging && key == link.key: revoke(key, from: sender)
            case .usedToken(let key, let serial, let expiry):
                if trust.adoptUsedToken(serial, by: key, expiry: expiry) { needsSave = true }
            case .revoked(let key): if trust[key.id] != nil { effects.append(.ignored(update, from: sender)) }
            case .trusted(let contact) where contact.key == trust.own: break
            case .trusted(let contact) where trust.isRevoked(contact.key):
                // A node ignores the departure of a key that it does not know, and may learn of that key later.
                if !trust.admins.isEmpty { answers.append(.revoked(contact.key)) }
            case .trusted(let contact) where trust[contact.key.id] == nil:
                guard isUnrestricted else {
                    effects.append(.ignored(update, from: sender))
                    continue
                }
                if store(contact) { fresh.append(update) }
            case .trusted(let contact):
                guard settings.isOpen, let known = trust[contact.key.id], known.key == contact.key else { continue }
                if contact.address == nil {
                    if let answer = answer(about: known, on: link) { answers.append(answer) }
                } else if takeAddress(of: contact, from: sender), settings.runsOverlay {
                    // In an overlay, a new member's address has to travel further than one link.
                    fresh.append(update)
                }
            }
        }
        propagate(fresh, from: sender)
        if mayAnswer { send(answers, to: sender) }
        return true
    }

    /// The update without its address if that is a loopback address and the link leads to another machine.
    private func sanitized(_ update: LinkFrame.TrustUpdate, for link: Link) -> LinkFrame.TrustUpdate {
        guard case .trusted(let contact) = update, let address = contact.address,
            !isUsable(address, onLoopback: link.isLoopback)
        else { return update }
        return .trusted(Contact(key: contact.key, address: nil))
    }
}
