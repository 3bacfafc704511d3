import MeshCore

/// Never acting on a roster that is older than one that this node has known; see ``KeptRoster``.
extension DurableChannel {
    // MARK: - Creating

    /// Makes the creator the only member unless it has the channel, and answers whether it had.
    mutating func create(for caller: Platform.Caller, at now: ClockReading) {
        if let failure { return context.fail(caller, .storage(failure.error)) }
        guard phase == nil || phase == .rejoining && machine.batchCount == 0 else {
            return context.answer(caller, .flags([true]))
        }
        do throws(FileFailure) {
            try removeAllMembers(at: now)
            try endRecovery()
            context.answer(caller, .flags([false]))
        } catch {
            context.fail(caller, .storage(error))
        }
    }

    /// Removes the known members now, and through ``screen(_:from:at:)`` the others when they turn up.
    private mutating func removeAllMembers(at now: ClockReading) throws(FileFailure) {
        try storage.updateRoster { $0.creationTime = UInt64(clamping: now.wall.nanoseconds / 1_000_000) }
        for change in machine.roster?.entries ?? [] where change.role != .outsider { remove(change.member, at: now) }
        try commit(at: now)
        try storage.updateRoster { $0.isUnconfirmed = false }
    }

    /// Signs a removal, even of a node that is no member; no request has the ID 0.
    private mutating func remove(_ member: Channel.Identity, at now: ClockReading) {
        take(.command(.assign(id: 0, .outsider, to: member)), maySeal: true, at: now)
    }

    /// Returns a peer's message without the roles that the creator had given before it created the channel again.
    ///
    /// It answers each with a removal, so that the role is harmless when it arrives the next time.
    mutating func screen(_ message: Channel.Message, from peer: NodeID, at now: ClockReading) -> Channel.Message {
        guard let closed, let kept = storage.roster else { return message }
        if kept.isUnconfirmed, peer == closed.creator.id,
            conditions.unwrap(message, from: peer, for: machine).content != nil
        {
            // The creator's next message repeats this if it fails.
            try? storage.updateRoster { $0.isUnconfirmed = false }
        }
        guard case .roster(let hash, let changes) = message, kept.creationTime > 0 else { return message }
        let entries = machine.roster?.entries ?? []
        var removed = SortedSet<NodeID>()
        for change in changes where kept.isVoid(change, among: entries) && !removed.contains(change.member.id) {
            guard hasSigned(change, by: closed.creator) else { break }
            removed.insert(change.member.id)
            remove(change.member, at: now)
        }
        report(Array(removed), because: "had a role before this node lost the list of members")
        if !removed.isEmpty { settle(at: now) }
        return .roster(hash, changes.filter { !kept.isVoid($0, among: entries) })
    }

    private func hasSigned(_ change: Channel.MembershipChange, by creator: PublicKey) -> Bool {
        let signature = Array(change.signature.slice.dropFirst(PublicKey.byteCount))
        let message: [UInt8] = ChannelSignature.message(of: change.hash, in: name)
        return creator.check(signature, of: message).map { context.platform.passes($0) } ?? false
    }

    private mutating func report(_ removed: [NodeID], because reason: String) {
        guard !removed.isEmpty, let closed else { return }
        let names = Self.list(removed)
        let text =
            "removed from the \(closed): \(names), which \(reason); \"mesh channel add\" makes a node a member again"
        // Repeats of a subject are not logged.
        emit(.report(.membersRemoved, subject: "\(name): \(names)", text))
    }

    // MARK: - Changing roles

    /// Changes a role; a writer that is removed first gets the creator's latest batch, which seals its edits.
    ///
    /// The machine pushes that batch to a few random members, and sends a removed one nothing. Without it, the writer
    /// could never learn that its edits are kept.
    mutating func assign(_ role: Channel.Role, to member: Channel.Identity, id: UInt64, at now: ClockReading) {
        let (before, position) = (machine.roster, running.held.count)
        take(.command(.assign(id: id, role, to: member)), maySeal: true, at: now)
        guard let before, before.role(of: member) == .writer, machine.hasRemoved(member.id) else { return }
        let latest: Channel.BatchHash = machine.latestOwnBatch.hash
        guard let seal = storage.batches.last(where: { $0.hash == latest }) else { return }
        let message: Channel.Message = .closed(before.hash, .push([Channel.SyncItem(seal)]))
        running.held.insert(.send(.message(channel: name, message), to: member.id), at: position)
    }

    /// Passes a change to the machine as if a peer had sent it, and returns whether the role was another.
    ///
    /// It must not take a right away, because only the creator can seal the edits that a removal would withdraw.
    mutating func adopt(_ change: Channel.MembershipChange, at now: ClockReading) -> Result<Bool, Failure> {
        guard let closed, let before = machine.roster else { return .failure(.configuration("the channel is open")) }
        #if MUTANTS
        if RuntimeMutant.creatorKeyRefused.isEnabled { return .failure(.notCreator(of: closed)) }
        #endif
        let (member, role) = (change.member, before.role(of: change.member))
        guard role.rawValue <= change.role.rawValue else { return .failure(.demotion(in: closed)) }
        guard hasSigned(change, by: closed.creator) else { return .failure(.notCreator(of: closed)) }
        guard role != change.role else { return .success(false) }
        guard !before.entries.contains(where: { $0.member.id == member.id && $0.member != member }) else {
            return .failure(.configuration("another key with the id \(member.id) has had a role in the \(closed)"))
        }
        take(.receive(.roster(.none, [change]), from: machine.id), at: now)
        guard let roster = machine.roster, roster.role(of: member) == change.role else {
            let text: String = "the role of \(member.id) was last changed at a later time; check this machine's clock"
            return .failure(.configuration(text))
        }
        // The new member accepts messages only from a node whose role it knows.
        let greeting: Channel.Message = .roster(
            roster.hash, roster.entries.filter { $0.member.id == machine.id } + [change])
        if member.id != machine.id { running.held.append(.send(.message(channel: name, greeting), to: member.id)) }
        return .success(true)
    }

    // MARK: - After a loss

    /// Starts a recovery after a rollback of the node's folder, if that may have undone a removal.
    mutating func doubtRoster() {
        guard closed != nil, failure == nil, situation.mayHaveLostRemoval else { return }
        do throws(FileFailure) { try beginRecovery(wasBehind: true) } catch { return fail(error) }
        publishCondition()
    }

    /// Returns whether a recovery that has all batches may end, which for a closed channel depends on its roster.
    mutating func confirmRoster(at now: Instant) -> Bool {
        guard situation.isRosterCurrent(given: observations, at: now) else { return false }
        // A request may be waiting to learn that the node was added again.
        if standing == .removed { return unadmittedRequests.isEmpty }
        guard storage.roster?.isUnconfirmed == true else { return true }
        return (try? storage.updateRoster { $0.isUnconfirmed = false }) != nil
    }

    /// What a recovery waits for if the roster may be outdated, and what accepting the loss then means.
    var rosterAdvice: String? {
        guard storage.roster?.isUnconfirmed == true else { return nil }
        guard phase == .recovering else {
            return "may have lost removals of members; "
                + (isCreator ? "\"mesh channel accept-loss\" continues, and removes all members" : "start its creator")
        }
        return "may have lost removals of members, so it waits for a member that has the lost edits and for "
            + (isCreator ? "" : "the creator or ") + "most of the other nodes; \"mesh channel accept-loss\" continues "
            + (isCreator ? "without them, and may remove all members" : "without them, and may leave it read-only")
    }

    /// Keeps new edits from the nodes whose removals may be among the changes that are given up.
    mutating func acceptLossOfRoster(at now: ClockReading) throws(FileFailure) {
        guard let closed, storage.roster != nil else { return }
        let isDoubtful = situation.isRosterDoubtful(given: observations, at: now.elapsed)
        try storage.updateRoster { $0.isUnconfirmed = isDoubtful }
        guard isDoubtful else { return }
        guard isCreator else { return failRequests(.unconfirmed(closed)) }
        let members = machine.members.filter { $0 != machine.id }
        try removeAllMembers(at: now)
        report(members, because: "may have been removed before this node lost the list of members")
    }
}
