package import MeshCore
import MeshCryptography

extension Overlay {
    /// The end-to-end encryption of the frames that other nodes relay between this node and one peer.
    ///
    /// The handshake is a signed ephemeral Diffie-Hellman exchange. An *offer* has the initiator's key, and the
    /// *answer* has the responder's; each is signed together with both identities, and the answer also with the offer.
    /// The responder uses the resulting keys only after a frame has arrived under them, so a replayed offer achieves
    /// nothing. A relay can therefore only drop or delay frames, and the gap that this leaves is an *interruption*.
    ///
    /// Source: ISO/IEC 9798-3 with Diffie-Hellman, as analysed by Canetti and Krawczyk (EUROCRYPT 2001).
    package struct Session<Crypto: RelayCryptography>: Sendable {
        /// The first byte of a packet.
        private enum Kind: UInt8 { case offer = 1, answer, sealed }

        /// The first byte of what is sealed.
        private enum Content: UInt8 {
            /// Proves that the initiator has the keys.
            case confirmation
            /// Reports that frames were lost.
            case loss
            case frame
            /// A frame of wire version 3, which an older build ignores as it does any unknown content.
            case datedFrame
        }

        /// The keys of one handshake.
        private struct Keys: Sendable {
            let cipher: Crypto.Cipher
            var sentCount: UInt64 = 0
            var window: ReplayWindow = ReplayWindow()
        }

        /// The number of waiting bytes from which frames are dropped, 256 KiB, as for a link that is being made.
        private static var waitingLimit: Int { 256 << 10 }
        private static var context: [UInt8] { Array("mesh relay session\0".utf8) }

        private var crypto: Crypto
        private var round: Int64 = 0
        /// The keys for sending; the peer may still use the previous ones.
        private var current: Keys?
        private var previous: Keys?
        private var unconfirmed: Keys?
        private var offer: (secret: [UInt8], publicKey: [UInt8], packet: [UInt8])?
        private var nextOffer: Int64 = 0
        /// The peer's last offer, and the answer to repeat if it comes again.
        private var answered: (offer: [UInt8], packet: [UInt8])?
        private var waiting: [(frame: [UInt8], content: Content, since: Int64)] = []
        private var waitingBytes: Int = 0
        private var hasUnreportedGap: Bool = false
        private var nextGapReport: Int64 = 0

        /// The packets to route to the peer; the caller drains it.
        package var outgoing: [[UInt8]] = []
        /// Whether either side may have missed frames or restarted; the caller resets it.
        package var isInterrupted: Bool = false

        package init(_ crypto: Crypto) { self.crypto = crypto }

        /// Seals a frame, or keeps it until there are keys; returns `false` if too much is waiting.
        package mutating func send(_ frame: [UInt8], wire: UInt64 = WireVersion.customMessages) -> Bool {
            let content: Content = wire < WireVersion.datedMessages ? .frame : .datedFrame
            guard current == nil else {
                seal(content, frame)
                return true
            }
            guard waitingBytes < Self.waitingLimit else { return false }
            waiting.append((frame, content, round))
            waitingBytes += frame.count
            sendOffer()
            return true
        }

        /// Handles a round of the overlay, and returns the number of frames that have waited for too long.
        package mutating func handleRound() -> Int {
            round += 1
            reportGap()
            guard !waiting.isEmpty else { return 0 }
            let expired = waiting.prefix { round - $0.since > Rounds.handshakeTimeout }.map { $0.frame.count }
            waiting.removeFirst(expired.count)
            waitingBytes -= expired.reduce(0, +)
            if !waiting.isEmpty { sendOffer() }
            return expired.count
        }

        package mutating func receive(_ packet: Bytes) -> Reception {
            let body = Array(packet.slice.dropFirst())
            switch packet.slice.first.flatMap({ Kind(rawValue: $0) }) {
            case .offer where body.count == 32 + 64: return handleOffer(body)
            case .answer where body.count == 32 + 32 + 64: return handleAnswer(body)
            case .sealed where body.count >= 32: return open(body)
            case .offer, .answer, .sealed, nil: return .forged
            }
        }

        // MARK: Handshake

        /// What the sender of a handshake packet signs.
        private static func statement(_ kind: Kind, _ keys: [UInt8], from: [UInt8], to: [UInt8]) -> [UInt8] {
            [context, [kind.rawValue], from, to, keys].flatMap { $0 }
        }

        private func signed(_ kind: Kind, _ keys: [UInt8]) -> [UInt8] {
            [kind.rawValue] + keys + crypto.sign(Self.statement(kind, keys, from: crypto.ownKey, to: crypto.peerKey))
        }

        private func isGenuine(_ kind: Kind, _ body: [UInt8]) -> Bool {
            let statement = Self.statement(kind, Array(body.dropLast(64)), from: crypto.peerKey, to: crypto.ownKey)
            return crypto.isSignedByPeer(statement, signature: Array(body.suffix(64)))
        }

        private func derive(_ secret: [UInt8], _ own: [UInt8], _ other: [UInt8], isInitiator: Bool) -> Keys? {
            let (ours, theirs) = (crypto.ownKey + own, crypto.peerKey + other)
            let cipher = crypto.cipher(
                secret: secret, other: other, salt: Self.context,
                transcript: isInitiator ? ours + theirs : theirs + ours, isInitiator: isInitiator)
            return cipher.map { Keys(cipher: $0) }
        }

        private mutating func sendOffer() {
            guard round >= nextOffer else { return }
            nextOffer = round + Rounds.offer
            if offer == nil, let key = crypto.makeKey() {
                offer = (key.secret, key.publicKey, signed(.offer, key.publicKey))
            }
            if let offer { outgoing.append(offer.packet) }
        }

        private mutating func handleOffer(_ body: [UInt8]) -> Reception {
            if answered?.offer != body {
                let other = Array(body.prefix(32))
                guard isGenuine(.offer, body), let key = crypto.makeKey(),
                    let keys = derive(key.secret, key.publicKey, other, isInitiator: false)
                else { return .forged }
                unconfirmed = keys
                answered = (body, signed(.answer, other + key.publicKey))
            }
            if let answered { outgoing.append(answered.packet) }
            return .nothing
        }

        private mutating func handleAnswer(_ body: [UInt8]) -> Reception {
            guard let offer, body.starts(with: offer.publicKey) else { return .nothing }
            guard isGenuine(.answer, body),
                let keys = derive(offer.secret, offer.publicKey, Array(body[32..<64]), isInitiator: true)
            else { return .forged }
            self.offer = nil
            adopt(keys)
            seal(.confirmation)
            return .nothing
        }

        private mutating func adopt(_ keys: Keys) {
            (previous, current, isInterrupted) = (current, keys, true)
            for (frame, content, _) in exchange(&waiting, with: []) { seal(content, frame) }
            waitingBytes = 0
        }

        // MARK: Frames

        private mutating func seal(_ content: Content, _ frame: [UInt8] = []) {
            current?.sentCount += 1
            guard let current else { return }
            let datagram = current.cipher.seal([content.rawValue] + frame, number: current.sentCount)
            outgoing.append([Kind.sealed.rawValue] + datagram)
        }

        private mutating func open(_ datagram: [UInt8]) -> Reception {
            let id = datagram[0..<8].reduce(0 as UInt64) { $0 << 8 | UInt64($1) }
            let number = datagram[8..<16].reduce(0 as UInt64) { $0 << 8 | UInt64($1) }
            let (isCurrent, isPrevious) = (current?.cipher.peerSessionID == id, previous?.cipher.peerSessionID == id)
            guard var keys = isCurrent ? current : isPrevious ? previous : unconfirmed, keys.cipher.peerSessionID == id
            else {
                // This process has restarted since the peer's handshake.
                sendOffer()
                return .nothing
            }
            var isFresh: Bool {
                #if MUTANTS
                if Mutant.relayedReplayAccepted.isEnabled { return number > 0 }
                #endif
                return keys.window.isFresh(number)
            }
            guard isFresh else { return .nothing }
            guard let content = keys.cipher.open(datagram) else { return .forged }
            if number - 1 > keys.window.highest { hasUnreportedGap = true }
            keys.window.accept(number)
            if isCurrent {
                current = keys
            } else if isPrevious {
                previous = keys
            } else {
                unconfirmed = nil
                adopt(keys)
            }
            reportGap()
            if content.first == Content.loss.rawValue { isInterrupted = true }
            let isFrame: Bool = content.first == Content.frame.rawValue || content.first == Content.datedFrame.rawValue
            return isFrame ? .frame(Array(content.dropFirst())) : .nothing
        }

        /// Tells both ends of a gap, unless they were just told of another; a later round then does.
        private mutating func reportGap() {
            guard hasUnreportedGap else { return }
            #if MUTANTS
            if Mutant.secondGapForgotten.isEnabled { hasUnreportedGap = false }
            #endif
            guard round >= nextGapReport else { return }
            (hasUnreportedGap, nextGapReport, isInterrupted) = (false, round + Overlay.gapReportRounds, true)
            seal(.loss)
        }
    }

    /// The result of a packet for a ``Session``.
    package enum Reception: Equatable, Sendable {
        case frame([UInt8])
        /// The packet belongs to the handshake, is a duplicate, or has keys that this process lacks.
        case nothing
        /// The packet is malformed, or the peer did not make it.
        case forged
    }

    /// The least number of rounds between two reports of a gap, each of which makes both ends reconcile their data.
    package static var gapReportRounds: Int64 { 20 }
}
