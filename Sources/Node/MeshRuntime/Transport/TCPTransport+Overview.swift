import MeshCore
import MeshOverlay

// The state and the latency of each connection, and their suspension.
extension TCPTransport {
    /// The connections to all trusted peers, and the transport's modes.
    public var overview: TransportOverview {
        let now = SystemClock.now
        return TransportOverview(
            connections: peers.mapValues { connection(to: $0, at: now) }, linkLimit: limits.links,
            allowsIntroductions: isOpen, discovery: (search.local == nil ? [] : ["lan"]) + search.hosts.map { "\($0)" },
            overlay: overlayStatus, overlayHost: overlay)
    }

    private func connection(to peer: Peer, at now: ClockReading) -> TransportOverview.Connection {
        // A node dials unless it lacks the address, or has too many peers and nothing to send.
        let id = peer.contact.key.id
        let isWanted = overlay.map { $0.plain.contains(id) || $0.machine.pinned.contains(id) }
        let dials = peer.contact.address != nil && isWanted ?? (!isSparse || !peer.pendingMessages.isEmpty)
        let state: Mesh.Peer.Connection =
            if overlay?.linked.contains(id) ?? (peer.link != nil) {
                .connected
            } else if dials {
                // The loss of a link counts as the first failure.
                peer.failures > 1 || peer.refusal != nil ? .failed : .connecting
            } else {
                .idle
            }
        let lastSeen = peer.link.map { max($0.lastReceived, $0.lastDatagramReceived ?? .zero) }
        return TransportOverview.Connection(
            state: state, contact: peer.contact, latency: peer.link?.latency,
            lastSeen: lastSeen.map { now.wall + ($0 - now.elapsed) }, failedAttempts: peer.failures,
            lastFailure: state == .connected ? nil : peer.lastFailure,
            supportsClosedChannels: peer.link.map {
                TrustFlags(rawValue: $0.trustFlags).contains(.supportsClosedChannels)
            }, usesWebRTC: peer.link?.isTunnel == true)
    }

    /// Closes the suspended links and refuses new ones, and at once dials the peers that are no longer suspended.
    public mutating func suspend(_ new: LinkSuspension, into events: inout [TransportEvent]) {
        let now = SystemClock.now.elapsed
        let old = exchange(&suspension, with: new)
        // The peer learns the reason only if nothing else is queued.
        flushAll(into: &events)
        for (id, peer) in peers {
            if new.contains(id) {
                for case let link? in [peer.link, peer.dial] { disconnect(link, .suspended, at: now, into: &events) }
            } else if old.contains(id) {
                (peer.failures, peer.nextDial, peer.lastFailure) = (0, now, nil)
            }
        }
        nextCheck = .zero
    }

    /// Pings each link once per heartbeat interval, to measure its round-trip time.
    mutating func measureLatencies(at now: Instant) {
        for case let link? in links where link.phase == .open && link.latencyProbe == nil {
            if link.nextLatencyProbe <= now {
                ping(link)
                link.latencyProbe = (link.pingCount, now)
                link.nextLatencyProbe = now + limits.heartbeat
            }
        }
        for case let link? in links where link.phase == .open && link.nextLatencyProbe > now {
            nextCheck = min(nextCheck, link.nextLatencyProbe)
        }
    }
}
