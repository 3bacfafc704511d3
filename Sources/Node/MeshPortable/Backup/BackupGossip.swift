package import MeshCore

/// The gossip state in a backup file.
package struct BackupGossip {
    private var entries: [Gossip.Entry] = []

    package init() {}

    package mutating func append(_ entry: Gossip.Entry) { entries.append(entry) }

    /// Returns the entries to save, including deletions, but no part of a large value that was replaced.
    package static func entries(of gossip: Gossip.Node) -> [Gossip.Entry] {
        var entries: [Gossip.Entry] = []
        gossip.forEachEntry { entry in
            entries.append(ChunkedGossipValue.isReplaced(entry, gossip) ? tombstone(of: entry) : entry.unsigned)
        }
        return entries
    }

    /// Returns the records of a node that is restored at an instant.
    package func records(at now: Instant) -> [MeshNode.Stable.Record] {
        // Without the ceiling first, the gaps between the entries' stamps would look like jumps of the clock.
        guard let ceiling = entries.map({ $0.version.stamp }).max() else { return [] }
        // An expired value becomes its tombstone: a node counts the lifetime of others' values from its start.
        return [.gossip(.ceiling(ceiling))]
            + entries.map { entry in
                let hasExpired: Bool = entry.expires.map { $0.lead(over: now) <= .zero } == true
                return .gossip(.put(hasExpired ? Self.tombstone(of: entry) : entry))
            }
    }

    private static func tombstone(of entry: Gossip.Entry) -> Gossip.Entry {
        Gossip.Entry(key: entry.key, value: nil, version: entry.version, expires: entry.expires)
    }
}

extension Gossip.Node {
    /// The keys of large gossip values of which some chunks are missing.
    package var incompleteKeys: [Bytes] {
        var keys: [Bytes] = []
        forEachEntry { entry in
            guard let value = entry.value, ChunkedGossipValue(value) != nil, !ChunkedGossipValue.isChunkKey(entry.key),
                ChunkedGossipValue.isIncomplete(entry.key, self)
            else { return }
            keys.append(entry.key)
        }
        return keys
    }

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
