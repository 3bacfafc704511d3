import Glibc
import MeshCore
import MeshOverlay

// Accepting connections, and the handshake that turns them into links.
extension TCPTransport {
    /// Accepts waiting connections, and closes the oldest handshakes when there are too many.
    mutating func accept(at now: Instant, into events: inout [TransportEvent]) {
        // Limit each call so that established links are not starved; the next call accepts the rest.
        for _ in 0..<64 {
            let (descriptor, remote) = Sockets.accept(listener)
            guard descriptor >= 0 else {
                if [EMFILE, ENFILE, ENOBUFS, ENOMEM].contains(errno) { pauseListener(at: now) }
                return
            }
            guard let remote else {
                _ = close(descriptor)
                continue
            }
            guard connectionLimiter.admits(remote.bytes, isIPv4: remote.isIPv4, at: now) else {
                counters[.hastyAddress] += 1
                _ = close(descriptor)
                continue
            }
            let incoming = handshakes.filter { !$0.isInitiator }
            if let victim = limits.handshakeToClose(among: incoming.map(\.remote.bytes), for: remote.bytes) {
                disconnect(incoming[victim.index], victim.reason, at: now, into: &events)
            }
            Sockets.set(TCP_NODELAY, at: Int32(IPPROTO_TCP), to: 1, on: descriptor)
            _ = add(descriptor, remote: remote, isInitiator: false, target: nil, at: now)
        }
    }

    /// Pauses the listener, because without a free descriptor or memory the poller would report the same connection
    /// forever.
    private mutating func pauseListener(at now: Instant) {
        poller.remove(listener)
        listenerPausedUntil = now + .milliseconds(100)
        nextCheck = min(nextCheck, now + .milliseconds(100))
    }

    mutating func add(
        _ descriptor: Int32, remote: SocketAddress, isInitiator: Bool, target: PublicKey?, at now: Instant
    ) -> Link {
        generation &+= 1
        let index = links.firstIndex { $0 == nil } ?? links.count
        let slot = Link.Slot(index: UInt32(index), generation: generation)
        let session = TLSSession(context, isClient: isInitiator)
        let link = Link(
            descriptor, slot, remote: remote, isInitiator: isInitiator, target: target, session: session, at: now)
        if index == links.count { links.append(link) } else { links[index] = link }
        handshakes.append(link)
        poller.add(descriptor, tag: slot.tag, forWriting: isInitiator)
        link.waitsForWritable = isInitiator
        nextCheck = min(nextCheck, now + limits.handshakeTime)
        return link
    }

    /// Handles the result of a non-blocking `connect`.
    mutating func finishConnecting(_ link: Link, at now: Instant, into events: inout [TransportEvent]) {
        let reason = Sockets.pendingError(of: link.descriptor)
        guard reason == 0 else { return closeLink(link, .system(reason), at: now, into: &events) }
        link.phase = .tlsHandshake
        continueTLSHandshake(link, at: now, into: &events)
    }

    /// Continues the TLS handshake.
    mutating func continueTLSHandshake(_ link: Link, at now: Instant, into events: inout [TransportEvent]) {
        switch link.session.handshake() {
        case .waiting: flush(link, at: now, into: &events)
        case .closed: closeLink(link, .closed, at: now, into: &events)
        case .failed: disconnect(link, .brokenTLS, at: now, into: &events)
        case .done: finishTLSHandshake(link, at: now, into: &events)
        }
    }

    /// Checks the peer's key after the TLS handshake; the initiator then sends its hello.
    private mutating func finishTLSHandshake(_ link: Link, at now: Instant, into events: inout [TransportEvent]) {
        counters.handshakes += 1
        guard let key = link.session.peerKey else { return disconnect(link, .brokenTLS, at: now, into: &events) }
        link.key = key
        link.phase = .awaitingHello
        if link.isSearch, let contact = hostSearch.note(key, at: link.remote), key != identity.publicKey {
            events.append(.neighbour(.found(contact)))
        }
        if let refusal = trustExchange.refusal(of: key, target: link.target, isInitiator: link.isInitiator) {
            return disconnect(link, refusal, at: now, into: &events)
        }
        if link.isInitiator { sendHello(link, to: key) }
        flush(link, at: now, into: &events)
    }

    private mutating func sendHello(_ link: Link, to key: PublicKey) {
        var hello = trustExchange.hello(for: key, instance: instance, isLoopback: link.remote.isLoopback)
        (hello.wireVersion, hello.datagramPort) = (wireVersion, datagramPort)
        hello.time = SystemClock.now.wall
        history?.state.exchange.complete(&hello, for: key.id)
        LinkFrame.append(.hello, to: &link.outgoing) { hello.encode(into: &$0) }
        markDirty(link)
    }

    /// Verifies the peer's hello, replies if the peer is the initiator, and opens the link.
    mutating func handleHello(
        _ link: Link, _ hello: LinkFrame.Hello, at now: Instant, into events: inout [TransportEvent]
    ) {
        guard let key = link.key else { return }
        guard !hello.isOutdated else { return disconnect(link, .outdatedPeer, at: now, into: &events) }
        let time: Instant = standing.now.wall
        if let refusal = updateTrust({ $0.verify(key, hello, at: time) }) {
            history?.state.exchange.noteRefused(key, hello, as: refusal)
            return disconnect(link, refusal, at: now, into: &events)
        }
        guard !suspension.contains(key.id) else { return disconnect(link, .suspended, at: now, into: &events) }
        guard let peer = peers[key.id], admits(link, hello, as: peer, at: now, into: &events) else { return }
        let (source, isLoopback) = (link.isTunnel ? nil : link.remote.address.host, link.remote.isLoopback)
        updateTrust { $0.noteAddress(in: hello, of: key.id, source: source, isLoopback: isLoopback) }
        (link.instance, link.flags) = (hello.instance, hello.flags)
        link.hasHistory = hello.starts != nil
        if let other = peer.link {
            guard link.rivalry.replaces(other.rivalry, at: identity.publicKey.id, with: key.id) else {
                return disconnect(link, .duplicate, at: now, into: &events)
            }
            // A connected peer stays connected, over the new link.
            peer.link = link
            relinked.insert(key.id)
            disconnect(other, .duplicate, at: now, into: &events)
        } else {
            guard makeRoom(at: now, into: &events) else {
                return disconnect(link, .tooManyLinks, at: now, into: &events)
            }
            linkCount += 1
            peer.link = link
            if overlay == nil { events.append(.connected(key.id)) }
        }
        overlay?.connector.noteChange(of: key.id)
        if !link.isInitiator { sendHello(link, to: key) }
        link.phase = .open
        standing.noteClock(hello.time, of: key.id, since: link.startTime)
        noteStart(hello, of: key.id)
        if link.isSearch { hostSearch.end(at: link.remote, isLinked: true, now) }
        updateTrust { $0.openLink(with: key, hello, isInitiator: link.isInitiator, isLoopback: isLoopback) }
        peer.pendingMessages.drain(&link.outgoing)
        markDirty(link)
        openDatagrams(link, port: hello.datagramPort == 0 || link.isTunnel ? nil : hello.datagramPort)
        handshakes.removeAll { $0 === link }
        if peer.dial === link { peer.dial = nil }
        peer.dialer.noteLink()
        peer.refusal = nil
        nextCheck = min(nextCheck, now + limits.heartbeat)
    }
}
