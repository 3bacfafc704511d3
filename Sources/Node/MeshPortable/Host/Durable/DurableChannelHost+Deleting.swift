import MeshCore

/// Deleting a channel in the whole cluster; see ``ChannelNames``.
extension DurableChannelHost {
    /// A request that waits until the linked members have deleted their copies.
    struct Deletion: Sendable {
        let name: Bytes
        let caller: Platform.Caller
        var holders: [NodeID]
        let deadline: Instant
    }

    mutating func loadNames() throws(FileFailure) {
        let names: ChannelNames = try platform.loadNames()
        context.names = names
        platform.changeMemberships { $0.restore(names) }
    }

    mutating func deleteEverywhere(_ name: Bytes, for caller: Platform.Caller, at now: ClockReading) throws(Failure) {
        try checkName(name)
        if let listingFailure { throw .storage(.explained(listingFailure.text)) }
        if let error = omittedCreator(of: name) { throw error }
        if let closed = ClosedChannelName(qualified: name), closed.creator != context.plan.key {
            throw .accessDenied("access denied: only its creator can delete the \(closed) everywhere")
        }
        guard mayDelete(name, id) else {
            throw .configuration("with Byzantine consensus, no node can delete another's copy of an open channel")
        }
        let records: SortedMap<NodeID, MembershipRecord> = platform.memberships.records.all(of: name)
        guard hasFiles(name) || left.contains(name) || !records.isEmpty else {
            throw .channelLeft(ChannelRefusalText.unknownChannel(name))
        }
        let holders: [NodeID] = records.filter { $0.key != id && $0.value.state != .left }.map { $0.key }
        let readers: [NodeID] = records.keys + (read(name) { $0.machine.members } ?? [])
        try erase(name, generation: context.names[name] + 1, telling: readers, at: now)
        let deadline: Instant = now.elapsed + context.plan.operationTimeout
        deletions.append(Deletion(name: name, caller: caller, holders: holders, deadline: deadline))
    }

    /// Acts on the deletions that peers have announced, and answers the requests that are complete.
    mutating func followDeletions(at now: ClockReading) {
        guard listingFailure == nil else { return }
        for claim in platform.changeMemberships({ exchange(&$0.claims, with: []) }) {
            _ = isCurrent(claim.name, generation: claim.generation, of: claim.peer, at: now)
        }
        if platform.changeMemberships({ exchange(&$0.hasUnsavedNames, with: false) }) {
            let names: ChannelNames = platform.memberships.names
            // The peers repeat them on the next link.
            try? platform.save(names)
        }
        for deletion in exchange(&deletions, with: []) {
            if now.elapsed < deletion.deadline, deletion.holders.contains(where: { peers.linked.contains($0) }) {
                deletions.append(deletion)
            } else {
                context.answer(deletion.caller, .peers(deletion.holders))
            }
        }
    }

    /// Returns whether a peer means the same channel as this node, after telling whichever has missed a deletion.
    mutating func isCurrent(_ name: Bytes, generation: UInt64, of peer: NodeID, at now: ClockReading) -> Bool {
        if generation > context.names[name], listingFailure == nil, peer == id || mayDelete(name, peer) {
            do throws(Failure) { try erase(name, generation: generation, telling: [peer], at: now) } catch {
                context.report(.failed, subject: name.description, "channel \(name) is not deleted yet: \(error)")
            }
        } else if generation < context.names[name], peer != id, !isGuest(peer) {
            let envelopes: [ChannelEnvelope] = platform.memberships.announcement(of: [name], to: peer)
            context.send(envelopes)
        }
        guard generation == context.names[name] else { return false }
        for index in deletions.indices where deletions[index].name == name {
            deletions[index].holders.removeAll { $0 == peer }
        }
        return true
    }

    private func mayDelete(_ name: Bytes, _ node: NodeID) -> Bool {
        if let closed = ClosedChannelName(qualified: name) { return closed.creator.id == node }
        return context.plan.trustsMembers && (node == id || peers.links.cluster.contains(node))
    }

    /// Removes the files first, so that no crash leaves old entries under the new generation.
    ///
    /// - Parameter readers: The nodes that may learn of a closed channel.
    private mutating func erase(_ name: Bytes, generation: UInt64, telling readers: [NodeID], at now: ClockReading)
        throws(Failure)
    {
        let failure: Failure?? = visit(name) { channel in
            do throws(Failure) { try channel.remove() } catch { return error }
            return nil
        }
        if let failure = failure.flatMap({ $0 }) { throw failure }
        var names: ChannelNames = platform.memberships.names
        names[name] = generation
        do throws(FileFailure) {
            if var files = platform.files(of: name) {
                defer { platform.didUse(&files) }
                try files.replace(.roster, with: nil)
                try files.replace(.membership, with: nil)
            }
            try platform.save(names)
        } catch {
            throw .storage(error)
        }
        (left[name], context.names) = (nil, names)
        forgetCopyTarget(of: name)
        let told: [NodeID] = peers.linked.filter { name.count <= Channel.Address.nameLimit || readers.contains($0) }
        let envelopes: [ChannelEnvelope] = platform.changeMemberships { table in
            table.noteDeletion(of: name, in: names) + told.flatMap { table.announcement(of: [name], to: $0) }
        }
        context.send(envelopes)
        platform.perform(.followedReminders)
    }
}
