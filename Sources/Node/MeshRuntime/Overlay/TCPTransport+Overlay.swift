import MeshCore
import MeshOverlay

// The overlay's choice of links.
//
// The overlay's messages open connections on demand. A connection counts as a link only once both nodes have chosen
// it; the others serve a probe or a refused request, and are closed again.
extension TCPTransport {
    /// Tells the overlay what has changed, runs its timer, and performs its effects.
    mutating func serveOverlay(into events: inout [TransportEvent]) {
        guard let overlay else { return }
        let now = SystemClock.now.elapsed
        if now >= overlay.nextRound {
            overlay.step(.timer(.round))
            closeUnusedConnections(overlay, at: now, into: &events)
            retryHandshakes(overlay, at: now)
        }
        while !overlay.changed.isEmpty || !overlay.effects.isEmpty {
            for peer in exchange(&overlay.changed, with: []) { update(peer, in: overlay, into: &events) }
            while let effect = overlay.effects.popFirst() {
                switch effect {
                case .send(let message, to: let peer): send(message, to: peer, in: overlay, at: now)
                case .output(let output): handle(output, of: overlay, at: now, into: &events)
                case .setTimer, .cancelTimer, .persist: break
                }
            }
        }
    }

    /// Handles a frame of the overlay; returns `false` if it is malformed or unexpected.
    mutating func receiveOverlayFrame(_ body: [UInt8], from link: Link, at now: Instant) -> Bool {
        var reader = WireReader(body)
        guard let overlay, link.runsOverlay, let peer = link.key?.id, let message = try? Overlay.Message(from: &reader)
        else { return false }
        link.messageCount += 1
        if case .packet(let packet) = message {
            if packet.target != identity.publicKey.id { overlay.counts.forwarded += 1 }
        } else {
            link.lastOverlayUse = now
        }
        // The peer may have been admitted by the handshake that came with this frame.
        if trust[peer] != nil, !overlay.machine.directory.contains(peer) { overlay.step(.command(.add(peer))) }
        overlay.step(.receive(message, from: peer))
        return true
    }

    /// Brings the overlay up to date with a peer's trust and connection.
    private mutating func update(_ id: NodeID, in overlay: OverlayHost, into events: inout [TransportEvent]) {
        guard trust[id] != nil, let peer = peers[id] else {
            (overlay.waiting[id], overlay.sessions[id]) = (nil, nil)
            overlay.plain.remove(id)
            overlay.step(.command(.remove(id)))
            return reportLink(with: id, in: overlay, lostBecause: "\(Refusal.revoked)", into: &events)
        }
        if let link = peer.link {
            if link.runsOverlay { overlay.plain.remove(id) } else { overlay.plain.insert(id) }
            for message in overlay.waiting.removeValue(forKey: id)?.messages ?? [] { queue(message, on: link) }
        }
        overlay.step(.command(overlay.plain.contains(id) ? .remove(id) : .add(id)))
        let hasFailed = peer.dial == nil && overlay.waiting[id] != nil && peer.failures > 0
        if peer.link == nil, hasFailed || overlay.machine.isLinked(to: id) {
            overlay.waiting[id] = nil
            overlay.step(.command(.unreachable(id)))
        }
        reportLink(with: id, in: overlay, lostBecause: peer.lastFailure ?? "the peer has restarted", into: &events)
    }

    /// Emits an event if a peer has gained or lost its link.
    private mutating func reportLink(
        with id: NodeID, in overlay: OverlayHost, lostBecause reason: String, into events: inout [TransportEvent]
    ) {
        if peers[id]?.link != nil, overlay.plain.contains(id) || overlay.machine.isLinked(to: id) {
            if overlay.linked.insert(id).inserted { events.append(.connected(id)) }
        } else if overlay.linked.remove(id) != nil {
            peers[id]?.lastFailure = reason
            events.append(.disconnected(id, reason: reason))
            // Frames may have been lost, and the next ones take a route.
            relinked.insert(id)
        }
    }

    private mutating func handle(
        _ output: Overlay.Output, of overlay: OverlayHost, at now: Instant, into events: inout [TransportEvent]
    ) {
        switch output {
        case .discovered(let id): overlay.report(Mesh.Notice(.discovered, peer: id, text: trust[id]?.description))
        case .connected(let id, _): reportLink(with: id, in: overlay, lostBecause: "the link was lost", into: &events)
        case .evicted(let id, let reason), .disconnected(let id, let reason):
            let isOwn = output == .evicted(id, reason)
            let eviction = reason.evictionText(byPeer: !isOwn)
            if isOwn { overlay.counts.evictions += 1 }
            if let eviction { overlay.report(Mesh.Notice(.evicted, peer: id, text: eviction)) }
            let failure = reason == .silent ? "\(Refusal.silence)" : "the peer does not have the link"
            reportLink(with: id, in: overlay, lostBecause: eviction ?? failure, into: &events)
        case .delivered(let packet): receiveRelayed(packet, in: overlay, at: now, into: &events)
        case .dropped: overlay.counts.dropped += 1
        }
    }

    /// Sends a message of the overlay, and first connects to the peer if need be.
    private mutating func send(_ message: Overlay.Message, to id: NodeID, in overlay: OverlayHost, at now: Instant) {
        if let link = peers[id]?.link {
            if case .packet = message {} else { link.lastOverlayUse = now }
            return queue(message, on: link)
        }
        switch message {
        case .request, .probe: break
        case .packet: return counters.lostWithoutLink += 1
        case .heartbeat, .close, .reply: return
        }
        guard let peer = peers[id], peer.contact.address != nil, !suspension.contains(id) else {
            return overlay.step(.command(.unreachable(id)))
        }
        let earlier = overlay.waiting[id]
        overlay.waiting[id] = ((earlier?.messages.suffix(3) ?? []) + [message], earlier?.since ?? now)
        // The overlay has its own backoff. A host name that is being resolved has no time for the next attempt.
        if peer.nextDial != .distantFuture { peer.nextDial = now }
        nextCheck = .zero
    }

    private mutating func queue(_ message: Overlay.Message, on link: Link) {
        guard link.runsOverlay else { return }
        // A link that is busy with packets must not be given up for lack of heartbeats.
        let limit = if case .packet = message { limits.queueBytes } else { 2 * limits.queueBytes }
        guard link.waitingBytes < limit else { return counters.lostToFullQueue += 1 }
        LinkFrame.append(.overlay, to: &link.outgoing) { message.encode(into: &$0) }
        markDirty(link)
    }

    private mutating func closeUnusedConnections(
        _ overlay: OverlayHost, at now: Instant, into events: inout [TransportEvent]
    ) {
        overlay.waiting = overlay.waiting.filter { now - $0.value.since < limits.handshakeTime }
        for case let link? in links where link.phase == .open && link.runsOverlay && link.waitingBytes == 0 {
            guard let id = link.key?.id, !overlay.machine.isLinked(to: id), !overlay.machine.pinned.contains(id),
                now - max(link.lastOverlayUse, link.startTime) >= OverlayHost.lingerTime
            else { continue }
            disconnect(link, .unneeded, at: now, into: &events)
        }
    }
}

extension Link {
    /// Whether the peer runs an overlay, and so understands its frames.
    var runsOverlay: Bool { TCPTransport.TrustFlags(rawValue: trustFlags).contains(.runsOverlay) }
}
