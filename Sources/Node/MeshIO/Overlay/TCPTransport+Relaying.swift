import MeshCore
import MeshOverlay

// The frames for peers without a link, which other nodes forward.
extension TCPTransport {
    func needsRoute(to peer: NodeID) -> Bool {
        overlay?.connector.needsRoute(to: peer, isConnected: peers[peer]?.link != nil) ?? false
    }

    mutating func relay(_ message: MeshNode.Message, to peer: NodeID) {
        guard overlay?.connector.mayRelay(message, with: peer) == true else { return counters.lostWithoutLink += 1 }
        var writer = WireWriter()
        // Two nodes must compare their logs' histories before they exchange Raft's messages, and have no hello for it.
        if case .raft = message, let summary = history?.state.exchange.summary {
            writer.byte(LinkFrame.Kind.logReport.rawValue)
            summary.encode(into: &writer)
        }
        writer.byte(LinkFrame.Kind.message.rawValue)
        var frame = writer.take()
        LinkFrame.appendContent(message, to: &frame)
        relay(frame: frame, to: peer, wire: message.wire)
    }

    mutating func relay(own message: some WireCodable, to peer: NodeID) {
        var writer = WireWriter()
        writer.byte(LinkFrame.Kind.custom.rawValue)
        message.encode(into: &writer)
        relay(frame: writer.take(), to: peer)
    }

    private mutating func relay(frame: [UInt8], to peer: NodeID, wire: UInt64 = WireVersion.customMessages) {
        guard admits(byteCount: frame.count - 1, to: peer, limit: Frame.byteLimit) else { return }
        guard let overlay, openSession(with: peer, in: overlay), overlay.relay.send(frame, to: peer, wire: wire) else {
            return counters.lostWithoutLink += 1
        }
        counters.sent += 1
        performRelayEffects(of: overlay, at: SystemClock.now.elapsed)
    }

    /// Makes sure that there is a session with a peer; returns `false` if it is not trusted, or is suspended.
    private func openSession(with peer: NodeID, in overlay: OverlayHost) -> Bool {
        guard let key = trust[peer]?.key, !suspension.contains(peer) else { return false }
        overlay.relay.open(with: peer, OpenSSLRelayCryptography(identity, with: key))
        return true
    }

    mutating func performRelayEffects(of overlay: OverlayHost, at now: Instant) {
        for effect in exchange(&overlay.relay.effects, with: []) {
            switch effect {
            case .route(let packet, to: let peer): overlay.connector.route(Bytes(packet), to: peer, at: now)
            case .interrupted(let peer): relinked.insert(peer)
            }
        }
    }

    /// Authenticates a packet for this node, and takes its frame like one from a link with its origin.
    mutating func receiveRelayed(
        _ packet: Overlay.Packet, in overlay: OverlayHost, at now: Instant, into events: inout [TransportEvent]
    ) {
        let peer = packet.origin
        guard openSession(with: peer, in: overlay) else { return }
        let outcome = overlay.relay.receive(packet.payload, from: peer)
        performRelayEffects(of: overlay, at: now)
        if outcome == .forged { reject(from: peer, "it is forged or was altered on its way", in: overlay) }
        guard case .frame(let frame) = outcome else { return }
        counters.received += 1
        if frame.first == LinkFrame.Kind.custom.rawValue {
            customMessages?.append((Array(frame.dropFirst()), peer))
            return
        }
        guard let (message, summary) = try? Self.message(in: frame) else {
            return reject(from: peer, "it is malformed, or from a newer mesh", in: overlay)
        }
        if case .raft = message, peers[peer]?.link == nil {
            guard overlay.connector.mayRelay(message, with: peer) else { return }
            history?.state.exchange.noteRelayedMessage(from: peer, summary)
        }
        events.append(.received(message, from: peer))
    }

    private static func message(in frame: [UInt8]) throws(WireError) -> (MeshNode.Message, LogSummary?) {
        var reader = WireReader(frame)
        var (kind, summary): (UInt8, LogSummary?) = (try reader.byte(), nil)
        if kind == LinkFrame.Kind.logReport.rawValue {
            summary = try LogSummary(from: &reader)
            kind = try reader.byte()
        }
        guard kind == LinkFrame.Kind.message.rawValue else { throw .unknownTag(UInt64(kind)) }
        return (try LinkFrame.message(reader.rest().storage), summary)
    }

    private func reject(from peer: NodeID, _ reason: String, in overlay: OverlayHost) {
        overlay.counts.rejected += 1
        problems.report(
            .messageIgnored, subject: "\(peer)", "ignored a relayed frame in the name of \(peer): \(reason)")
    }

    /// A message as a peer without an overlay accepts it; `nil` if it has made too many hops for that peer.
    func adapted(_ message: MeshNode.Message, for link: Link) -> MeshNode.Message? {
        guard let limit = overlay?.plainTimeToLive, !link.flags.contains(.runsOverlay) else { return message }
        return Overlay.limiting(message, toHops: limit)
    }
}
