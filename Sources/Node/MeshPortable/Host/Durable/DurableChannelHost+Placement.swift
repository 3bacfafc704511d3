import MeshCore

/// Joining the open channels that lack copies; see ``ChannelPlacement``.
extension DurableChannelHost {
    struct Vacancies: Sendable {
        /// When to look for vacancies next; `nil` until a link, the cluster or a membership changes.
        var reviewTime: Instant?
        /// When this node first saw each vacancy that it may fill.
        fileprivate var since: SortedMap<Bytes, Instant> = SortedMap()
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
        for (name, delay) in vacantChannels() {
            let since: Instant = earlier.since[name] ?? now.elapsed
            vacancies.since[name] = since
            guard isAble, joinedCount < Self.joinLimit, since + delay + grace <= now.elapsed else { continue }
            if fill(name, at: now) { joinedCount += 1 }
        }
        guard !vacancies.since.isEmpty else { return }
        vacancies.reviewTime = now.elapsed + (joinedCount == Self.joinLimit ? .zero : ChannelPeers.gracePeriod / 4)
    }

    /// Returns for each of a peer's open channels whether this node has joined it, or may be about to.
    func expects(_ names: [Bytes], from peer: NodeID) -> [Bool] {
        let vacant: SortedSet<Bytes> = SortedSet(vacantChannels().map { $0.name })
        let table: MembershipTable<Platform.Keys> = platform.memberships
        let mayJoin: Bool = context.plan.copies > 1 && peers.linked.contains(peer)
        return names.map { name in
            if left.contains(name) { return false }
            if hasFiles(name) { return read(name) { $0.isPaused } != true }
            // Until the peer's record arrives, the node cannot tell whether there is a vacancy.
            return vacant.contains(name) || mayJoin && table.record(of: name, by: peer)?.state != .stored
        }
    }

    /// Returns the linked peers that may join one of this node's channels by themselves.
    func candidates(for name: Bytes) -> [NodeID] {
        guard ClosedChannelName(qualified: name) == nil else { return [] }
        let placement = ChannelPlacement(copies: context.plan.copies, in: peers.links.cluster)
        var states: SortedMap<NodeID, MembershipRecord.State> = SortedMap()
        for (node, record) in platform.memberships.records.all(of: name) { states[node] = record.state }
        states[id] = .stored
        return peers.linked.filter { placement.delay(for: $0, joining: name, states: states) != nil }
    }

    /// Returns the channels that this node may join, and can fetch from a linked peer.
    private func vacantChannels() -> [(name: Bytes, delay: Interval)] {
        guard context.plan.copies > 1 else { return [] }
        let table: MembershipTable<Platform.Keys> = platform.memberships
        let placement = ChannelPlacement(copies: context.plan.copies, in: peers.links.cluster)
        let offered: [Bytes] = peers.linked.flatMap { peer in
            (table.records.latest[peer]?.values ?? []).compactMap { record -> Bytes? in
                let isNew: Bool = !record.isSealed && record.state == .stored && table.record(of: record.channel) == nil
                return isNew ? record.channel : nil
            }
        }
        return SortedSet(offered).compactMap { name in
            var states: SortedMap<NodeID, MembershipRecord.State> = SortedMap()
            for (node, record) in table.records.all(of: name) { states[node] = record.state }
            // With the open namesake of a closed channel, the node would accept edits that omit the creator.
            guard let delay = placement.delay(for: id, joining: name, states: states), !left.contains(name),
                !hasFiles(name), omittedCreator(of: name) == nil
            else { return nil }
            return (name, delay)
        }
    }

    /// Returns whether the node has joined.
    private mutating func fill(_ name: Bytes, at now: ClockReading) -> Bool {
        // The node may have left the channel before it lost its disk.
        guard !platform.memberships.hasDoubts(about: name) else { return false }
        try? open(name, rejoins: false, at: now)
        return visit(name) { $0.joinAsCopy(at: now) } == true
    }
}
