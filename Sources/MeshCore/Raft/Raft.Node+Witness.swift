/// Witnesses: voters that store no commands, so that two full replicas and one small one survive the crash of any one.
///
/// A witness stores its term, its vote, and the index and term of each entry. The leader sends it
/// ``Raft/Payload/elided`` instead of commands, and snapshots without state. It counts in every quorum, but never
/// campaigns or applies entries, and it compacts its log on its own. Three rules protect committed entries:
///
/// 1. It votes only for a log that lacks nothing it has acknowledged, like any voter. When the only full copy of a
///    committed entry is on a crashed node, the group waits for that node rather than electing one without the entry.
/// 2. Nothing is committed before some full voter holds it durably, however many witnesses have acknowledged it; in a
///    group with fewer witnesses than a majority that follows from the quorum alone.
/// 3. A node that has ever stored an elided entry can lead only after a snapshot with state has replaced all of them,
///    and a configuration change never turns witnesses into full voters or the reverse.
///
/// Rule 1 limits availability: if the leader dies while only the witness is current, the other replica lacks committed
/// entries that the witness cannot supply, and the group has no leader until the dead one returns.
///
/// Source: Liskov et al., "Replication in the Harp file system" (1991), section 4; asked for in etcd #8934 and #20696,
/// raft-rs #145; dragonboat's witnesses.
extension Raft.Node {
    /// Whether this node is a witness in the current configuration.
    public var isWitness: Bool {
        // Without a closure, which would capture a copy of the whole node on every commit.
        guard let ownPosition else { return false }
        return peers[ownPosition].isWitness
    }

    /// Whether commands are missing here, so that this node can neither apply nor lead.
    var lacksState: Bool { hasElidedEntries || isWitness }

    /// The entries to send to a peer, without commands if it is a witness.
    ///
    /// - Complexity: O(number of entries) for a witness.
    func entriesToSend(_ entries: Raft.Entries, for position: Int) -> Raft.Entries {
        guard peers[position].isWitness else { return entries }
        return entries.elided
    }

    /// The highest index up to `index` that some full voter holds durably.
    ///
    /// - Complexity: O(members).
    func limitToFullReplicas(_ index: Raft.LogIndex) -> Raft.LogIndex {
        guard hasWitnesses else { return index }
        var best = Raft.LogIndex.zero
        for position in peers.indices where !peers[position].isWitness && peers[position].match > best {
            if !configuration.members[position].duties.isDisjoint(with: [.voter, .outgoing]) {
                best = peers[position].match
            }
        }
        return index < best ? index : best
    }

    /// Skips entries that a node without state cannot apply, and sometimes drops committed ones from its log.
    mutating func skipCommitted(_ outbox: inout Effects) {
        noteInstalled(commitIndex)
        let limit = settings.snapshotAfter > 0 ? settings.snapshotAfter : 1 << 12
        guard isWitness, commitIndex.distance(from: log.snapshotIndex) >= limit else { return }
        guard let term = log.term(at: commitIndex), !history.configuration(at: commitIndex).isEmpty else { return }
        takeSnapshot(commitIndex, term, state: Bytes(), &outbox)
    }

    /// Rejects a change that turns a witness into a full voter, which would lack the commands to lead, or the reverse.
    func checkDuty(of change: Raft.Change) throws(Raft.Rejection) {
        let duties = configuration.duties(of: change.node)
        switch change {
        case .addVoter, .addLearner, .addPromotable:
            if duties.contains(.witness) { throw .fixedDuty(change.node) }
        case .addWitness:
            if duties.contains(.voter) && !duties.contains(.witness) { throw .fixedDuty(change.node) }
        case .remove, .update:
            break
        }
    }
}

extension Raft.Entry {
    /// The entry as a witness stores it, without its command.
    public var elided: Raft.Entry {
        switch payload {
        case .command: Raft.Entry(term: term, index: index, payload: .elided)
        case .noOp, .configuration, .elided: self
        }
    }
}
