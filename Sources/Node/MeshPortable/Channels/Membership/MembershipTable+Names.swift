import MeshCore

/// Exchanging ``ChannelNames``, on the way that the records take, so that a deletion never arrives after them.
extension MembershipTable {
    /// The generation of a name as a peer or an own record reports it; the host has not checked it yet.
    struct Claim: Sendable {
        let name: Bytes
        let generation: UInt64
        let peer: NodeID
    }

    private static var claimLimit: Int { 1 << 16 }

    /// What a new link must learn; only a node that names a closed channel is told of its deletion.
    var greeting: ChannelNames.Announcement {
        ChannelNames.Announcement(
            generations: names.generations.filter { $0.key.count <= Channel.Address.nameLimit }
                .map { ($0.key, $0.value) },
            closedDigests: (records.latest[id]?.keys ?? []).compactMap { Self.closedDigest(of: $0) })
    }

    static func closedDigest(of name: Bytes) -> UInt64? {
        ClosedChannelName(qualified: name).map { ChannelNames.digest(of: $0.shortName) }
    }

    /// Whether a peer has a closed channel of a short name, and no node is known to have an open one.
    package func isOnlyClosedChannel(_ name: Bytes) -> Bool {
        names.hasClosedChannel(named: name) && records.all(of: name).isEmpty
    }

    mutating func take(_ announcement: ChannelNames.Announcement, from peer: NodeID) {
        for (name, generation) in announcement.generations {
            note(Claim(name: name, generation: generation, peer: peer))
        }
        if names.note(closedDigests: announcement.closedDigests) { hasUnsavedNames = true }
    }

    mutating func note(_ claim: Claim) {
        if claims.count < Self.claimLimit { claims.append(claim) }
    }

    func announcement(of deleted: [Bytes], to peer: NodeID) -> [ChannelEnvelope] {
        ChannelNames.envelopes(of: ChannelNames.Announcement(generations: deleted.map { ($0, names[$0]) }), to: peer)
    }

    /// Takes the names from the node's file, and discards the records of the channels that were deleted.
    package mutating func restore(_ stored: ChannelNames) {
        // Peers may have announced closed channels already.
        hasUnsavedNames = names.replace(by: stored)
        for name in stored.generations.keys { discardOldRecords(of: name) }
    }

    /// Continues with names in which one has a new generation, and returns the messages for outsiders.
    mutating func noteDeletion(of name: Bytes, in new: ChannelNames) -> [ChannelEnvelope] {
        let hadRecord: Bool = record(of: name) != nil
        names[name] = new[name]
        discardOldRecords(of: name)
        (readers[name], isSaved) = (nil, false)
        newStates.insert(name)
        // They cannot tell which of the node's sealed records is meant, so that must be replaced.
        guard hadRecord, let version = names.deletionVersion(of: name),
            let sealed = keys.seal(MembershipRecord(.left, in: name, from: version, keys: keys))
        else { return [] }
        return linked.flatMap { MembershipRecords.envelopes([sealed], of: id, to: $0) }
    }

    private mutating func discardOldRecords(of name: Bytes) {
        for node in records.latest.keys where record(of: name, by: node).map({ !names.isCurrent($0) }) == true {
            records.latest[node]?[name] = nil
            records.displaced[node]?[name] = nil
        }
        if pending[name].map({ !names.isCurrent($0.record) }) == true { pending[name] = nil }
        for (peer, list) in returned[name] ?? SortedMap() {
            let current: [MembershipRecord] = list.filter { names.isCurrent($0) }
            returned[name]?[peer] = current.isEmpty ? nil : current
        }
        if returned[name]?.isEmpty != false {
            returned[name] = nil
            rolledBack.remove(name)
        }
        unsent.remove(name)
    }
}
