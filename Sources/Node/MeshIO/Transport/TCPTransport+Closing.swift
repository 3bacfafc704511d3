import Glibc
import MeshCore
import MeshOverlay

// Closing links, and the transport's timers.
extension TCPTransport {
    /// The reason why a link was closed.
    enum CloseReason {
        case closed
        /// The peer refused the link, with its reason if known.
        case refused(Refusal?)
        /// The system reported an error, with its `errno`.
        case system(Int32)
        /// This node refused or closed the link.
        case aborted(Refusal)

        var refusal: Refusal? {
            switch self {
            case .refused(let reason): reason
            case .aborted(let reason): reason
            case .closed, .system: nil
            }
        }

        var kind: LinkFailure? {
            if case .system(ECONNREFUSED) = self { .notListening } else { refusal.flatMap { LinkFailure($0) } }
        }

        var text: String {
            switch self {
            case .closed: "the peer closed the link"
            case .refused(let reason?): "refused by the peer: \(reason)"
            case .refused(nil): "the peer refused the link"
            case .system(let number): unsafe String(cString: strerror(number))
            case .aborted(let reason): "\(reason)"
            }
        }
    }

    /// Closes a link, counts the reason, and sends it to the peer if possible.
    mutating func disconnect(_ link: Link, _ reason: Refusal, at now: Instant, into events: inout [TransportEvent]) {
        guard link.phase != .closed else { return }
        counters[reason] += 1
        if link.session.isEstablished, link.waitingBytes == 0 {
            LinkFrame.append(.goodbye, to: &link.outgoing) { writer in
                // An outdated peer knows only the more general reason.
                writer.byte((reason == .outdatedPeer ? .unknownVersion : reason).rawValue)
                if reason == .revoked, history?.state.exchange.history.isRecovered == true {
                    writer.byte(Self.recoveryFlag)
                }
            }
            var count = 0
            _ = link.session.write(link.outgoing, from: link.head, count: &count)
        }
        // The last bytes, such as a TLS alert, are sent only if that does not block.
        _ = unsafe link.session.withOutput { start, count in
            unsafe Glibc.send(link.descriptor, start, count, Int32(MSG_NOSIGNAL))
        }
        closeLink(link, .aborted(reason), at: now, into: &events)
    }

    /// Closes a connection, and schedules the next attempt to reach its peer.
    mutating func closeLink(
        _ link: Link, _ closeReason: CloseReason, at now: Instant, into events: inout [TransportEvent]
    ) {
        guard link.phase != .closed else { return }
        let wasOpen = link.phase == .open
        link.phase = .closed
        // The descriptor is closed only with the link's last reference, so shut it down to notify the peer now.
        poller.remove(link.descriptor)
        _ = shutdown(link.descriptor, Int32(SHUT_RDWR))
        links[Int(link.slot.index)] = nil
        if let session = link.datagrams.take() { datagramLinks[session.peerSessionID] = nil }
        link.outgoing = []
        link.incoming = []
        link.head = 0
        if !wasOpen { handshakes.removeAll { $0 === link } }
        if !wasOpen, link.isSearch { hostSearch.end(at: link.remote, isLinked: false, now) }
        // The failure counts for the expected peer, not for the one that answered: an address may have a new owner.
        guard let id = (link.target ?? link.key)?.id, let peer = peers[id] else { return }
        overlay?.connector.noteChange(of: id)
        // An overlay closes the connections that it has only tried out.
        let isFailure = overlay == nil || closeReason.refusal != .unneeded
        // A refusal through a tunnel says more than the TCP attempts that fail beside it.
        let isTelling = link.isTunnel || peer.dialer.nextTunnel == nil || peer.refusal == nil
        if isFailure, isTelling, peer.link === link || peer.link == nil && !link.followsHint {
            (peer.lastFailure, peer.lastFailureKind) = (closeReason.text, closeReason.kind)
        }
        // Only a peer that may revoke this node can make it stop.
        if case .refused(.revoked) = closeReason, link.key == peer.contact.key,
            trustExchange.mayRevoke(peer.contact.key)
        {
            events.append(.shutOut(by: id))
        }
        if case .refused(.idTaken) = closeReason { noteRefusal(by: id, into: &events) }
        if peer.successor != nil { nextCheck = .zero }
        #if MUTANTS
        if RuntimeMutant.failedDialKept.isEnabled, peer.dial === link { return }
        #endif
        // An outdated peer is reported whoever called, because it may have no address.
        let isReported = peer.dial === link || link.isTunnel && link.isInitiator || closeReason.refusal == .outdatedPeer
        if isReported, peer.link == nil,
            let reason = closeReason.refusal, reason.isPermanent, peer.refusal != reason
        {
            peer.refusal = reason
            events.append(.refused(id, reason))
        }
        if peer.dial === link {
            peer.dial = nil
            if peer.lacksTCPLink { retryLater(peer, at: now) }
        }
        guard peer.link === link else { return }
        peer.link = nil
        trustExchange.closeLink(with: id)
        standing.noteClosedLink(with: id)
        noteClosedLink(with: id)
        linkCount -= 1
        guard isFailure || overlay?.connector.plain.contains(id) == true else { return }
        retryLater(peer, wasLinked: true, at: now)
        if overlay == nil { events.append(.disconnected(id, reason: closeReason.text)) }
    }

    /// Runs all timers that are due, and schedules the next check.
    mutating func runTimers(at now: Instant, into events: inout [TransportEvent]) {
        var next = Instant.distantFuture
        if let end = listenerPausedUntil {
            if end <= now {
                listenerPausedUntil = nil
                poller.add(listener, tag: Self.listenerTag)
            } else {
                next = end
            }
        }
        nextCheck = next
        for id in revoked {
            if let link = peers[id]?.link ?? peers[id]?.dial { disconnect(link, .revoked, at: now, into: &events) }
            peers[id] = nil
            standing.forgetClock(of: id)
        }
        revoked = []
        saveTrust(at: now)
        saveHistory()
        for link in links {
            guard let link else { continue }
            guard link.phase == .open else {
                let end = link.startTime + limits.handshakeTime
                if end <= now {
                    disconnect(link, .slowHandshake, at: now, into: &events)
                } else {
                    next = min(next, end)
                }
                continue
            }
            let wakeTime = unthrottle(link, at: now)
            next = min(next, wakeTime, checkHealth(link, at: now, into: &events), checkDatagrams(link, at: now))
        }
        next = min(next, resolveSuccessors(at: now, into: &events))
        next = min(next, dialPeers(at: now), tryHints(at: now), dialTunnels(at: now))
        if !suspension.isTotal { next = min(next, searchMembers(at: now)) }
        // These attempts may have set an earlier time.
        nextCheck = min(nextCheck, next)
    }

    /// Pings or closes a link if that is due, and returns the time of the next check.
    private mutating func checkHealth(_ link: Link, at now: Instant, into events: inout [TransportEvent]) -> Instant {
        switch link.health.check(isBlocked: link.waitsForWritable, limits, at: now) {
        case .keep(let next, let needsPing):
            if needsPing { ping(link) }
            return next
        case .close(let reason):
            disconnect(link, reason, at: now, into: &events)
            return .distantFuture
        }
    }
}
