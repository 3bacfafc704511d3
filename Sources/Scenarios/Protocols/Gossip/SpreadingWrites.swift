import MeshCore

/// Measures how long each write to the gossip state takes to reach all nodes that are up.
///
/// A newer write stands in for an older one only once it has reached all nodes itself. Otherwise two sides of a
/// partition would converge by overwriting the same keys. An interval goes on when a restart makes nodes differ again.
struct SpreadingWrites: Sendable {
    private struct Write: Sendable {
        var version: Gossip.Version
        var start: Instant
        /// Whether the node at each index has stored this write.
        var hasReached: [Bool]
    }

    /// The writes to each key that some node lacks, newest first.
    private var pending: SortedMap<Bytes, [Write]> = SortedMap()
    /// The newest write to each key on which the nodes that were up have agreed, and how long that took.
    private(set) var settled: SortedMap<Bytes, (version: Gossip.Version, length: Interval)> = SortedMap()
    private var finished: Samples = Samples()
    /// Whether a node has crashed since the last step; more may follow at the same instant.
    var hasLostNode: Bool = false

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

    /// Ends the newest write to a key that has reached all nodes which are up, and all older ones.
    ///
    /// - Parameter isUnanimous: Whether those nodes agree, which ends every write. One that none of them has seen was
    ///   lost, and has no sample.
    mutating func finish(_ key: Bytes, at now: Instant, isUnanimous: Bool, isUp: (_ index: Int) -> Bool) {
        func hasArrived(_ write: Write) -> Bool {
            isUnanimous || write.hasReached.indices.allSatisfy { !isUp($0) || write.hasReached[$0] }
        }
        guard var writes = pending[key], let position = writes.firstIndex(where: hasArrived) else { return }
        let ended: ArraySlice<Write> = writes[position...]
        for write in ended.drop(while: { write in
            !write.hasReached.indices.contains { isUp($0) && write.hasReached[$0] }
        }) {
            finished.add(now - write.start)
        }
        let newest: Write = writes[position]
        if settled[key].map({ $0.version <= newest.version }) ?? true {
            settled[key] = (newest.version, now - newest.start)
        }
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

    /// After the start of a node, continues the interval of each write that only some of the nodes have.
    mutating func resumeWrites(at now: Instant) {
        guard !stateHashes.isUnanimous else { return finishWrites(at: now) }
        let settled: SortedMap<Bytes, (version: Gossip.Version, length: Interval)> = spreadingWrites.settled
        for (key, write) in zip(settled.keys, settled.values) {
            let hasReached: [Bool] = views.indices.map { gossip.holds(write.version, of: key, at: $0) }
            let holders: Int = views.indices.count { views[$0].isUp && hasReached[$0] }
            guard holders > 0, holders < views.count(where: { $0.isUp }) else { continue }
            spreadingWrites.begin(write.version, of: key, at: now - write.length, hasReached: hasReached)
        }
    }

    /// Ends the writes to any key that have arrived.
    mutating func finishWrites(at now: Instant) {
        spreadingWrites.hasLostNode = false
        for key in spreadingWrites.keys { finishWrites(to: key, at: now) }
    }

    private mutating func finishWrites(to key: Bytes, at now: Instant) {
        spreadingWrites.finish(key, at: now, isUnanimous: stateHashes.isUnanimous) { [views] in views[$0].isUp }
    }
}
