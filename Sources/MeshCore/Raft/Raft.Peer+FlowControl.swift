/// The leader's flow control, which must distinguish message loss from delay.
///
/// Links are FIFO, so the reply to a heartbeat also reveals whether every earlier message arrived. Entries are
/// therefore resent not after a timeout, but when a later heartbeat finds them missing.
extension Raft.Peer {
    /// The initial window for a peer that lacks entries, and the smallest one.
    static var initialWindow: Int { 8 << 10 }

    /// The previous index to put in a heartbeat: the end of everything sent, so that losses are detected.
    func heartbeatPrevIndex(in round: UInt64) -> Raft.LogIndex {
        guard let latest = inflights.last else { return next.previous }
        // On links that reorder, a heartbeat could overtake a recent message and be rejected spuriously. That costs a
        // probed peer one message, but any other peer its whole pipeline.
        return state == .probe || latest.round + 1 < round ? latest.last : match
    }

    /// Whether a rejection contains new information.
    ///
    /// - Parameters:
    ///   - index: The rejected index.
    ///   - answered: The heartbeat round that is answered.
    func isFreshRejection(_ index: Raft.LogIndex, answered: UInt64) -> Bool {
        guard let oldest = inflights.first else { return state != .probe || index == next.previous }
        if answered < oldest.round { return false }
        guard state == .probe else { return true }
        return index == next.previous || (index == oldest.last && answered > oldest.round)
    }

    /// Resets the window to its initial size, after a loss or for a peer that lacks entries.
    mutating func resetWindow(limit: Int) {
        window = Self.initialWindow < limit ? Self.initialWindow : limit
    }

    /// Doubles the window after a timely reply, and halves it after a late one, once per round trip.
    ///
    /// Heartbeats, read rounds and the messages of other protocols queue behind entries, so the queue is kept short. A
    /// reply is late only in comparison with the fastest one, so that a long round trip does not limit throughput.
    ///
    /// Source: TCP slow start, RFC 5681, section 3.1. Deviation: the signal is delay instead of loss, as in LEDBAT (RFC
    /// 6817), because a link that queues loses nothing.
    ///
    /// - Parameters:
    ///   - sent: The heartbeat round in which the acknowledged message was sent.
    ///   - load: The bytes that were in flight; less than half the window says nothing about a larger one.
    ///   - maxLag: The queueing delay, in heartbeats, beyond which a reply is late.
    ///   - limit: The largest window in bytes.
    mutating func adaptWindow(sent: UInt64, round: UInt64, load: Int, maxLag: UInt64, limit: Int) {
        let lag = round - sent
        if lag < link.baseLag { link.baseLag = lag }
        if lag - link.baseLag <= maxLag {
            if load >= window / 2 { window = window < limit / 2 ? window * 2 : limit }
        } else if sent >= link.reducedRound {
            link.reducedRound = round
            link.messageBytes /= 2
            if window <= Self.initialWindow {
                // The window cannot be the cause, so the link or the peer's disk has become slower.
                link.baseLag = lag
            } else if load > Self.initialWindow {
                window = max(min(window, load) / 2, Self.initialWindow)
            }
        }
    }
}
