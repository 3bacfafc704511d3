import MeshCore

// The connection attempts that each peer's ``Dialer`` asks for.
extension TCPTransport {
    /// The number of connection attempts in progress.
    var dialCount: Int { handshakes.count { $0.isInitiator } }

    /// Dials the peers that are due, and returns the time of the next one.
    mutating func dialPeers(at now: Instant) -> Instant {
        var next = Instant.distantFuture
        for (id, peer) in peers where peer.lacksTCPLink && peer.dial == nil && !suspension.contains(id) {
            counters.lostWithoutLink += peer.pendingMessages.expire(at: now, after: limits.handshakeTime)
            guard let address = peer.contact.address, wantsLink(with: peer) else { continue }
            if peer.dialer.nextDial <= now {
                if let pause = limits.dialPause(dialCount: dialCount, linkCount: linkCount, mayEvict: isSparse) {
                    next = min(next, now + pause)
                    continue
                }
                let step = peer.dialer.dial(address, at: now)
                peer.dial = perform(step, for: peer, at: now)
                if peer.dial == nil, step != .resolve(address) { retryLater(peer, at: now) }
            }
            if peer.dial == nil { next = min(next, peer.dialer.nextDial) }
        }
        return next
    }

    /// Tries the hints that are due, and returns the time of the next one.
    mutating func tryHints(at now: Instant) -> Instant {
        var next = Instant.distantFuture
        for (id, peer) in peers where peer.dialer.hints.nextDeadline != nil {
            if !peer.lacksTCPLink || suspension.contains(id) { peer.dialer.hints.clear() }
            if handshakes.count < limits.handshakes, let step = peer.dialer.tryHint(at: now) {
                perform(step, for: peer, at: now)?.followsHint = true
            }
            if let due = peer.dialer.hints.nextDeadline { next = min(next, max(due, now + limits.firstRetry)) }
        }
        return next
    }

    /// Returns the connection that a step has started, if any.
    private mutating func perform(_ step: Dialer<SocketAddress>.Step, for peer: Peer, at now: Instant) -> Link? {
        switch step {
        case .connect(let endpoint): return connect(endpoint, target: peer.contact.key, at: now)
        case .resolve(let address): resolver.resolve(address, for: peer.contact.key.id)
        case .fail: break
        }
        return nil
    }

    /// Connects to an address, expecting either a specific peer or any trusted one.
    ///
    /// - Returns: The new connection; `nil` if it fails immediately.
    mutating func connect(_ endpoint: SocketAddress, target: PublicKey?, at now: Instant) -> Link? {
        counters.dials += 1
        guard let descriptor = Sockets.connect(to: endpoint) else { return nil }
        return add(descriptor, remote: endpoint, isInitiator: true, target: target, at: now)
    }

    /// Schedules the next connection attempt, and asks the members whether the peer has moved.
    mutating func retryLater(_ peer: Peer, wasLinked: Bool = false, at now: Instant) {
        peer.dialer.backOff(wasLinked: wasLinked, limits, at: now, bits: .random(in: 0 ... .max))
        nextCheck = min(nextCheck, peer.dialer.nextDial)
        if peer.dialer.hasFailed { updateTrust { $0.askForAddress(of: peer.contact.key, &peer.dialer.hints) } }
    }

    /// Processes the resolver's answers.
    mutating func takeResolverAnswers(at now: Instant, into events: inout [TransportEvent]) {
        for (asker, address, endpoints) in resolver.take() {
            nextCheck = .zero
            guard let asker else {
                let gone = hostSearch.resolved(address, to: endpoints, limit: limits.links, at: now)
                events += gone.map { .neighbour(.lost($0)) }
                continue
            }
            guard let peer = peers[asker] else { continue }
            guard peer.dialer.resolvingHint == address else {
                peer.dialer.resolved(endpoints, at: now)
                continue
            }
            peer.dialer.resolvingHint = nil
            guard let endpoint = endpoints.randomElement() else { continue }
            connect(endpoint, target: peer.contact.key, at: now)?.followsHint = true
        }
    }
}
