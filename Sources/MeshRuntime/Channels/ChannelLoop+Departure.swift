import MeshCore

/// Making sure that no edit is lost when the node leaves its cluster.
extension ChannelLoop {
    /// Refuses edits until the departure is cancelled, and replies with the channels that no other member has in full.
    mutating func depart(at now: ClockReading, _ reply: @escaping Reply<[Bytes]>) throws(MeshError) {
        peers.departureCount += 1
        if let listingFailure { throw .storage(.explained(listingFailure.text)) }
        followReminders(at: now)
        for channel in channels.values { channel.checkFiles(at: now) }
        // Earlier edits of this iteration must be stored first.
        advance(at: now)
        let all = channels.values.filter(\.hasEditsToHandOver)
        var (unconfirmed, remaining) = ([Bytes](), all.count)
        func finish(_ name: Bytes, isConfirmed: Bool) {
            if !isConfirmed { unconfirmed.append(name) }
            remaining -= 1
            if remaining == 0 { reply(.success(unconfirmed.sorted())) }
        }
        if all.isEmpty { reply(.success([])) }
        for channel in all {
            guard channel.isSyncing, channel.condition == .healthy, channel.heldRequests.isEmpty else {
                finish(channel.name, isConfirmed: false)
                continue
            }
            channel.compare(.handOver, within: host.configuration.operationTimeout, at: now) { [name = channel.name] in
                finish(name, isConfirmed: $1 == .success(true))
            }
            markDue(channel)
        }
    }
}

extension HostedChannel {
    /// Returns the peers that must have this node's batches before it leaves; if there are none, any member will do.
    ///
    /// Any member of a closed channel but its creator may have been removed without knowing it, or be removed later.
    /// Without the creator, all remaining members are needed, so that no removal can cut off the only copy.
    func successors(given answers: [NodeID: ChannelComparison.Progress]) -> [NodeID] {
        guard let creator = closed?.creator.id, !isCreator else { return [] }
        func isGone(_ node: NodeID) -> Bool {
            if peers.revoked.contains(node) { return true }
            let answer = answers[node]?.answer
            // A node without a folder publishes no records.
            guard let record = host.memberships.record(of: name, by: node) else { return answer == .absent }
            // The record is outdated if the node answers as a member.
            return record.state == .left && (answer == nil || answer == .absent)
        }
        guard isGone(creator) else { return [creator] }
        let members = (machine.roster?.entries ?? []).filter { $0.role != .outsider }.map(\.member.id)
        return members.filter { $0 != machine.id && !isGone($0) && answers[$0]?.answer != .absent }
    }

    fileprivate var hasEditsToHandOver: Bool {
        if condition != .healthy || !heldRequests.isEmpty { return true }
        // Nobody but the creator can repeat a change of roles.
        let hasAssignedRoles = closed != nil && closed?.creator == host.signer.identity?.publicKey
        return standing != .removed && (!machine.heads.isEmpty || hasAssignedRoles && hasOtherReaders)
    }

    private var hasOtherReaders: Bool {
        readers?.contains { $0 != machine.id && !peers.revoked.contains($0) } == true
    }
}
