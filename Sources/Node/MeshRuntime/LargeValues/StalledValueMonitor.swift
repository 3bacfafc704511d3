import MeshCore

extension Mesh.Problem.Kind {
    /// A large gossip value lacks chunks, and no more arrive; the subject is its key.
    static let valueIncomplete: Self = Self("gossip-value-incomplete")
}

/// Reports the large gossip values that stay incomplete, as when their writer dies while it sends one.
struct StalledValueMonitor {
    /// How long a value must have received no entry before it counts as stalled.
    private static let patience: Interval = .seconds(2)

    /// The keys that may be incomplete, with the time of their latest entry.
    private var suspects: [Bytes: Instant] = [:]
    private var reported: Set<Bytes> = []
    /// `nil` until the entries from the disk have been examined.
    private var nextCheck: Instant?

    /// Notes an entry that a peer has sent.
    mutating func note(_ entry: Gossip.Entry, at now: Instant) {
        if let key = ChunkedGossipValue.affectedKey(of: entry) { suspects[key] = now }
    }

    /// Raises and clears the problems, at most twice a second.
    mutating func advance(_ node: borrowing MeshNode, _ problems: ProblemRegistry, at now: Instant) {
        guard nextCheck.map({ $0 <= now && !suspects.isEmpty }) ?? true, let gossip = node.gossip else { return }
        if nextCheck == nil { gossip.forEachEntry { note($0, at: now) } }
        nextCheck = now + .milliseconds(500)
        for (key, time) in suspects {
            if !ChunkedGossipValue.isIncomplete(key, gossip) {
                suspects[key] = nil
                if reported.remove(key) != nil { problems.clear(.valueIncomplete, subject: "\(key)") }
            } else if now - time >= Self.patience, reported.insert(key).inserted {
                problems.raise(.valueIncomplete, subject: "\(key)", severity: .warning, Self.text(key))
            }
        }
    }

    static func text(_ key: Bytes) -> String {
        "the large gossip value \(key) has arrived only in part, so it cannot be read; start the node that wrote it, "
            + "or write or delete the key again"
    }
}
