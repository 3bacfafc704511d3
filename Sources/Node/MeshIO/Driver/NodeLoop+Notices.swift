import MeshCore

/// Exchanging ``PeerNotice``s.
extension NodeLoop where TransportType: ~Copyable, Log: ~Copyable {
    mutating func sendNotices(to peer: NodeID) {
        transport.send(own: PeerNotice.broadcasts(handler.broadcasts.own).content, to: peer)
        if handler.bft?.hasDiverged == true { transport.send(own: PeerNotice.diverged.content, to: peer) }
    }

    /// Removes the notices from the messages that have arrived.
    mutating func takeNotices() {
        for (content, peer) in exchange(&envelopes, with: []) {
            switch PeerNotice(content) {
            case .broadcasts(let count)?: handler.broadcasts.receive(count, from: peer, at: now.elapsed)
            case .diverged?: handler.bft?.noteDivergence(of: peer, handler.notifier.problems)
            case nil: envelopes.append((content, peer))
            }
        }
    }

    mutating func advanceNotices() {
        let isNewlyDiverged: Bool = handler.bft?.takeNewDivergence() == true
        if handler.broadcasts.takeDueCount(peerCount: peers.reachable.count, at: now.elapsed) != nil || isNewlyDiverged
        {
            for peer in peers.reachable { sendNotices(to: peer) }
        }
        handler.reportMissedBroadcasts(at: now.elapsed)
    }
}
