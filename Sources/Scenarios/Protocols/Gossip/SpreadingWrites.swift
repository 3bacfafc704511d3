import MeshCore

/// Measures how long each write to the gossip state takes to reach all nodes that are up.
struct SpreadingWrites: Sendable {
    private struct Write: Sendable {
        var version: Gossip.Version
        var start: Instant
    }

    /// The writes to each key that some node lacks, newest first.
    private var pending: SortedMap<Bytes, [Write]> = SortedMap()
    private var finished: Samples = Samples()

    var isEmpty: Bool { pending.count == 0 }
    var keys: [Bytes] { Array(pending.keys) }

    /// Notes that a node performs a write.
    mutating func begin(_ entry: Gossip.Entry, at now: Instant) {
        let position = pending[entry.key]?.firstIndex { $0.version < entry.version } ?? pending[entry.key]?.count ?? 0
        pending[entry.key, default: []].insert(Write(version: entry.version, start: now), at: position)
    }

    /// Ends the writes to a key that have arrived.
    ///
    /// - Parameter hasArrived: Whether all nodes have this version of the key or a newer one.
    mutating func finish(_ key: Bytes, at now: Instant, hasArrived: (Gossip.Version) -> Bool) {
        while let oldest = pending[key]?.last, hasArrived(oldest.version) {
            finished.add(now - oldest.start)
            pending[key, default: []].removeLast()
        }
        if pending[key]?.isEmpty == true { pending[key] = nil }
    }

    /// Returns one sample for each write; that of a write which some node still lacks is open.
    func samples(at now: Instant) -> Samples {
        finished.adding(open: pending.values.flatMap { writes in writes.map { now - $0.start } })
    }
}

extension MeshCheckers {
    /// Follows an entry that a node stores, which is a write if a command caused it.
    mutating func follow(_ entry: Gossip.Entry, at now: Instant) {
        if isWriting { spreadingWrites.begin(entry, at: now) }
        finishWrites(to: entry.key, at: now)
    }

    /// Ends the writes to any key that have arrived.
    mutating func finishWrites(at now: Instant) {
        for key in spreadingWrites.keys { finishWrites(to: key, at: now) }
    }

    private mutating func finishWrites(to key: Bytes, at now: Instant) {
        // Nodes also agree if a write was lost, got a new version, or was a deletion that they have compacted.
        let isUnanimous = stateHashes.isUnanimous
        spreadingWrites.finish(key, at: now) { [gossip, views] version in
            isUnanimous || views.indices.allSatisfy { !views[$0].isUp || gossip.holds(version, of: key, at: $0) }
        }
    }
}
