extension Gossip.Node {
    /// The value of a key; `nil` if it was never written or is deleted.
    ///
    /// - Complexity: O(log entries).
    public func value(of key: Bytes) -> Bytes? { reconciler.replica.store.item(key)?.value }

    /// The version of the newest known write to a key, including deletions.
    ///
    /// - Complexity: O(log entries).
    public func version(of key: Bytes) -> Gossip.Version? { reconciler.replica.store.item(key)?.version }

    /// The number of keys with a value.
    public var keyCount: Int { reconciler.replica.store.count - counts.tombstones }

    /// The number of keys with a value that begin with a prefix.
    ///
    /// - Complexity: O(log entries + matches).
    public func keyCount(under prefix: Bytes) -> Int {
        var count = 0
        reconciler.replica.store.forEach(in: Reconciliation.KeyRange(prefix, nil)) { slot in
            guard slot.item.key.hasPrefix(prefix) else { return false }
            if !slot.item.isTombstone { count += 1 }
            return true
        }
        return count
    }

    /// The number of tombstones.
    public var tombstoneCount: Int { counts.tombstones }

    /// A hash of the whole state, including deletions; nodes with equal hashes agree.
    ///
    /// It is maintained incrementally and is not cryptographic: a malicious peer can construct two states with the same
    /// hash.
    public var stateHash: UInt64 { reconciler.replica.store.hash }

    /// Visits every entry, including deletions, in the order of the keys.
    ///
    /// - Complexity: O(entries).
    public func forEachEntry(_ body: (Gossip.Entry) -> Void) {
        reconciler.replica.store.forEach { body($0.item) }
    }

    /// Applies, persists, reports and pushes a write, in that order, so that no peer sees a write that a crash could
    /// undo.
    ///
    /// - Parameter lifetime: The time until the value expires; `nil` for a permanent value.
    mutating func handleWrite(
        _ key: Bytes, _ value: Bytes?, for lifetime: Interval?, at now: Instant, into outbox: inout Effects
    ) {
        if lifetime == nil, let basis = basis(of: value, for: key) {
            return write(key, value, on: basis, at: now, into: &outbox)
        }
        if let reason = rejection(of: key, value) { return outbox.output(.rejected(key: key, reason)) }
        let version = nextVersion(at: now)
        let expires = lifetime.map { version.stamp.advanced(by: $0) }
        let entry = makeEntry(key, value, version, expires: expires)
        #if MUTANTS
        if Mutant.storedBeforeDurable.isEnabled {
            outbox.output(.stored(key: key, version: version))
            return put(entry, at: now, into: &outbox)
        }
        #endif
        put(entry, at: now, into: &outbox)
        outbox.output(.stored(key: key, version: version))
        report(entry, into: &outbox)
        #if MUTANTS
        if Mutant.writeNotPushed.isEnabled { return }
        #endif
        if settings.pushesOnSet { spread([entry], except: nil, at: now, into: &outbox) }
    }

    /// Writes several keys with one version, and emits a single `stored` output for the last key.
    ///
    /// The entries are pushed one at a time, in order, so earlier ones reach a peer first.
    mutating func handleWrites(
        _ all: [Gossip.Assignment], for lifetime: Interval?, at now: Instant, into outbox: inout Effects
    ) {
        for assignment in all {
            guard let reason = rejection(of: assignment.key, assignment.value) else { continue }
            return outbox.output(.rejected(key: assignment.key, reason))
        }
        guard let last = all.last else { return }
        let version = nextVersion(at: now)
        let expires = lifetime.map { version.stamp.advanced(by: $0) }
        let entries = all.map { makeEntry($0.key, $0.value, version, expires: $0.value == nil ? nil : expires) }
        for entry in entries { put(entry, at: now, into: &outbox) }
        outbox.output(.stored(key: last.key, version: version))
        for entry in entries {
            report(entry, into: &outbox)
            if settings.pushesOnSet { spread([entry], except: nil, at: now, into: &outbox) }
        }
    }

    /// Returns why a write is invalid, or `nil` if it is valid.
    func rejection(of key: Bytes, _ value: Bytes?) -> Gossip.Rejection? {
        if key.count > settings.keyLimit { return .keyTooLong(key.count, limit: settings.keyLimit) }
        guard let value, value.count > settings.valueLimit else { return quotaRejection(of: key, value) }
        return .valueTooLong(value.count, limit: settings.valueLimit)
    }

    /// Applies a peer's entry if it supersedes the current one.
    ///
    /// - Parameter isPush: Whether the entry arrived as a rumor, in which case it is ignored if older than the horizon.
    mutating func merge(
        _ entry: Gossip.Entry, isPush: Bool, from peer: NodeID, at now: Instant, into outbox: inout Effects
    ) -> MergeResult {
        let valueBytes = entry.value?.count ?? 0
        guard entry.key.count <= settings.keyLimit, valueBytes <= settings.valueLimit else {
            return .ignored(.oversized(keyBytes: entry.key.count, valueBytes: valueBytes, from: peer))
        }
        if isPremature(entry, at: now) {
            return .ignored(.tooFarAhead(key: entry.key, version: entry.version, from: peer))
        }
        #if MUTANTS
        if Mutant.middleTakenForKnown.isEnabled, hasNewer(than: entry) { return .known }
        #endif
        // A signature that was not checked must not pass for a valid one later.
        var entry = signing == nil && entry.signature != nil ? entry.unsigned : entry
        // An expired value is treated as a deletion, so that no reader sees it again.
        entry = entry.isExpiring && remainingLifetime(of: entry, at: now) <= .zero ? entry.expiredTombstone : entry
        let current = reconciler.replica.store.item(entry.key)
        if let current {
            guard entry.supersedes(current) || undoesEarlyExpiry(entry, current, at: now) else { return .known }
        } else if entry.tombstoneStamp < expiry.horizon(settings, at: now),
            // The stamp of a creation is a rank below all dates; see `write(_:_:on:at:into:)`.
            entry.isTombstone
                ? !entry.isPermanent : isPush && (entry.version.stamp.rawValue > 1 << 43 || now.nanoseconds < 1 << 51)
        {
            return .ignored(.expired(key: entry.key, version: entry.version, from: peer))
        }
        if let reason = objection(to: entry, over: current, from: peer) { return .ignored(reason) }
        if signing == nil { admitIfNearTrusted(entry.version.stamp) }
        do throws(ClockError) {
            try clock.receive(entry.version.stamp, wall: now)
        } catch {
            let time = Gossip.Stamp(wall: now)
            rejectedWrites.insert(entry, at: time < clock.last ? clock.last : time)
            return .ignored(.tooFarAhead(key: entry.key, version: entry.version, from: peer))
        }
        // A Byzantine member must not get its value signed by this node.
        if let current, signing == nil || current.version.origin == id,
            rejectedWrites.isOutdated(entry, by: current) || isDiscarded(entry, for: current, at: now)
        {
            rewrite(current, above: entry.version.stamp, at: now, into: &outbox)
            return .known
        }
        rejectedWrites.remove(entry.key)
        put(entry, at: now, into: &outbox)
        report(entry, into: &outbox)
        return .applied
    }

    #if MUTANTS
    private func hasNewer(than entry: Gossip.Entry) -> Bool {
        var found = false
        forEachEntry { current in
            if current.version.origin == entry.version.origin, entry.version < current.version { found = true }
        }
        return found
    }
    #endif

    /// The result of merging a received entry.
    enum MergeResult {
        /// The entry replaced the current one.
        case applied
        /// The current entry is at least as new.
        case known
        case ignored(Gossip.IgnoreReason)
    }

    mutating func put(_ entry: Gossip.Entry, at now: Instant, into outbox: inout Effects) {
        let old = reconciler.replica.put(entry)
        counts.replace(old, by: entry)
        if old == nil, Gossip.isWriteRecord(entry.key) { hasWriteRecords = true }
        signing?.replace(old, by: entry)
        predecessors.replace(old, by: entry, driftLimit: settings.driftLimit)
        if entry.isExpiring {
            expiry.insert(entry, for: remainingLifetime(of: entry, at: now), at: now)
        } else {
            expiry.insert(entry)
        }
        persist(.put(entry), into: &outbox)
    }

    func report(_ entry: Gossip.Entry, into outbox: inout Effects) {
        guard subscriptions.matches(entry.key) else { return }
        outbox.output(.changed(key: entry.key, value: entry.value, version: entry.version))
    }

    /// Adds a subscription and reports the entries that match it.
    ///
    /// - Complexity: O(log entries + matches).
    mutating func handleSubscribe(_ pattern: Bytes, into outbox: inout Effects) {
        subscriptions.insert(pattern)
        guard let prefix = Gossip.Subscriptions.prefix(of: pattern) else {
            if let entry = reconciler.replica.store.item(pattern), !entry.isTombstone { report(entry, into: &outbox) }
            return
        }
        var found: [Gossip.Entry] = []
        reconciler.replica.store.forEach(in: Reconciliation.KeyRange(prefix, nil)) { slot in
            guard slot.item.key.hasPrefix(prefix) else { return false }
            if !slot.item.isTombstone { found.append(slot.item) }
            return true
        }
        for entry in found { report(entry, into: &outbox) }
    }
}
