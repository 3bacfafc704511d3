import MeshCore

/// What a channel contributes to its node's ``MembershipRecord``, and learns from it.
extension DurableChannel {
    /// What the record and its receivers depend on.
    struct Declaration: Equatable, Sendable {
        let state: MembershipRecord.State
        let roster: Channel.BatchHash?
        let knownKeyCount: Int
        let hasUnsharedSeal: Bool
    }

    /// Tells the peers of a new state of the membership, unless that rests on records which could not be stored.
    ///
    /// - Returns: Whether it did, and whether the channel needs a new mark.
    mutating func declare() -> (isNew: Bool, hasProgress: Bool) {
        var isDurable: Bool {
            #if MUTANTS
            if RuntimeMutant.failedWriteDeclared.isEnabled { return true }
            #endif
            return failure == nil || storage.pending.isEmpty
        }
        guard let phase, phase != .left, isLoaded, isDurable else { return (false, false) }
        let (standing, hash) = (standing, machine.stateHash)
        let hasData = phase == .recovering || standing == .restored || standing == .member && !machine.heads.isEmpty
        let new = Declaration(
            state: hasData ? .stored : .empty, roster: entry.rosterHash, knownKeyCount: peers.links.identities.count,
            hasUnsharedSeal: running.unsharedSeal != nil)
        let isNew = exchange(&lastDeclaration, with: new) != new
        if isNew, case let (name, readers) = (name, readers) { context.declare(new.state, in: name, readers: readers) }
        return (isNew, (exchange(&lastStateHash, with: hash) != hash || isNew) && hasData)
    }

    /// Raises the mark to the contents, keeping whatever the channel lacks of its earlier marks.
    ///
    /// - Returns: `false` if the channel has failed, so that its contents may not be durable.
    mutating func mark(including returned: [MembershipRecord] = [], at now: ClockReading) -> Bool {
        if isDue { settle(at: now) }
        guard failure == nil else { return false }
        guard let review = memberships.reviewMarks(of: name, in: machine, including: returned) else { return true }
        do throws(FileFailure) { try checkWithdrawn(review.withdrawn) } catch {
            fail(error)
            return false
        }
        let current = ProgressMark(of: machine, without: running.unsharedSeal)
        let withdrawn = storage.withdrawn.latestKept(on: machine.id)
        context.platform.changeMemberships { $0.mark(current, keeping: withdrawn, after: review) }
        return true
    }

    /// Starts a recovery if the channel lacks part of a mark that a peer has returned.
    ///
    /// - Returns: `false` if that must be tried again.
    mutating func review(returned records: [MembershipRecord], at now: ClockReading) -> Bool {
        guard mark(including: records, at: now) else { return false }
        do throws(FileFailure) { try checkProgress() } catch {
            report(.failed, text(error))
            return false
        }
        publishCondition()
        if phase == .recovering { peers.needsProgressPublished = true }
        return true
    }

    /// Returns to the channel, of which the node has once declared itself a member.
    mutating func rejoin(_ state: MembershipRecord.State) throws(FileFailure) {
        if state == .stored, phase != .stored, phase != .recovering {
            try beginRecovery(wasBehind: false)
            publishCondition()
        } else if phase == nil {
            try storage.save(ChannelMembership(phase: .empty))
        }
    }

    /// The membership according to the records, if the node's own says that it has left.
    ///
    /// Its latest batch is unknown, so a return must ask all that have had the channel. If the record is outdated, a
    /// peer returns a later one, which starts the recovery.
    var recordedLeave: ChannelMembership? {
        let (table, id) = (memberships, machine.id)
        guard table.hasLeft(id, name) else { return nil }
        let members: [NodeID] = table.records.all(of: name).keys.filter { $0 != id }
        return ChannelMembership(phase: .left, latestOwn: nil, members: members)
    }

    /// Leaves the channel again, and returns `false` if it is too early for that.
    ///
    /// - Parameter peer: A peer that has returned the plain record of the leave.
    mutating func stayOut(asRememberedBy peer: NodeID?, at now: ClockReading) throws(FileFailure) -> Bool {
        if machine.heads.isEmpty, machine.waitingCount == 0 {
            // Any peer may have the node's former edits, but only a reader may be asked about a closed channel.
            let members = closed == nil ? peers.linked : peer.map { [$0] } ?? []
            try storage.save(ChannelMembership(phase: .left, latestOwn: nil, members: members))
            try? remove()
        } else {
            guard condition == .healthy else { return false }
            // The node remains a member if its copy is the only one.
            _ = try? leave(for: nil, at: now)
        }
        return true
    }

    // MARK: - Copies

    /// Whether this node's disk has an intact copy, which others can fetch or which comes from a backup.
    var hasCopy: Bool {
        failure == nil && (phase == .stored || phase == .rejoining) && memberships.record(of: name)?.state == .stored
    }

    func answer(about holding: Holding, of asker: NodeID) -> ChannelCopyAnswer {
        guard failure == nil, context.plan.isStoring else { return .missing }
        return ChannelCopyAnswer(
            about: ProgressMark(decoding: holding.version), of: asker, in: machine, standing: standing,
            mayInform: mayInform(asker))
    }

    /// The number of this node's operations that a member has acknowledged which has neither left nor been revoked.
    package var acknowledgedCount: Int {
        let (count, table) = (machine.acknowledgedOperationCount, memberships)
        // Looking at each member's progress costs much more.
        guard !peers.revoked.isEmpty || machine.members.contains(where: { table.hasLeft($0, name) }) else {
            return count
        }
        return min(count, table.acknowledgedCounts(of: machine.id, in: name, machine).max() ?? 0)
    }
}

extension ChannelHostContext {
    /// Records the state of a channel and tells the peers, if the node stores anything.
    mutating func declare(_ state: MembershipRecord.State, in name: Bytes, readers: SortedSet<NodeID>? = nil) {
        guard plan.isStoring else { return }
        let envelopes = platform.changeMemberships { $0.declare(state, in: name, readers: readers) }
        send(envelopes)
    }
}
