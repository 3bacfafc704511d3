public import MeshCore
import MeshOverlay

// The effects of the ``TrustExchange``, and its words.
extension TCPTransport {
    var trust: Trust { trustExchange.trust }

    public var contacts: [Contact] { trust.contacts }

    /// Trusts a peer's key, and connects to it if it has an address.
    ///
    /// - Returns: Whether the key is trusted; `false` if it is this node's own or revoked, or if another key has its
    ///   id.
    @discardableResult
    public mutating func learn(_ contact: Contact) -> Bool { apply(.trust(contact)) }

    /// Revokes a key permanently on this node and every reachable member.
    ///
    /// - Returns: Whether the key was newly revoked.
    @discardableResult
    public mutating func revoke(_ key: PublicKey) -> Bool { apply(.revoke(key)) }

    /// Changes the trusted keys; returns whether that was possible.
    public mutating func apply(_ change: TrustChange) -> Bool { updateTrust { $0.apply(change) } }

    /// Why `node`, which is this node or a peer, may not make this change; `nil` if it may.
    ///
    /// A node may always leave. This node also refuses its own changes if most of its peers would ignore them.
    public func objection(to change: TrustChange, by node: NodeID) -> String? {
        let isAdmission = if case .trust = change { true } else { false }
        let refusal = "\(node) may not \(isAdmission ? "admit members" : "revoke or remove members"): "
        switch trustExchange.objection(to: change, by: node) {
        case nil: return nil
        case .otherKey(let id): return "\(id) has another key"
        case .untrusted: return "\(node) is not trusted"
        case .introductionsOff where isAdmission:
            return refusal + "introductions are off; add the key to \"peers\" in the settings of every node"
        case .introductionsOff:
            return refusal
                + "introductions are off; to allow it, name a key as \"admins\" in the settings of every node"
        case .reserved(to: []): return refusal + Self.noAdminLeft
        case .reserved(let admins):
            return refusal + "it is not one of the admins; use \(admins.map(\.description).joined(separator: " or "))"
        case .ignored(let peers):
            let names = peers.map(\.description).joined(separator: ", ")
            return refusal + "the settings \"admins\" or \"introductions\" of \(names) forbid it"
        }
    }

    private static var noAdminLeft: String {
        "every key of \"admins\" is revoked; name another in every node's settings"
    }

    /// Removes and returns the nodes whose keys were revoked since the last call; the first call returns all of them.
    public mutating func takeRevoked() -> [NodeID] {
        guard !newlyRevoked.isEmpty else { return [] }
        defer { newlyRevoked = [] }
        if trustExchange.hasLostAllAdmins {
            problems.raise(
                .noAdminLeft, severity: .warning, "no node can be admitted or removed, because \(Self.noAdminLeft)")
        }
        return newlyRevoked
    }

    /// Handles a frame of trust updates or of certificates; returns `false` if it is malformed or forged.
    mutating func receiveTrust(_ kind: LinkFrame.Kind, _ body: [UInt8], from link: Link) -> Bool {
        guard let sender = link.key?.id else { return false }
        guard kind == .trustUpdates else { return updateTrust { $0.receive(certificates: body, from: sender) } }
        let hasRoom = link.waitingBytes < limits.queueBytes
        return updateTrust { $0.receive(updates: body, from: sender, mayAnswer: hasRoom) }
    }

    /// Gives the exchange an input, and performs its effects.
    mutating func updateTrust<Result>(_ input: (inout TrustExchange) -> Result) -> Result {
        defer { performTrustEffects() }
        return input(&trustExchange)
    }

    mutating func performTrustEffects() {
        for effect in exchange(&trustExchange.effects, with: []) {
            switch effect {
            case .send(let frames, to: let id):
                guard let link = peers[id]?.link else { break }
                link.outgoing += frames
                markDirty(link)
            case .trusted(let contact): updatePeer(contact)
            case .revoked(let id):
                revoked.append(id)
                newlyRevoked.append(id)
                overlay?.relay.close(with: id)
                overlay?.connector.noteChange(of: id)
                nextCheck = .zero
            case .hint(let address, for: let id, from: let sender):
                guard let peer = peers[id], peer.lacksTCPLink else { break }
                peer.dialer.hints.add(address, from: sender)
                nextCheck = .zero
            case .ignored(.trusted(let contact), let peer): reportIgnored("admission of \(contact.key.id)", from: peer)
            case .ignored(.revoked(let key), let peer): reportIgnored("revocation of \(key.id)", from: peer)
            case .ignored(.usedToken, _): break
            }
        }
    }

    /// Adds a trusted node as a peer, or updates its address.
    private mutating func updatePeer(_ contact: Contact) {
        nextCheck = .zero
        if let peer = peers[contact.key.id] {
            if exchange(&peer.contact, with: contact) != contact { peer.dialer.noteNewAddress() }
        } else {
            peers[contact.key.id] = Peer(contact, of: identity.publicKey.id, limits)
            overlay?.connector.noteChange(of: contact.key.id)
        }
    }

    private func reportIgnored(_ change: String, from peer: NodeID) {
        let reason = trust.admins.isEmpty ? "introductions are off" : "no admin has signed it"
        problems.report(
            .unauthorizedChange, subject: "\(peer)", "ignored the \(change) that \(peer) announced: \(reason)")
    }

    /// Saves the trusted keys if they have changed; after a disk error it retries later.
    mutating func saveTrust(at now: Instant) {
        guard trustExchange.needsSave else { return }
        // Either file is enough to keep a revocation, so the failure of one must not prevent the other.
        var failure: TransportError?
        do { try file?.save(trust) } catch { failure = error }
        do { try revocationFile?.save(trustExchange.trust) } catch { failure = failure ?? error }
        (trustExchange.needsSave, trustFileError) = (failure != nil, failure)
        if failure != nil { nextCheck = min(nextCheck, now + .seconds(1)) }
    }
}

extension TrustExchange {
    init(_ stored: Trust, _ configuration: TCPTransport.Configuration, listeningOn listener: Address?) {
        var settings = Settings()
        (settings.isOpen, settings.admins) = (configuration.isOpen, Array(configuration.admins))
        (settings.peers, settings.token) = (configuration.peers, configuration.token)
        settings.advertised = configuration.advertised ?? listener
        settings.runsOverlay = configuration.overlay != nil
        let identity = configuration.identity
        let platform = Platform(sign: { identity.sign($0) }, passes: { $0.passes }, isLoopback: { $0.isLoopback })
        self.init(stored, settings, on: platform)
    }
}

extension Mesh.Problem.Kind {
    /// A peer announced an admission or a revocation that this node's settings do not allow.
    static let unauthorizedChange: Self = Self("unauthorized-change")
    /// Every key of the setting `admins` is revoked.
    static let noAdminLeft: Self = Self("no-admin-left")
}
