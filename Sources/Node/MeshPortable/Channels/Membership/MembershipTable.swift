package import MeshCore

/// Tells the peers which channels this node has joined or left and how far it has got, and keeps what they tell it.
///
/// Whenever a link opens, each side also returns the other's records. A node that gets a later record than its own has
/// lost files. The record of a closed channel goes to its readers, and sealed to all peers.
package struct MembershipTable<Keys: MembershipKeys>: Sendable {
    /// A record of this node that its channels may not reflect.
    package struct Reminder: Sendable {
        package let record: MembershipRecord
        /// The peer that has returned it; `nil` if it is from the node's own file.
        package let peer: NodeID?
        /// Whether the peer has returned it encrypted, and so may be an outsider.
        package var wasSealed: Bool = false
    }

    /// The maximum number of records that are kept for one peer.
    private static var recordLimit: Int { 65_536 }

    let id: NodeID
    let keys: Keys
    package internal(set) var records: MembershipRecords
    /// The nodes that cannot return.
    private var forgotten: SortedSet<NodeID> = []
    var linked: SortedSet<NodeID> = []
    var pending: SortedMap<Bytes, Reminder> = SortedMap()
    /// The records with another mark than this node's own, by channel and by the peer that has returned them.
    var returned: SortedMap<Bytes, SortedMap<NodeID, [MembershipRecord]>> = SortedMap()
    /// The channels among those for which a record is later than any that the node has saved.
    var rolledBack: SortedSet<Bytes> = []
    /// The channels whose latest marks have not been sent.
    var unsent: SortedSet<Bytes> = []
    /// The nodes that may learn of each closed channel.
    var readers: SortedMap<Bytes, SortedSet<NodeID>> = SortedMap()
    /// The channels whose records came from a peer, so that other peers may lack them.
    var adopted: SortedSet<Bytes> = []
    /// Whether the host has stored the ``records``, apart from their marks.
    package var isSaved: Bool = true
    /// Marks change far more often than the rest, so they alone do not cause an early save.
    package var hasUnsavedMarks: Bool = false
    /// The channels in which a peer's record has changed its state since the host has emptied this.
    var newStates: SortedSet<Bytes> = []
    var names: ChannelNames = ChannelNames()
    var hasUnsavedNames: Bool = false
    var claims: [Claim] = []

    /// Starts with the stored records.
    package init(of id: NodeID, keys: Keys, records: MembershipRecords = MembershipRecords()) {
        (self.id, self.keys, self.records) = (id, keys, records)
        for record in own { pending[record.channel] = Reminder(record: record, peer: nil) }
    }

    private var own: [MembershipRecord] { records.latest[id]?.values ?? [] }

    /// Returns the latest record of this node or of a peer for a channel.
    package func record(of name: Bytes, by node: NodeID? = nil) -> MembershipRecord? {
        records.latest[node ?? id]?[name]
    }

    /// The latest records of a node, without the plain ones of closed channels that another may not read.
    package func records(of node: NodeID, visibleTo asker: NodeID) -> [MembershipRecord] {
        (records.latest[node]?.values ?? []).filter { asker == id || $0.isSealed || mayLearn(asker, of: $0) }
    }

    /// Whether a node has reported that it has left or deleted a channel.
    func hasLeft(_ node: NodeID, _ name: Bytes) -> Bool { record(of: name, by: node)?.state == .left }

    /// Returns how many of an author's operations each other member has acknowledged, unless it has left since.
    ///
    /// The machine keeps every acknowledgement, also after its author has discarded its copy.
    package func acknowledgedCounts(of author: NodeID, in name: Bytes, _ machine: Channel.Node) -> [Int] {
        machine.syncStateInput(of: nil).state.members.filter { !hasLeft($0.node, name) }.map { member in
            Int(clamping: member.vectorClock.filter { $0.author == author }.map { $0.number }.max() ?? 0)
        }
    }

    /// Returns the records if they have changed since they were last taken, and regards them as saved.
    package mutating func takeUnsaved() -> MembershipRecords? {
        defer { (isSaved, hasUnsavedMarks) = (true, false) }
        return isSaved && !hasUnsavedMarks ? nil : records
    }

    private func mayLearn(_ node: NodeID, of record: MembershipRecord) -> Bool {
        !record.isOfClosedChannel || readers[record.channel]?.contains(node) == true
    }

    mutating func store(_ record: MembershipRecord, of node: NodeID) {
        records.latest[node, default: SortedMap()][record.channel] = record
    }

    // MARK: - Peers

    /// Returns the first messages for a new link.
    package mutating func greet(_ peer: NodeID) -> [ChannelEnvelope] {
        linked.insert(peer)
        let kept = [records.latest, records.displaced].flatMap { $0[peer]?.values ?? [] }
        return ChannelNames.envelopes(of: greeting, to: peer) + MembershipRecords.envelopes(kept, of: peer, to: peer)
            + envelopes(ofOwn: own, to: [peer])
    }

    /// The last messages of a node that stops, whose latest ones may not have been sent.
    package var farewell: [ChannelEnvelope] { envelopes(ofOwn: own, to: linked) }

    func envelopes(ofOwn list: [MembershipRecord], to peers: SortedSet<NodeID>) -> [ChannelEnvelope] {
        let sealed = list.compactMap { keys.seal($0) }
        return peers.flatMap { peer in
            MembershipRecords.envelopes(list.filter { mayLearn(peer, of: $0) } + sealed, of: id, to: peer)
        }
    }

    package mutating func update(linked current: [NodeID]) {
        linked = SortedSet(current.filter { linked.contains($0) })
    }

    /// Discards the records of nodes that cannot return.
    package mutating func forget(_ nodes: [NodeID]) {
        for node in nodes where node != id {
            forgotten.insert(node)
            records.displaced[node] = nil
            if records.latest.removeValue(forKey: node) != nil { isSaved = false }
        }
    }

    /// Handles a message, and returns the answers.
    package mutating func receive(_ content: [UInt8], from peer: NodeID) -> [ChannelEnvelope] {
        if let announcement = ChannelNames.announcement(in: content) {
            take(announcement, from: peer)
            return []
        }
        var reader = WireReader(Array(content.dropFirst(MembershipRecords.messagePrefix.count)))
        guard let (node, list) = try? MembershipRecord.decode(from: &reader) else { return [] }
        if node == id { return takeReminders(list, from: peer) }
        guard node == peer else { return [] }
        // A message may overtake the event of its link, and must not replace a record that was never returned.
        // Also, the last message of the peer's previous process may have arrived after this link's greeting.
        let isGreeted = linked.contains(peer)
        var unreturned: [MembershipRecord] = []
        for table in [records.latest[peer], records.displaced[peer]] {
            for record in list {
                guard let kept = table?[record.channel], !isGreeted || kept.version > record.version else { continue }
                unreturned.append(kept)
            }
        }
        for record in list {
            if records.displaced[peer]?[record.channel] != nil {
                records.displaced[peer, default: SortedMap()][record.channel] = nil
                hasUnsavedMarks = true
            }
            keep(record, of: peer)
        }
        return announcement(of: list.filter { !names.isCurrent($0) }.map { $0.channel }, to: peer)
            + MembershipRecords.envelopes(unreturned, of: peer, to: peer)
    }

    /// Keeps a record of another node if it is the latest, and returns the one that it replaces.
    @discardableResult
    private mutating func keep(_ new: MembershipRecord, of node: NodeID) -> MembershipRecord? {
        let (old, count) = (record(of: new.channel, by: node), records.latest[node]?.count ?? 0)
        guard new.supersedes(old), names.isCurrent(new), old != nil || count < Self.recordLimit else { return nil }
        store(new, of: node)
        if old?.version == new.version { hasUnsavedMarks = true } else { isSaved = false }
        if old?.state != new.state { newStates.insert(new.channel) }
        return old
    }

    // MARK: - Nodes without a link

    var unlinkedNodes: [NodeID] { records.latest.keys.filter { adoptsRecords(of: $0) } }

    /// Whether this node takes the records of another from third nodes; a linked one sends its own.
    func adoptsRecords(of node: NodeID) -> Bool {
        node != id && !linked.contains(node) && !forgotten.contains(node)
    }

    /// The latest records of a node that every member may have.
    func relayedRecords(of node: NodeID) -> [MembershipRecord] {
        (records.latest[node]?.values ?? []).filter { $0.isRelayed }
    }

    /// Keeps authentic records of a node that a third one has sent.
    package mutating func adopt(_ list: [MembershipRecord], of node: NodeID) {
        guard adoptsRecords(of: node) else { return }
        for record in list {
            guard let old = keep(record, of: node), !old.mark.isEmpty, old.version == record.version,
                records.displaced[node]?[old.channel]?.version != old.version
            else { continue }
            records.displaced[node, default: SortedMap()][old.channel] = old
        }
    }
}
