import MeshCore
import MeshOverlay

// On-demand links, for a node with more peers than its link limit.
extension TCPTransport {
    public var isSparse: Bool { overlay != nil || limits.linksOnDemand(peerCount: peers.count) }

    func wantsLink(with peer: Peer) -> Bool {
        overlay?.connector.wantsConnection(to: peer.contact.key.id) ?? (!isSparse || !peer.pendingMessages.isEmpty)
    }

    mutating func markUsed(_ link: Link) {
        useCount += 1
        link.lastUse = useCount
    }

    /// Queues a message for a peer without a link and requests one, if links are made on demand; otherwise drops the
    /// message.
    mutating func queueForLink(for id: NodeID, _ message: MeshNode.Message) {
        guard isSparse, overlay == nil, let peer = peers[id], peer.contact.address != nil, !peer.pendingMessages.isFull
        else {
            counters.lostWithoutLink += 1
            return
        }
        // A link adds only the version to the encoding.
        guard admits(byteCount: message.byteCount - Frame.overhead + 1, to: id) else { return }
        let now = SystemClock.now.elapsed
        if peer.pendingMessages.isEmpty {
            peer.dialer.noteMessage(at: now)
            nextCheck = .zero
        }
        peer.pendingMessages.add(message, at: now)
    }

    /// Makes room for another link, perhaps by closing the least recently used one.
    ///
    /// - Returns: Whether there is room; `false` if every link is too new or has queued bytes.
    mutating func makeRoom(at now: Instant, into events: inout [TransportEvent]) -> Bool {
        guard linkCount >= limits.links else { return true }
        guard isSparse else { return false }
        let idle = links.compactMap { $0 }.filter { $0.phase == .open && $0.waitingBytes == 0 }
        guard let index = limits.linkToEvict(among: idle.map { ($0.startTime, $0.lastUse) }, at: now) else {
            return false
        }
        disconnect(idle[index], .unneeded, at: now, into: &events)
        return linkCount < limits.links
    }
}
