package import MeshCore

/// The end-to-end encryption of the frames that other nodes relay between this node and one peer.
///
/// The handshake is a signed ephemeral Diffie-Hellman exchange. An *offer* has the initiator's X25519 key, and the
/// *answer* has the responder's; each is signed together with both identities, and the answer also with the offer. The
/// responder uses the resulting keys only after a frame has arrived under them, so a replayed offer achieves nothing.
/// Frames are sealed like datagrams, which also rejects replays. A relay can therefore only drop or delay them.
///
/// Source: ISO/IEC 9798-3 with Diffie-Hellman, as analysed by Canetti and Krawczyk (EUROCRYPT 2001).
package final class RelaySession {
    /// The first byte of a packet.
    private enum Kind: UInt8 { case offer = 1, answer, sealed }

    /// The first byte of what is sealed.
    private enum Content: UInt8 {
        /// Proves that the initiator has the keys.
        case confirmation
        /// Reports that frames were lost.
        case loss
        case frame
    }

    /// The keys of one handshake.
    private final class Keys {
        let cipher: DatagramSession
        var highestNumber: UInt64 = 0

        init(_ cipher: DatagramSession) { self.cipher = cipher }
    }

    /// The result of a packet from the peer.
    package enum Outcome: Equatable {
        case frame([UInt8])
        /// The packet belongs to the handshake, is a duplicate, or has keys that this process lacks.
        case nothing
        /// The packet is malformed, or the peer did not make it.
        case forged
    }

    /// The time between two transmissions of an offer.
    private static let offerInterval: Interval = .milliseconds(500)
    /// How long frames wait for a handshake, and the minimum time between two reports of loss.
    private static let timeout: Interval = .seconds(5)
    private static let context: [UInt8] = Array("mesh relay session\0".utf8)

    private let identity: Identity
    private let peer: PublicKey
    /// The keys for sending; the peer may still use the previous ones.
    private var current: Keys?
    private var previous: Keys?
    private var unconfirmed: Keys?
    private var offer: (key: X25519Key, packet: [UInt8])?
    private var nextOffer: Instant = .zero
    /// The peer's last offer, and the answer to repeat if it comes again.
    private var answered: (offer: [UInt8], packet: [UInt8])?
    private var waiting: [(frame: [UInt8], since: Instant)] = []
    private var waitingBytes: Int = 0
    private var hasUnreportedLoss: Bool = false
    private var nextLossReport: Instant = .zero

    /// The packets to route to the peer; the caller drains it.
    package var outgoing: [[UInt8]] = []
    /// Whether either side may have missed frames or restarted; the caller resets it.
    package var isInterrupted: Bool = false

    package init(_ identity: Identity, with peer: PublicKey) {
        self.identity = identity
        self.peer = peer
    }

    /// Whether frames wait for a handshake, so that ``retry(at:)`` must be called.
    package var isWaiting: Bool { !waiting.isEmpty }

    /// Seals a frame, or keeps it until there are keys; returns `false` if too much is waiting.
    package func send(_ frame: [UInt8], at now: Instant) -> Bool {
        guard current == nil else {
            seal(.frame, frame)
            return true
        }
        guard waitingBytes < PendingMessages.byteLimit else { return false }
        waiting.append((frame, now))
        waitingBytes += frame.count
        sendOffer(at: now)
        return true
    }

    /// Repeats the offer, and drops the frames that have waited for too long; returns their number.
    package func retry(at now: Instant) -> Int {
        let expired = waiting.prefix { now - $0.since > Self.timeout }.map(\.frame.count)
        waiting.removeFirst(expired.count)
        waitingBytes -= expired.reduce(0, +)
        if isWaiting { sendOffer(at: now) }
        return expired.count
    }

    package func receive(_ packet: Bytes, at now: Instant) -> Outcome {
        let body = Array(packet.slice.dropFirst())
        switch packet.slice.first.flatMap({ Kind(rawValue: $0) }) {
        case .offer where body.count == 32 + 64: return handleOffer(body)
        case .answer where body.count == 32 + 32 + 64: return handleAnswer(body)
        case .sealed: return open(body, at: now)
        case .offer, .answer, nil: return .forged
        }
    }

    // MARK: Handshake

    /// What the sender of a handshake packet signs.
    private static func statement(_ kind: Kind, _ keys: [UInt8], from: PublicKey, to: PublicKey) -> [UInt8] {
        [context, [kind.rawValue], from.bytes, to.bytes, keys].flatMap { $0 }
    }

    private func signed(_ kind: Kind, _ keys: [UInt8]) -> [UInt8] {
        [kind.rawValue] + keys + identity.sign(Self.statement(kind, keys, from: identity.publicKey, to: peer))
    }

    private func isGenuine(_ kind: Kind, _ body: [UInt8]) -> Bool {
        let statement = Self.statement(kind, Array(body.dropLast(64)), from: peer, to: identity.publicKey)
        return peer.verifies(Array(body.suffix(64)), of: statement)
    }

    private static func makeKey() -> X25519Key? {
        (try? OpenSSLCryptography.random(count: 32)).flatMap { X25519Key(secret: $0) }
    }

    private func derive(_ own: X25519Key, _ other: [UInt8], isInitiator: Bool) -> Keys? {
        let sides = [identity.publicKey.bytes + own.publicKey, peer.bytes + other]
        let transcript = Array((isInitiator ? sides : sides.reversed()).joined())
        guard let secret = own.sharedSecret(with: other),
            let material = try? HKDF.derive(
                key: secret, salt: Self.context, info: transcript, count: DatagramSession.materialBytes)
        else { return nil }
        return Keys(DatagramSession(material: material, isInitiator: isInitiator))
    }

    private func sendOffer(at now: Instant) {
        guard now >= nextOffer else { return }
        nextOffer = now + Self.offerInterval
        if offer == nil, let key = Self.makeKey() { offer = (key, signed(.offer, key.publicKey)) }
        if let offer { outgoing.append(offer.packet) }
    }

    private func handleOffer(_ body: [UInt8]) -> Outcome {
        if answered?.offer != body {
            let other = Array(body.prefix(32))
            guard isGenuine(.offer, body), let key = Self.makeKey(), let keys = derive(key, other, isInitiator: false)
            else { return .forged }
            unconfirmed = keys
            answered = (body, signed(.answer, other + key.publicKey))
        }
        if let answered { outgoing.append(answered.packet) }
        return .nothing
    }

    private func handleAnswer(_ body: [UInt8]) -> Outcome {
        guard let key = offer?.key, body.starts(with: key.publicKey) else { return .nothing }
        guard isGenuine(.answer, body), let keys = derive(key, Array(body[32..<64]), isInitiator: true) else {
            return .forged
        }
        offer = nil
        adopt(keys)
        seal(.confirmation)
        return .nothing
    }

    private func adopt(_ keys: Keys) {
        (previous, current, isInterrupted) = (current, keys, true)
        for (frame, _) in exchange(&waiting, with: []) { seal(.frame, frame) }
        waitingBytes = 0
    }

    // MARK: Frames

    private func seal(_ content: Content, _ frame: [UInt8] = []) {
        if let current { outgoing.append([Kind.sealed.rawValue] + current.cipher.seal([content.rawValue] + frame)) }
    }

    private func open(_ body: [UInt8], at now: Instant) -> Outcome {
        guard let id = DatagramSession.sessionID(of: body, body.count) else { return .forged }
        guard case let keys?? = [current, previous, unconfirmed].first(where: { $0?.cipher.peerSessionID == id }) else {
            // This process has restarted since the peer's handshake.
            sendOffer(at: now)
            return .nothing
        }
        let content: [UInt8]
        do { content = try keys.cipher.open(body, body.count) } catch { return error == .forged ? .forged : .nothing }
        if keys === unconfirmed {
            unconfirmed = nil
            adopt(keys)
        }
        let number = body[8..<16].reduce(0 as UInt64) { $0 << 8 | UInt64($1) }
        if number - 1 > keys.highestNumber { hasUnreportedLoss = true }
        keys.highestNumber = max(keys.highestNumber, number)
        if hasUnreportedLoss, now >= nextLossReport {
            (hasUnreportedLoss, nextLossReport, isInterrupted) = (false, now + Self.timeout, true)
            seal(.loss)
        }
        if content.first == Content.loss.rawValue { isInterrupted = true }
        return content.first == Content.frame.rawValue ? .frame(Array(content.dropFirst())) : .nothing
    }
}
