import MeshCore

/// Reports the large gossip values that stay incomplete, as when their writer dies while it sends one.
struct StalledValueMonitor: Sendable {
    /// How long a value must have received no entry before it counts as stalled: two rounds of anti-entropy.
    private static var timeout: Interval { .seconds(2) }

    /// The keys that may be incomplete, with the time of their latest entry.
    private var suspects: SortedMap<Bytes, Instant> = SortedMap()
    private var reported: SortedSet<Bytes> = []
    /// `nil` until the entries from the disk have been examined.
    private var nextCheck: Instant?

    /// Notes the entries that a peer has sent.
    mutating func note(_ message: Gossip.Message, at now: Instant) {
        switch message {
        case .push(let entries), .entries(let entries): for entry in entries { note(entry, at: now) }
        case .digest, .summary, .symbols, .more, .want: break
        }
    }

    private mutating func note(_ entry: Gossip.Entry, at now: Instant) {
        if let key = ChunkedGossipValue.affectedKey(of: entry) { suspects[key] = now }
    }

    /// Reports the values that have stalled or recovered, four times per timeout at most.
    mutating func advance(_ node: borrowing MeshNode, at now: Instant, _ effects: inout RequestEffects) {
        guard nextCheck.map({ $0 <= now && !suspects.isEmpty }) ?? true, let gossip = node.gossip else { return }
        if nextCheck == nil { gossip.forEachEntry { note($0, at: now) } }
        nextCheck = now + Self.timeout / 4
        for (key, time) in exchange(&suspects, with: SortedMap()) {
            if ChunkedGossipValue.isIncomplete(key, gossip) {
                suspects[key] = time
                if now - time >= Self.timeout, reported.insert(key) { effects.reports.append(.stalled(key: key, true)) }
            } else if reported.remove(key) != nil {
                effects.reports.append(.stalled(key: key, false))
            }
        }
    }
}
