import MeshCore

// What the links do for ``CloneDetection`` and for the ``LogExchange``.
extension TCPTransport {
    /// A process that claims to be the next incarnation of a peer that still has a link.
    struct Successor {
        let link: Link
        let hello: LinkFrame.Hello
        let challenge: CloneDetection.Challenge
    }

    /// Whether the process that sent a hello may be linked now; otherwise it is refused, or waits for
    /// ``resolveSuccessors(at:into:)``.
    mutating func admits(
        _ link: Link, _ hello: LinkFrame.Hello, as peer: Peer, at now: Instant, into events: inout [TransportEvent]
    ) -> Bool {
        guard let exchange = history?.state.exchange else { return true }
        let verdict = CloneDetection.verdict(
            on: hello, of: peer.contact.key.id, linked: peer.link?.instance,
            mayWait: !link.isInitiator && peer.successor == nil, exchange)
        switch verdict {
        case .link: return true
        case .refuseAsCopy: refuseCopy(link, of: peer, at: now, into: &events)
        case .refuseAsDuplicate: disconnect(link, .duplicate, at: now, into: &events)
        case .challenge:
            guard let rival = peer.link else { break }
            ping(rival)
            let challenge = CloneDetection.Challenge(pingCount: rival.health.pingCount, at: now)
            peer.successor = Successor(link: link, hello: hello, challenge: challenge)
            nextCheck = min(nextCheck, challenge.deadline)
        }
        return false
    }

    /// Links the successors whose predecessors are gone.
    ///
    /// - Returns: The time of the next check.
    mutating func resolveSuccessors(at now: Instant, into events: inout [TransportEvent]) -> Instant {
        var next = Instant.distantFuture
        for peer in peers.values {
            guard let successor = peer.successor else { continue }
            guard successor.link.phase == .awaitingHello else {
                peer.successor = nil
                continue
            }
            guard successor.challenge.isConceded(isLinked: peer.link != nil, at: now) else {
                next = min(next, successor.challenge.deadline)
                continue
            }
            peer.successor = nil
            if let unresponsive = peer.link { disconnect(unresponsive, .silence, at: now, into: &events) }
            handleHello(successor.link, successor.hello, at: now, into: &events)
        }
        return next
    }

    /// Handles a pong, which has the peer's time, and proves that a waiting successor is a copy.
    mutating func notePong(_ body: [UInt8], of link: Link, at now: Instant, into events: inout [TransportEvent]) {
        var reader: WireReader = WireReader(body)
        if let start = link.health.notePong(at: now), let peer = link.key?.id, let time = try? reader.signed() {
            standing.noteClock(Instant(nanoseconds: time), of: peer, since: start)
        }
        guard let key = link.key, let peer = peers[key.id], peer.link === link, let successor = peer.successor,
            successor.challenge.provesCopy(pongCount: link.health.pongCount)
        else { return }
        peer.successor = nil
        refuseCopy(successor.link, of: peer, at: now, into: &events)
    }

    /// Refuses a process as a copy, and reports it on this node, to the copy and to the original.
    private mutating func refuseCopy(
        _ link: Link, of peer: Peer, at now: Instant, into events: inout [TransportEvent]
    ) {
        if let current = peer.link, current.hasHistory {
            LinkFrame.append(.copied, to: &current.outgoing)
            markDirty(current)
        }
        if peer.refusal != .idTaken {
            peer.refusal = .idTaken
            events.append(.refused(peer.contact.key.id, .idTaken))
        }
        disconnect(link, .idTaken, at: now, into: &events)
    }

    /// Records that a peer refused this process as a copy, so that its folder is not used again.
    mutating func noteRefusal(by peer: NodeID, into events: inout [TransportEvent]) {
        guard history != nil else { return }
        history?.state.exchange.history.refusedBy = peer
        // If this fails, the peers refuse the next start instead.
        try? history?.save()
        peers[peer]?.refusal = .idTaken
        events += [.refused(peer, .idTaken), .shutOut(by: peer)]
    }

    /// Follows the reason in a goodbye frame if the sender has revoked the receiver by a recovery.
    static var recoveryFlag: UInt8 { 1 }

    /// Records that a peer has refused this node after a recovery, unless that peer can make this node stop.
    mutating func noteRecovery(of link: Link) {
        guard let key = link.key, trust[key.id]?.key == key, !trustExchange.mayRevoke(key) else { return }
        updateHistory { $0.noteRecovery(of: key.id) }
    }

    /// Records the incarnation of a newly linked peer, or waits for its report to do so.
    mutating func noteStart(_ hello: LinkFrame.Hello, of peer: NodeID) {
        history?.links[peer] = peers[peer]?.link
        updateHistory { $0.note(hello, from: peer) }
    }

    func noteClosedLink(with peer: NodeID) {
        history?.links[peer] = nil
        history?.state.exchange.noteClosedLink(with: peer)
    }

    /// Handles a peer's ``LogReport``.
    mutating func receive(_ report: LogReport, from link: Link) {
        guard let id = link.key?.id, peers[id]?.link === link else { return }
        updateHistory { $0.receive(report, from: id) }
    }

    /// Marks the links on which reports were queued for a write.
    mutating func takeQueuedReports() {
        while let link = history?.unflushed.popLast() { markDirty(link) }
    }

    /// Makes a change, which returns whether the history must be saved at once.
    private mutating func updateHistory(_ change: (inout LogExchange) -> Bool) {
        guard let history, change(&history.state.exchange) else { return }
        (hasNewHistory, nextCheck) = (true, .zero)
    }

    /// Saves the history if it has changed; after a disk error, the next timer check retries.
    mutating func saveHistory() {
        guard hasNewHistory, let history else { return }
        hasNewHistory = (try? history.save()) == nil
    }

    /// Sends a ping.
    mutating func ping(_ link: Link) {
        link.health.notePing()
        LinkFrame.append(.ping, to: &link.outgoing)
        markDirty(link)
    }
}
