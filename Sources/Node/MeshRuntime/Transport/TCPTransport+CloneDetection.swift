import MeshCore

// Detection of two processes with one key: a copied folder must neither run beside its original nor replace it with an
// older log, unless it has that log repaired.
extension TCPTransport {
    /// A process that claims to be the next incarnation of a peer that still has a link.
    struct Successor {
        let link: Link
        let hello: LinkFrame.Hello
        /// The number of pongs that proves that the current process is still running.
        let requiredPongCount: Int
        /// The deadline for that proof, after which the current process counts as gone.
        let deadline: Instant
    }

    /// How long to wait for a pong from the current process, 2 s.
    private static var predecessorTimeout: Interval { .seconds(2) }

    /// Whether the process that sent a hello may be linked now; otherwise it is refused, or waits for
    /// ``resolveSuccessors(at:into:)``.
    mutating func admits(
        _ link: Link, _ hello: LinkFrame.Hello, as peer: Peer, at now: Instant, into events: inout [TransportEvent]
    ) -> Bool {
        guard let history, let starts = hello.starts else { return true }
        guard exchangesReports(hello) || history.allows(starts, of: peer.contact.key.id) else {
            refuseCopy(link, of: peer, at: now, into: &events)
            return false
        }
        guard let current = peer.link, current.instance != hello.instance else { return true }
        // The kernel closes the links of a process that exits, so the current one is running or its machine is
        // unreachable.
        guard !link.isInitiator, peer.successor == nil else {
            disconnect(link, .duplicate, at: now, into: &events)
            return false
        }
        ping(current)
        peer.successor = Successor(
            link: link, hello: hello, requiredPongCount: current.pingCount, deadline: now + Self.predecessorTimeout)
        nextCheck = min(nextCheck, now + Self.predecessorTimeout)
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
            guard peer.link == nil || successor.deadline <= now else {
                next = min(next, successor.deadline)
                continue
            }
            peer.successor = nil
            if let unresponsive = peer.link { disconnect(unresponsive, .silence, at: now, into: &events) }
            handleHello(successor.link, successor.hello, at: now, into: &events)
        }
        return next
    }

    /// Handles a pong, which proves that a waiting successor is a copy.
    mutating func notePong(of link: Link, at now: Instant, into events: inout [TransportEvent]) {
        link.pongCount += 1
        guard let key = link.key, let peer = peers[key.id], peer.link === link, let successor = peer.successor,
            link.pongCount >= successor.requiredPongCount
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
        history?.noteRefusal(by: peer)
        // If this fails, the peers refuse the next start instead.
        try? history?.save()
        peers[peer]?.refusal = .idTaken
        events += [.refused(peer, .idTaken), .shutOut(by: peer)]
    }

    /// Follows the reason in a goodbye frame if the sender has revoked the receiver by a recovery.
    static var recoveryFlag: UInt8 { 1 }

    /// Records that a peer has refused this node after a recovery, unless that peer can make this node stop.
    mutating func noteRecovery(of link: Link) {
        guard let key = link.key, trust[key.id]?.key == key, !mayRevoke(key),
            history?.recoveredPeers.insert(key.id).inserted == true
        else { return }
        history?.exchange?.hasNewHello = true
        (hasNewHistory, nextCheck) = (true, .zero)
    }

    private func exchangesReports(_ hello: LinkFrame.Hello) -> Bool { hello.checksLog && history?.exchange != nil }

    /// Adds the node's incarnations to its hello, and what it remembers of the peer.
    func addHistory(to hello: inout LinkFrame.Hello, for link: Link) {
        hello.starts = history?.starts
        hello.checksLog = history?.exchange != nil
        hello.summary = history?.exchange?.summary
        if hello.checksLog, let key = link.key { hello.record = history?.last[key.id] }
    }

    /// Records the incarnation of a newly linked peer, or waits for its report to do so.
    mutating func noteStart(_ hello: LinkFrame.Hello, of peer: NodeID) {
        let starts = exchangesReports(hello) ? hello.starts : nil
        history?.exchange?.peers[peer] = LogExchange.Peer(
            link: peers[peer]?.link, starts: starts, record: hello.record, summary: hello.summary)
        history?.recoveredPeers.remove(peer)
        history?.exchange?.newSummaries.insert(peer)
        history?.exchange?.hasNewHello = true
        if starts == nil {
            history?.exchange?.unreported.remove(peer)
            note(hello.starts, nil, of: peer)
        } else {
            history?.exchange?.unreported.insert(peer)
        }
    }

    /// Records that a node was refused although it remembers this one.
    func noteFormerPeer(_ key: PublicKey, _ hello: LinkFrame.Hello, refusedAs refusal: Refusal) {
        guard let record = hello.record, refusal != .revoked, let exchange = history?.exchange else { return }
        exchange.formerPeer = key.id
        let hasToken = refusal == .expiredToken || refusal == .usedToken
        // Anybody can claim to remember this node, so that alone must not keep it from serving.
        if let history, hasToken || history.doubt == .copied,
            history.last[key.id] == nil || !history.starts.includes(record)
        {
            exchange.forgottenPeer = key
        }
        guard exchange.refusedPeer?.hasToken != true else { return }
        exchange.refusedPeer = LogExchange.RefusedPeer(key: key, record: record, hasToken: hasToken)
    }

    /// Handles a peer's ``LogReport``.
    mutating func receive(_ report: LogReport, from link: Link) {
        guard let id = link.key?.id, let exchange = history?.exchange, exchange.peers[id]?.link === link else { return }
        exchange.unreported.remove(id)
        exchange.peers[id]?.report = report
        exchange.peers[id]?.summary = report.summary
        exchange.newSummaries.insert(id)
        if !exchange.newReports.contains(id) { exchange.newReports.append(id) }
        note(exchange.peers[id]?.starts, report, of: id)
    }

    /// Marks the links on which reports were queued for a write.
    mutating func takeQueuedReports() {
        while let link = history?.exchange?.unflushed.popLast() { markDirty(link) }
    }

    private mutating func note(_ starts: IncarnationHistory.Starts?, _ report: LogReport?, of peer: NodeID) {
        guard let starts, history?.note(starts, report, of: peer) == true else { return }
        hasNewHistory = true
        nextCheck = .zero
    }

    /// Saves the history if it has changed; after a disk error, the next timer check retries.
    mutating func saveHistory() {
        guard hasNewHistory, let history else { return }
        hasNewHistory = (try? history.save()) == nil
    }

    /// Sends a ping.
    mutating func ping(_ link: Link) {
        link.pingCount += 1
        LinkFrame.append(.ping, to: &link.outgoing)
        markDirty(link)
    }
}
