package import MeshCore

/// The gossip state in a backup file.
package struct BackupGossip {
    private var entries: [Gossip.Entry] = []

    package init() {}

    package mutating func append(_ entry: Gossip.Entry) { entries.append(entry) }

    /// Returns the records of a node that is restored at an instant.
    package func records(at now: Instant) -> [MeshNode.Stable.Record] {
        // Without the ceiling first, the gaps between the entries' stamps would look like jumps of the clock.
        guard let ceiling = entries.map({ $0.version.stamp }).max() else { return [] }
        var records: [MeshNode.Stable.Record] = [.gossip(.ceiling(ceiling))]
        for entry in entries {
            // An expired value becomes its tombstone: a node counts the lifetime of others' values from its start.
            let hasExpired = entry.expires.map { $0.lead(over: now) <= .zero } == true
            let tombstone = Gossip.Entry(key: entry.key, value: nil, version: entry.version, expires: entry.expires)
            records.append(.gossip(.put(hasExpired ? tombstone : entry)))
        }
        return records
    }
}

extension Gossip.Node {
    /// Counts the application's writes that this node has, and another lacks.
    package func countWrites(missingFrom other: Gossip.Node?) -> Int {
        var count: Int = 0
        forEachEntry { entry in
            guard !SharedWarnings.isMarker(entry.key) else { return }
            // The other may have compacted a tombstone, unless that is permanent.
            if other?.version(of: entry.key).map({ $0 < entry.version }) ?? (!entry.isTombstone || entry.isPermanent) {
                count += 1
            }
        }
        return count
    }
}
