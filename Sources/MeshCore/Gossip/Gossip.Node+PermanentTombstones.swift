/// Tombstones that are never compacted; see ``Gossip/Settings/keepsDeletions``.
///
/// The writer decides, and marks its entry, so all nodes keep the same tombstones and a new node copies them. The mark
/// is the counter of the expiry stamp, which has no other meaning. Earlier builds pass it on unchanged, so their states
/// have the same hash as ours until they compact a marked tombstone.
extension Gossip.Entry {
    /// An arbitrary counter, far above the number of writes in a millisecond.
    fileprivate static var permanenceMark: UInt16 { 0xdead }

    /// Whether the entry is never compacted, once it is a tombstone.
    package var isPermanent: Bool { expires?.counter == Self.permanenceMark }

    /// Whether the entry is a deletion, and not an expired value.
    var isDeletion: Bool { isTombstone && (expires == nil || isPermanent && expires?.milliseconds == 0) }

    /// Returns the same write with another version and expiry.
    func restamped(as version: Gossip.Version, expires: Gossip.Stamp?) -> Gossip.Entry {
        let entry = Gossip.Entry(key: key, value: value, version: version, expires: expires)
        return isPermanent ? entry.markedPermanent : entry
    }

    /// This tombstone or expiring value with the mark; a deletion gets an expiry at time zero to carry it.
    var markedPermanent: Gossip.Entry {
        let mark = Gossip.Stamp(milliseconds: expires?.milliseconds ?? 0, counter: Self.permanenceMark)
        return Gossip.Entry(key: key, value: value, version: version, expires: mark)
    }
}

extension Gossip.Node {
    /// Creates the entry of a local write.
    func makeEntry(_ key: Bytes, _ value: Bytes?, _ version: Gossip.Version, expires: Gossip.Stamp?) -> Gossip.Entry {
        let entry = Gossip.Entry(key: key, value: value, version: version, expires: expires)
        return signed(settings.keepsDeletions && needsPermanentTombstone(entry) ? entry.markedPermanent : entry)
    }

    /// Returns whether an absent node may have an older value that outlives an ordinary tombstone of this write.
    private func needsPermanentTombstone(_ entry: Gossip.Entry) -> Bool {
        guard let expires = entry.expires else { return entry.isTombstone }
        guard let replaced = reconciler.replica.store.item(entry.key) else { return false }
        guard let end = replaced.expires, !replaced.isPermanent else { return true }
        // The tombstone of this write or of any later one lasts for the retention; half is left for clock errors.
        return expires < end && end.interval(since: entry.version.stamp) > settings.tombstoneRetention / 2
    }
}
