import MeshCore

/// Watching over a channel's checkpoints.
extension DurableChannel {
    /// How long a rejection counts; peers repeat their offer in every round in which this node chooses them.
    private var rejectionTimeout: Interval { machine.settings.interval * 30 }

    /// After how long a checkpoint that no peer offers is gone; one that has it answers each round's request.
    private var offerTimeout: Interval { machine.settings.interval * 10 }

    /// Notes a checkpoint that a peer offers.
    mutating func note(_ header: Channel.CheckpointHeader, from peer: NodeID, at now: ClockReading) {
        guard header.author != machine.settings.checkpointAuthor else { return noteOffer(of: header, at: now) }
        // The node's problems must not lag behind the channel's health.
        if erasure.untrusted?.header != header { erasure.reviewTime = .zero }
        erasure.untrusted = (header, peer, now.elapsed)
    }

    /// Restarts the machine if it waits for a checkpoint that its author has lost, and so ignores the real one.
    private mutating func noteOffer(of header: Channel.CheckpointHeader, at now: ClockReading) {
        guard header.number > machine.checkpointNumber else { return }
        guard let (earlier, time) = running.offeredCheckpoint, earlier != header, earlier.number >= header.number else {
            running.offeredCheckpoint = (header, now.elapsed)
            return
        }
        #if MUTANTS
        if RuntimeMutant.lostCheckpointAwaited.isEnabled { return }
        #endif
        if now.elapsed - time >= offerTimeout, running.isIdle { restart(at: now) }
    }

    /// Why this node cannot take data that a peer is known to have, and what to do about it; `nil` if it can.
    package var syncProblem: String? {
        guard isLoaded, standing != .removed else { return nil }
        let now = context.platform.now.elapsed
        if let rejection = checkpointRejection(at: now) { return rejection }
        let recent = running.rejectedSnapshots.first {
            now - $0.value < rejectionTimeout && !peers.revoked.contains($0.key)
        }
        guard let peer = recent?.key else { return nil }
        return "channel \(name) does not sync, because this node has rejected the snapshot of \(peer); "
            + "check \"mesh channel status\" there, or start another member"
    }

    /// Notes that a peer has nothing that this node lacks.
    mutating func forgetRejectedData(of peer: NodeID) {
        running.rejectedSnapshots[peer] = nil
        guard erasure.untrusted?.peer == peer else { return }
        (erasure.untrusted, erasure.reviewTime) = (nil, .zero)
    }

    /// Starts the first checkpoint of a lone author, and returns the texts of the current problems.
    mutating func reviewCheckpoints(at now: ClockReading) -> (overdue: String?, rejection: String?) {
        let (settings, number) = (machine.settings, machine.checkpointNumber)
        // An exclusion usually ends within a few rounds.
        let isLasting = !machine.isExcludedFromCheckpoint || erasure.excludedAt == number
        erasure.excludedAt = machine.isExcludedFromCheckpoint ? number : nil
        let rejection = isLasting ? checkpointRejection(at: now.elapsed) : nil
        guard let author = settings.checkpointAuthor, settings.compactionThreshold > 0,
            machine.hasChangesSinceCheckpoint, machine.role != .outsider
        else {
            erasure.waiting = nil
            return (nil, rejection)
        }
        if erasure.waiting?.checkpoint != number { erasure.waiting = (number, now.elapsed) }
        let (age, delay) = (now.elapsed - (erasure.waiting?.since ?? now.elapsed), settings.compactionDelay)
        let isLarge = machine.uncompactedBytes + machine.snapshotBytes > settings.compactionThreshold
        // The machine waits for a peer before its first checkpoint, which would be forever.
        if author == machine.id, machine.checkpoint == nil, !isNew || isLarge || age >= delay, clearance.isComplete,
            isSyncing, erasure.untrusted == nil, situation.isAlone(at: now.elapsed)
        {
            let id = context.nextNumber()
            take(.command(.checkpoint(id: id)), at: now)
            settle(at: now)
        }
        guard age - delay > delay + Self.checkInterval * 2 else { return (nil, rejection) }
        let advice = overdueAdvice(author: author)
        return ("the checkpoint of channel \(name) is overdue, so deleted data remains; \(advice)", rejection)
    }

    private func overdueAdvice(author: NodeID) -> String {
        if author == machine.id {
            let advice = "\"mesh channel checkpoint\" makes one, or says why it cannot"
            guard !clearance.isComplete, let member = clearance.absent.first else { return advice }
            return "this node has not heard from \(member) since it started, so start that; \(advice)"
        }
        let replacement: String =
            closed == nil
            ? "name another member in the setting \"channel-checkpoints\" of all nodes"
            : ChannelRefusalText.erasureWithoutCreator
        if peers.revoked.contains(author) { return "its author \(author) has left the cluster, so \(replacement)" }
        if memberships.record(of: name, by: author)?.state == .left {
            return "its author \(author) has left the channel, so run \"mesh channel join\" there, or \(replacement)"
        }
        return "check that \(author) is running and connected, and has the same setting \"channel-checkpoints\""
    }

    /// Returns why the channel cannot use the checkpoint of its peers, and what to do about it.
    func checkpointRejection(at now: Instant) -> String? {
        let author = machine.settings.checkpointAuthor?.description ?? "nobody"
        if let conflictText { return conflictText }
        if machine.isExcludedFromCheckpoint {
            return "channel \(name) has edits that the latest checkpoint lacks, and does not sync until its author "
                + "has fetched them; connect this node to \(author)"
        }
        guard let (header, _, time) = erasure.untrusted, now - time < rejectionTimeout,
            header.number >= machine.checkpointNumber, header != machine.checkpoint
        else { return nil }
        // After a restore, the author of the checkpoint is a node of the old cluster.
        let advice: String =
            if closed != nil {
                "add \"creator\" to the setting \"channel-checkpoints\" of all nodes, even if the creator is gone"
            } else if peers.revoked.contains(header.author) {
                "name a member that has the channel in the setting \"channel-checkpoints\" of all nodes, and run "
                    + "\"mesh channel checkpoint\" there"
            } else {
                "give all nodes the same setting \"channel-checkpoints\""
            }
        return "channel \(name) does not sync, because a peer has a checkpoint of \(header.author), and this node "
            + "trusts \(author) to make them; \(advice)"
    }

    // MARK: - Clearance

    private var isCheckpointAuthor: Bool { isLoaded && machine.settings.checkpointAuthor == machine.id }

    /// Whether the machine may sign checkpoints and seals when its timers fire.
    private var isCleared: Bool { isCheckpointAuthor ? clearance.isComplete : clearance.hasWitness }

    mutating func resetClearance() { (clearance, running.isCleared) = (CheckpointClearance(), false) }

    /// Compares the replica of a checkpoint author or a creator with those of the linked peers until it is cleared.
    mutating func advanceClearance(at now: ClockReading) {
        defer { running.isCleared = isCleared }
        guard !isCleared, phase == .stored || phase == .empty, isCheckpointAuthor || isCreator else { return }
        if isSyncing { peers.callSilentPeers(at: now.elapsed) }
        clearance.review(situation, observations, at: now.elapsed)
        if isCleared || clearance.awaited.isEmpty || !isSyncing {
            comparisons.removeAll { $0.goal == .observe }
        } else {
            observe(at: now)
        }
    }

    /// Why this node may not make a checkpoint on request, and what to do about it; `nil` if it may.
    var checkpointObjection: String? {
        guard isCheckpointAuthor, !clearance.allowsRequest else { return nil }
        let reason = "this node has yet to find out whether it has lost part of channel \(name)"
        guard let peer = clearance.awaited.first else {
            guard clearance.hasWitness else { return "\(reason); start another member, or most nodes of the cluster" }
            guard let node = clearance.absent.first else { return "\(reason); try again in a few seconds" }
            return "\(reason), because its log was lost and \(node) is out of reach; start that node, or remove it"
        }
        return "\(reason), because it has not caught up with \(peer); see \"mesh channel status\" on both nodes"
    }

    // MARK: - Conflicts

    /// Describes the conflict and its remedy; `nil` if there is none.
    private var conflictText: String? {
        if !conflicts.rejected.isEmpty { return ChannelRefusalText.conflictingCheckpoint(of: name) }
        guard let peer = conflicts.rejecting.keys.first else { return nil }
        return "channel \(name) does not sync, because this node's checkpoint lacks part of that of \(peer); "
            + ChannelRefusalText.conflictRemedy
    }

    /// Ends a conflict if a message shows that the peer has changed its checkpoint.
    mutating func reviewConflict(with peer: NodeID, after message: Channel.Message?) {
        guard !conflicts.isEmpty, let message, conflicts.end(with: peer, after: message, in: entry.machine) else {
            return
        }
        erasure.reviewTime = .zero
    }

    /// Handles a peer's notice that it rejects a checkpoint.
    mutating func noteRejection(by peer: NodeID, at now: ClockReading) {
        guard isSyncing, mayInform(peer), machine.checkpoint != nil else { return }
        if !conflicts.rejecting.contains(peer) { erasure.reviewTime = .zero }
        conflicts.rejecting[peer] = now.elapsed
    }

    /// Tells the peers whose offers the machine has just rejected, and restarts it once no peer has that checkpoint.
    ///
    /// The machine does not notice when a rejected checkpoint is gone, and would go on ignoring all up to that number.
    mutating func advanceConflicts(at now: ClockReading) {
        guard failure == nil, isLoaded else { return }
        for peer in exchange(&running.rejectedPeers, with: []) where peer != machine.id {
            conflicts.rejected[peer] = now.elapsed
            if raised[.checkpointRejected] != conflictText { erasure.reviewTime = .zero }
            let notice = ChannelProbe(channel: name, ticket: 0, kind: .conflict, roster: entry.rosterHash)
            if isSyncing, mayInform(peer) { peers.outgoing.append(notice.envelope(to: peer)) }
        }
        guard erasure.reviewTime <= now.elapsed else { return }
        let links = peers.links
        conflicts.expire(after: rejectionTimeout, links, isSyncing: isSyncing, at: now.elapsed)
        if conflicts.rejected.isEmpty, running.isIdle, machine.hasConflictingCheckpoint { restart(at: now) }
    }
}
