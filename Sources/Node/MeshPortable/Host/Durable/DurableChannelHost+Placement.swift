import MeshCore

/// Joining the open channels that lack copies; see ``ChannelPlacement``.
extension DurableChannelHost {
    struct Vacancies: Sendable {
        /// When to look for vacancies next; `nil` until a link, the cluster or a membership changes.
        fileprivate(set) var reviewTime: Instant?
        /// The channels to look at then, besides the known vacancies; `nil` for all.
        fileprivate var changed: SortedSet<Bytes>? = []
        /// When this node first saw each vacancy that it may fill.
        fileprivate var since: SortedMap<Bytes, Instant> = SortedMap()

        mutating func reviewAll() { (reviewTime, changed) = (.zero, nil) }

        mutating func review(_ names: SortedSet<Bytes>) {
            reviewTime = .zero
            for name in names { changed?.insert(name) }
        }
    }

    /// The most channels that one step joins; each costs a sync of the disk, for which requests have to wait.
    private static var joinLimit: Int { 16 }

    mutating func fillVacancies(at now: ClockReading) {
        noteNewStates()
        guard let time = vacancies.reviewTime, time <= now.elapsed else { return }
        let earlier: Vacancies = exchange(&vacancies, with: Vacancies())
        let isAble: Bool = listingFailure == nil && !peers.isPaused && peers.departureCount == 0
        // The records of further members may be on their way.
        let grace: Interval = peers.links.hasHeardFromPeers(at: now.elapsed) ? .zero : ChannelPeers.gracePeriod
        var joinedCount: Int = 0
        for name in earlier.changed.map({ SortedSet(Array($0) + earlier.since.keys) }) ?? offeredChannels {
            // The others wait for the next step in any case.
            guard joinedCount < Self.joinLimit else {
                vacancies.since[name] = earlier.since[name] ?? now.elapsed
                continue
            }
            guard let delay = delay(joining: name) else { continue }
            let since: Instant = earlier.since[name] ?? now.elapsed
            vacancies.since[name] = since
            guard isAble, since + delay + grace <= now.elapsed else { continue }
            if fill(name, at: now) { joinedCount += 1 }
        }
        guard !vacancies.since.isEmpty else { return }
        vacancies.reviewTime = now.elapsed + (joinedCount == Self.joinLimit ? .zero : ChannelPeers.gracePeriod / 4)
    }

    /// Returns for each of a peer's open channels whether this node has joined it, or may be about to.
    func expects(_ names: [Bytes], from peer: NodeID) -> [Bool] {
        let table: MembershipTable<Platform.Keys> = platform.memberships
        let mayJoin: Bool = context.plan.copies > 1 && peers.linked.contains(peer)
        return names.map { name in
            if left.contains(name) { return false }
            if hasFiles(name) { return read(name) { $0.isPaused } != true }
            // Until the peer's record arrives, the node cannot tell whether there is a vacancy.
            return delay(joining: name) != nil || mayJoin && table.record(of: name, by: peer)?.state != .stored
        }
    }

    /// Returns the linked peers that may join one of this node's channels by themselves.
    func candidates(for name: Bytes) -> [NodeID] {
        guard ClosedChannelName(qualified: name) == nil else { return [] }
        let placement = ChannelPlacement(copies: context.plan.copies, in: peers.links.cluster, layout: peers.layout)
        var states: SortedMap<NodeID, MembershipRecord.State> = SortedMap()
        for (node, record) in platform.memberships.records.all(of: name) { states[node] = record.state }
        states[id] = .stored
        return peers.linked.filter { placement.delay(for: $0, joining: name, states: states) != nil }
    }

    private var offeredChannels: SortedSet<Bytes> {
        let records: MembershipRecords.Table = platform.memberships.records.latest
        return SortedSet(peers.linked.flatMap { records[$0]?.keys ?? [] })
    }

    /// Returns `nil` unless this node may join a channel, and can fetch it from a linked peer.
    private func delay(joining name: Bytes) -> Interval? {
        guard context.plan.copies > 1, name.count <= Channel.Address.nameLimit else { return nil }
        var states: SortedMap<NodeID, MembershipRecord.State> = SortedMap()
        for (node, record) in platform.memberships.records.all(of: name) { states[node] = record.state }
        let placement = ChannelPlacement(copies: context.plan.copies, in: peers.links.cluster, layout: peers.layout)
        guard peers.linked.contains(where: { states[$0] == .stored }),
            let delay = placement.delay(for: id, joining: name, states: states), !left.contains(name), !hasFiles(name),
            // With the open namesake of a closed channel, the node would accept edits that omit the creator.
            omittedCreator(of: name) == nil
        else { return nil }
        return delay
    }

    /// Returns whether the node has joined.
    private mutating func fill(_ name: Bytes, at now: ClockReading) -> Bool {
        // The node may have left the channel before it lost its disk.
        guard !platform.memberships.hasDoubts(about: name) else { return false }
        try? open(name, rejoins: false, at: now)
        return visit(name) { $0.joinAsCopy(at: now) } == true
    }
}
