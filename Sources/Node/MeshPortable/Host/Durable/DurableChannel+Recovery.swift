import MeshCore

/// Fetching lost batches from the peers, and deciding when that is complete.
extension DurableChannel {
    /// Whether the replica may lack what the node once had.
    var isRefetching: Bool { phase == .recovering || phase == .rejoining }

    /// What the recovery waits for, and what to do about it.
    var recoveryAdvice: String {
        if let rejection = recoveryRejection { return "cannot fetch the lost edits yet: \(rejection)" }
        guard let source = (recovery.sources ?? situation.membersWithMore(given: observations)).first else {
            if let rosterAdvice { return rosterAdvice }
            return "waits for a member that has the lost edits; if there is none, continue without them with "
                + "\"mesh channel accept-loss\""
        }
        return "is fetching the lost edits from \(source); if this lasts, check that the channel is neither paused "
            + "nor failed there"
    }

    /// Starts a recovery if the replica has less than this node has once recorded.
    mutating func checkProgress() throws(FileFailure) {
        guard phase != .recovering, memberships.record(of: name)?.progress.isReached(by: machine) == false else {
            return
        }
        try beginRecovery(wasBehind: true)
    }

    /// Treats the channel as damaged until it has compared its replica and its roster with those of the peers.
    mutating func beginRecovery(wasBehind: Bool) throws(FileFailure) {
        try storage.save(ChannelMembership(phase: .recovering, latestOwn: nil))
        damageReason = "its files are lost or older than its data"
        recovery.wasBehind = recovery.wasBehind || wasBehind
        emit(.changed(name, stream: nil))
    }

    /// Ends a recovery once the replica is complete, and a return once an edit cannot reuse earlier numbers.
    mutating func advanceRecovery(at now: ClockReading) {
        guard isRefetching else { return }
        if closed != nil, isSyncing { peers.callSilentPeers(at: now.elapsed) }
        let isComplete =
            phase == .rejoining ? situation.hasRejoined(given: observations) : hasRecovered(at: now.elapsed)
        guard isComplete, confirmRoster(at: now.elapsed) else {
            if isSyncing { observe(at: now) }
            return
        }
        if phase == .rejoining, let revoked = situation.revokedHolderOfOwnEdits {
            let text =
                "channel \(name) continues without edits that this node made before it left; no member has them, "
                + "but the folder of the revoked node \(revoked) may"
            emit(.lostEdits(name, text))
        }
        do throws(FileFailure) { try endRecovery() } catch { fail(error) }
    }

    private mutating func hasRecovered(at now: Instant) -> Bool {
        let (sources, rejection) = (recovery.sources, recoveryRejection)
        let isComplete = recovery.review(situation, observations, hasCaughtUp: hasCaughtUp, at: now)
        recoveryRejection = checkpointRejection(at: now)
        if recovery.sources != sources || recoveryRejection != rejection { publishCondition() }
        return isComplete
    }

    /// Declares the replica complete.
    mutating func endRecovery() throws(FileFailure) {
        let new = ChannelMembership(phase: storage.hasRecords ? .stored : .empty, latestOwn: machine.latestOwnBatch)
        try storage.save(new)
        (recovery, recoveryRejection) = (ChannelRecovery(), nil)
        lastDeclaration = nil
        resetClearance()
        publishCondition()
        emit(.changed(name, stream: nil))
        try reviewWithdrawals(at: context.platform.now.elapsed)
    }

    /// Continues without what a recovery waits for, or else without the withdrawn edits.
    mutating func acceptLoss(at now: ClockReading) throws(Failure) {
        if let failure { throw .storage(failure.error) }
        guard isRefetching || !storage.withdrawn.isEmpty else {
            throw .configuration(withdrawalWarning ?? "channel \(name) has lost nothing")
        }
        do throws(FileFailure) {
            guard isRefetching else {
                try releaseFromMarks()
                try storage.updateWithdrawn { $0 = WithdrawnEdits() }
                return try reviewWithdrawals(at: now.elapsed)
            }
            try storage.files?.keepDamagedCopies()
            try acceptLossOfRoster(at: now)
            try releaseFromMarks()
            // If the channel stays split, that problem must replace the damage without a gap.
            hasAcceptedLoss = true
            if let rejection = checkpointRejection(at: now.elapsed) { report(rejection: rejection) }
            try endRecovery()
            unreportedDamage = nil
        } catch {
            throw .storage(error)
        }
    }

    private mutating func releaseFromMarks() throws(FileFailure) {
        let name = name
        guard context.platform.changeMemberships({ $0.releaseFromMarks(of: name) }) else { return }
        peers.needsProgressPublished = true
        lastStateHash = nil
        guard context.platform.saveMemberships() else { throw .explained("the channel members cannot be saved") }
    }
}
