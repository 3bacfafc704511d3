package import MeshCore

/// Making this node's own records.
extension MembershipTable {
    /// What a replica lacks of the marks that its node has made.
    package struct MarkReview: Sendable {
        fileprivate let own: MembershipRecord
        fileprivate var missing: ProgressMark
        /// The revision after which the node must continue, if a peer has returned one that matters.
        fileprivate var revision: UInt64?
        /// The batches that the node has recorded as withdrawn and kept.
        package fileprivate(set) var withdrawn: [Channel.BatchReference] = []
    }

    /// Records the state of a channel, and returns the messages for the peers that do not know it.
    ///
    /// - Parameter allowed: The nodes that may learn of a closed channel; `nil` keeps the previous ones.
    package mutating func declare(_ state: MembershipRecord.State, in name: Bytes, readers allowed: SortedSet<NodeID>?)
        -> [ChannelEnvelope]
    {
        let old = record(of: name)
        let first: UInt64 = (old?.version ?? names.deletionVersion(of: name)).map { $0 + 1 } ?? 0
        let new =
            old.flatMap { $0.state == state ? $0 : nil } ?? MembershipRecord(state, in: name, from: first, keys: keys)
        if new.supersedes(old) {
            store(new, of: id)
            isSaved = false
        }
        let isNew = adopted.remove(name) != nil || new.supersedes(old)
        var receivers: [NodeID] = isNew ? Array(linked) : []
        if new.isOfClosedChannel {
            let before = readers[name] ?? []
            let current = allowed ?? before
            readers[name] = current
            receivers = linked.filter { current.contains($0) && (isNew || !before.contains($0)) }
        }
        let sealed: [MembershipRecord] = isNew ? keys.seal(new).map { [$0] } ?? [] : []
        let digests: [UInt64] = old == nil ? Self.closedDigest(of: name).map { [$0] } ?? [] : []
        return receivers.flatMap { MembershipRecords.envelopes([new], of: id, to: $0) }
            + linked.flatMap { ChannelNames.envelopes(of: ChannelNames.Announcement(closedDigests: digests), to: $0) }
            + linked.flatMap { MembershipRecords.envelopes(sealed, of: id, to: $0) }
    }

    /// Compares a replica with this node's mark and with those that peers have returned; `nil` if it has no data.
    package func reviewMarks(of name: Bytes, in machine: Channel.Node, including list: [MembershipRecord])
        -> MarkReview?
    {
        guard let own = record(of: name), own.state == .stored else { return nil }
        var review = MarkReview(own: own, missing: own.progress.remainder(in: machine))
        if let batch = own.progress.withdrawn { review.withdrawn.append(batch) }
        for earlier in list where earlier.version == own.version && earlier.isSigned(by: keys) {
            if let batch = earlier.progress.withdrawn { review.withdrawn.append(batch) }
            let missing = earlier.progress.remainder(in: machine)
            guard !missing.isEmpty || !own.supersedes(earlier) else { continue }
            review.missing.merge(missing)
            review.revision = max(review.revision ?? own.revision, earlier.revision)
        }
        return review
    }

    /// Raises this node's mark to that of its durable replica, keeping whatever that lacks of its earlier marks.
    package mutating func mark(
        _ current: ProgressMark, keeping withdrawn: Channel.BatchReference?, after review: MarkReview
    ) {
        var new = review.missing
        new.withdrawn = withdrawn
        new.merge(current)
        guard review.revision != nil || new != review.own.progress else { return }
        replaceOwn(by: review.own.marking(new, after: review.revision ?? review.own.revision, keys: keys))
    }

    /// Starts a new version of this node's record, so that no peer's copy of an earlier one reports a loss again.
    ///
    /// - Returns: Whether the node had declared data.
    package mutating func releaseFromMarks(of name: Bytes) -> Bool {
        guard let own = record(of: name), own.state == .stored else { return false }
        replaceOwn(by: MembershipRecord(.stored, in: name, after: own, keys: keys))
        return true
    }

    private mutating func replaceOwn(by new: MembershipRecord) {
        store(new, of: id)
        unsent.insert(new.channel)
        hasUnsavedMarks = true
    }

    /// Returns the messages with the marks that are new since the last call; the host must have saved them.
    package mutating func takeUnsentMarks() -> [ChannelEnvelope] {
        let names = exchange(&unsent, with: [])
        return envelopes(ofOwn: names.compactMap { record(of: $0) }, to: linked)
    }
}
