import MeshCore

/// Measures how long each write to the gossip state takes to reach all nodes that are up.
///
/// A newer write stands in for an older one only once it has reached all nodes itself. Otherwise two sides of a
/// partition would converge by overwriting the same keys.
struct SpreadingWrites: Sendable {
    private struct Write: Sendable {
        var version: Gossip.Version
        var start: Instant
        /// Whether the node at each index has stored this write.
        var hasReached: [Bool]
    }

    /// The writes to each key that some node lacks, newest first.
    private var pending: SortedMap<Bytes, [Write]> = SortedMap()
    /// The newest write to each key that has reached all nodes which were up.
    private(set) var arrived: SortedMap<Bytes, Gossip.Version> = SortedMap()
    private var finished: Samples = Samples()

    var isEmpty: Bool { pending.count == 0 }
    var keys: [Bytes] { Array(pending.keys) }

    /// Starts the interval of a write, unless it is running.
    mutating func begin(_ version: Gossip.Version, of key: Bytes, at now: Instant, hasReached: [Bool]) {
        let position: Int = pending[key]?.firstIndex { $0.version <= version } ?? pending[key]?.count ?? 0
        guard pending[key]?.dropFirst(position).first?.version != version else { return }
        pending[key, default: []].insert(Write(version: version, start: now, hasReached: hasReached), at: position)
    }

    /// Notes that the node at an index has stored an entry.
    mutating func reach(_ index: Int, with entry: Gossip.Entry) {
        guard let position = pending[entry.key]?.firstIndex(where: { $0.version == entry.version }) else { return }
        pending[entry.key, default: []][position].hasReached[index] = true
    }

    /// Ends the newest write to a key that has reached enough nodes, and all older ones.
    mutating func finish(_ key: Bytes, at now: Instant, isEnough: (_ hasReached: [Bool]) -> Bool) {
        guard let position = pending[key]?.firstIndex(where: { isEnough($0.hasReached) }) else { return }
        var writes: [Write] = pending[key] ?? []
        for write in writes[position...] { finished.add(now - write.start) }
        arrived[key] = max(writes[position].version, arrived[key] ?? writes[position].version)
        writes.removeSubrange(position...)
        pending[key] = writes.isEmpty ? nil : writes
    }

    /// Returns one sample for each write; that of a write which some node still lacks is open.
    func samples(at now: Instant) -> Samples {
        finished.adding(open: pending.values.flatMap { writes in writes.map { now - $0.start } })
    }
}

extension MeshCheckers {
    /// Follows an entry that the node at an index stores, which is a write if a command caused it.
    mutating func follow(_ entry: Gossip.Entry, storedAt index: Int, at now: Instant) {
        if isWriting {
            spreadingWrites.begin(entry.version, of: entry.key, at: now, hasReached: views.map { _ in false })
        }
        spreadingWrites.reach(index, with: entry)
        finishWrites(to: entry.key, at: now)
    }

    /// Starts another interval for each write that the node at an index, which has just started, has missed.
    mutating func resumeWrites(missedAt index: Int, at now: Instant) {
        guard !stateHashes.isUnanimous else { return finishWrites(at: now) }
        let arrived: SortedMap<Bytes, Gossip.Version> = spreadingWrites.arrived
        for (key, version) in zip(arrived.keys, arrived.values) where !gossip.holds(version, of: key, at: index) {
            let hasReached: [Bool] = views.indices.map { gossip.holds(version, of: key, at: $0) }
            // A write that no node has any longer is lost rather than late.
            guard hasReached.contains(true) else { continue }
            spreadingWrites.begin(version, of: key, at: now, hasReached: hasReached)
        }
    }

    /// Ends the writes to any key that have arrived.
    mutating func finishWrites(at now: Instant) {
        for key in spreadingWrites.keys { finishWrites(to: key, at: now) }
    }

    private mutating func finishWrites(to key: Bytes, at now: Instant) {
        guard views.contains(where: { $0.isUp }) else { return }
        // Nodes also agree if a write was lost, got a new version, or was a deletion that they have compacted.
        let isUnanimous: Bool = stateHashes.isUnanimous
        spreadingWrites.finish(key, at: now) { [views] hasReached in
            isUnanimous || views.indices.allSatisfy { !views[$0].isUp || hasReached[$0] }
        }
    }
}
