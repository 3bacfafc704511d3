package import MeshCore

/// Learning from the records that peers return what this node has lost.
extension MembershipTable {
    mutating func takeReminders(_ list: [MembershipRecord], from peer: NodeID) -> [ChannelEnvelope] {
        var corrections = SortedMap<Bytes, MembershipRecord>()
        for received in list {
            guard let plain = received.isSealed ? keys.open(received) : received, names.isCurrent(plain) else {
                continue
            }
            let name = plain.channel
            // Its own signature tells the node of a deletion that it has forgotten, and may take from no peer.
            if let generation = names.laterGeneration(of: plain), plain.isSigned(by: keys) {
                note(Claim(name: name, generation: generation, peer: id))
            }
            let (own, reminder) = (record(of: name), pending[name])
            // A node that has learned of its leave from an outsider still needs to know the former members.
            let namesMember =
                !received.isSealed && plain.isOfClosedChannel && plain.state == .left && reminder?.wasSealed != false
                && plain.version == (reminder?.record ?? own)?.version
            let isNewVersion = plain.version != own?.version && plain.supersedes(own)
            if namesMember || isNewVersion && plain.supersedes(reminder?.record) {
                guard plain.isSigned(by: keys) else { break }
                pending[name] = Reminder(record: plain, peer: peer, wasSealed: received.isSealed)
            } else if let own, !received.isSealed, own.isOfClosedChannel, own.state == .left, own.supersedes(plain),
                corrections[name] == nil
            {
                // The node has no roster any more, but its signature proves that the peer knows the channel.
                guard plain.isSigned(by: keys) else { break }
                corrections[name] = own
            }
            // A node that was rolled back may have reused revisions since, so an earlier one can prove a loss too.
            guard !plain.mark.isEmpty, plain != own, plain.version == (pending[name]?.record ?? own)?.version else {
                continue
            }
            if plain.supersedes(own), !rolledBack.contains(name) {
                guard plain.isSigned(by: keys) else { break }
                rolledBack.insert(name)
            }
            // A peer has at most a latest and a displaced record, each with and without a seal.
            let others = (returned[name]?[peer] ?? []).filter { $0 != plain }
            returned[name, default: SortedMap()][peer] = Array(others.suffix(3)) + [plain]
        }
        return MembershipRecords.envelopes(corrections.values, of: id, to: peer)
    }

    /// Whether the node has lost channels, and has not started their recovery yet.
    package var hasLoss: Bool {
        !rolledBack.isEmpty
            || pending.values.contains {
                $0.peer != nil && $0.record.state == .stored && record(of: $0.record.channel)?.state != .stored
            }
    }

    /// Whether a peer has returned a record of a channel that the host has not compared with its files yet.
    func hasDoubts(about name: Bytes) -> Bool { pending[name]?.peer != nil || returned.contains(name) }

    /// The reminders that are not resolved yet, last name first, in which order they are cheapest to resolve.
    ///
    /// One from after a deletion waits until the host has followed that.
    package var reminders: [Reminder] {
        pending.values.reversed().filter { $0.peer == nil || names.laterGeneration(of: $0.record) == nil }
    }

    /// Whether this node has since made a later record than a reminder's.
    package func isOutdated(_ reminder: Reminder) -> Bool {
        record(of: reminder.record.channel)?.supersedes(reminder.record) == true
    }

    /// Removes a reminder, and continues from its record.
    package mutating func resolve(_ reminder: Reminder) {
        let name = reminder.record.channel
        if reminder.record.supersedes(record(of: name)) {
            store(reminder.record, of: id)
            adopted.insert(name)
            isSaved = false
        }
        if pending[name]?.record.version == reminder.record.version { pending[name] = nil }
    }

    /// The records whose marks must be compared with their channels; their signatures are not verified yet.
    package var returnedRecords: [(name: Bytes, records: [MembershipRecord])] {
        returned.filter { pending[$0.key] == nil }.map { (name: $0.key, records: $0.value.values.flatMap { $0 }) }
    }

    /// Removes records of ``returnedRecords``, and returns whether that has settled a rollback.
    package mutating func resolve(returned list: [MembershipRecord], of name: Bytes) -> Bool {
        var rest = SortedMap<NodeID, [MembershipRecord]>()
        for (peer, all) in returned[name] ?? SortedMap() {
            let others = all.filter { !list.contains($0) }
            if !others.isEmpty { rest[peer] = others }
        }
        returned[name] = rest.isEmpty ? nil : rest
        return rest.isEmpty && rolledBack.remove(name) != nil
    }
}
