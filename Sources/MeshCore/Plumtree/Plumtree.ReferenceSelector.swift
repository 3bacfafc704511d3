extension Plumtree {
    /// Selects the reference messages, the only ones that may change the tree.
    ///
    /// The duplicates of one message cut each cycle of eager links once, but concurrent messages cut it in different
    /// places and split the tree. Every message therefore has a rank that follows from its id, and is a reference if no
    /// message of the preceding window had a lower one. Nodes see nearly the same messages, so they select the same
    /// references, about one per window at any rate, without communicating.
    ///
    /// - Complexity: O(1) amortised per message. Memory: at most ``candidateLimit`` ranks.
    struct ReferenceSelector: Sendable {
        /// The latest reference message.
        private(set) var current: Broadcast.MessageID?
        /// The messages of the window that no later one outranks, in ascending order of time and of rank.
        private var candidates: [Candidate] = []
        /// The number of further references from the current origin after which it counts as stable.
        private var referencesUntilStable: Int = 0

        private struct Candidate: Sendable {
            let rank: UInt64
            let time: Instant
        }

        /// A window of n messages has about ln n candidates; omitting one can only add a reference.
        private static var candidateLimit: Int { 32 }

        /// Whether the recent references have one origin, so that shortening the paths from it is worthwhile.
        var hasStableOrigin: Bool { referencesUntilStable == 0 }

        /// Records a message that the node has not heard of before, and returns whether it is a reference.
        mutating func note(_ message: Broadcast.MessageID, at now: Instant, window: Interval) -> Bool {
            // The origin decides first, so that successive repairs arrange the tree around the same node.
            let rank = Random.finish(message.origin.rawValue) << 32 | message.hash >> 32
            candidates.removeAll { $0.rank > rank || Self.hasExpired($0, at: now, window) }
            let isReference = candidates.isEmpty
            if candidates.count < Self.candidateLimit { candidates.append(Candidate(rank: rank, time: now)) }
            guard isReference else { return false }
            if let current, current.origin != message.origin {
                referencesUntilStable = 4
            } else if referencesUntilStable > 0 {
                referencesUntilStable -= 1
            }
            current = message
            return true
        }

        /// Returns whether a whole window has passed without a new message.
        func isIdle(at now: Instant, window: Interval) -> Bool {
            candidates.last.map { Self.hasExpired($0, at: now, window) } ?? true
        }

        /// A candidate from the future, after the clock was set back, would suppress references until then.
        private static func hasExpired(_ candidate: Candidate, at now: Instant, _ window: Interval) -> Bool {
            now < candidate.time || now - candidate.time >= window
        }
    }
}
